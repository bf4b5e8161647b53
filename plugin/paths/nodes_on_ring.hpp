// SPDX-License-Identifier: BSD-3-Clause
// For how many nodes the ring replaces the network. Whenever that number falls, the resource agent
// cleans up the starts that have failed meanwhile.
#pragma once

#include <algorithm>
#include <chrono>
#include <span>

#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::paths {

inline unsigned nodes_on_ring(const path_input& input, const path_decision& decision,
                              const config::path_rules& rules,
                              std::span<const std::uint32_t> members) {
    const auto is_on_ring = [&](const peer_sight& peer) {
        const notes::path_entry* const entry =
            decision.view ? decision.view->find(peer.node_id) : nullptr;
        if (entry == nullptr || !peer.view || !peer.silent_for ||
            *peer.silent_for >= path_policy::falter) {
            return false;
        }
        // Duplicates keep Pacemaker at work long before knet gives a link up. But a dead node is
        // silent on the ring too, and if knet keeps the link, only the probes are blocked.
        const bool is_failing = peer.unanswered_for >= std::chrono::milliseconds(300) &&
                                peer.unanswered_for > 2 * *peer.silent_for &&
                                peer.unanswered_for < rules.token;
        // Before the partitions have merged, a cleanup would start what the other one runs.
        const bool is_parted =
            entry->ring == notes::ring_offer::no && !std::ranges::contains(members, peer.node_id);
        return is_failing || !entry->is_reached || is_parted;
    };
    return static_cast<unsigned>(std::ranges::count_if(input.peers, is_on_ring));
}

}  // namespace diskhb::paths
