// SPDX-License-Identifier: BSD-3-Clause
// What the ring would do in each common fault, by the same proofs that decide then
// (doc/design/path-choice.md, "The forecast"). A pure function.
#pragma once

#include "plugin/paths/policy/partition_map.hpp"

namespace diskhb::paths {

enum class foreseen_fault {
    switches,  // all lose their carriers
    carrier,   // this node loses it on some networks
    filter,    // Corosync's networks pass no IP between the nodes
};

enum class foreseen_outcome {
    // Nothing moves.
    never_closes,
    nodes_are_alike,
    none_has_quorum,
    unranked,  // by a quorum disk
    relayed,   // if the relay proves itself
    // As without diskhb.
    keeps_link,  // Corosync does not notice the fault
    unserved,
    no_proof,
};
constexpr bool moves_nothing(foreseen_outcome outcome) noexcept {
    return outcome < foreseen_outcome::keeps_link;
}

struct foreseen_case {
    foreseen_fault fault = foreseen_fault::switches;
    std::vector<notes::network_key> lost{};  // for `carrier`
    bool has_relay = false;                  // which could stand in for all of these
};

// `views`: of all running nodes, while the network is whole; none is null.
foreseen_outcome foresee(const foreseen_case& what, const config::path_rules& settings,
                         const view_map& views, const config::vote_count& votes,
                         config::proxmox_state proxmox);

}  // namespace diskhb::paths
