// SPDX-License-Identifier: BSD-3-Clause
// The addresses and interfaces of a situation. An address is 10.77.SUBNET.HOST, or the same numbers
// in fd77::/16.
#pragma once

#include <algorithm>

#include "plugin/net/netlink.hpp"
#include "wiring.hpp"

namespace diskhb::situations {

class address_plan {
  public:
    struct place {
        unsigned network = 0;
        unsigned who = 0;
    };

    address_plan(const line& the, const wiring& wires) : the_(the), wires_(wires) {}

    net::ip_address of(unsigned who, unsigned network) const {
        const bool is_apart = wires_.is_routed(network) && wires_.is_in_room(who);
        return make(network + (is_apart ? room_subnets : 0), host_numbers.at(who));
    }
    net::ip_address second_of(unsigned node, unsigned mesh) const {
        return make(mesh + 2 * room_subnets, node + 1);
    }
    net::ip_address on_ring(unsigned node) const { return make(ring_subnet, node + 1); }
    net::ip_address of_service(std::size_t index) const {
        return make(the_.serves_on, first_service + static_cast<unsigned>(index));
    }
    std::uint8_t prefix_bits() const { return the_.shape == shape_kind::ipv6 ? 64 : 24; }

    // `who` is hosts_most for a virtual IP.
    static place place_of(const net::ip_address& address) {
        const auto* const found = std::ranges::find(host_numbers, number_in(address));
        return {address.bytes[2] % room_subnets,
                static_cast<unsigned>(found - host_numbers.begin())};
    }
    static std::size_t service_at(const net::ip_address& address) {
        return number_in(address) - first_service;
    }

    net::mac_address mac_of(unsigned who, unsigned network) const {
        const unsigned nic = the_.nics == nics_kind::trunk ? 0 : network;
        return {2,
                0,
                0,
                0,
                static_cast<std::uint8_t>(nic),
                static_cast<std::uint8_t>(who == room_router ? router : who)};
    }
    // As the other hosts see it.
    net::mac_address shown_mac_of(unsigned who, unsigned network) const {
        return mac_of(the_.switches == switch_kind::cloud ? router : who, network);
    }
    static unsigned owner_of(const net::mac_address& mac) { return mac[5]; }

    // The indexes of a node's interfaces.
    static constexpr int trunk_nic = 1;
    static constexpr int first_port = 10;  // a NIC or a VLAN for each network
    static constexpr int first_bridge = 20;
    static constexpr int first_cable = 30;  // to each node of a mesh
    static constexpr int first_tap = 40;    // for each guest

    bool has_bridge(unsigned network) const {
        return wires_.is_for_guests(network) ? the_.server != server_kind::sr_iov
                                             : the_.shape == shape_kind::bridge;
    }
    unsigned network_at(int index) const {
        unsigned mesh = 0;
        while (index >= first_cable && !wires_.is_mesh(mesh)) {
            ++mesh;
        }
        return index >= first_cable ? mesh : static_cast<unsigned>(index % first_port);
    }

  private:
    static constexpr unsigned room_subnets = 10;
    static constexpr unsigned ring_subnet = 200;
    static constexpr unsigned first_service = 100;
    // By host.
    static constexpr std::array<unsigned, hosts_most> host_numbers{1, 2,   3,   4,   5,  6, 7,
                                                                   8, 254, 254, 253, 99, 98};

    static unsigned number_in(const net::ip_address& address) {
        return address.bytes[address.size_bytes() - 1];
    }
    net::ip_address make(unsigned subnet, unsigned number) const {
        net::ip_address made = the_.shape == shape_kind::ipv6
                                   ? net::ip_address{net::ip_family::v6, {0xfd, 0x77}}
                                   : net::ip_address{net::ip_family::v4, {10, 77}};
        made.bytes[2] = static_cast<std::uint8_t>(subnet);
        made.bytes[made.size_bytes() - 1] = static_cast<std::uint8_t>(number);
        return made;
    }

    const line& the_;
    const wiring& wires_;
};

}  // namespace diskhb::situations
