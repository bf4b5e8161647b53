// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/remote.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <future>

namespace diskhb::host {
namespace {

// A forced command or another shell does not print this.
constexpr std::string_view greeting = "diskhb-runs-here\n";

std::string in_quotes(const std::string& word) { return daemon::command_line({word}); }

// The shell tests this, and not diskhb, so that it also guards a host that lacks diskhb.
void set_identity(remote_node& remote, const corosync::conf_node& node,
                  const corosync::corosync_conf& conf) {
    remote.node_id = node.node_id;
    const auto file = in_quotes(conf.path);
    if (!conf.totem.cluster_name.empty()) {
        remote.is_of_cluster =
            fmt::format(R"(sed -n 's/^.*cluster_name\s*:\s*//;T;s/\s*$//p' {} | grep -qxF -- {})",
                        file, in_quotes(conf.totem.cluster_name));
    }
    for (const auto& other : conf.nodes) {
        if (other.name != node.name) {
            remote.is_of_cluster += " && [ \"$h\" != " + in_quotes(other.name) + " ]";
        }
    }
    // A clone of the cluster has the same names, and the same addresses on its ring.
    const auto* const first = std::ranges::find(node.ring_address, false, &std::string::empty);
    if (const auto address = first == node.ring_address.end()
                                 ? std::nullopt
                                 : net::resolve(*first, conf.totem.ip_version)) {
        remote.has_address = "ip -o address show to " + net::to_string(*address) + " | grep -q .";
    }
}

daemon::program_call ssh_call(const remote_node& node, const std::string& host,
                              const std::vector<std::string>& command) {
    std::vector<std::string> words{"ssh", "-T", "-oBatchMode=yes",
                                   fmt::format("-oConnectTimeout={}", node.patience.count())};
    // Proxmox VE keeps the key of each node there, and nowhere else.
    const auto known = "/etc/pve/nodes/" + node.name + "/ssh_known_hosts";
    if (std::error_code ignored; std::filesystem::exists(known, ignored)) {
        words.insert(words.end(), {"-oUserKnownHostsFile=" + known, "-oHostKeyAlias=" + node.name});
    }
    const auto script = fmt::format(
        "h=$(uname -n); {} && {} || {{ echo \"the host $h answers, which is not this node of this "
        "cluster\" >&2; exit 1; }}; "
        "command -v {} >/dev/null || {{ echo diskhb is not installed there >&2; exit 1; }}; echo "
        "{}; exec {}",
        node.is_of_cluster, net::parse_ip_address(host) ? "true" : node.has_address,
        in_quotes(command.front()), greeting.substr(0, greeting.size() - 1),
        daemon::command_line(command));
    words.insert(words.end(), {"--", host, daemon::command_line({"sh", "-c", script})});
    return {words};
}

// Drops what a login script has printed.
daemon::program_result after_greeting(daemon::program_result result) {
    if (const auto at = result.output.find(greeting); at != std::string::npos) {
        result.output.erase(0, at + greeting.size());
        return result;
    }
    const auto said = result.output.substr(0, std::min<std::size_t>(result.output.find('\n'), 200));
    return {ssh_failed, "", "",
            result.problem.empty() || !said.empty()
                ? fmt::format("ssh did not run diskhb, but answered '{}' {}", said, result.problem)
                : result.problem};
}

// The command must run only once. So the other addresses are only tested, all at once, while the
// first does not answer: a dead node then costs one timeout, and not one for each.
void run_on_one(remote_node& node, const std::vector<std::string>& command,
                std::chrono::seconds timeout) {
    constexpr std::chrono::milliseconds head_start{700};
    boost::asio::io_context loop;
    const auto until = std::chrono::steady_clock::now() + timeout;
    bool has_ended = false;
    daemon::running_program first(loop, ssh_call(node, node.hosts.front(), command), timeout,
                                  [&] { has_ended = true; });
    std::deque<daemon::running_program> tests;
    const auto test_others = [&] {
        while (tests.size() + 1 < node.hosts.size()) {
            tests.emplace_back(loop, ssh_call(node, node.hosts[tests.size() + 1], {"true"}),
                               timeout);
        }
    };
    loop.run_for(head_start);
    if (!has_ended && !first.has_output()) {
        test_others();
    }
    while (!has_ended && loop.run_one_until(until) != 0) {
    }
    node.result = after_greeting(first.finish());
    if (node.is_reached()) {
        return;
    }
    test_others();
    loop.restart();
    loop.run_for(2 * node.patience);
    for (std::size_t index = 1; index < node.hosts.size(); ++index) {
        if (after_greeting(tests[index - 1].finish()).exit_code == 0) {
            std::swap(node.hosts.front(), node.hosts[index]);
            node.result = after_greeting(
                daemon::run_one(ssh_call(node, node.hosts.front(), command), timeout));
            return;
        }
    }
}

}  // namespace

void remote_node::throw_if_failed() const {
    if (result.problem.empty()) {
        return;
    }
    constexpr std::string_view mark = ": diskhb: ";
    const auto at = result.problem.find(mark);
    const bool is_ours = at != std::string::npos && result.exit_code <= exit_unsafe;
    throw setup_error(
        is_ours ? result.exit_code.value_or(exit_failed) : exit_failed,
        fmt::format("{}: {}", name, result.problem.substr(is_ours ? at + mark.size() : 0)));
}

std::vector<remote_node> other_nodes(const corosync::corosync_conf& conf) {
    const auto* const own = corosync::find_local_node(conf, corosync::read_host_identity());
    std::vector<remote_node> nodes;
    for (const auto& node : conf.nodes) {
        std::vector<std::string> hosts{node.name};
        std::ranges::remove_copy(node.ring_address, std::back_inserter(hosts), node.name);
        std::erase(hosts, "");
        if (&node != own && !hosts.empty()) {
            nodes.push_back({hosts.front(), hosts});
            set_identity(nodes.back(), node, conf);
        }
    }
    return nodes;
}

void run_on(std::vector<remote_node>& nodes, std::vector<std::string> arguments,
            std::chrono::seconds timeout) {
    arguments.insert(arguments.begin(), daemon::own_program());
    run_command_on(nodes, arguments, timeout);
}

void run_command_on(std::vector<remote_node>& nodes, const std::vector<std::string>& command,
                    std::chrono::seconds timeout) {
    if (!daemon::has_program("ssh")) {
        return;
    }
    std::vector<std::future<void>> runs;
    for (auto& node : nodes) {
        runs.push_back(std::async(std::launch::async, run_on_one, std::ref(node),
                                  std::cref(command), timeout + ssh_timeout));
    }
    for (auto& each : runs) {
        each.get();
    }
}

}  // namespace diskhb::host
