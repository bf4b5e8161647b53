// SPDX-License-Identifier: BSD-3-Clause
// Options and subcommands that query the daemons.
#pragma once

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <string>

#include "diskhb/copy.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/text/json_output.hpp"

namespace diskhb::cli {

struct daemon_sockets {
    std::string ring = control_socket_default;
    std::string quorum = control::quorum_socket_default;
};

// `sockets` must outlive the command.
inline void add_socket_options(CLI::App& command, daemon_sockets& sockets) {
    add_socket_option(command, sockets.ring);
    command.add_option("--quorum-socket", sockets.quorum, "the control socket of diskhb-quorumd")
        ->capture_default_str();
}

// Adds the subcommand "status" for the daemon that replies with `Status`.
template <class Status>
verb add_status_of(
    CLI::App& parent, const char* description, const std::string& usual_socket,
    std::string (*text_of)(const Status&),
    std::function<std::string(const control::status_answer<Status>&)> attributes_of) {
    struct flags {
        std::string socket;
        bool json = false;
        bool attributes = false;
    };
    const auto options = std::make_shared<flags>(flags{usual_socket});
    CLI::App* const command = parent.add_subcommand("status", description);
    command
        ->add_option("--socket", options->socket,
                     std::string("the control socket of ") + Status::daemon)
        ->capture_default_str();
    auto* const json = command->add_flag("--json", options->json, "print JSON");
    command
        ->add_flag("--attributes", options->attributes,
                   "print NAME=VALUE lines, for the resource agent; the exit code is 0")
        ->excludes(json);
    return {command, [=] {
                if (options->attributes) {
                    // The resource agent also publishes that the daemon is not responding.
                    fmt::print("{}", attributes_of(ask_status_if_any<Status>(options->socket)));
                    fmt::print("{}", maintenance_attribute(daemon::is_outage_planned()));
                } else if (options->json) {
                    print_json(status_reply(options->socket, Status::daemon));
                } else {
                    fmt::print("{}", text_of(ask_status<Status>(options->socket)));
                }
                return exit_ok;
            }};
}

}  // namespace diskhb::cli
