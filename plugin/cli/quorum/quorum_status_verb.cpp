// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum status: prints the state of the running diskhb-quorumd.
#include <fmt/format.h>

#include <memory>
#include <string>

#include "plugin/cli/quorum/quorum_attributes.hpp"
#include "plugin/cli/quorum/quorum_commands.hpp"
#include "plugin/cli/quorum/quorum_status_text.hpp"
#include "plugin/config/quorum_config.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/host/daemon_status.hpp"
#include "plugin/text/json_output.hpp"

namespace diskhb::cli {
namespace {

struct quorum_status_command {
    std::string socket = quorumd::quorum_socket_default;
    bool json = false;
    bool attributes = false;
};

// Succeeds even if the daemon is not responding, because the resource agent also publishes that
// state.
void print_attributes(const quorum_status_command& command) {
    const auto answer = ask_status_if_any<control::quorum_daemon_status>(command.socket);
    fmt::print("{}", answer.status ? quorum_attributes(*answer.status)
                                   : quorum_attributes_without_daemon(answer.problem));
    fmt::print("{}", maintenance_attribute(daemon::is_outage_planned()));
}

int run_quorum_status(const quorum_status_command& command) {
    if (command.attributes) {
        print_attributes(command);
        return exit_ok;
    }
    const auto reply = status_reply(command.socket, "diskhb-quorumd");
    if (command.json) {
        print_json(reply);
    } else {
        fmt::print("{}", quorum_status_text(read_status<control::quorum_daemon_status>(reply)));
    }
    return exit_ok;
}

}  // namespace

verb add_quorum_status(CLI::App& quorum) {
    auto options = std::make_shared<quorum_status_command>();
    CLI::App* const command =
        quorum.add_subcommand("status", "Show the vote, the grant, the volumes and the nodes");
    command->add_option("--socket", options->socket, "the control socket of diskhb-quorumd")
        ->capture_default_str();
    auto* const as_json = command->add_flag("--json", options->json, "print JSON");
    command
        ->add_flag("--attributes", options->attributes,
                   "print NAME=VALUE lines, for the resource agent; the exit code is 0")
        ->excludes(as_json);
    return {command, [options] { return run_quorum_status(*options); }};
}

}  // namespace diskhb::cli
