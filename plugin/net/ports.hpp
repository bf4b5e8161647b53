// SPDX-License-Identifier: BSD-3-Clause
// The ports below an interface: through bridges, bonds and VLANs. No I/O.
#pragma once

#include <set>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

struct host_ports {
    std::vector<link_info> links;
    std::vector<interface_address> addresses;

    // The indexes of its interfaces. In a routed mesh, it has several.
    std::set<int> with_address(const ip_address& address) const;

    // Whether an Ethernet interface other than this one has the address too.
    bool is_meshed(const ip_address& address, int index) const;
    // Not counting the ports of guests and containers.
    bool has_nic(int bridge_index) const;

    link_info link(int index) const;  // empty if there is none
    // The interface, and all that lies between it and its ports, with these.
    std::set<int> stack_of(int index) const;
    // Whether a port has a carrier, and all between it and the interface is up.
    bool has_carrier(int index) const;
    bool has_carrier(const ip_address& address) const;  // on any of its interfaces
};

}  // namespace diskhb::net
