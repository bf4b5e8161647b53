// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/detours.hpp"

#include <algorithm>

namespace diskhb::ringd {
namespace {

constexpr unsigned steps_per_restoration = 10;
constexpr unsigned steps_until_switched = 3;  // nft takes its time

void remove_detour_rules(net::netlink& kernel) {
    kernel.remove_peer_rules(net::diverted_priority, net::diverted_priority);
    kernel.remove_peer_rules(net::spare_ring_table_id, net::spare_port_table_id);
}

net::peer_rule rule_to(const net::prefix_route& route) {
    net::peer_rule rule{.family = route.destination.address.family,
                        .priority = route.table_id,
                        .what = net::peer_rule::action::look_up,
                        .table_id = route.table_id};
    if (route.table_id == net::spare_ring_table_id) {
        rule.mark = 0;
    } else if (route.table_id >= net::diverted_table_id) {
        rule.priority = net::diverted_priority;
        rule.mark = diversion{"", "", route.table_id - net::diverted_table_id}.mark();
    }
    return rule;
}

std::vector<net::prefix_route> routes_of(const detour& wanted) {
    std::map<unsigned, diversion> rings;
    for (const diversion& each : wanted.diverted) {
        auto& mtu_bytes = rings.try_emplace(each.link, each).first->second.mtu_bytes;
        mtu_bytes = std::min(mtu_bytes, each.mtu_bytes);
    }
    auto routes = wanted.spare;
    for (const auto& [link, way] : rings) {
        for (const auto family : {net::ip_family::v4, net::ip_family::v6}) {
            routes.push_back({{{family}},
                              {},
                              way.interface_index,
                              {},
                              way.mtu_bytes,
                              1,
                              net::diverted_table_id + link});
        }
    }
    return routes;
}

}  // namespace

void remove_all_carried(net::netlink& kernel) {
    kernel.remove_peer_rules();
    kernel.remove_peer_rules(net::last_resort_priority, net::last_resort_priority);
    remove_detour_rules(kernel);
    for (const auto& destination : kernel.carry_rules()) {
        (void)kernel.remove_carry_rules(destination);
    }
    for (const auto& route : kernel.prefix_routes()) {
        (void)kernel.remove_prefix_route(route);
    }
}

// Even a loose rp_filter drops such packets if their interface has no IPv4 address
// (__fib_validate_source in net/ipv4/fib_frontend.c). A loopback address satisfies it, and changes
// nothing else.
void accept_packets(net::netlink& kernel, int interface_index) {
    (void)kernel.set_link(interface_index, {true, {}, {}});
    (void)kernel.add_address(interface_index, {net::ip_family::v4, {127, 0, 0, 217}});
    (void)kernel.loosen_reverse_path_filter(interface_index);
}

// An IPv6 socket keeps its route until the table of that route changes; before Linux 6.10, a new
// rule does not count. The removal of any address makes all sockets look again (rt_genid_bump_ipv6
// in net/ipv6/addrconf.c).
void drop_cached_routes(net::netlink& kernel, int interface_index) {
    const auto address = *net::parse_ip_address("fe80::217");
    (void)kernel.add_address(interface_index, address);
    (void)kernel.remove_address(interface_index, address, address.host_prefix_bits());
}

void detours::set(user who, detour wanted) {
    if (wishes_[who] == wanted) {
        return;
    }
    if (wishes_[who].diverted != wanted.diverted) {
        for (const diversion& each : wanted.diverted) {
            switched_at_[each.port] = steps_;
        }
    }
    wishes_[who] = std::move(wanted);
    all_ = {};
    for (const auto& [whose, each] : wishes_) {
        for (const auto& [interface, counts] : each.routed) {
            all_.routed[interface] |= counts;
        }
        all_.taken.insert(each.taken.begin(), each.taken.end());
        std::ranges::copy(each.diverted, std::back_inserter(all_.diverted));
        std::ranges::copy(each.spare, std::back_inserter(all_.spare));
    }
    table_.renew(all_, config_.cluster_addresses);
    keep_routes();
}

void detours::step() {
    table_.renew(all_, config_.cluster_addresses);
    // A network manager deletes routes and rules when the carrier changes.
    if (++steps_ % steps_per_restoration == 0 || !switched_at_.empty()) {
        keep_routes();
    }
    for (const auto& [port, step] : switched_at_) {
        release_waiting_packets(port);
    }
    std::erase_if(switched_at_,
                  [&](const auto& each) { return steps_ - each.second > steps_until_switched; });
}

void detours::keep_routes() {
    auto wanted = routes_of(all_);
    for (const net::prefix_route& old : routes_) {
        if (std::ranges::count(wanted, old) == 0) {
            (void)kernel_.remove_prefix_route(old);
        }
    }
    if (wanted.empty() && !routes_.empty()) {
        remove_detour_rules(kernel_);
    }
    routes_ = std::move(wanted);
    for (const net::prefix_route& route : routes_) {
        (void)kernel_.add_peer_rule(rule_to(route));
        if (kernel_.add_prefix_route(route) == 0 && route.table_id == net::spare_ring_table_id &&
            route.destination.address.family == net::ip_family::v6) {
            drop_cached_routes(kernel_, route.interface_index);
        }
    }
}

// TCP does not repeat a packet that still waits for ARP, which gives up only after 3 s.
void detours::release_waiting_packets(const std::string& port) {
    net::link_info link;
    if (kernel_.find_link(port, link) != 0) {
        return;
    }
    for (const net::ip_address& each : kernel_.unresolved_neighbours(link.index)) {
        if (!std::ranges::binary_search(config_.cluster_addresses, each)) {
            (void)kernel_.remove_neighbour(link.index, each);
        }
    }
}

}  // namespace diskhb::ringd
