// SPDX-License-Identifier: BSD-3-Clause
// Whether a network manager may be told to keep the addresses of an interface that loses its
// carrier. The set-up, the check and the simulator all ask this. Pure functions.
#pragma once

#include "plugin/net/address_manager.hpp"
#include "plugin/net/network_use.hpp"

namespace diskhb::net {

// What ends the services of a node that the others have lost.
struct cluster_guards {
    std::size_t nodes = 0;
    bool has_fencing = false;
    bool stops_without_quorum = false;
};

struct cluster_node {
    host_ports ports;
    std::vector<attached_network> networks;
    std::vector<ip_address> of_corosync;  // without the rings
    cluster_guards guards;
};

// Why the cluster needs the addresses to go with the carrier.
enum class loss_need {
    none,
    frees_routes,   // another interface takes them over
    moves_address,  // Corosync goes on, so nothing else moves a virtual IP
    ends_service    // nothing else keeps it from running on two nodes
};

// Whether the loss of this interface's carrier takes all of Corosync's addresses with it.
bool fails_with_corosync(const host_ports& host, int index,
                         const std::vector<ip_address>& of_corosync);

// `network` is one of the node's.
loss_need need_of_loss(manager_kind manager, const attached_network& network,
                       const cluster_node& node);

}  // namespace diskhb::net
