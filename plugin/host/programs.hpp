// SPDX-License-Identifier: BSD-3-Clause
// Runs programs side by side, and collects their output in memory. Returns in time even if a
// program hangs in a device and cannot be killed. Thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/owned_fd.hpp"
#include "plugin/host/child_process.hpp"

namespace diskhb::daemon {

struct program_call {
    std::vector<std::string> words;  // the program, which is searched in $PATH, and its arguments
    std::string input{};
    bool writes_volumes = false;  // lifts the limit for its output, which applies to all files
};

struct program_result {
    std::optional<int> exit_code;  // unset if the program did not end by itself
    std::string output;            // at most 64 MiB
    std::string errors;            // likewise
    std::string problem;           // one line; empty if the exit code is 0
};

// Input and output are files in memory: they need no disk space, and never block the program. Use
// only on the io_context's thread.
class running_program {
  public:
    running_program(boost::asio::io_context& loop, const program_call& call,
                    std::chrono::seconds timeout, std::function<void()> on_end = {});
    ~running_program() { child_->abandon(); }
    running_program(const running_program&) = delete;
    running_program& operator=(const running_program&) = delete;

    bool has_output() const;
    // Kills the program if it has not ended.
    program_result finish();

  private:
    std::shared_ptr<child_process> child_;
    std::array<owned_fd, 3> streams_;
    program_result result_;
};

// Returns the results in the order of the calls.
std::vector<program_result> run_programs(const std::vector<program_call>& calls,
                                         std::chrono::seconds timeout);

inline program_result run_one(const program_call& call, std::chrono::seconds timeout) {
    return run_programs({call}, timeout).front();
}

bool has_program(const std::string& name);

// The path of this process's program.
std::string own_program();

// The words, quoted for a shell where that is necessary.
std::string command_line(const std::vector<std::string>& words);

}  // namespace diskhb::daemon
