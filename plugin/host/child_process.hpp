// SPDX-License-Identifier: BSD-3-Clause
// Runs a program without a shell, and can kill it together with all its children. Never blocks the
// io_context: a pidfd (pidfd_open(2)) becomes readable when the program has exited. Use only on the
// io_context's thread.
#pragma once

#include <sys/types.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace diskhb::daemon {

// The descriptors for a program's stdin, stdout and stderr; -1: /dev/null.
using program_streams = std::array<int, 3>;

// Starts a program in a process group of its own; `in_own_session` also shields it from our
// terminal. The caller must reap it. Returns -1 and sets errno if it cannot be started.
// Thread-safe.
pid_t spawn(const std::vector<std::string>& words, const program_streams& streams,
            const std::vector<std::string>& environment = {}, bool in_own_session = false);

// Pending operations keep the object alive until the program has been reaped, however long that
// takes.
class child_process : public std::enable_shared_from_this<child_process> {
  public:
    struct outcome {
        int exit_code = 0;      // valid if signal is 0
        int signal = 0;         // the signal that killed the program, or 0
        std::string last_line;  // last line on stderr, at most line_bytes_max bytes
    };
    using listener = std::function<void(const outcome&)>;
    static constexpr std::size_t line_bytes_max = 400;

    explicit child_process(boost::asio::io_context& loop) : ended_(loop), errors_(loop) {}

    // `words` contains the program, which is searched in $PATH, and its arguments; `environment`
    // contains NAME=VALUE entries to add to our own environment. The program does not inherit our
    // real-time scheduling or our protection from the OOM killer. Returns an empty string, or the
    // reason why the program could not be started; `on_end` is not called in that case. Without a
    // descriptor in `given`, stderr is the source of `last_line`.
    std::string start(const std::vector<std::string>& words,
                      const std::vector<std::string>& environment, listener on_end,
                      program_streams given = {-1, -1, -1});
    // Sends SIGKILL to the program's process group; `on_end` is called as usual.
    void kill() noexcept;
    // Like kill(), but `on_end` is not called.
    void abandon() noexcept;

  private:
    void read_errors();
    void take_errors(std::size_t bytes);
    void drain_errors();
    void collect();

    boost::asio::posix::stream_descriptor ended_;   // pidfd: readable once the program has exited
    boost::asio::posix::stream_descriptor errors_;  // the program's stderr
    std::array<char, 512> buffer_{};
    std::string line_;       // the stderr line being read, still incomplete
    std::string last_line_;  // the last complete, non-empty stderr line
    listener on_end_;
    pid_t pid_ = 0;
};

}  // namespace diskhb::daemon
