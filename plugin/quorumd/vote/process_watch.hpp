// SPDX-License-Identifier: BSD-3-Clause
// Reliably detects that another process has exited, which a broken connection does not prove. Uses
// a pidfd (pidfd_open(2)), so pid reuse cannot mislead it. Runs on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <functional>
#include <string>

namespace diskhb::quorumd {

inline constexpr const char* corosync_pid_file = "/run/corosync.pid";  // see Corosync's exec/main.c

class process_watch {
  public:
    explicit process_watch(boost::asio::io_context& loop) : ended_(loop) {}

    // Starts watching the process whose pid is in `pid_file`, if its name is `name`. Returns
    // whether there is such a process. Stops watching any previous process.
    bool follow(const std::string& pid_file, const std::string& name);
    // Calls `call` when the watched process has exited. Does nothing if no process is watched.
    void when_ended(std::function<void()> call);

  private:
    boost::asio::posix::stream_descriptor ended_;  // pidfd; readable once the process has exited
};

}  // namespace diskhb::quorumd
