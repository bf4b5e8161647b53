// SPDX-License-Identifier: BSD-3-Clause
// diskhb drill: cuts the network of a running cluster for a few seconds, and reports whether the
// ring kept the cluster running.
#include "plugin/command/page_file.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/drill/watch/network_cut.hpp"
#include "plugin/status/commands/drill_run.hpp"

namespace diskhb::cli {
namespace {

int run_drill(const status::drill_command& command) {
    if (!command.guard.empty()) {
        return drill::cut_guard_main(command.guard);
    }
    // The network is restored before the page is written, so a slow file system cannot prolong the
    // cut.
    drill_record record;
    return run_with_page(
        command.report, [&] { return status::carry_out(command, record); },
        [&](const auto& origin, const auto& problem) {
            return drill_page(record, origin, problem);
        });
}

}  // namespace

verb add_drill(CLI::App& app) {
    auto options = std::make_shared<status::drill_command>();
    CLI::App* const command =
        app.add_subcommand("drill",
                           "Fire drill: cut the network for a few seconds and test that the "
                           "cluster keeps running over the ring");
    command->add_flag("--all", options->for_all,
                      "cut the network on every node; default: only on this node");
    command->add_flag("--check", options->check_only,
                      "only check whether it is safe to run a drill now");
    command
        ->add_flag("--scheduled", options->is_scheduled,
                   "for timers: do nothing if another drill is running, or has passed within the "
                   "last hour")
        ->excludes("--check");
    command->add_option("--seconds", options->seconds, "seconds without the network")
        ->check(CLI::Range(3, 60))
        ->capture_default_str();
    command
        ->add_option("--settle", options->settle_seconds,
                     "seconds of test traffic before and after")
        ->check(CLI::Range(2, 60))
        ->capture_default_str();
    command
        ->add_option("--rate", options->messages_per_s, "test messages per second from each node")
        ->check(CLI::Range(10, 1000))
        ->capture_default_str();
    command->add_option("--size", options->message_bytes, "size of a message in bytes")
        ->check(CLI::Range(1, 16384))
        ->capture_default_str();
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    add_socket_option(*command, options->socket);
    command->add_option("--report", options->report, "also write the result to this HTML file");
    command->add_flag("--json", options->json, "print the result as JSON");
    command->add_option("--guard", options->guard, "")->group("");
    return {command, [options] { return run_drill(*options); }};
}

}  // namespace diskhb::cli
