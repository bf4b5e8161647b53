// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/peer_routes.hpp"

#include <netinet/in.h>

#include <algorithm>
#include <cerrno>

#include "plugin/ringd/tunnel/peer_table.hpp"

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
// Packets from other addresses, such as a floating one, keep their way: the receiver would reject
// them.
void add_family_rules(net::ip_family family, const std::set<net::ip_address>& sources,
                      const std::set<std::uint16_t>& network_ports,
                      std::vector<net::peer_rule>& rules) {
    constexpr auto first = net::peer_priority_first;
    rules.push_back({family, net::peer_priority_last, rule_action::none});
    for (const auto port : network_ports) {
        rules.push_back({family, first, rule_action::skip, {}, IPPROTO_UDP, {port, port}});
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
                                      const std::set<std::uint16_t>& network_ports) {
    std::map<net::ip_family, std::set<net::ip_address>> sources;
    for (const auto& path : paths) {
        sources[path.source.family].insert(path.source);
    }
    std::vector<net::peer_rule> rules;
    for (const auto& [family, addresses] : sources) {
        add_family_rules(family, addresses, network_ports, rules);
    }
    return rules;
}

std::map<net::ip_address, int> peer_routes::keep(const wish& wanted) {
    accept_packets(wanted);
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
        drop_cached_routes(wanted.interface_index);
    }
    return errors;
}

bool peer_routes::is_bypassed(const net::prefix_route& route) {
    net::way_to way;
    return kernel_.find_way(route.destination.address, way, route.source) == 0 &&
           way.interface_index != route.interface_index;
}

// The other node may switch before this one. Even a loose rp_filter drops such packets if their
// interface has no IPv4 address (__fib_validate_source in net/ipv4/fib_frontend.c). A loopback
// address satisfies it, and changes nothing else.
void peer_routes::accept_packets(const wish& wanted) {
    (void)kernel_.set_link(wanted.interface_index, {true, {}, {}});
    (void)kernel_.add_address(wanted.interface_index, *net::parse_ip_address("127.0.0.217"));
    (void)kernel_.loosen_reverse_path_filter(wanted.interface_index);
}

int peer_routes::keep_rules(const wish& wanted, bool& has_changed) {
    auto rules = wanted.on_ring.empty() ? std::vector<net::peer_rule>()
                                        : rules_for(wanted.all, wanted.network_ports);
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
    const auto present =
        wanted.on_ring.empty() ? std::vector<net::interface_address>() : kernel_.addresses();
    for (const auto& path : wanted.on_ring) {
        auto& route = routes.emplace_back();
        route.destination = {path.address, path.address.host_prefix_bits()};
        route.interface_index = wanted.interface_index;
        route.source = path.source;
        route.metric = 1;
        route.table_id = net::peer_table_id;
        const auto own = std::ranges::find(present, path.source, &net::interface_address::address);
        net::link_info network;
        if (own != present.end() && kernel_.find_link(own->interface, network) == 0) {
            route.mtu_bytes = std::min(network.mtu_bytes, wanted.mtu_bytes);
        }
    }
    return routes;
}

// An IPv6 socket keeps its route until the table of that route changes; before Linux 6.10, a new
// rule does not count. The removal of any address makes all sockets look again (rt_genid_bump_ipv6
// in net/ipv6/addrconf.c).
void peer_routes::drop_cached_routes(int interface_index) {
    const auto address = *net::parse_ip_address("fe80::217");
    (void)kernel_.add_address(interface_index, address);
    (void)kernel_.remove_address(interface_index, address, address.host_prefix_bits());
}

}  // namespace diskhb::ringd
