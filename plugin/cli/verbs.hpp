// SPDX-License-Identifier: BSD-3-Clause
// The verbs of the diskhb command. To add a verb, write NAME_verb.cpp, declare its function
// add_NAME() below, and call it in plugin/cli/verbs.cpp.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>
#include <vector>

#include "diskhb/volume_key.hpp"

namespace diskhb::cli {

struct verb {
    CLI::App* command = nullptr;  // the subcommand that was added to the app
    std::function<int()> run;     // returns the exit code; throws setup_error on errors
};

verb add_format(CLI::App& app);
verb add_info(CLI::App& app);
verb add_dump(CLI::App& app);
verb add_slot(CLI::App& app);
verb add_check(CLI::App& app);
verb add_status(CLI::App& app);
verb add_history(CLI::App& app);
verb add_ping(CLI::App& app);
verb add_measure(CLI::App& app);
verb add_verdict(CLI::App& app);
verb add_metrics(CLI::App& app);
verb add_top(CLI::App& app);
verb add_setup(CLI::App& app);
verb add_maintenance(CLI::App& app);
verb add_copy(CLI::App& app);
verb add_watch(CLI::App& app);
verb add_drill(CLI::App& app);
verb add_report(CLI::App& app);
verb add_capture(CLI::App& app);
verb add_quorum(CLI::App& app);

// Adds all verbs.
std::vector<verb> add_verbs(CLI::App& app);

// Replaces CLI::PositiveNumber, whose message has 309 digits.
inline std::string above_zero(const std::string& text) {
    return std::strtod(text.c_str(), nullptr) > 0 ? "" : "must be more than 0, not " + text;
}

// Adds the option --key to a verb that reads a volume. `file` must outlive the command.
inline void add_key_option(CLI::App& command, std::string& file) {
    file = key_file_default;
    command.add_option("--key", file, "the key file, for a sealed volume")->capture_default_str();
}

// Adds the option --socket to a verb that queries diskhbd. `socket` must outlive the command.
inline void add_socket_option(CLI::App& command, std::string& socket) {
    command.add_option("--socket", socket, "the control socket of diskhbd")->capture_default_str();
}

}  // namespace diskhb::cli
