// SPDX-License-Identifier: BSD-3-Clause
// What the sensor tells the choice about this node's networks. Plain values.
#pragma once

#include <set>

#include "plugin/notes/path_view.hpp"

namespace diskhb::sensor {

// What this node finds on one network, besides its network_view.
struct network_contact {
    bool is_lit = false;              // it has a carrier
    bool is_fit = false;              // the host still has its addresses and routes there
    bool is_silent = false;           // a gateway has stopped to answer, and no other host answers
    bool is_relayed = false;          // which is proven to serve all clients
    std::set<std::uint32_t> heard{};  // of the nodes that Corosync's network has lost
    std::set<std::uint32_t> lossy{};  // the nodes to which it loses packets heavily
};

struct own_network {
    // This summary is all that hosts without Corosync compare.
    notes::port_state port = notes::port_state::unknown;  // the best of Corosync's networks
    bool serves_nodes_alone = false;  // Corosync's networks are known to carry no clients
    bool has_lost_other_network = false;

    std::optional<notes::network_report> report{};  // unset until the host has been read
    std::vector<network_contact> contacts{};        // for each network of the report; none if blind
    std::uint32_t call_sign = 0;
    bool has_uncarried_subnet = false;
};

}  // namespace diskhb::sensor
