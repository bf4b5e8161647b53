// SPDX-License-Identifier: BSD-3-Clause
// Finds what filters a packet before it reaches the interface that has its address: in a driver, on
// the NICs of a bond or a VLAN, or in a bridge. A relayed packet enters above these.
#pragma once

#include "plugin/net/ports.hpp"

namespace diskhb::ringd {

// Names one such filter, whatever its rules say; empty if there is none.
std::string filter_below(net::netlink& kernel, const net::host_ports& host, int port_index);

}  // namespace diskhb::ringd
