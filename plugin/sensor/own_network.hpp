// SPDX-License-Identifier: BSD-3-Clause
// What the sensor tells the choice about this node's networks. Plain values.
#pragma once

#include "plugin/notes/path_view.hpp"

namespace diskhb::rules {

struct own_network {
    // This summary is all that hosts without Corosync compare.
    ringd::port_state port = ringd::port_state::unknown;  // the best of Corosync's networks
    bool serves_nodes_alone = false;  // Corosync's networks are known to carry no clients
    bool has_lost_other_network = false;

    std::optional<network_report> report{};  // unset until the host has been read
    bool is_relayed = false;  // a network is lost, but the relay is proven to serve all clients
    client_reach of_services = client_reach::unknown;
    client_reach of_guests = client_reach::unknown;  // which need no route of the host
    bool has_uncarried_subnet = false;
};

}  // namespace diskhb::rules
