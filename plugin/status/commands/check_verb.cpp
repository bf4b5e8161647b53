// SPDX-License-Identifier: BSD-3-Clause
// diskhb check: checks configuration, ring, quorum, storage and firewall on all nodes.
#include <fmt/format.h>
#include <unistd.h>

#include "diskhb/copy.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/status/commands/check_verb.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/facts/node_survey.hpp"
#include "plugin/status/facts/protection_survey.hpp"
#include "plugin/status/findings/cluster_check.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/waiting.hpp"

namespace diskhb::status {
namespace {

struct check_command {
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    bool local = false;
    bool for_watch = false;
    bool for_status = false;
    bool for_metrics = false;
    bool verbose = false;
    bool ring_idle = false;
    bool nagios = false;
    bool json = false;
};

// The process that asks judges the cluster itself.
control::cluster_check_output check_this_node(const check_command& command) {
    try {
        const auto config = cli::read_host_config(command.config);
        auto input = cli::survey_node(config, command.socket, command.for_watch);
        if (command.for_status && (input.users.has_dlm || input.users.dlm_uses_sctp)) {
            ask_others(input.cluster, config, command.socket);
            cli::add_dlm_of_cluster(input);
        }
        return cli::check_node(input);
    } catch (const setup_error& problem) {
        return {cli::output_of(std::vector{finding_of(problem)}), "", "", {}};
    }
}

bool has_just_started(const std::string& socket) {
    constexpr unsigned start_s = 3;
    const auto status = cli::ring_status_if_any(socket);
    return status &&
           (status->uptime_s < start_s ||
            std::ranges::contains(status->rings, "watching_slot", &control::ring_status::state));
}

// An upgrade runs --local right after the package has restarted diskhbd.
cluster_check check_after_start(const cli::host_config& config, const check_command& command) {
    const bool waits = command.local && !command.nagios && has_just_started(command.socket);
    cluster_check check;
    cli::wait_while(std::chrono::seconds(waits ? 10 : 0), false, [&] {
        check = check_cluster(config, command.socket, !command.local);
        return check.is_fine() ? "" : check.state.reason;
    });
    return check;
}

int run_check(const check_command& command) {
    if (command.ring_idle) {
        const auto picture = survey_cluster(cli::read_host_config(command.config), command.socket);
        const auto missing = health::missing_members(picture);
        const auto need = missing.empty() ? health::ring_need(picture, true) : missing;
        if (!need.empty()) {
            throw setup_error(exit_unsafe, need);
        }
        fmt::print("nothing needs the ring now\n");
        return exit_ok;
    }
    if (command.for_watch || command.for_status) {
        cli::print_output(check_this_node(command));
        return exit_ok;
    }
    cluster_check check;
    try {
        const auto config = cli::read_host_config(command.config);
        check = command.for_metrics
                    ? cluster_check{survey_protection(config, command.socket, true), {}}
                    : check_after_start(config, command);
    } catch (const setup_error& problem) {
        check = {protection_without_files(problem, command.socket), {finding_of(problem)}};
    }
    if (command.nagios && geteuid() != 0 && !check.is_fine()) {
        check.findings.clear();
        check.state.level = protection::unknown;
        check.state.reason = "only root can check the volume and Corosync; run this with sudo";
    }
    if (command.nagios) {
        const auto [code, line] = for_nagios(check);
        fmt::print("{}", line);
        return code;
    }
    if (command.json) {
        cli::print_output(output_of(check));
    } else {
        const auto table =
            command.verbose ? text::forecast_table(cli::ring_status_if_any(command.socket)) : "";
        fmt::print("{}",
                   cli::folded(to_text(check, command.verbose) + table, cli::terminal_width()));
    }
    return check.is_fine() ? exit_ok : exit_failed;
}

}  // namespace

cli::verb add_check(CLI::App& app) {
    auto options = std::make_shared<check_command>();
    CLI::App* const command = app.add_subcommand(
        "check", "Check configuration, ring, quorum, storage and firewall on all nodes");
    command->add_flag("--local", options->local, "do not ask the other nodes");
    auto* const json = command->add_flag("--json", options->json, "print JSON");
    auto* const nagios =
        command->add_flag("--nagios", options->nagios, "print one line, and exit with 0 to 3")
            ->excludes(json);
    command
        ->add_flag("--ring-idle", options->ring_idle,
                   "only check that nothing needs the ring now; otherwise exit with 10")
        ->excludes(json, nagios);
    command->add_flag("-v,--verbose", options->verbose,
                      "also print the notes, and what happens in each fault");
    command->add_flag("--for-status", options->for_status, "")->group("");
    command->add_flag("--for-metrics", options->for_metrics, "")->group("");
    command->add_flag("--for-watch", options->for_watch, "")->group("");
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    cli::add_socket_option(*command, options->socket);
    return {command, [options] { return run_check(*options); }};
}

}  // namespace diskhb::status
