// SPDX-License-Identifier: BSD-3-Clause
// diskhb quorum volumes: changes the volumes of the quorum device in a running cluster, step by
// step.
#include <fmt/format.h>

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "control/control_client.hpp"
#include "diskhb/error.hpp"
#include "plugin/cli/common/daemon_status.hpp"
#include "plugin/cli/common/json_output.hpp"
#include "plugin/cli/common/reply_text.hpp"
#include "plugin/cli/common/text.hpp"
#include "plugin/cli/quorum/quorum_commands.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/daemon/service_account.hpp"
#include "plugin/quorumd/config/quorum_config.hpp"

namespace diskhb::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto look_interval = 200ms;
constexpr const char* next_after_finish =
    "on every node, set 'volumes' in [quorum] to the new volumes and remove 'new_volumes'";

struct volumes_command {
    std::string config = daemon::config_path_default;
    std::string socket = quorumd::quorum_socket_default;
    double timeout_s = 60;
    bool json = false;
};

std::string phase_of(const control::quorum_daemon_status& status) {
    return status.volume_set ? status.volume_set->phase : std::string();
}

std::string phase_of(const control::quorum_node& node) {
    return node.volume_set ? node.volume_set->phase : std::string();
}

std::string node_list(const std::vector<std::string>& nodes) {
    return fmt::format("{} {}", nodes.size() == 1 ? "node" : "nodes", fmt::join(nodes, ", "));
}

// Live nodes whose blocks do not yet show that they are participating in the volume change.
std::vector<std::string> nodes_apart(const control::quorum_daemon_status& status) {
    std::vector<std::string> nodes;
    for (const auto& node : status.nodes) {
        const auto phase = phase_of(node);
        const bool is_alive = node.state == "running" || node.state == "starting";
        if (is_alive && phase != "joint" && phase != "leaving") {
            nodes.push_back(node_text(node.node, node.name));
        }
    }
    return nodes;
}

// Why the current step of the volume change is not complete yet, in one line.
std::string obstacle(const control::quorum_daemon_status& status) {
    for (const auto& volume : status.volumes) {
        if (volume.state != "ok") {
            return fmt::format("volume {} is {}{}{}", volume.path, volume.state,
                               volume.error.empty() ? "" : ": ", volume.error);
        }
    }
    std::vector<std::string> waits;
    if (status.volume_set) {
        for (const std::uint32_t node : status.volume_set->change_waits_for) {
            waits.push_back(std::to_string(node));
        }
    }
    return waits.empty() ? "this node has not yet written its blocks to enough volumes"
                         : node_list(waits) +
                               " must take part in the change first: run diskhb quorum volumes "
                               "change there, or stop diskhb-quorumd there";
}

// Whether the daemon is participating in the volume change, or already uses only `new_volumes`.
bool has_begun(const control::quorum_daemon_status& status,
               const std::vector<std::string>& new_volumes) {
    std::set<std::string> in_force;
    for (const auto& volume : status.volumes) {
        if (volume.set != "new") {
            in_force.insert(volume.path);
        }
    }
    return phase_of(status) != "stable" ||
           in_force == std::set<std::string>(new_volumes.begin(), new_volumes.end());
}

bool is_stable(const control::quorum_daemon_status& status) { return phase_of(status) == "stable"; }

// Sends the request, then polls the status of the daemon until is_done(status) is true.
control::quorum_daemon_status perform(
    const volumes_command& command, const control::volumes_request& request,
    const std::function<bool(const control::quorum_daemon_status&)>& is_done) {
    control::control_client client(command.socket, "diskhb-quorumd");
    auto status = read_status<control::quorum_daemon_status>(
        client.demand(control::as_json(request), status_timeout));
    const auto end = std::chrono::steady_clock::now() +
                     std::chrono::milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    std::string shown;
    while (!is_done(status)) {
        const auto text = obstacle(status);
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
                   phase_of(node));
    }
    fmt::print("next: {}\n", next);
}

int run_change(const volumes_command& command) {
    const auto config = quorumd::read_quorum_config(command.config, quorumd::real_quorum_host());
    if (config.new_volumes.empty()) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: [quorum] has no 'new_volumes': set it to the volumes that replace 'volumes'",
                command.config));
    }
    for (const auto& volume : config.new_volumes) {
        const auto why = daemon::why_closed_to_service(volume, daemon::volume_access::write);
        if (!why.empty()) {
            fmt::print(stderr, "diskhb: {}\n", why);
        }
    }
    const control::volumes_request request{"volumes", "begin", config.new_volumes};
    const auto reply = perform(
        command, request, [&](const auto& each) { return has_begun(each, config.new_volumes); });
    const auto apart = nodes_apart(reply);
    if (is_stable(reply)) {
        print(command, reply, next_after_finish);
    } else if (apart.empty()) {
        print(command, reply, "on one node, run diskhb quorum volumes finish");
    } else {
        print(command, reply, "run diskhb quorum volumes change on " + node_list(apart));
    }
    return exit_ok;
}

int run_finish(const volumes_command& command) {
    const control::volumes_request request{"volumes", "finish", {}};
    print(command, perform(command, request, is_stable), next_after_finish);
    return exit_ok;
}

int run_take_back(const volumes_command& command) {
    const control::volumes_request request{"volumes", "take-back", {}};
    print(command, perform(command, request, is_stable),
          "on every node, remove 'new_volumes' from [quorum]");
    return exit_ok;
}

void add_options(CLI::App& verb, const std::shared_ptr<volumes_command>& options) {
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
    change->add_option("--config", options->config, "the configuration file of diskhb-quorumd")
        ->capture_default_str();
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
                return finish->parsed() ? run_finish(*options) : run_take_back(*options);
            }};
}

}  // namespace diskhb::cli
