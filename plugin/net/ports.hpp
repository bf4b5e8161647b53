// SPDX-License-Identifier: BSD-3-Clause
// The ports below an interface: through bridges, bonds and VLANs. No I/O.
#pragma once

#include <set>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

struct host_ports {
    std::vector<link_info> links;
    std::vector<interface_address> addresses;

    // These return the index of an interface, or 0.
    int named(const std::string& name) const;
    int with_address(const ip_address& address) const;
    int with_network_of(const ip_address& address) const;

    std::string name_of(int index) const;
    // Whether a port has a carrier, and all between it and the interface is up.
    bool has_carrier(int index) const;
    bool share_a_port(int one, int other) const;
};

}  // namespace diskhb::net
