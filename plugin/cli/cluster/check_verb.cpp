// SPDX-License-Identifier: BSD-3-Clause
// diskhb check: checks configuration, ring, quorum, storage and firewall on all nodes.
#include <fmt/format.h>

#include "base/crc32c.hpp"
#include "base/printable.hpp"
#include "diskhb/copy.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/facts/cluster_survey.hpp"
#include "plugin/facts/node_survey.hpp"
#include "plugin/health/cluster_check.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/table.hpp"

namespace diskhb::cli {
namespace {

struct check_command {
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    bool local = false;
    bool for_watch = false;
    bool ring_idle = false;
    bool nagios = false;
    bool json = false;
};

std::uint32_t digest_of(const corosync::corosync_conf& conf) {
    crc32c sum;
    for (const auto& [path, value] : conf.values()) {
        const auto line = fmt::format("{}: {}\n", path, value);
        sum.update(std::as_bytes(std::span(line)));
    }
    return sum.value();
}

cluster_check check_cluster(const check_command& command) {
    const auto config = read_host_config(command.config);
    auto input = survey_node(config, command.socket, command.for_watch);
    const bool asks_others = !command.local && !command.for_watch;
    if (asks_others) {
        ask_others(input.cluster, config, command.socket, true);
        add_dlm_of_cluster(input);
    }
    cluster_check check{judge_cluster(input.cluster), check_setup(input), digest_of(input.conf)};
    if (asks_others) {
        add_other_nodes(check, input.cluster);
    } else if (command.for_watch) {
        // The node that asks judges the cluster itself.
        std::erase_if(check.findings, [&](const auto& each) {
            return std::ranges::count(check.state.findings, each) != 0;
        });
        check.state = {};
    }
    return check;
}

int run_check(const check_command& command) {
    if (command.ring_idle) {
        const auto picture = survey_cluster(read_host_config(command.config), command.socket);
        const auto missing = missing_members(picture);
        const auto need = missing.empty() ? ring_need(picture, true) : missing;
        if (!need.empty()) {
            throw setup_error(exit_unsafe, need);
        }
        fmt::print("nothing needs the ring now\n");
        return exit_ok;
    }
    cluster_check check;
    try {
        check = check_cluster(command);
    } catch (const setup_error& problem) {
        const bool is_wrong = problem.exit_code() == exit_config;
        check.findings = {{is_wrong ? finding::severity::error : finding::severity::unknown,
                           printable(problem.what()), "", "configuration"}};
        check.state = {protection::unknown, check.findings.front().text, {}, {}};
    }
    if (command.nagios) {
        const auto [code, line] = for_nagios(check);
        fmt::print("{}", line);
        return code;
    }
    if (command.json) {
        print_output(output_of(check));
    } else {
        fmt::print("{}", folded(to_text(check), terminal_width()));
    }
    return check.is_fine() ? exit_ok : exit_failed;
}

}  // namespace

verb add_check(CLI::App& app) {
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
    command->add_flag("--for-watch", options->for_watch, "")->group("");
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    add_socket_option(*command, options->socket);
    return {command, [options] { return run_check(*options); }};
}

}  // namespace diskhb::cli
