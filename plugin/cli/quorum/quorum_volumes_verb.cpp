// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum volumes: changes the volumes of the quorum device in a running cluster, step by
// step.
#include <fmt/format.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "control/control_client.hpp"
#include "diskhb/error.hpp"
#include "plugin/cli/quorum/quorum_commands.hpp"
#include "plugin/cli/quorum/volume_change.hpp"
#include "plugin/config/quorum_config.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/host/daemon_status.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto look_interval = 200ms;

struct volumes_command {
    std::string config = daemon::config_path_default;
    std::string socket = quorumd::quorum_socket_default;
    double timeout_s = 60;
    bool json = false;
};

// Sends the request, then polls the status of the daemon until waits_for(status) is empty.
control::quorum_daemon_status perform(
    const volumes_command& command, const control::volumes_request& request,
    const std::function<std::string(const control::quorum_daemon_status&)>& waits_for) {
    control::control_client client(command.socket, "diskhb-quorumd");
    auto status = read_status<control::quorum_daemon_status>(
        client.demand(control::as_json(request), status_timeout));
    const auto end = std::chrono::steady_clock::now() +
                     std::chrono::milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    std::string shown;
    for (auto text = waits_for(status); !text.empty(); text = waits_for(status)) {
        if (std::chrono::steady_clock::now() >= end) {
            throw setup_error(
                exit_failed,
                fmt::format(
                    "the change is not complete after {:.0f} s: {}; the daemons will continue "
                    "with it, and you can repeat this command at any time",
                    command.timeout_s, text));
        }
        if (text != shown && !command.json) {
            fmt::print(stderr, "waiting: {}\n", text);
            shown = text;
        }
        std::this_thread::sleep_for(look_interval);
        status = ask_status<control::quorum_daemon_status>(command.socket);
    }
    return status;
}

void print(const volumes_command& command, const control::quorum_daemon_status& status,
           const std::string& next) {
    if (command.json) {
        control::volumes_outcome outcome;
        outcome.volume_set = status.volume_set;
        for (const auto& node : status.nodes) {
            outcome.nodes.push_back({node.node, node.state, node.volume_set});
        }
        outcome.next = next;
        print_output(outcome);
        return;
    }
    for (const auto& node : status.nodes) {
        fmt::print("node {:<16}{:<10}{}\n", node_text(node.node, node.name), node.state,
                   node.volume_set ? node.volume_set->phase : "");
    }
    fmt::print("next: {}\n", next);
}

quorum_volume_keys read_volumes(const std::string& path) {
    const auto config = quorumd::read_quorum_config(path, quorumd::real_quorum_host());
    return {path, config.volumes, config.new_volumes, {}};
}

int run_change(const volumes_command& command) {
    const auto file = read_volumes(command.config);
    if (file.new_volumes.empty()) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: [quorum] has no 'new_volumes': set it to the volumes that replace 'volumes'",
                command.config));
    }
    for (const auto& volume : file.new_volumes) {
        const auto why = daemon::why_closed_to_service(volume, daemon::volume_access::write);
        if (!why.empty()) {
            fmt::print(stderr, "diskhb: {}\n", printable(why));
        }
    }
    const control::volumes_request request{"volumes", "begin", file.new_volumes};
    const auto reply =
        perform(command, request, [&](const auto& status) { return wait_to_begin(status, file); });
    print(command, reply, next_after_begin(reply, file));
    return exit_ok;
}

int run_end(const volumes_command& command, change_end end) {
    quorum_volume_keys file;
    try {
        file = read_volumes(command.config);
    } catch (const setup_error& error) {
        file.problem = error.what();  // a change in progress can end without the file
    }
    const auto meant =
        volumes_meant(end, ask_status<control::quorum_daemon_status>(command.socket), file);
    const control::volumes_request request{
        "volumes", end == change_end::finish ? "finish" : "take-back", {}};
    const auto reply = perform(command, request,
                               [&](const auto& status) { return wait_to_end(end, status, meant); });
    print(command, reply, next_after_end(meant));
    return exit_ok;
}

void add_options(CLI::App& verb, const std::shared_ptr<volumes_command>& options) {
    verb.add_option("--config", options->config, "the configuration file of diskhb-quorumd")
        ->capture_default_str();
    verb.add_option("--socket", options->socket, "the control socket of diskhb-quorumd")
        ->capture_default_str();
    verb.add_option("--timeout", options->timeout_s, "how long to wait, in seconds")
        ->check(CLI::Range(0.1, 86400.0))
        ->capture_default_str();
    verb.add_flag("--json", options->json, "print JSON");
}

}  // namespace

verb add_quorum_volumes(CLI::App& quorum) {
    CLI::App* const command = quorum.add_subcommand(
        "volumes", "Change the volumes of the quorum device while the cluster is running");
    command->require_subcommand(1);
    auto options = std::make_shared<volumes_command>();
    CLI::App* const change = command->add_subcommand(
        "change", "Begin: require a majority of both 'volumes' and 'new_volumes' on this node");
    CLI::App* const finish =
        command->add_subcommand("finish", "Finish: all nodes stop using the old volumes");
    CLI::App* const take_back = command->add_subcommand(
        "take-back", "Undo the change: all nodes stop using the new volumes");
    for (CLI::App* const each : {change, finish, take_back}) {
        add_options(*each, options);
    }
    return {command, [=] {
                if (change->parsed()) {
                    return run_change(*options);
                }
                return run_end(*options,
                               finish->parsed() ? change_end::finish : change_end::take_back);
            }};
}

}  // namespace diskhb::cli
