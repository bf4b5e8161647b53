// SPDX-License-Identifier: BSD-3-Clause
// What a part of diskhbd wants to have in the kernel, as plain data, and the steps that lead from
// one such state to the next. No I/O.
#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "plugin/net/netlink.hpp"

namespace diskhb::firewall {

// Packets of this host that would leave by a port, and take a ring instead. The firewall still sees
// them leave by the port, and a reverse-path filter still expects their replies there.
struct diversion {
    std::string port;
    std::string match;  // in the words of nft(8)
    unsigned link = 0;  // of the ring
    int interface_index = 0;
    std::uint32_t mtu_bytes = 0;
    // The kernel cuts a packet to the size of its last route, and knows these only for the first.
    std::map<net::ip_address, std::uint32_t> path_mtus{};
    bool operator==(const diversion&) const = default;
};

// diskhbd takes the packets for these addresses, so the kernel must not forward them.
struct taken_addresses {
    std::set<net::ip_address> addresses;
    std::optional<net::mac_address> bridge_mac{};  // if the port is a bridge
    bool operator==(const taken_addresses&) const = default;
};

struct held_address {
    int interface_index = 0;
    net::ip_address address;
    bool operator==(const held_address&) const = default;
};

struct kernel_wish {
    // The route interfaces of rings whose packets the kernel shall take, whatever the way back is.
    std::set<int> accepting{};
    // These three are added in this order, and removed in the opposite one.
    std::vector<held_address> addresses{};
    std::vector<net::routing_rule> rules{};
    std::vector<net::prefix_route> routes{};

    // These three end if diskhbd freezes.
    std::set<std::string> routed{};  // the interfaces of rings that `routes` lead to
    std::vector<diversion> diverted{};
    std::map<std::string, taken_addresses> taken{};  // by port

    bool operator==(const kernel_wish&) const = default;
};

struct kernel_step {
    enum class verb { add, remove };
    verb what = verb::add;
    std::variant<held_address, net::routing_rule, net::prefix_route> object;
    bool operator==(const kernel_step&) const = default;
};

// The new way is there before the old one goes. All of `wanted` is added, even if it is in
// `present`: another program may have deleted it.
std::vector<kernel_step> steps_between(const kernel_wish& present, const kernel_wish& wanted);

}  // namespace diskhb::firewall
