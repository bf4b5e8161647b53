// SPDX-License-Identifier: BSD-3-Clause
// A subcommand of diskhb, and the options that several share. plugin/cli/verbs.cpp lists them all.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "diskhb/volume_key.hpp"

namespace diskhb::cli {

struct verb {
    CLI::App* command = nullptr;  // the subcommand that was added to the app
    std::function<int()> run;     // returns the exit code; throws setup_error on errors
};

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
