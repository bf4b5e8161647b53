// SPDX-License-Identifier: BSD-3-Clause
// Finds filters that would not judge a relayed packet as on the port. It enters above the driver
// and the NICs of a bond, VLAN or bridge, leaves before postrouting, and needs no ARP of this host.
#pragma once

#include "plugin/net/ports.hpp"

namespace diskhb::ringd {

// Names one such filter that may drop a packet of this port; empty if there is none.
std::string evaded_filter(net::netlink& kernel, const net::host_ports& host, int port_index);

}  // namespace diskhb::ringd
