// SPDX-License-Identifier: BSD-3-Clause
// Finds servers that have bound their socket to an interface, by sock_diag(7). Never blocks.
#pragma once

#include <set>

namespace diskhb::net {

// The indexes of those interfaces. Leaves out what serves only the link or the host, such as DHCP.
std::set<int> interfaces_with_bound_servers();

}  // namespace diskhb::net
