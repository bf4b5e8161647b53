// SPDX-License-Identifier: BSD-3-Clause
// The interfaces that a volume needs, so that the ring cannot make up for them.
#pragma once

#include "plugin/net/network_use.hpp"

namespace diskhb::volume {

// The interfaces that lead to the iSCSI or NVMe targets of these volumes. Reads sysfs.
std::set<std::string> interfaces_to(const std::vector<std::string>& volumes, net::netlink& kernel);

}  // namespace diskhb::volume
