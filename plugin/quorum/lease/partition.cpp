// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/partition.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::quorumd {
namespace {

std::uint32_t lowest(const partition& part) noexcept {
    return *std::min_element(part.node_ids.begin(), part.node_ids.end());
}

std::uint32_t highest(const partition& part) noexcept {
    return *std::max_element(part.node_ids.begin(), part.node_ids.end());
}

bool has_node(const partition& part, std::uint32_t node_id) noexcept {
    return std::ranges::contains(part.node_ids, node_id);
}

// Whether the tie-breaker prefers `left`. There is always a winner, since two
// partitions have no node in common.
bool wins_tie(const partition& left, const partition& right, const tie_breaker& ties) noexcept {
    if (ties.by == tie_breaker::rule::highest) {
        return highest(left) > highest(right);
    }
    if (ties.by == tie_breaker::rule::list) {
        for (const std::uint32_t node_id : ties.list) {
            if (has_node(left, node_id) || has_node(right, node_id)) {
                return has_node(left, node_id);
            }
        }
    }
    return lowest(left) < lowest(right);
}

bool is_better(const partition& left, const partition& right, const tie_breaker& ties) noexcept {
    if (left.is_majority != right.is_majority) {
        return left.is_majority;
    }
    if (left.nodes.count() != right.nodes.count()) {
        return left.nodes.count() > right.nodes.count();
    }
    if (left.score != right.score) {
        return left.score > right.score;
    }
    return wins_tie(left, right, ties);
}

}  // namespace

std::string ring_text(const membership_id& ring) {
    return ring.known() ? fmt::format("{:x}.{:x}", ring.node_id, ring.sequence) : std::string();
}

std::vector<partition> partitions_of(std::span<const candidate> live) {
    std::vector<partition> all;
    for (const candidate& node : live) {
        if (!node.ring.known()) {
            continue;
        }
        auto found = std::find_if(all.begin(), all.end(),
                                  [&](const partition& each) { return each.ring == node.ring; });
        if (found == all.end()) {
            found = all.insert(all.end(), partition{node.ring, {}, 0, {}});
        }
        found->nodes.set(node.slot);
        found->node_ids.push_back(node.node_id);
        found->is_majority = node.is_in_majority;
        found->score += node.score;
    }
    return all;
}

std::optional<partition> best_partition(std::span<const partition> all, const tie_breaker& ties) {
    const auto best = std::max_element(all.begin(), all.end(),
                                       [&](const partition& left, const partition& right) {
                                           return is_better(right, left, ties);
                                       });
    return best == all.end() ? std::nullopt : std::optional(*best);
}

}  // namespace diskhb::quorumd
