// SPDX-License-Identifier: BSD-3-Clause
// Determines from the states of knet's links whether other nodes are reachable over the network or
// over a ring. Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "plugin/corosync/link_states.hpp"

namespace diskhb::corosync {

struct node_path {
    std::uint32_t node_id = 0;
    bool on_network = false;  // a link that is not a ring is connected
    bool on_ring = false;     // one of the rings is connected
};

// `ring_links`: all links of this node that are rings.
std::vector<node_path> paths_of(const link_report& report, const std::vector<unsigned>& ring_links);

// Whether this node has lost its network, as opposed to the other nodes having lost theirs: true if
// more than half of the reachable nodes are cut off. `on_network` is the number of nodes reached
// over the network; `cut_off` is the number of nodes that are alive but reached only over the ring.
constexpr bool is_network_lost(std::size_t on_network, std::size_t cut_off) noexcept {
    return 2 * cut_off > on_network + cut_off;
}

}  // namespace diskhb::corosync
