// SPDX-License-Identifier: BSD-3-Clause
// diskhb history: the outages of the cluster, from the records of all nodes that answer.
#include <fmt/format.h>
#include <unistd.h>

#include "diskhb/copy.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/history/history_text.hpp"
#include "plugin/history/outages.hpp"
#include "plugin/history/record_file.hpp"
#include "plugin/history/words.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/status/commands/history_verb.hpp"
#include "plugin/status/commands/since_option.hpp"
#include "plugin/status/group/cluster_status.hpp"
#include "plugin/status/group/own_record.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/table.hpp"

namespace diskhb::status {
namespace {

struct history_command {
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    std::optional<std::string> since;
    bool json = false;
};

// An empty history would look like a cluster without outages.
void refuse_stranger(const std::string& socket) {
    const auto file = fmt::format("{}/{}", host::state_folder, history::record_file_name);
    for (const auto& [path, right] : {std::pair(socket, W_OK), std::pair(file, R_OK)}) {
        if (access(path.c_str(), right) != 0 && errno == EACCES) {
            throw setup_error(exit_permission, path + ": Permission denied; run as root");
        }
    }
}

// Returns why the other nodes could not be asked, or nothing.
std::string add_other_records(health::cluster_picture& picture, const cli::host_config& config,
                              const std::string& socket, const history::record_span& span) {
    if (config::has_host_list(config.root)) {
        return "hosts without Corosync cannot ask each other; run diskhb history on each";
    }
    try {
        (void)cli::ask_corosync();  // fails at once if it does not run
        auto told = cli::ask_cluster(config, socket, {}, span);
        picture.names = std::move(told.names);
        picture.records = std::move(told.records);
        return {};
    } catch (const setup_error& problem) {
        if (problem.exit_code() == exit_permission) {
            throw;
        }
        return fmt::format("the other nodes cannot be asked: {}", problem.what());
    }
}

int run_history(const history_command& command) {
    const auto now = std::time(nullptr);
    const std::int64_t since_ms = command.since ? parse_since(*command.since, now) * 1000 : 0;
    const auto config = cli::read_host_config(command.config);
    refuse_stranger(command.socket);
    const auto conf =
        daemon::read_cluster(config.with_ring().root, config.path, daemon::real_host());
    health::cluster_picture picture;
    picture.local_node_id = daemon::local_node(conf, daemon::real_host()).node_id;
    for (const auto& node : conf.nodes) {
        picture.names[node.node_id] = node.name;
    }
    const history::record_span span{now * 1000 - since_ms};
    const auto unasked = add_other_records(picture, config, command.socket, span);
    const auto now_ms = add_own_record(picture, command.socket, span);
    auto output = history::history_of(picture.records, picture.names, now_ms);
    std::erase_if(output.outages,
                  [&](const auto& each) { return each.ended_ms.value_or(now_ms) < since_ms; });
    if (!unasked.empty()) {
        output.problems.push_back(unasked);
    }
    if (command.json) {
        cli::print_output(output);
        return exit_ok;
    }
    if (command.since) {
        fmt::print("Since {}:\n", history::date_text(since_ms));
    }
    fmt::print("{}", cli::folded(history::history_text(output), cli::terminal_width()));
    return exit_ok;
}

}  // namespace

cli::verb add_history(CLI::App& app) {
    auto options = std::make_shared<history_command>();
    CLI::App* const command =
        app.add_subcommand("history", "Show the outages of the cluster, what diskhb did, and why");
    command->add_option_function<std::string>(
        "--since", [options](const std::string& text) { options->since = text; },
        "only the outages since then: 2h, 7d, yesterday, 2026-03-01, \"2026-03-01 13:30\"");
    command->add_flag("--json", options->json, "print JSON");
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    cli::add_socket_option(*command, options->socket);
    return {command, [options] { return run_history(*options); }};
}

}  // namespace diskhb::status
