// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/address_keeping.hpp"

#include <algorithm>

namespace diskhb::net {
namespace {

// Routes that stay without a carrier would keep traffic from the other interface.
bool has_stand_in(const attached_network& network, const std::vector<attached_network>& all) {
    return std::ranges::any_of(all, [&](const attached_network& other) {
        return other.link.index != network.link.index &&
               std::ranges::any_of(other.routes, [&](const prefix_route& route) {
                   return !route.destination.address.is_link_local() &&
                          std::ranges::contains(network.routes, route.destination,
                                                &prefix_route::destination);
               });
    });
}

// One of two nodes can keep its quorum. A quorum device is no guard, since it comes and goes while
// the drop-in stays.
bool stops_cut_node(const cluster_guards& guards) {
    return guards.has_fencing || (guards.nodes > 2 && guards.stops_without_quorum);
}

}  // namespace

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

loss_need need_of_loss(manager_kind manager, const attached_network& network,
                       const cluster_node& node) {
    if (has_stand_in(network, node.networks)) {
        return loss_need::frees_routes;
    }
    // Only NetworkManager removes a virtual IP too.
    if (manager == manager_kind::networkd) {
        return loss_need::none;
    }
    // The relay changes neither need, since a switch may not let it carry the address.
    if (!fails_with_corosync(node.ports, network.link.index, node.of_corosync)) {
        return loss_need::moves_address;
    }
    return stops_cut_node(node.guards) ? loss_need::none : loss_need::ends_service;
}

}  // namespace diskhb::net
