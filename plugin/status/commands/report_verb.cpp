// SPDX-License-Identifier: BSD-3-Clause
// diskhb report: collects a support bundle from all nodes. It reaches them by ssh, which works
// without Corosync and the daemons, and adds no load to the ring.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <filesystem>
#include <future>
#include <memory>

#include "base/printable.hpp"
#include "plugin/command/verb.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/status/commands/local_report.hpp"
#include "plugin/status/commands/report_archive.hpp"
#include "plugin/status/commands/secret_filter.hpp"
#include "plugin/text/json_output.hpp"

namespace diskhb::cli {
namespace {

constexpr std::chrono::seconds gzip_timeout{60};

struct report_command {
    report_options options{daemon::config_path_default};
    std::string output;
    std::vector<std::string> hosts;
    bool local = false;
    bool print = false;
    bool json = false;
};

// The other nodes in corosync.conf. Throws setup_error.
std::vector<host::remote_node> nodes_in(const std::string& config) {
    std::string conf_path = corosync_path_default;
    try {
        conf_path = read_host_config(config).corosync_conf;
    } catch (const setup_error&) {
        // The report of this node names the problem.
    }
    return host::other_nodes(config::read_node_file(conf_path));
}

control::report_node read_node_report(const std::string& name, const daemon::program_result& done) {
    // A login script may print lines before the report.
    const auto start = std::min(done.output.size(), done.output.find("{\n"));
    control::report_output received;
    // A report has some hundred elements. Drop those of an answer that would exhaust the memory.
    constexpr std::size_t events_max = 10000;
    std::size_t events = 0;
    const auto is_kept = [&](int depth, auto, const auto&) {
        return ++events <= events_max && depth < 10;
    };
    control::read_json(control::json::parse(done.output.substr(start), is_kept, false), received);
    if (events <= events_max && received.nodes.size() == 1) {
        return {name, {}, std::move(received.nodes.front().parts)};
    }
    return {name,
            fmt::format("{}; give an address with --node, or run diskhb report --local there",
                        done.problem.empty() ? "the answer is not a report" : done.problem),
            {}};
}

std::vector<control::report_node> collect_reports(const report_command& command) {
    std::vector<control::report_node> nodes;
    std::vector<host::remote_node> others;
    for (const auto& host : command.hosts) {
        others.push_back({host, {host}});
    }
    try {
        if (others.empty() && !command.local) {
            others = nodes_in(command.options.config);
        }
    } catch (const setup_error& problem) {
        nodes.push_back(
            {"other nodes", secret_filter().apply(problem.what()) + "; name them with --node", {}});
    }
    const auto& options = command.options;
    std::vector<std::string> words{"report",
                                   "--print",
                                   "--json",
                                   "--config=" + std::filesystem::absolute(options.config).string(),
                                   fmt::format("--hours={}", options.hours),
                                   fmt::format("--timeout={}", options.timeout_s)};
    if (options.no_journal) {
        words.emplace_back("--no-journal");
    }
    const auto timeout = std::chrono::seconds(options.timeout_s) + journal_timeout;
    fmt::print(stderr, "diskhb: collecting for at most {} s from each node that answers\n",
               (timeout + host::ssh_timeout).count());
    auto remote = std::async(std::launch::async, host::run_on, std::ref(others), words, timeout);
    words.insert(words.begin(), daemon::own_program());
    words.emplace_back("--with-history");
    nodes.push_back(read_node_report(corosync::read_host_identity().node_name,
                                     daemon::run_one({words}, timeout + host::ssh_timeout)));
    remote.get();
    for (const auto& node : others) {
        nodes.push_back(read_node_report(node.name, node.result));
    }
    return nodes;
}

// Returns the path of the archive.
std::string write_archive(const std::string& wanted,
                          const std::vector<control::report_node>& nodes) {
    const auto now = std::time(nullptr);
    const auto folder = fmt::format("diskhb-report-{:%Y%m%dT%H%M%S}Z", fmt::gmtime(now));
    const auto path = wanted.empty() ? folder + ".tar.gz" : wanted;
    const daemon::program_call pack{{"gzip"}, report_archive(folder, nodes, now)};
    const auto packed = daemon::run_one(pack, gzip_timeout);
    if (packed.exit_code != 0) {
        throw setup_error(exit_failed, fmt::format("{}: not written: gzip: {}; use --print", path,
                                                   packed.problem));
    }
    // An existing file would keep its mode.
    if (std::error_code error; !wanted.empty() && std::filesystem::is_regular_file(path, error)) {
        std::filesystem::permissions(path, std::filesystem::perms{0600}, error);
    }
    // Another user can predict the default name, and plant a link in a directory such as /tmp.
    (wanted.empty() ? replace_entry : replace_file)(path, packed.output, 0600);
    return path;
}

int run_report(const report_command& command) {
    control::report_output output;
    if (command.print) {
        fmt::print(stderr, "diskhb: collecting for at most {} s\n", command.options.timeout_s);
        auto options = command.options;
        options.with_history |= !command.json;  // JSON is what another node asks for
        output.nodes = {collect_local_report(options)};
    } else {
        output.nodes = collect_reports(command);
        output.file = write_archive(command.output, output.nodes);
        for (auto& node : output.nodes) {
            for (auto& part : node.parts) {
                part.text.reset();
                part.hex.reset();
            }
        }
    }
    const auto missing = missing_text(output.nodes);
    output.complete = missing.empty();
    if (command.json) {
        print_output(output);
    } else if (command.print) {
        fmt::print("{}", parts_text(output.nodes.front()));
    } else {
        fmt::print(
            "{}wrote {}: {}; it contains names, addresses and logs, so read it before you share "
            "it\n",
            missing, *output.file, output.complete ? "complete" : "incomplete");
    }
    return output.complete ? exit_ok : exit_failed;
}

}  // namespace

verb add_report(CLI::App& app) {
    auto chosen = std::make_shared<report_command>();
    CLI::App* const command = app.add_subcommand(
        "report", "Collect status, versions, tables, logs and settings of all nodes for support");
    auto* const output = command->add_option("-o,--output", chosen->output,
                                             "the archive; default: diskhb-report-TIME.tar.gz");
    auto* const hosts = command->add_option(
        "--node", chosen->hosts, "another node, as ssh reaches it; default: all in corosync.conf");
    command->add_flag("--local", chosen->local, "only this node")->excludes(hosts);
    command
        ->add_flag("--print", chosen->print,
                   "print the report of this node instead of writing an archive")
        ->excludes(hosts, output);
    command->add_option("--hours", chosen->options.hours, "hours of the journal")
        ->check(CLI::Range(1, 8760))
        ->capture_default_str();
    command
        ->add_option("--timeout", chosen->options.timeout_s,
                     "seconds to wait for volumes and daemons")
        ->check(CLI::Range(1, 600))
        ->capture_default_str();
    command->add_flag("--no-journal", chosen->options.no_journal,
                      "leave no copy in the journal for crm report and pcs cluster report");
    command->add_flag("--with-history", chosen->options.with_history)->group("");
    command->add_option("--config", chosen->options.config, "diskhb.toml")->capture_default_str();
    command->add_flag("--json", chosen->json, "print JSON");
    return {command, [chosen] { return run_report(*chosen); }};
}

}  // namespace diskhb::cli
