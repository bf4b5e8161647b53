// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/reconciler.hpp"

#include <fmt/format.h>
#include <linux/rtnetlink.h>

#include <algorithm>

#include "plugin/firewall/detour_table.hpp"

namespace diskhb::traffic {

namespace {

constexpr unsigned steps_per_restoration = 10;
constexpr unsigned steps_per_retry = 300;     // of what has failed for a reason that has no news
constexpr unsigned steps_until_switched = 3;  // nft takes its time

// Even a loose rp_filter drops packets if their interface has no IPv4 address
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
void drop_cached_routes(net::netlink& kernel, const firewall::kernel_wish& wish) {
    const auto route = std::ranges::find_if(wish.routes, [&](const net::prefix_route& each) {
        return each.destination.address.family == net::ip_family::v6 &&
               wish.accepting.contains(each.interface_index);
    });
    if (route != wish.routes.end()) {
        const net::ip_address address{net::ip_family::v6,
                                      {0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2, 0x17}};
        (void)kernel.add_address(route->interface_index, address);
        (void)kernel.remove_address(route->interface_index, address, address.host_prefix_bits());
    }
}

bool is_bypassed(net::netlink& kernel, const net::prefix_route& route) {
    const auto leads_elsewhere = [&](const net::ip_address& source) {
        net::way_to way;
        return kernel.find_way(route.destination.address, way, source) == 0 &&
               way.interface_index != route.interface_index;
    };
    return route.table_id == net::peer_table_id && route.source &&
           (leads_elsewhere(*route.source) || leads_elsewhere({route.source->family}));
}

}  // namespace

reconciler::reconciler(const ringd::daemon_config& config, net::netlink& kernel)
    : config_(config),
      kernel_(kernel),
      news_({RTNLGRP_LINK, RTNLGRP_TC, RTNLGRP_IPV4_IFADDR, RTNLGRP_IPV4_ROUTE, RTNLGRP_IPV4_RULE,
             RTNLGRP_IPV4_NETCONF, RTNLGRP_IPV6_IFADDR, RTNLGRP_IPV6_ROUTE, RTNLGRP_IPV6_RULE}) {}

void reconciler::clear() {
    kernel_.remove_own_rules();
    for (const auto& route : kernel_.prefix_routes()) {
        (void)kernel_.remove_prefix_route(route);
    }
}

void reconciler::want(owner who, firewall::kernel_wish wish) {
    const account& kept = accounts_[who];
    if (kept.wish == wish && !is_due(kept)) {
        return;
    }
    if (kept.wish.diverted != wish.diverted) {
        for (const firewall::diversion& each : wish.diverted) {
            switched_at_[each.port] = steps_;
        }
    }
    apply(who, std::move(wish));
    detours_ = {};
    for (const auto& [whose, each] : accounts_) {
        detours_.routed.insert(each.wish.routed.begin(), each.wish.routed.end());
        detours_.taken.insert(each.wish.taken.begin(), each.wish.taken.end());
        std::ranges::copy(each.wish.diverted, std::back_inserter(detours_.diverted));
    }
    if (auto ways = firewall::ways_of(detours_.diverted); ways != ways_.wish) {
        settle(ways_, std::move(ways));
    }
    keep_table();
}

void reconciler::step() {
    ++steps_;
    // A detour is too important to rest on news alone.
    const bool has_detour = !detours_.routed.empty() || !detours_.diverted.empty();
    if (news_.has_any() || has_detour || steps_ % steps_per_retry == 0) {
        ++changes_;
    }
    keep_table();
    // A network manager deletes routes and rules when the carrier changes.
    const bool is_switching = !switched_at_.empty();
    for (const auto& [who, kept] : accounts_) {
        if (is_due(kept) || (is_switching && !kept.wish.diverted.empty())) {
            apply(who, kept.wish);
        }
    }
    if (steps_ % steps_per_restoration == 0 || is_switching) {
        settle(ways_, ways_.wish);
    }
    for (const auto& [port, step] : switched_at_) {
        release_waiting_packets(port);
    }
    std::erase_if(switched_at_,
                  [&](const auto& each) { return steps_ - each.second > steps_until_switched; });
}

bool reconciler::is_due(const account& kept) const noexcept {
    return kept.due_at == 0 || (steps_ >= kept.due_at && kept.changes != changes_);
}

void reconciler::apply(owner who, firewall::kernel_wish wish) {
    account& kept = accounts_[who];
    kept.due_at = steps_ + steps_per_restoration;
    kept.changes = changes_;
    settle(kept, std::move(wish));
}

// netlink catches up on the removals that a stall refuses, and the next call on the rest.
void reconciler::settle(account& kept, firewall::kernel_wish wish) {
    for (const int index : wish.accepting) {
        accept_packets(kernel_, index);
    }
    decltype(kept.results) results;
    std::map<std::uint32_t, int> rule_errors;  // by table
    bool has_changed = false;
    for (const firewall::kernel_step& step : firewall::steps_between(kept.wish, wish)) {
        const bool adds = step.what == firewall::kernel_step::verb::add;
        const auto* const rule = adds ? std::get_if<net::routing_rule>(&step.object) : nullptr;
        const auto* const route = adds ? std::get_if<net::prefix_route>(&step.object) : nullptr;
        if (rule != nullptr && rule_errors[rule->table_id] != 0) {
            continue;  // the rule that has failed may be there to keep packets from this one
        }
        const int error = carry_out(step);
        has_changed = has_changed || error == 0;
        // A kernel without IPv6 has no packets of that family either.
        if (rule != nullptr && error != EEXIST && error != EAFNOSUPPORT) {
            rule_errors[rule->table_id] = error;
        } else if (route != nullptr) {
            results[{route->table_id, route->destination}] =
                result_of(*route, error, rule_errors[route->table_id], kept);
        }
    }
    if (has_changed) {
        drop_cached_routes(kernel_, wish);
    }
    kept.wish = std::move(wish);
    kept.results = std::move(results);
}

int reconciler::carry_out(const firewall::kernel_step& step) {
    const bool adds = step.what == firewall::kernel_step::verb::add;
    if (const auto* const rule = std::get_if<net::routing_rule>(&step.object)) {
        return adds ? kernel_.add_rule(*rule) : kernel_.remove_rule(*rule);
    }
    if (const auto* const route = std::get_if<net::prefix_route>(&step.object)) {
        return adds ? kernel_.add_prefix_route(*route) : kernel_.remove_prefix_route(*route);
    }
    const auto& [index, address] = std::get<firewall::held_address>(step.object);
    return adds ? kernel_.add_address(index, address)
                : kernel_.remove_address(index, address, address.host_prefix_bits());
}

int reconciler::result_of(const net::prefix_route& route, int error, int rule_error,
                          const account& kept) {
    const auto former = kept.results.find({route.table_id, route.destination});
    if (error == ETIMEDOUT && former != kept.results.end()) {
        return former->second;  // what is in the kernel goes on working
    }
    if (error != 0 && error != EEXIST) {
        return error;
    }
    return rule_error == 0 && is_bypassed(kernel_, route) ? bypassed : rule_error;
}

// Routes that are no longer wanted, but that a stall leaves in the kernel, expire.
void reconciler::keep_table() {
    if (!kernel_.stall()) {
        guarded_.clear();
    }
    guarded_.insert(detours_.routed.begin(), detours_.routed.end());
    table_.keep(firewall::detour_table(detours_, guarded_, config_.cluster_addresses));
}

// TCP does not repeat a packet that still waits for ARP, which gives up only after 3 s.
void reconciler::release_waiting_packets(const std::string& port) {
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

int reconciler::error_of(const net::ip_prefix& destination, std::uint32_t table_id) const {
    for (const auto& [who, kept] : accounts_) {
        if (const auto found = kept.results.find({table_id, destination});
            found != kept.results.end()) {
            return found->second;
        }
    }
    return 0;
}

std::string reconciler::table_error() const {
    const auto problem = table_.latest().problem;
    return problem.empty()
               ? problem
               : fmt::format(
                     "traffic stays on the ring if diskhbd freezes, and none is taken from a "
                     "failed NIC, because the table inet diskhb_peers cannot be set up: {}{}",
                     problem,
                     problem.starts_with("nft") ? "" : "; is the package nftables installed?");
}

}  // namespace diskhb::traffic
