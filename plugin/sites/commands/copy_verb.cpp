// SPDX-License-Identifier: BSD-3-Clause
// diskhb copy now: immediately replicates the writes of this node or of another node. diskhb copy
// status: prints the state of the running diskhb-copyd.
#include <fmt/format.h>

#include <chrono>
#include <memory>

#include "control/control_request.hpp"
#include "diskhb/copy.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_sockets.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/control/command_output.hpp"
#include "plugin/sites/commands/copy_attributes.hpp"

namespace diskhb::cli {
namespace {

struct copy_command {
    copy_request request;
    double timeout_s = 10;
    double behind_max_s = 0;
    bool json = false;
};

int run_copy_now(copy_command& command) {
    command.request.timeout =
        std::chrono::milliseconds(static_cast<std::int64_t>(command.timeout_s * 1000));
    const auto outcome = copy_now(command.request);
    const auto from = command.request.from_node;
    const double took_ms = static_cast<double>(outcome.took.count()) / 1e6;
    if (command.json) {
        print_output(control::copy_output{{}, {true, outcome.was_copied, took_ms}});
    } else if (from != 0 && outcome.was_copied) {
        fmt::print("request sent to node {}; a new write from that node was read after {:.1f} ms\n",
                   from, took_ms);
    } else if (from != 0) {
        fmt::print("node {} answered the request after {:.1f} ms\n", from, took_ms);
    } else if (outcome.was_copied) {
        fmt::print("copied in {:.1f} ms\n", took_ms);
    } else {
        fmt::print("copy requested\n");
    }
    return exit_ok;
}

}  // namespace

verb add_copy(CLI::App& app) {
    auto options = std::make_shared<copy_command>();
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
    const auto status = add_status_of<control::copy_daemon_status>(
        *command, "Show the volumes that diskhb-copyd replicates, and their lag",
        ringd::copy_socket_path_default, copy_status_text, [options](const auto& answer) {
            return answer.status ? copy_attributes(*answer.status, options->behind_max_s * 1000)
                                 : copy_attributes_without_daemon(answer.problem, answer.why);
        });
    status.command
        ->add_option(
            "--behind-max", options->behind_max_s,
            "with --attributes: report degraded if the lag exceeds SECONDS; 0: ignore the lag")
        ->check(CLI::Range(0.0, 3600.0))
        ->needs("--attributes")
        ->capture_default_str();
    return {command, [=] { return now->parsed() ? run_copy_now(*options) : status.run(); }};
}

}  // namespace diskhb::cli
