// SPDX-License-Identifier: BSD-3-Clause
// diskhb copy now: immediately replicates the writes of this node or of another node. diskhb copy
// status: prints the state of the running diskhb-copyd.
#include <fmt/format.h>

#include <chrono>
#include <memory>

#include "control/control_request.hpp"
#include "diskhb/copy.hpp"
#include "diskhb/error.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/cli/ring/copy_attributes.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/control/command_output.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/host/daemon_status.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

struct copy_command {
    copy_request request;
    double timeout_s = 10;
    bool json = false;
};

void print_outcome(const copy_request& request, const copy_outcome& outcome) {
    const double took_ms = static_cast<double>(outcome.took.count()) / 1e6;
    if (request.from_node != 0 && outcome.was_copied) {
        fmt::print("request sent to node {}; a new write from that node was read after {:.1f} ms\n",
                   request.from_node, took_ms);
    } else if (request.from_node != 0) {
        fmt::print("node {} answered the request after {:.1f} ms\n", request.from_node, took_ms);
    } else if (outcome.was_copied) {
        fmt::print("copied in {:.1f} ms\n", took_ms);
    } else {
        fmt::print("copy requested\n");
    }
}

int run_copy_now(copy_command& command) {
    command.request.timeout =
        std::chrono::milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    const auto outcome = copy_now(command.request);
    if (command.json) {
        control::copy_output output;
        output.copied = outcome.was_copied;
        output.took_ms = static_cast<double>(outcome.took.count()) / 1e6;
        print_output(output);
    } else {
        print_outcome(command.request, outcome);
    }
    return exit_ok;
}

struct copy_status_command {
    std::string socket = ringd::copy_socket_path_default;
    double behind_max_s = 0;
    bool json = false;
    bool attributes = false;
};

// Succeeds even if the daemon is not responding, because the resource agent also publishes that
// state.
void print_attributes(const copy_status_command& command) {
    const auto answer = ask_status_if_any<control::copy_daemon_status>(command.socket);
    fmt::print("{}", answer.status ? copy_attributes(*answer.status, command.behind_max_s * 1000)
                                   : copy_attributes_without_daemon(answer.problem));
    fmt::print("{}", maintenance_attribute(daemon::is_outage_planned()));
}

int run_copy_status(const copy_status_command& command) {
    if (command.attributes) {
        print_attributes(command);
        return exit_ok;
    }
    const auto reply = status_reply(command.socket, "diskhb-copyd");
    if (command.json) {
        print_json(reply);
    } else {
        fmt::print("{}", copy_status_text(read_status<control::copy_daemon_status>(reply)));
    }
    return exit_ok;
}

void add_copy_status(CLI::App& copy, const std::shared_ptr<copy_status_command>& options) {
    CLI::App* const status = copy.add_subcommand(
        "status", "Show the volumes that diskhb-copyd replicates, and their lag");
    status->add_option("--socket", options->socket, "the control socket of diskhb-copyd")
        ->capture_default_str();
    auto* const as_json = status->add_flag("--json", options->json, "print JSON");
    auto* const as_lines =
        status
            ->add_flag("--attributes", options->attributes,
                       "print NAME=VALUE lines, for the resource agent; the exit code is 0")
            ->excludes(as_json);
    status
        ->add_option(
            "--behind-max", options->behind_max_s,
            "with --attributes: report degraded if the lag exceeds SECONDS; 0: ignore the lag")
        ->check(CLI::Range(0.0, 3600.0))
        ->needs(as_lines)
        ->capture_default_str();
}

}  // namespace

verb add_copy(CLI::App& app) {
    auto options = std::make_shared<copy_command>();
    auto status_options = std::make_shared<copy_status_command>();
    CLI::App* const command =
        app.add_subcommand("copy", "Replicate this node's writes to the other site");
    command->require_subcommand(1);
    CLI::App* const now =
        command->add_subcommand("now", "Replicate now instead of at the next interval");
    now->add_option("--ring", options->request.ring,
                    "only the ring with this interface; default: all");
    now->add_option("--from", options->request.from_node,
                    "ask the node with this id to replicate its writes")
        ->check(CLI::Range(1U, control::node_id_max));
    now->add_flag("--wait", options->request.wait,
                  "wait until the writes are replicated; with --from: until they are read here");
    now->add_option("--timeout", options->timeout_s, "maximum time to wait, in seconds")
        ->check(CLI::Range(0.1, 600.0))
        ->capture_default_str();
    add_socket_option(*now, options->request.socket_path);
    now->add_flag("--json", options->json, "print the result as JSON");
    add_copy_status(*command, status_options);
    return {command, [options, status_options, now] {
                return now->parsed() ? run_copy_now(*options) : run_copy_status(*status_options);
            }};
}

}  // namespace diskhb::cli
