// SPDX-License-Identifier: BSD-3-Clause
// Filters packets that are not for a ring address: the per-packet part of [[route]]. These packets
// come from the routes' TUN (from any program on the host, or forwarded by the host) or from the
// volume (from any host that can write to it); only packets that the configuration allows pass.
// Decisions do not allocate memory.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "plugin/config/route_config.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/ring/replaceable.hpp"

namespace diskhb::ringd {

enum class route_fault {
    none,
    malformed,        // not an IP packet, or its length field is wrong
    local_address,    // from or to a multicast, loopback, link-local or zero address
    cluster_address,  // between two of Corosync's addresses
    not_configured,   // no route allows these addresses for that node
    no_carrier,       // a route matches, but no carrier is in use at the moment
};
struct route_decision {
    route_fault fault = route_fault::none;
    std::uint32_t node_id = 0;  // for outbound packets: the node to which the packet is sent
};

class route_table {
  public:
    // Builds the table of node `node_id` for the routes over the ring with the interface `ring`.
    // `cluster`: all of Corosync's addresses.
    route_table(const std::vector<route_config>& routes, const std::string& ring,
                std::uint32_t node_id, std::vector<net::ip_address> cluster);

    // True if this node neither uses nor carries any of the routes.
    bool empty() const noexcept { return uses_.empty() && carries_.empty(); }

    // Sets the carrier that receives this node's packets for a route from now on; 0: none. `route`:
    // index of the route in daemon_config::routes. Call on the main thread; decide_outbound() reads
    // the value on the TUN reader's thread.
    void set_carrier(std::size_t route, std::uint32_t node_id) noexcept {
        carriers_[route].store(node_id, std::memory_order_relaxed);
    }

    // Updates the list of Corosync's addresses, from the next packet on. Main thread.
    void set_cluster(std::vector<net::ip_address> cluster);

    // Decides on a packet read from the TUN: our own, or one from outside for a node whose packets
    // we carry. A packet from one node is never forwarded to a third node, so packets cannot loop.
    route_decision decide_outbound(std::span<const std::byte> bytes) const noexcept;
    // Decides on a packet that a node sent over the volume. Allows packets from the node's own
    // address into a prefix that we carry for the node. If the node is one of our carriers, also
    // allows replies that come from a prefix that we use and go to our address.
    route_fault decide_inbound(std::uint32_t from, std::span<const std::byte> bytes) const noexcept;

  private:
    // One prefix that this node uses.
    struct use {
        net::ip_prefix prefix;
        net::ip_address source;
        std::size_t route = 0;
        std::vector<std::uint32_t> carriers;
    };
    // One prefix that this node carries for another.
    struct carry {
        std::uint32_t node_id = 0;
        net::ip_address source;
        net::ip_prefix prefix;
    };
    route_fault check_addresses(const net::ip_packet& packet) const noexcept;
    bool is_of_cluster(const net::ip_address& address) const noexcept;

    std::vector<use> uses_;  // longest prefix first
    std::vector<carry> carries_;
    replaceable<std::vector<net::ip_address>> cluster_;  // sorted
    std::array<std::atomic<std::uint32_t>, routes_most> carriers_{};
};

}  // namespace diskhb::ringd
