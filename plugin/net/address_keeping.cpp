// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/address_keeping.hpp"

namespace diskhb::net {

bool fails_with_corosync(const host_ports& host, int index,
                         const std::vector<ip_address>& of_corosync) {
    const auto stack = host.stack_of(index);
    const auto shares_nic = [&](int other) {
        return std::ranges::any_of(host.stack_of(other),
                                   [&](int each) { return stack.contains(each); });
    };
    return !of_corosync.empty() && std::ranges::all_of(of_corosync, [&](const auto& address) {
        const auto holders = host.with_address(address);
        return !holders.empty() && std::ranges::all_of(holders, shares_nic);
    });
}

bool share_route(const attached_network& one, const attached_network& other) {
    return std::ranges::any_of(other.routes, [&](const prefix_route& route) {
        return !route.destination.address.is_link_local() &&
               std::ranges::contains(one.routes, route.destination, &prefix_route::destination);
    });
}

}  // namespace diskhb::net
