// SPDX-License-Identifier: BSD-3-Clause
// What the sensor tells the choice about this node's networks. Plain values.
#pragma once

#include "plugin/paths/keys/path_rules.hpp"

namespace diskhb::rules {

struct own_network {
    // This summary is all that version 0.4.0, and hosts without Corosync, compare.
    ringd::port_state port = ringd::port_state::unknown;  // the best of Corosync's networks
    bool serves_nodes_alone = false;  // Corosync's networks are known to carry no clients
    bool has_lost_other_network = false;

    bool has_lost_qnetd = false;
    std::optional<network_report> report{};  // unset until the host has been read
    bool is_relayed = false;  // a network is lost, but the relay is proven to serve all clients
    client_reach of_services = client_reach::unknown;
    client_reach of_guests = client_reach::unknown;  // which need no route of the host
    bool has_uncarried_subnet = false;

    // Whether the clients would be lost with Corosync's network.
    bool is_affected(ringd::service_rule rule) const noexcept {
        return rule == ringd::service_rule::move || !serves_nodes_alone || has_lost_other_network;
    }
};

}  // namespace diskhb::rules
