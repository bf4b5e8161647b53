// SPDX-License-Identifier: BSD-3-Clause
// Checks a configuration for unsafe values, and describes it as text.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "plugin/quorum/keys/quorum_config.hpp"

namespace diskhb::quorumd {

namespace {

// What corosync.conf must say about the device.
std::vector<finding> device_findings(const quorum_config& config) {
    const device_config& device = config.device;
    std::vector<std::string> errors;
    if (device.provider != "corosync_votequorum") {
        errors.push_back(
            fmt::format("quorum.provider is '{}': a quorum device requires corosync_votequorum",
                        device.provider));
    }
    if (device.model.empty()) {
        // Without a device, two_node is right.
        return {{finding::severity::error,
                 config.corosync_conf_path +
                     ": has no quorum device: diskhb setup --apply removes [quorum] and the agent "
                     "diskhb-quorum, and with --quorum it adds the device"}};
    }
    if (device.model != "disk") {
        errors.push_back(
            fmt::format("quorum.device.model is '{}': set it to disk, so that Corosync and its "
                        "tools can identify the device",
                        device.model));
    }
    for (const auto& key : device.conflicts) {
        errors.push_back(
            fmt::format("quorum.{} is set: Corosync does not support it together with a quorum "
                        "device; remove it",
                        key));
    }
    for (const auto node_id : device.unequal_nodes) {
        errors.push_back(
            fmt::format("quorum_votes for node {} is not 1: the quorum device requires one vote "
                        "per node; remove quorum_votes",
                        node_id));
    }
    const auto nodes = static_cast<unsigned>(config.nodes.size());
    const unsigned expected = nodes + device.votes;
    std::vector<finding> found;
    const auto add = [&](finding::severity how_bad, const std::string& text) {
        found.push_back({how_bad, config.corosync_conf_path + ": " + text});
    };
    for (const auto& error : errors) {
        add(finding::severity::error, error);
    }
    if (const auto misfit = check_votes(config.how, nodes, device.votes)) {
        add(finding::severity::advice, *misfit);
        if (has_wrong_votes(config.how, nodes, device.votes)) {
            found.back().at_best = protection::degraded;
        }
    }
    // Below the number of nodes, a minority could be quorate without the disk.
    if (const unsigned given = device.expected_votes.value_or(expected); given != expected) {
        add(given < nodes ? finding::severity::error : finding::severity::advice,
            fmt::format("quorum.expected_votes is {}, but {} nodes and a device with {} votes make "
                        "{}; remove expected_votes",
                        given, nodes, device.votes, expected));
    }
    return found;
}

std::string ties_text(const tie_breaker& ties) {
    switch (ties.by) {
        case tie_breaker::rule::lowest:
            return "the lowest node id";
        case tie_breaker::rule::highest:
            return "the highest node id";
        case tie_breaker::rule::list:
            break;
    }
    return fmt::format("the first of nodes {}", fmt::join(ties.list, ", "));
}

std::string heuristics_text(const heuristics_config& heuristics) {
    if (heuristics.mode == heuristics_config::when::off) {
        return "heuristics off";
    }
    std::string text =
        fmt::format("heuristics {}: run at each membership change, for at most {} ms",
                    name_of(heuristics.mode), heuristics.sync_timeout.count());
    if (heuristics.mode == heuristics_config::when::on) {
        text += fmt::format("; also run every {} ms, for at most {} ms",
                            heuristics.interval.count(), heuristics.timeout.count());
    }
    for (const auto& command : heuristics.commands) {
        text += fmt::format("\n  {}: {}", command.name, fmt::join(command.words, " "));
    }
    return text;
}

}  // namespace

bool has_wrong_votes(mode how, unsigned nodes, unsigned votes) {
    return nodes >= 2 && votes != (how == mode::tie_breaker ? 1 : nodes - 1);
}

std::vector<finding> check(const quorum_config& config) {
    std::vector<finding> found = device_findings(config);
    for (const auto& each : check(config.times)) {
        found.push_back({each.how_bad, config.path + ": [quorum] " + each.text});
    }
    return found;
}

std::string node_names(const quorum_config& config, const std::vector<std::uint32_t>& node_ids) {
    std::vector<std::string> names;
    for (const std::uint32_t node_id : node_ids) {
        const auto node = std::ranges::find(config.nodes, node_id, &cluster_node::node_id);
        const bool has_name = node != config.nodes.end() && !node->name.empty();
        names.push_back(has_name ? node->name : fmt::format("node {}", node_id));
    }
    return fmt::format("{}", fmt::join(names, ", "));
}

std::string why_not_the_absent(const quorum_config& config,
                               const std::vector<std::uint32_t>& members,
                               const std::vector<std::uint32_t>& named) {
    std::vector<std::uint32_t> unnamed;
    for (const cluster_node& node : config.nodes) {
        const bool is_member = std::ranges::contains(members, node.node_id);
        const bool is_named = std::ranges::contains(named, node.node_id);
        if (is_member && is_named) {
            return node_names(config, {node.node_id}) +
                   " is a member, so it is not off; name only the other nodes";
        }
        if (!is_member && !is_named) {
            unnamed.push_back(node.node_id);
        }
    }
    return unnamed.empty() ? ""
                           : node_names(config, unnamed) +
                                 " may have quorum elsewhere; power off and name every node that "
                                 "is not a member";
}

std::string describe(const quorum_config& config) {
    const auto nodes = static_cast<unsigned>(config.nodes.size());
    auto text = fmt::format("node {} ({}) of cluster {}, from {}; control socket {}\n",
                            config.node_id, config.node_name.empty() ? "-" : config.node_name,
                            config.cluster_name, config.corosync_conf_path, config.control_socket);
    text += fmt::format("mode {}: {} nodes, {} device votes, quorum is {} of {}\n",
                        name_of(config.how), nodes, config.device.votes,
                        (nodes + config.device.votes) / 2 + 1, nodes + config.device.votes);
    text += fmt::format(
        "the vote goes to the partition with the most nodes, then the highest score (this node: "
        "{}), then {}\n",
        config.score, ties_text(config.ties));
    text += heuristics_text(config.heuristics) + "\n";
    for (const auto& line : explain(config.times)) {
        text += line + "\n";
    }
    return text + (config.key.requires_seal() ? "all volumes must be sealed\n" : "");
}

}  // namespace diskhb::quorumd
