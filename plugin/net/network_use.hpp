// SPDX-License-Identifier: BSD-3-Clause
// The networks of this host: whether it shows signs of clients on each, and whom it could ask there
// (doc/admin/outages.md). Only the functions that take a netlink do I/O (host_reading.cpp).
#pragma once

#include "plugin/net/client_sign.hpp"
#include "plugin/net/ports.hpp"

namespace diskhb::net {

struct host_network : host_ports {
    std::vector<prefix_route> gateways{};
    std::vector<neighbour_entry> neighbours{};
    // Of `bridge fdb`: what interfaces accept themselves, and the ports of the neighbours.
    std::vector<neighbour_entry> forwarding{};
    std::map<int, std::uint16_t> untagged_vlans{};  // by each bridge that filters VLANs
    std::set<int> with_more_routes{};  // interfaces of which `gateways` has only the widest routes
    std::set<int> to_storage{};        // interfaces
    std::set<int> with_virtual_functions{};
    std::set<int> losing_addresses{};  // their manager or their lease can end them with the carrier
    std::set<int> keepable{};          // among those: a drop-in for NetworkManager would help
    std::set<int> losing_own_addresses{};  // their manager leaves the virtual IPs

    bool has_lease(int index) const;
    // Whether it belongs to this host or to one of its guests, as seen from the interface.
    bool is_local(int index, const mac_address& mac) const;
    // The same, or to a host that has one of these addresses.
    bool is_inside(int index, const mac_address& mac, const std::set<ip_address>& of_nodes) const;
};
// Leaves out the addresses of the `ignored` interfaces. Unset if any part has failed. It can take
// seconds on a large host.
std::optional<host_network> read_host_network(netlink& kernel,
                                              const std::set<std::string>& ignored);
// Only links and addresses, which is quick. These two return 0 or an errno value.
int read_host_ports(netlink& kernel, const std::set<std::string>& ignored, host_ports& found);
// Appends what `forwarding` must have, so that is_local() knows this sender on this interface.
int find_in_bridges(netlink& kernel, const host_network& host, int index, const mac_address& mac,
                    std::vector<neighbour_entry>& found);

// One interface by which this host or its guests can be reached.
struct attached_network {
    link_info link;  // its index is 0 if no interface has Corosync's address
    std::optional<unsigned> cluster_link{};  // the first link of Corosync that uses it
    bool has_carrier = false;                // through bridges, bonds and VLANs
    std::vector<ip_address> addresses{};
    std::set<ip_address> fixed{};        // those of this node in the cluster, except in a mesh
    std::vector<prefix_route> routes{};  // to its subnets, and by its gateways
    client_sign clients = client_sign::none;
    std::string reason{};
    std::vector<ip_address> gateways{};  // those of the widest routes first
    std::vector<ip_address> hosts{};     // the most recent first
    bool has_guests = false;
    std::set<ip_address> tentative{};  // among `addresses`
    bool has_storage = false;          // the host uses storage by it, such as NFS or Ceph
    bool loses_addresses = false;      // with its carrier, so that services fail
    bool can_keep_addresses = false;   // by a drop-in for NetworkManager
    bool loses_own_addresses = false;  // and its routes, but no virtual IP
};

// This node's address on each link of Corosync that is no ring.
using link_addresses = std::map<unsigned, ip_address>;
// Corosync's come first. `of_nodes`: the fixed addresses of all nodes.
std::vector<attached_network> networks_of(const host_network& host, const link_addresses& own,
                                          const std::set<ip_address>& of_nodes);

// Why a network may have clients on which a host has shown itself that is no node.
std::string stranger_text(const ip_address& host, const std::string& interface);

enum class port_users { unknown, clients, nodes_alone };

// Whether clients are lost with Corosync's networks.
struct network_use {
    port_users users = port_users::unknown;
    std::string reason;
    bool has_gateway = false;  // on one of them
};
network_use use_of(const std::vector<attached_network>& networks);

}  // namespace diskhb::net
