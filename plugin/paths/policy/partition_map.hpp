// SPDX-License-Identifier: BSD-3-Clause
// The partitions of a split network, and whether it is proven that a failover would help no client
// (doc/design/path-choice.md, "The proofs"). A pure function of the nodes' views, so all nodes
// that read the same views get the same result.
#pragma once

#include "plugin/paths/policy/blame_policy.hpp"
#include "plugin/paths/policy/cluster_map.hpp"

namespace diskhb::paths {

enum class split_verdict {
    whole,
    // The two proofs.
    nodes_are_alike,
    none_has_quorum,
    // None holds.
    unserved,
    no_evidence,
    uncarried_subnet,
};
constexpr bool is_proven(split_verdict verdict) noexcept {
    return verdict == split_verdict::nodes_are_alike || verdict == split_verdict::none_has_quorum;
}

// Of this node's partition, among the largest ones.
enum class tie_rank { no_tie, unranked, better, worse };

struct partition_map {
    split_verdict verdict = split_verdict::whole;
    std::uint32_t node_id = 0;  // whose proof is missing
    tie_rank rank = tie_rank::no_tie;
    bool could_others_go_on = false;  // another partition may have quorum without the ring
};

// By node id: this node's view, and those of the running nodes; null if a node has none.
using view_map = std::map<std::uint32_t, const notes::path_view*>;

// What a node does not tell counts as not known.
notes::split_report split_report_of(const notes::path_view* view) noexcept;

partition_map map_of(const config::path_rules& settings, const view_map& views,
                     const config::vote_count& votes, const blame& blamed,
                     config::proxmox_state proxmox);

}  // namespace diskhb::paths
