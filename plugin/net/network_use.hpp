// SPDX-License-Identifier: BSD-3-Clause
// Whether clients use the ports of Corosync's networks, as far as this host shows it, and whom to
// ask whether a port works (doc/admin/services.md). Only read_host_network() does I/O.
#pragma once

#include "plugin/net/neighbour_socket.hpp"
#include "plugin/net/ports.hpp"

namespace diskhb::net {

struct host_network : host_ports {
    std::vector<prefix_route> gateways{};
    std::vector<neighbour_entry> neighbours{};
    std::vector<neighbour_entry> forwarding{};  // `bridge fdb`

    // Unset if the interface has no ARP, or no address to ask from.
    std::optional<witness> witness_at(int index, const ip_address& address) const;
    // Whether it belongs to this host or to one of its guests, as seen from the interface.
    bool is_local(int index, const mac_address& mac) const;
};
// Leaves out the addresses of the `ignored` interfaces. Unset if the kernel has not answered.
std::optional<host_network> read_host_network(netlink& kernel,
                                              const std::set<std::string>& ignored);

enum class port_users { unknown, clients, nodes_alone };

struct network_use {
    port_users users = port_users::unknown;
    std::string reason;
    std::vector<witness> witnesses{};        // on Corosync's ports: gateways, or else neighbours
    std::vector<witness> other_witnesses{};  // the gateway of the other network
    bool has_other_carriers = true;          // on all other ports with services
};

// `own`: this node's addresses on Corosync's networks. `of_nodes`: the fixed addresses of all.
network_use judge_network_use(const host_network& host, const std::set<ip_address>& own,
                              const std::set<ip_address>& of_nodes);

struct port_witnesses {
    std::vector<witness> gateways;
    std::vector<witness> hosts;  // the most recent first
};
port_witnesses witnesses_on(const host_network& host, int index,
                            const std::set<ip_address>& of_nodes);

}  // namespace diskhb::net
