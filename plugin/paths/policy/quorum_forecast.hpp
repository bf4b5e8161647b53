// SPDX-License-Identifier: BSD-3-Clause
// Which side would have quorum if the ring did not join the sides. Pure functions.
#pragma once

#include "plugin/paths/policy/blame_policy.hpp"
#include "plugin/paths/policy/cluster_map.hpp"

namespace diskhb::ringd {

struct quorum_facts {
    const cluster_map& map;  // by knet's links
    const blame& blamed;
    vote_count votes;
    bool has_lost_qnetd = false;
};

// With the vote of the device, if one of its nodes has that now.
bool is_quorate(const network_side& side, const path_rules& settings, const quorum_facts& input);

// Whether that side would have quorum, and ours none. `is_unfenced`: STONITH is disabled.
bool would_go_on(const network_side& side, const path_rules& settings, const quorum_facts& input,
                 bool is_unfenced);

}  // namespace diskhb::ringd
