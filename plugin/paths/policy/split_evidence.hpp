// SPDX-License-Identifier: BSD-3-Clause
// Whether the ring can join the partitions of a split network without harm to a client
// (doc/design/path-choice.md, "Evidence"). A pure function of the nodes' views, so all nodes that
// read the same views get the same result.
#pragma once

#include <set>

#include "plugin/paths/policy/blame_policy.hpp"
#include "plugin/paths/policy/cluster_map.hpp"

namespace diskhb::ringd {

enum class split_verdict {
    whole,
    // The ring does no harm.
    all_are_served,
    none_could_serve,  // no partition would have both quorum and clients
    // It may.
    unserved,
    no_evidence,
    uncarried_subnet,
};
constexpr bool is_harmless(split_verdict verdict) noexcept {
    return verdict < split_verdict::unserved;
}

// Of this node's partition, among the largest ones.
enum class tie_rank { no_tie, unranked, better, worse };

struct split_evidence {
    split_verdict verdict = split_verdict::whole;
    std::uint32_t node_id = 0;  // whom a verdict of harm is about
    tie_rank rank = tie_rank::no_tie;
    bool could_others_go_on = false;  // another partition may have quorum without the ring
    std::set<std::uint32_t> lost{};   // the nodes that no client reaches
    std::set<std::uint32_t> alone{};  // the nodes that reach no other
};

// By node id: this node's view, and those of the running nodes; null if a node has none.
using view_map = std::map<std::uint32_t, const path_view*>;

// What a node does not tell counts as not known.
rules::split_report split_report_of(const path_view* view) noexcept;

// `counts_subnets`: one that is not carried is a harm.
split_evidence weigh_split(const path_rules& settings, const view_map& views,
                           const vote_count& votes, const blame& blamed, bool counts_subnets);

}  // namespace diskhb::ringd
