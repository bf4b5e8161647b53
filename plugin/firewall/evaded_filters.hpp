// SPDX-License-Identifier: BSD-3-Clause
// Finds filters that would not judge a packet from the ring as on the port.
#pragma once

#include "plugin/net/ports.hpp"

namespace diskhb::firewall {

enum class packet_entry {
    // A relayed packet enters above the driver and the NICs of a bond, VLAN or bridge, leaves
    // before postrouting, and needs no ARP of this host.
    port,
    // A packet of `peers` passes all hooks of IP, but nothing that is attached to the port.
    ring,
};

// Names one such filter that may drop a packet of this port; empty if there is none.
std::string evaded_filter(net::netlink& kernel, const net::host_ports& host, int port_index,
                          packet_entry entry);

}  // namespace diskhb::firewall
