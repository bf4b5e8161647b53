// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/maintenance_check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/corosync/node_paths.hpp"

namespace diskhb::cli {

namespace {

std::vector<corosync::node_path> paths_in(const maintenance_facts& facts) {
    return corosync::paths_of(facts.links, facts.ring_links);
}

// Counts only members on the network: a dead node remains a member for some seconds.
std::int64_t spare_votes(const maintenance_facts& facts) {
    const auto votes_of = [&](std::uint32_t node_id) -> std::int64_t {
        const auto found = facts.votes->members.find(node_id);
        return found == facts.votes->members.end() ? 0 : found->second;
    };
    std::int64_t votes = votes_of(facts.links.local_node_id);
    for (const auto& path : paths_in(facts)) {
        votes += path.on_network ? votes_of(path.node_id) : 0;
    }
    return votes - facts.votes->needed;
}

std::string network_refusal(const maintenance_facts& facts) {
    auto cluster = facts.cluster;
    health::add_own_sight(cluster, {facts.ring, ""}, facts.links, facts.ring_links);
    if (auto need = health::ring_need(cluster, false); !need.empty()) {
        return need;
    }
    if (std::ranges::none_of(paths_in(facts), &corosync::node_path::on_network)) {
        return "no other node is reachable, so it is not known whether the network works; repair "
               "it, or start the other nodes first";
    }
    return {};
}

std::string missing_ring(const health::cluster_picture& node) {
    const auto faults = health::faults_of(node);
    if (const auto broken = faults.select({health::fault_kind::broken_ring}); !broken.empty()) {
        return broken.front().problem;
    }
    for (const auto& peer : node.own_view().others) {
        if (faults.lacks_spare(node.local_node_id, peer.node_id) &&
            (!faults.has(health::fault_kind::unheard, node.local_node_id, peer.node_id) ||
             !std::ranges::contains(node.in_maintenance, peer.node_id))) {
            return fmt::format("ring {} does not reach node {}",
                               node.own_view().rings.front().interface, peer.node_id);
        }
    }
    return {};
}

}  // namespace

std::string maintenance_refusal(const maintenance_facts& facts) {
    if (!facts.corosync_problem.empty()) {
        return "it is not known whether this node needs its volumes: " + facts.corosync_problem;
    }
    for (const auto& each : facts.daemons) {
        if (each.state == "unknown") {
            return "the state of a daemon is not known: " + each.problem;
        }
    }
    if (auto why = network_refusal(facts); !why.empty()) {
        return why;
    }
    if (facts.votes && spare_votes(facts) < 0) {
        return fmt::format(
            "quorum depends on the quorum device: it needs {} votes, and the nodes have {}; start "
            "the other nodes first",
            facts.votes->needed, facts.votes->needed + spare_votes(facts));
    }
    if (facts.quorum && facts.quorum->volume_set &&
        (facts.quorum->volume_set->phase == "joint" ||
         facts.quorum->volume_set->phase == "leaving")) {
        return "the quorum volumes are being changed; run diskhb quorum volumes finish or "
               "take-back first";
    }
    return {};
}

std::string missing_protection(const maintenance_facts& facts) {
    for (const auto& each : facts.daemons) {
        if (each.state != "running") {
            return each.problem.empty() ? each.name + " has not resumed" : each.problem;
        }
    }
    if (!facts.corosync_problem.empty()) {
        return facts.corosync_problem;
    }
    if (facts.ring) {
        for (const auto& ring : facts.ring->rings) {
            auto what = missing_ring(health::own_picture(*facts.ring, facts.links, ring.interface));
            if (!what.empty()) {
                return what;
            }
        }
    }
    if (facts.quorum && !(facts.votes && facts.votes->has_vote(facts.links.local_node_id))) {
        return "the quorum device does not vote for this node";
    }
    return {};
}

control::maintenance_output output_of(const maintenance_facts& facts) {
    control::maintenance_output output;
    const bool is_released = std::ranges::all_of(
        facts.daemons, [](const auto& each) { return each.state == "maintenance"; });
    output.state = !facts.is_requested ? "off" : is_released ? "on" : "incomplete";
    output.daemons = facts.daemons;
    if (facts.corosync_problem.empty()) {
        output.nodes = facts.links.in_maintenance;
        if (!facts.is_requested) {
            std::erase(*output.nodes, facts.links.local_node_id);
        }
        if (facts.votes) {
            output.spare_votes = spare_votes(facts);
        }
    }
    return output;
}

std::string to_text(const control::maintenance_output& output, const watch::node_names& names) {
    std::string text = "maintenance is " + output.state;
    if (output.state == "on") {
        text += ": diskhb does not use its volumes on this node, and does not protect this node";
    } else if (output.state == "incomplete") {
        text += ": the volumes may still be in use; run diskhb maintenance on or off";
    }
    text += "\n";
    for (const auto& each : output.daemons) {
        text += fmt::format("  {:<16}{}{}{}\n", each.name, each.state,
                            each.problem.empty() ? "" : ": ", each.problem);
    }
    if (!output.nodes) {
        text += "nodes in maintenance: not known, because Corosync does not answer\n";
    } else if (!output.nodes->empty()) {
        text +=
            fmt::format("nodes in maintenance: {}\n", watch::names_of_nodes(*output.nodes, names));
    }
    if (output.state == "on" && output.nodes &&
        names.size() > std::max<std::size_t>(output.nodes->size(), 2)) {
        text +=
            "with three or more nodes, put all of them into maintenance (--all): a ring that "
            "reaches only "
            "some makes a network failure worse\n";
    }
    if (output.state != "off" && output.spare_votes && *output.spare_votes <= 0) {
        text += *output.spare_votes == 0
                    ? "do not stop any node: without the quorum device, quorum needs all members\n"
                    : "this node needs the quorum device for quorum: run diskhb maintenance off\n";
    }
    return text;
}

}  // namespace diskhb::cli
