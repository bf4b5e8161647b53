// SPDX-License-Identifier: BSD-3-Clause
// Which further addresses of this host `peers` carries. diskhbd and the checks both ask here. A
// pure function.
#pragma once

#include <cstddef>
#include <vector>

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

// For each address of a node. Each one costs five routing rules during an outage.
inline constexpr std::size_t floating_most = 32;

// The other addresses of the family of `own` on this interface, in the kernel's order. Addresses of
// other interfaces belong to other networks, or exist on every host, as that of a container bridge.
std::vector<ip_address> floating_beside(const ip_address& own, int interface_index,
                                        const std::vector<interface_address>& present);

}  // namespace diskhb::net
