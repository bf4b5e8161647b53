// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/peer_routes.hpp"

#include <netinet/in.h>

#include <algorithm>
#include <utility>

#include "plugin/net/floating.hpp"

namespace diskhb::ringd {

namespace {

using rule_action = net::routing_rule::action;

// A reverse-path filter must not find the table for a packet that the network needs in order to
// come back: it would drop the packet. So the rules match no lookup without a protocol, as for ARP
// (arp_process in net/ipv4/arp.c), and none without ports, as by nftables' fib (nft_fib4_eval),
// which firewalld applies to IPv6. For ICMPv6, type and code take the place of the destination port
// (flowi_uli in net/flow.h). The second rule is for packets to port 65535, which no range can name.
void add_lookups(net::ip_family family, std::uint32_t priority,
                 const std::optional<net::ip_prefix>& source,
                 std::vector<net::routing_rule>& rules) {
    constexpr std::pair<std::uint16_t, std::uint16_t> any{1, 65534};
    for (const auto protocol : peer_protocols(family)) {
        net::routing_rule rule{family, priority, rule_action::look_up, source, protocol};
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
                      std::vector<net::routing_rule>& rules) {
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

std::vector<net::routing_rule> rules_for(const std::vector<peer_path>& paths,
                                         const std::set<std::uint16_t>& network_ports,
                                         const floating_map& floating) {
    std::map<net::ip_family, std::set<net::ip_address>> sources;
    for (const auto& path : paths) {
        const auto& beside = floating_of(floating, path.source);
        sources[path.source.family].insert(path.source);
        sources[path.source.family].insert(beside.begin(), beside.end());
    }
    std::vector<net::routing_rule> rules;
    for (const auto& [family, addresses] : sources) {
        add_family_rules(family, addresses, network_ports, rules);
    }
    return rules;
}

firewall::kernel_wish peer_routes::wish_for(need wanted) {
    // Every host has an address, so an empty list means that the kernel has not answered.
    if (const auto present = kernel_.addresses(); !present.empty()) {
        add_own_floating(wanted, present);
        floating_ = std::move(wanted.floating);
    }
    // Even without a route: the other node may switch first.
    firewall::kernel_wish wish{.accepting = {wanted.interface_index}, .routes = routes_for(wanted)};
    // A network manager removes the addresses of an interface that has lost its carrier, and the
    // kernel then neither sends nor accepts their packets. And a rule that masquerades takes the
    // address of the outgoing interface. Floating addresses are left to the cluster manager.
    for (const auto& source : wanted.held) {
        wish.addresses.push_back({wanted.interface_index, source});
    }
    if (!wanted.on_ring.empty()) {
        // The addresses of a found subnet talk only to each other.
        std::erase_if(wanted.all, [&](const peer_path& path) {
            return path.origin == path_origin::found &&
                   !std::ranges::contains(wanted.on_ring, path);
        });
        wish.rules = rules_for(wanted.all, wanted.network_ports, floating_);
    }
    return wish;
}

// An address of this host is never another node's, whatever that node says.
void peer_routes::add_own_floating(need& wanted,
                                   const std::vector<net::interface_address>& present) {
    for (auto& [address, claimed] : wanted.floating) {
        std::erase_if(claimed, [&](const auto& each) {
            return std::ranges::contains(present, each, &net::interface_address::address);
        });
    }
    for (const auto& each : present) {
        if (each.interface_index != wanted.interface_index &&
            std::ranges::contains(wanted.all, each.address, &peer_path::source)) {
            homes_[each.address] = each;
        }
    }
    for (const auto& [source, home] : homes_) {
        wanted.floating[source] = net::floating_beside(source, home.interface_index, present);
    }
}

// A route has the MTU of the network if the ring allows it, so that connections notice nothing.
// Otherwise the kernel applies the smaller MTU to running connections, too.
std::vector<net::prefix_route> peer_routes::routes_for(const need& wanted) {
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
        auto addresses = floating_of(floating_, path.address);
        addresses.push_back(path.address);
        for (const auto& address : addresses) {
            route.destination = {address, address.host_prefix_bits()};
            if (!std::ranges::contains(routes, route.destination,
                                       &net::prefix_route::destination)) {
                routes.push_back(route);
            }
        }
    }
    return routes;
}

}  // namespace diskhb::ringd
