// SPDX-License-Identifier: BSD-3-Clause
// diskhb watch: reports within a fraction of a second whether the cluster is running on its network
// or on a ring.
#include "plugin/command/verb.hpp"
#include "plugin/status/watch/watcher.hpp"

namespace diskhb::cli {

verb add_watch(CLI::App& app) {
    auto options = std::make_shared<status::watch_command>();
    CLI::App* const command = app.add_subcommand(
        "watch", "Report immediately when the cluster switches between network and ring");
    command
        ->add_option("--config", options->config, "the configuration file to read the rings from")
        ->capture_default_str();
    command->add_option("--exec", options->hook,
                        "run this program for each event, with DISKHB_EVENT and other variables in "
                        "its environment");
    command->add_option("--exec-timeout", options->hook_timeout_s, "kill the program after SECONDS")
        ->check(CLI::Range(1, 3600))
        ->capture_default_str();
    command->add_option("--interval", options->interval_ms, "interval between link checks, in ms")
        ->check(CLI::Range(20, 400))
        ->capture_default_str();
    auto* const serve = command->add_flag(
        "--serve", options->serve,
        "answer \"diskhb status --cluster\" on other nodes, and take part in their drills");
    command
        ->add_flag("--no-cut", options->no_cut,
                   "with --serve: never cut the network of this node for a drill")
        ->needs(serve);
    add_socket_option(*command, options->socket);
    command->add_flag("--json", options->json, "print one line of JSON for each event");
    return {command, [options] { return status::run_watch(*options); }};
}

}  // namespace diskhb::cli
