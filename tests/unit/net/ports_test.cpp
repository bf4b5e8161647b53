// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/ports.hpp"

#include <gtest/gtest.h>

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
    EXPECT_FALSE(ports.share_a_port(vlan, add("", 0)));
    add("", bond);
    ports.links.back().has_carrier = false;
    EXPECT_FALSE(ports.has_carrier(vlan));
    EXPECT_TRUE(ports.share_a_port(vlan, add("", bond)));
    EXPECT_TRUE(ports.has_carrier(vlan));
    EXPECT_FALSE(ports.has_carrier(0));
}

}  // namespace
}  // namespace diskhb::net::ports_tests
