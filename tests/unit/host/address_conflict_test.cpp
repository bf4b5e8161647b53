// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/address_conflict.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace diskhb::ringd::address_conflict_tests {
namespace {

using testing::HasSubstr;

// A ring on 10.9.1.1 with the peer 10.9.1.2, on a host that also has this address.
std::string conflict_with(const char* interface, const char* address, std::uint8_t bits) {
    ring_config ring;
    ring.interface = "dhb0";
    ring.link = 1;
    ring.address = *net::parse_ip_address("10.9.1.1");
    ring.peers = {{2, "n2", *net::parse_ip_address("10.9.1.2")}};
    const std::vector<net::interface_address> present = {
        {1, "lo", *net::parse_ip_address("127.0.0.1"), 8},
        {2, "eth0", *net::parse_ip_address("192.0.2.1"), 24},
        {3, "eth1", *net::parse_ip_address("2001:db8::1"), 64},
        {4, interface, *net::parse_ip_address(address), bits}};
    return address_conflict(ring, present);
}

TEST(address_conflict, accepts_a_dedicated_network) {
    EXPECT_EQ(conflict_with("eth2", "10.9.2.1", 24), "");
    EXPECT_EQ(conflict_with("dhb0", "10.9.1.1", 32), "");
    EXPECT_EQ(conflict_with("dhb0", "10.9.1.7", 24), "");
    // Clusters run with a ring that uses a part of a wide network.
    EXPECT_EQ(conflict_with("eth2", "10.0.0.1", 8), "");
}

TEST(address_conflict, refuses_addresses_that_the_host_uses_already) {
    EXPECT_THAT(conflict_with("eth2", "10.9.1.1", 24),
                HasSubstr("interface dhb0: its address 10.9.1.1 is already assigned to eth2; in "
                          "corosync.conf, give link 1"));
    EXPECT_THAT(conflict_with("eth2", "10.9.1.3", 31),
                HasSubstr("the address 10.9.1.2 of node 2 is in the network 10.9.1.2/31 of eth2"));
}

}  // namespace
}  // namespace diskhb::ringd::address_conflict_tests
