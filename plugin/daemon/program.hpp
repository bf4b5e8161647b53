// SPDX-License-Identifier: BSD-3-Clause
// Shared by the main functions: parsing the command line, and printing fatal errors.
#pragma once

#include <functional>
#include <string>

namespace CLI {
class App;
}

namespace diskhb::daemon {

// The command-line options of a daemon.
struct program_options {
    std::string config;  // --config
    bool check = false;  // --check
};

// Parses the command line and calls `run`, which returns the exit code. Any exception becomes one
// line on stderr: a setup_error with its own exit code, an invalid command line with exit_usage,
// any other with exit_failed. Call once, on the main thread.
int run_app(CLI::App& app, int argc, char** argv, const std::function<int()>& run);
// The same for a daemon.
int run_program(int argc, char** argv, const std::string& name, const std::string& description,
                const std::function<int(const program_options&)>& run);

// Prints lines that quote a configuration, without its control characters.
void print_safely(const std::string& lines);

}  // namespace diskhb::daemon
