// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/findings/quorum_waits.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace diskhb::quorumd {
namespace {

std::string name_in(const control::quorum_daemon_status& status, std::uint32_t node_id) {
    const auto node = std::ranges::find(status.nodes, node_id, &control::quorum_node::node);
    return node == status.nodes.end() || node->name.empty() ? fmt::format("node {}", node_id)
                                                            : node->name;
}

// After a stop, one of the remaining members must be able to ask for the grant.
void add_start_wait(const control::quorum_daemon_status& status, std::vector<finding>& found) {
    std::vector<std::pair<std::uint64_t, std::uint32_t>> waits;
    for (const auto& node : status.nodes) {
        if (std::ranges::contains(status.corosync.members, node.node) &&
            (node.state == "starting" || node.state == "running")) {
            waits.emplace_back(node.starting_for_ms.value_or(0), node.node);
        }
    }
    std::ranges::sort(waits);
    if (waits.size() > 1 && waits[1].first != 0) {
        found.push_back({finding::severity::advice,
                         name_in(status, waits[1].second) +
                             " was not stopped cleanly, and cannot ask for the disk's vote yet",
                         fmt::format("stop no other node for {} s", waits[1].first / 1000 + 1),
                         "quorum"});
    }
}

}  // namespace

std::vector<finding> quorum_waits(const control::quorum_daemon_status& status) {
    using enum finding::severity;
    std::vector<finding> found;
    const auto succession = status.succession.value_or(control::quorum_succession());
    std::vector<std::string> names(succession.waits_for.size());
    std::ranges::transform(succession.waits_for, names.begin(),
                           [&](std::uint32_t node_id) { return name_in(status, node_id); });
    if (!names.empty()) {
        found.push_back(
            {error,
             fmt::format("the quorum disk waits for {}, which ran last", fmt::join(names, " or ")),
             "start it or repair its network; if it stays off, run diskhb quorum override",
             "quorum"});
    }
    if (const auto expected = status.corosync.expected_votes.value_or(0);
        expected != 0 && expected < status.nodes.size()) {
        found.push_back(
            {error,
             fmt::format(
                 "Corosync expects only {} votes of {} nodes, so two partitions can have quorum",
                 expected, status.nodes.size()),
             "run corosync-cfgtool -R as soon as half of the nodes are back", "quorum"});
    }
    for (const auto& text : status.missing_safeguards.value_or(std::vector<std::string>())) {
        found.push_back({error, text, "", "quorum"});
    }
    if (succession.overridden) {
        found.push_back({advice, "an override is in force",
                         "switch no node on unless its network works", "quorum"});
    }
    const auto members = status.corosync.members.size();
    const bool can_spare_one =
        status.mode == "tie-breaker" && 2 * members > status.nodes.size() + 2;
    if (!can_spare_one) {
        add_start_wait(status, found);
    }
    return found;
}

}  // namespace diskhb::quorumd
