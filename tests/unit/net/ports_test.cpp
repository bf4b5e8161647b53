// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/ports.hpp"

#include <gtest/gtest.h>

#include "plugin/net/neighbour_packet.hpp"
#include "plugin/net/network_use.hpp"
#include "plugin/net/probe_senders.hpp"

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
    std::vector<attached_network> networks() const {
        return networks_of(*this, {{0, ip("10.1.0.1")}}, {ip("10.1.0.2")});
    }
    network_use use() const { return use_of(networks()); }
};

TEST(network_use, is_for_the_nodes_alone_only_without_any_other_sign) {
    EXPECT_EQ(two_networks().use().users, port_users::nodes_alone);
    std::vector<two_networks> hosts(8);
    hosts[0].gateways.push_back({{}, ip("10.1.0.254"), 1, {}});
    hosts[1].addresses.push_back({1, "", ip("10.1.0.100"), 24});
    hosts[2].with_virtual_functions = {1};
    hosts[3].forwarding = {{1, {}, {4}, 0, true}};
    hosts[4].neighbours = {{1, ip("10.1.0.9"), {8}}};
    hosts[5].links[0].kind = "openvswitch";
    hosts[6].gateways.clear();
    hosts[7].addresses.erase(hosts[7].addresses.begin());
    for (std::size_t index = 0; index < hosts.size(); ++index) {
        EXPECT_EQ(hosts[index].use().users, index < 4 ? port_users::clients : port_users::unknown)
            << index;
    }
}

TEST(network_use, loses_only_a_virtual_ip_without_a_subnet_under_networkd) {
    two_networks host;
    host.addresses.push_back({1, "", ip("10.1.0.100"), 24});
    host.addresses.push_back({2, "", ip("10.2.0.100"), 32});
    EXPECT_FALSE(host.networks().at(1).loses_addresses);
    host.losing_own_addresses = {1, 2};
    EXPECT_TRUE(host.networks().at(0).loses_own_addresses);
    EXPECT_FALSE(host.networks().at(0).loses_addresses);
    EXPECT_TRUE(host.networks().at(1).loses_addresses);
}

TEST(network_use, keeps_the_clients_of_a_vlan_apart_from_those_of_its_nic) {
    two_networks host;
    host.links[0].kind = "macvlan";  // hides no more than a VLAN does
    const int vlan = host.add("vlan", 0, 1);
    host.addresses.push_back({vlan, "", ip("10.3.0.100"), 24});  // perhaps a virtual IP
    const int bridge = host.add("bridge");
    host.add("vlan", bridge, 1);
    host.add("tun", bridge);
    for (const attached_network& each : host.networks()) {
        EXPECT_EQ(each.clients == client_sign::none, each.link.index == 1) << each.link.index;
    }
}

TEST(network_use, counts_no_bridge_within_the_host_no_storage_and_no_address_of_ipv6) {
    two_networks host;
    const int within = host.add("bridge");
    host.addresses.push_back({within, "", ip("172.17.0.1"), 16});
    host.add("tun", within);
    host.addresses.push_back({1, "", ip("fd00::1234"), 64, true});
    host.addresses.push_back({host.add(""), "", ip("10.4.0.1"), 24});
    for (const attached_network& each : host.networks()) {
        EXPECT_EQ(each.clients, each.link.index == 2 ? client_sign::possible : client_sign::none);
    }
    host.links[0].kind = "bridge";
    host.add("", 1);
    EXPECT_EQ(host.networks().front().clients, client_sign::possible);
    host.add("tun", 1);
    EXPECT_EQ(host.networks().front().clients, client_sign::certain);
}

TEST(host_ports, takes_the_carrier_from_any_port_of_a_mesh) {
    two_networks host;
    const ip_address own = ip("10.1.0.1");
    const int second = host.add("");
    host.addresses.push_back({second, "", own, 24});
    host.links.front().has_carrier = false;
    EXPECT_TRUE(host.has_carrier(own));
    host.links.back().has_carrier = false;
    EXPECT_FALSE(host.has_carrier(own));
    host.addresses.push_back({second, "", ip("10.1.0.100"), 24});
    EXPECT_EQ(host.use().users, port_users::clients);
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
    EXPECT_TRUE(host.networks().front().gateways.empty());
    EXPECT_EQ(host.networks().front().hosts, std::vector{ip("10.1.0.9")});
}

TEST(probe_senders, are_fixed_although_a_virtual_ip_comes_first_or_is_left_alone) {
    for (const std::string net : {"10.1.0.", "fd00::"}) {
        const auto at = [&](const char* end) { return ip((net + end).c_str()); };
        const interface_address floating{1, "", at("100"), 24};
        probe_senders senders;
        senders.take({floating, {1, "", at("1"), 24}}, {at("1")});
        EXPECT_EQ(senders.toward(1, at("254")), at("1"));
        EXPECT_EQ(senders.asking_for(1, at("254")), at("1"));
        senders.take({floating}, {at("1")});
        EXPECT_EQ(senders.asking_for(1, at("254")), at("1"));
    }
}

TEST(probe_senders, are_otherwise_what_the_interface_has_now) {
    probe_senders senders;
    const interface_address own{1, "", ip("10.1.0.1"), 24};
    senders.take({own, {1, "", ip("10.2.0.100"), 24}, {2, "", ip("10.3.0.100"), 24}},
                 {own.address});
    EXPECT_EQ(senders.asking_for(1, ip("10.2.0.254")), ip("10.2.0.100"));
    senders.take({own}, {own.address});
    EXPECT_EQ(senders.asking_for(1, ip("10.2.0.254")), own.address);
    EXPECT_EQ(senders.asking_for(2, ip("10.3.0.254")), std::nullopt);
}

TEST(probe_senders, are_link_local_for_neighbour_discovery) {
    probe_senders senders;
    senders.take({{1, "", ip("fd00::100"), 64}, {1, "", ip("fe80::1"), 64}}, {});
    EXPECT_EQ(senders.asking_for(1, ip("fd00::254")), ip("fe80::1"));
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
