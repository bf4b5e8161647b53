// SPDX-License-Identifier: BSD-3-Clause
// The networks of a situation, and their faults: which kind of packet gets from which host to
// which. A packet takes no time, and a node knows the MAC address of each other host.
#pragma once

#include "stage.hpp"

namespace diskhb::situations {

// The nodes come first.
enum host : unsigned {
    router = nodes_most,
    room_router,
    tools,  // the fence device and qnetd
    near_client,
    room_client,
    hosts_most
};

enum class packet : unsigned {
    frame,  // of a type that no switch knows
    arp,    // or neighbour discovery
    ping,
    probe,  // diskhbd's UDP port
    corosync,
    arbiter,
    client,
    guest,  // of a guest's client, which the host's own IP does not see
    count
};

class wiring {
  public:
    explicit wiring(const stage& at);

    // When the fault has no effect any more.
    static time repair_of(const fault& one, const line& the);
    // Call at each tick.
    void step();
    // `networks`: a bit for each on which the node's manager keeps the addresses from now on.
    void set_drop_ins(unsigned node, unsigned networks) { drop_ins_[node] = networks; }
    void delete_virtual_ips(unsigned node) { ++address_losses_[node]; }
    // The nodes that have one.
    void set_virtual_ips(node_set nodes) { with_virtual_ip_ = nodes; }

    bool has_carrier(unsigned who, unsigned network) const { return ports_[network][who].is_lit; }
    // With its own address and its default route; a virtual IP stays.
    bool has_lost_lease(unsigned node, unsigned network) const {
        return is_struck(fault_kind::lease, node, network);
    }
    // A network manager or a fault may have taken it.
    bool has_address(unsigned node, unsigned network) const {
        return has(addressed_[node], network);
    }
    // It grows whenever the node loses its virtual IPs.
    unsigned address_losses(unsigned node) const { return address_losses_[node]; }
    bool is_in_room(unsigned who) const;
    bool is_mesh(unsigned network) const { return mesh_ == network; }
    bool is_routed(unsigned network) const { return routed_ == network; }
    bool is_for_guests(unsigned network) const { return guests_ == network; }

    // The chance that one packet arrives; and that its reply does too.
    double odds(unsigned from, unsigned to, unsigned network, packet kind) const;
    double odds_both_ways(unsigned one, unsigned other, unsigned network, packet kind) const {
        return odds(one, other, network, kind) * odds(other, one, network, kind);
    }
    // `serial` tells packets of one tick apart.
    bool passes(unsigned from, unsigned to, unsigned network, packet kind,
                unsigned serial = 0) const;
    // Whether the first hop could answer such a packet of the node.
    bool reaches_own_port(unsigned node, unsigned network, packet kind) const;
    // Who has the gateway's address, as seen from this host.
    unsigned gateway_of(unsigned who, unsigned network) const;

  private:
    static constexpr auto kinds = static_cast<std::size_t>(packet::count);
    using packet_set = unsigned;
    struct port {
        bool is_lit = true;
        bool is_isolated = false;  // from the other nodes
        packet_set filtered = 0;   // by the host itself, in either direction
        std::array<float, kinds> in{1, 1, 1, 1, 1, 1, 1, 1};  // as seen from its host
        std::array<float, kinds> out = in;

        void drop(packet_set which, way_kind way, float share = 1);
        void darken();
    };
    // The uplink is the port of the room.
    static constexpr unsigned uplink = hosts_most;
    using switch_ports = std::array<port, hosts_most + 1>;

    void apply(const fault& one, unsigned network);
    void apply_to_switch(const fault& one, switch_ports& ports) const;
    bool is_struck(fault_kind kind, unsigned node, unsigned network) const;
    bool follow_manager(unsigned node, unsigned network);
    void follow_addresses();

    const stage& at_;
    std::vector<fault> faults_;
    std::optional<unsigned> mesh_, routed_, guests_;
    std::array<switch_ports, networks_most> ports_{};
    node_set with_virtual_ip_ = 0;
    // A bit for each network.
    by_node<unsigned> drop_ins_{};
    by_node<unsigned> withdrawn_{};
    by_node<unsigned> addressed_{};
    by_node<unsigned> address_losses_{};
    by_node<std::array<time, networks_most>> lit_at_{};
};

}  // namespace diskhb::situations
