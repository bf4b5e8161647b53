// SPDX-License-Identifier: BSD-3-Clause
// Whether the nodes are alike on each network that may have clients (doc/design/path-choice.md,
// "The proofs"). Pure functions.
#pragma once

#include "plugin/paths/policy/partition_map.hpp"
#include "plugin/sensor/own_network.hpp"

namespace diskhb::paths {

// This node's standing on the network `index` of its report. `views`: of the nodes that the ring
// would join, with this one; `apart`: those of them in other partitions.
notes::standing own_standing(const sensor::own_network& own, std::size_t index,
                             const view_map& views, const std::set<std::uint32_t>& apart,
                             bool counts_relay);

struct unlike_node {
    std::uint32_t node_id = 0;
    bool has_lost_network = false;  // otherwise too little is known
};
// A node whose network manager takes addresses from services. With the ring, Pacemaker would stop
// them and fail to start them elsewhere, where it only waits without the ring.
std::optional<std::uint32_t> node_losing_addresses(const view_map& views,
                                                   config::proxmox_state proxmox);
// Unset if they are alike.
std::optional<unlike_node> odd_node(const view_map& views, config::proxmox_state proxmox);

}  // namespace diskhb::paths
