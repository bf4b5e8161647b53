// SPDX-License-Identifier: BSD-3-Clause
// Runs programs side by side, and collects their output in memory. Returns in time even if a
// program hangs in a device and cannot be killed. Thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace diskhb::daemon {

struct program_call {
    std::vector<std::string> words;  // the program, which is searched in $PATH, and its arguments
    std::string input{};
};

struct program_result {
    std::optional<int> exit_code;  // unset if the program did not end by itself
    std::string output;            // at most 64 MiB
    std::string problem;           // one line; empty if the exit code is 0
};

// Returns the results in the order of the calls.
std::vector<program_result> run_programs(const std::vector<program_call>& calls,
                                         std::chrono::seconds timeout);

}  // namespace diskhb::daemon
