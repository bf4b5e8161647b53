// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/peer_routes.hpp"

#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "plugin/net/floating.hpp"
#include "plugin/ringd/path/detours.hpp"

namespace diskhb::ringd {

namespace {

using rule_action = net::peer_rule::action;

// A reverse-path filter must not find the table for a packet that the network needs in order to
// come back: it would drop the packet. So the rules match no lookup without a protocol, as for ARP
// (arp_process in net/ipv4/arp.c), and none without ports, as by nftables' fib (nft_fib4_eval),
// which firewalld applies to IPv6. For ICMPv6, type and code take the place of the destination port
// (flowi_uli in net/flow.h). The second rule is for packets to port 65535, which no range can name.
void add_lookups(net::ip_family family, std::uint32_t priority,
                 const std::optional<net::ip_prefix>& source, std::vector<net::peer_rule>& rules) {
    constexpr std::pair<std::uint16_t, std::uint16_t> any{1, 65534};
    for (const auto protocol : peer_protocols(family)) {
        net::peer_rule rule{family, priority, rule_action::look_up, source, protocol};
        if (protocol != IPPROTO_ICMP) {
            rule.destination_ports = any;
        }
        rules.push_back(rule);
        if (protocol == IPPROTO_TCP || protocol == IPPROTO_UDP) {
            std::swap(rule.destination_ports, rule.source_ports);
            rules.push_back(rule);
        }
    }
}

// The rules apply to packets from one of `sources`, and to sockets that have no address yet.
// Packets from other addresses keep their way: the receiver would reject them.
void add_family_rules(net::ip_family family, const std::set<net::ip_address>& sources,
                      const std::set<std::uint16_t>& network_ports,
                      std::vector<net::peer_rule>& rules) {
    constexpr auto first = net::peer_priority_first;
    rules.push_back({family, net::peer_priority_last, rule_action::none});
    rules.push_back({.family = family,
                     .priority = first,
                     .what = rule_action::skip,
                     .mark = net::peer_expired_mark});
    for (const auto port : network_ports) {
        rules.push_back({family, first, rule_action::skip, {}, IPPROTO_UDP, {port, port}});
        // A strict rp_filter looks up the way back of a receipt, which comes from any port.
        rules.push_back({family, first, rule_action::skip, {}, IPPROTO_UDP, {}, {port, port}});
    }
    for (const auto& source : sources) {
        add_lookups(family, first + 1, net::ip_prefix{source, source.host_prefix_bits()}, rules);
    }
    if (family == net::ip_family::v4) {
        add_lookups(family, first + 2, net::parse_ip_prefix("0.0.0.0/32"), rules);
        return;
    }
    // In IPv6, a rule with a source never matches a socket without one (fib6_rule_match).
    for (const char* const half : {"::/1", "8000::/1"}) {
        rules.push_back({family, first + 2, rule_action::skip, net::parse_ip_prefix(half)});
    }
    add_lookups(family, first + 3, std::nullopt, rules);
}

}  // namespace

std::vector<net::peer_rule> rules_for(const std::vector<peer_path>& paths,
                                      const std::set<std::uint16_t>& network_ports,
                                      const floating_map& floating) {
    std::map<net::ip_family, std::set<net::ip_address>> sources;
    for (const auto& path : paths) {
        const auto& beside = floating_of(floating, path.source);
        sources[path.source.family].insert(path.source);
        sources[path.source.family].insert(beside.begin(), beside.end());
    }
    std::vector<net::peer_rule> rules;
    for (const auto& [family, addresses] : sources) {
        add_family_rules(family, addresses, network_ports, rules);
    }
    return rules;
}

peer_routes::outcome peer_routes::keep(wish wanted) {
    accept_packets(kernel_, wanted.interface_index);  // the other node may switch first
    const auto present = kernel_.addresses();
    if (present.empty()) {  // every host has an address
        return as_before(wanted);
    }
    add_own_floating(wanted, present);
    hold_addresses(wanted);
    auto routes = routes_for(wanted);
    for (const auto& old : routes_) {
        if (std::ranges::count(routes, old) == 0) {
            (void)kernel_.remove_prefix_route(old);
        }
    }
    routes_ = std::move(routes);
    bool has_changed = false;
    const int rule_error = keep_rules(wanted, has_changed);
    std::map<net::ip_address, int> errors;
    bool has_ipv6 = false;
    for (const auto& route : routes_) {
        const auto& address = route.destination.address;
        const int error = kernel_.add_prefix_route(route);
        errors[address] = error == 0 || error == EEXIST ? rule_error : error;
        if (errors[address] == 0 && is_bypassed(route)) {
            errors[address] = bypassed;
        }
        has_changed = has_changed || error == 0;
        has_ipv6 = has_ipv6 || address.family == net::ip_family::v6;
    }
    if (has_changed && has_ipv6) {
        drop_cached_routes(kernel_, wanted.interface_index);
    }
    if (std::ranges::any_of(errors, [](const auto& each) { return each.second == ETIMEDOUT; })) {
        return as_before(wanted);
    }
    last_ = {std::move(errors), std::move(wanted.floating)};
    return last_;
}

// The kernel has not answered, but what is in it goes on working.
peer_routes::outcome peer_routes::as_before(const wish& wanted) const {
    outcome result = last_;
    for (const auto& path : wanted.on_ring) {
        result.errors.emplace(path.address, ETIMEDOUT);
    }
    return result;
}

// An address of this host is never another node's, whatever that node says.
void peer_routes::add_own_floating(wish& wanted, const address_list& present) {
    for (auto& [address, claimed] : wanted.floating) {
        std::erase_if(claimed, [&](const auto& each) {
            return std::ranges::count(present, each, &net::interface_address::address) != 0;
        });
    }
    for (const auto& each : present) {
        if (each.interface_index != wanted.interface_index &&
            std::ranges::count(wanted.all, each.address, &peer_path::source) != 0) {
            homes_[each.address] = each;
        }
    }
    for (const auto& [source, home] : homes_) {
        wanted.floating[source] = net::floating_beside(source, home.interface_index, present);
    }
}

// A network manager removes the addresses of an interface that has lost its carrier, and the kernel
// then neither sends nor accepts their packets. And a rule that masquerades takes the address of
// the outgoing interface. An entry of peer_addresses that this host has never had may be a mistake,
// and another host's. Floating addresses are left to the cluster manager.
void peer_routes::hold_addresses(const wish& wanted) {
    std::set<net::ip_address> needed = wanted.relayed;
    for (const auto& path : wanted.on_ring) {
        if (path.link || homes_.contains(path.source)) {
            needed.insert(path.source);
        }
    }
    for (const auto& address : std::exchange(held_, needed)) {
        if (!needed.contains(address)) {
            (void)kernel_.remove_address(wanted.interface_index, address,
                                         address.host_prefix_bits());
        }
    }
    for (const auto& address : needed) {
        (void)kernel_.add_address(wanted.interface_index, address);
    }
}

bool peer_routes::is_bypassed(const net::prefix_route& route) {
    const auto leads_elsewhere = [&](const net::ip_address& source) {
        net::way_to way;
        return kernel_.find_way(route.destination.address, way, source) == 0 &&
               way.interface_index != route.interface_index;
    };
    return leads_elsewhere(*route.source) || leads_elsewhere({route.source->family});
}

int peer_routes::keep_rules(const wish& wanted, bool& has_changed) {
    // A node of an older version rejects floating addresses, which the network may still pass.
    const bool may_float = std::ranges::all_of(
        wanted.on_ring, [&](const auto& path) { return wanted.floating.contains(path.address); });
    auto rules = wanted.on_ring.empty() ? std::vector<net::peer_rule>()
                                        : rules_for(wanted.all, wanted.network_ports,
                                                    may_float ? wanted.floating : floating_map());
    if (rules != rules_ && !rules_.empty()) {
        kernel_.remove_peer_rules();
    }
    rules_ = std::move(rules);
    for (const auto& rule : rules_) {
        // A kernel without IPv6 has no packets of that family either.
        const int error = kernel_.add_peer_rule(rule);
        has_changed = has_changed || error == 0;
        if (error != 0 && error != EEXIST && error != EAFNOSUPPORT) {
            return error;
        }
    }
    return 0;
}

// A route has the MTU of the network if the ring allows it, so that connections notice nothing.
// Otherwise the kernel applies the smaller MTU to running connections, too.
std::vector<net::prefix_route> peer_routes::routes_for(const wish& wanted) {
    std::vector<net::prefix_route> routes;
    for (const auto& path : wanted.on_ring) {
        net::prefix_route route;
        route.interface_index = wanted.interface_index;
        route.source = path.source;
        route.metric = 1;
        route.table_id = net::peer_table_id;
        const auto home = homes_.find(path.source);
        net::link_info network;
        if (home != homes_.end() && kernel_.find_link(home->second.interface, network) == 0) {
            mtus_[path.source] = network.mtu_bytes;
        }
        route.mtu_bytes = std::min(mtus_[path.source], wanted.mtu_bytes);
        auto addresses = floating_of(wanted.floating, path.address);
        addresses.push_back(path.address);
        for (const auto& address : addresses) {
            route.destination = {address, address.host_prefix_bits()};
            if (std::ranges::count(routes, route.destination, &net::prefix_route::destination) ==
                0) {
                routes.push_back(route);
            }
        }
    }
    return routes;
}

}  // namespace diskhb::ringd
