// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/ports.hpp"

#include <gtest/gtest.h>

#include "plugin/net/network_use.hpp"

namespace diskhb::net::ports_tests {
namespace {

TEST(host_ports, finds_the_carrier_through_a_vlan_a_bridge_and_a_bond_but_not_by_guests) {
    host_ports ports;
    const auto add = [&](const char* kind, int master, int parent = 0) {
        const int index = static_cast<int>(ports.links.size()) + 1;
        ports.links.push_back({index, true, true, 1500, 0, kind, "", master, parent});
        return index;
    };
    const int bridge = add("bridge", 0);
    const int vlan = add("vlan", 0, bridge);
    add("veth", bridge);
    const int bond = add("bond", bridge);
    add("tun", bridge);
    EXPECT_FALSE(ports.stack_of(vlan).contains(add("", 0)));
    add("", bond);
    ports.links.back().has_carrier = false;
    EXPECT_FALSE(ports.has_carrier(vlan));
    const int second = add("", bond);
    EXPECT_TRUE(ports.stack_of(vlan).contains(second));
    EXPECT_TRUE(ports.has_carrier(vlan));
    EXPECT_FALSE(ports.has_carrier(0));
}

ip_address ip(const char* text) { return parse_ip_address(text).value_or(ip_address()); }

// Corosync is on interface 1, and the gateway on interface 2.
struct two_networks : host_network {
    two_networks() {
        add("");
        add("");
        addresses = {{1, "", ip("10.1.0.1"), 24}, {2, "", ip("10.2.0.1"), 24}};
        gateways = {{{}, ip("10.2.0.254"), 2, {}}};
    }
    int add(const char* kind, int master = 0, int parent = 0) {
        const auto index = static_cast<std::uint8_t>(links.size() + 1);
        links.push_back({index, true, true, 1500, 0, kind, "", master, parent, {{2, index}}});
        return index;
    }
    network_use use() const { return judge_network_use(*this, {ip("10.1.0.1")}, {ip("10.1.0.2")}); }
};

TEST(network_use, is_for_the_nodes_alone_only_without_any_other_sign) {
    EXPECT_EQ(two_networks().use().users, port_users::nodes_alone);
    std::vector<two_networks> hosts(8);
    hosts[0].gateways.push_back({{}, ip("10.1.0.254"), 1, {}});
    hosts[1].addresses.push_back({1, "", ip("10.1.0.100"), 24});
    hosts[2].links[1].parent = 1;  // a VLAN on the same port
    hosts[3].add("vlan", hosts[3].add("bridge"), 1);
    hosts[4].forwarding = {{1, {}, {4}, 0, true}};
    hosts[5].links[0].kind = "openvswitch";
    hosts[6].gateways.clear();
    hosts[7].addresses.erase(hosts[7].addresses.begin());
    for (std::size_t index = 0; index < hosts.size(); ++index) {
        EXPECT_EQ(hosts[index].use().users, index < 5 ? port_users::clients : port_users::unknown)
            << index;
    }
}

TEST(network_use, takes_neither_a_guest_nor_a_node_for_a_witness) {
    two_networks host;
    host.links[0].kind = "bridge";
    host.forwarding = {{host.add("tun", 1), {}, {4}}, {host.add("", 1), {}, {8}}};
    host.gateways = {{{}, ip("10.1.0.254"), 1, {}}};
    host.neighbours = {{1, ip("10.1.0.254"), {4}},
                       {1, ip("10.1.0.2"), {6}},
                       {1, ip("10.1.0.100"), {6}},
                       {1, ip("10.1.0.9"), {8}}};
    const witness client{1, ip("10.1.0.9"), {ip("10.1.0.1"), {2, 1}}};
    EXPECT_EQ(host.use().witnesses, std::vector{client});
}

TEST(neighbour_packet, is_an_answer_only_if_it_is_whole) {
    for (const char* const address : {"10.1.0.1", "fd00::1"}) {
        const station who{ip(address), {2, 3, 4, 5, 6, 7}};
        const ip_family family = who.address.family;
        auto bytes = neighbour_question(who, who.address);
        EXPECT_FALSE(parse_neighbour_answer(family, bytes));
        bytes.at(family == ip_family::v4 ? 7 : 24) = std::byte{2};
        bytes[0] = family == ip_family::v4 ? bytes[0] : std::byte{136};
        EXPECT_EQ(parse_neighbour_answer(family, bytes), who);
        while (!bytes.empty()) {
            bytes.pop_back();
            EXPECT_FALSE(parse_neighbour_answer(family, bytes));
        }
    }
}

}  // namespace
}  // namespace diskhb::net::ports_tests
