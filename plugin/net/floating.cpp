// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/floating.hpp"

namespace diskhb::net {

std::vector<ip_address> floating_beside(const ip_address& own, int interface_index,
                                        const std::vector<interface_address>& present) {
    std::vector<ip_address> found;
    for (const auto& each : present) {
        if (each.interface_index == interface_index && each.address != own &&
            each.address.family == own.family && each.address.is_routable_unicast() &&
            found.size() < floating_most) {
            found.push_back(each.address);
        }
    }
    return found;
}

}  // namespace diskhb::net
