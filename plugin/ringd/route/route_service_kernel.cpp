// SPDX-License-Identifier: BSD-3-Clause
// The part of route_service that sets and removes routes and rules in the kernel.
#include <fmt/format.h>
#include <net/if.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>

#include "plugin/ringd/route/route_service.hpp"

namespace diskhb::ringd {

namespace {

// Metrics of the routes over the ring and via the gateway. IPv6 has no metric 0. The values 1 and 2
// are below the default of 1024 (linux/ipv6_route.h), so the kernel prefers these routes to others.
std::uint32_t ring_metric(const net::ip_prefix& prefix) {
    return prefix.address.family == net::ip_family::v6 ? 1 : 0;
}
std::uint32_t gateway_metric(const net::ip_prefix& prefix) {
    return prefix.address.family == net::ip_family::v6 ? 2 : 0;
}

// The length of the longest prefix that contains the address; nullopt if none does.
std::optional<std::uint8_t> longest_bits(const std::vector<net::ip_prefix>& prefixes,
                                         const net::ip_address& address) {
    std::optional<std::uint8_t> longest;
    for (const auto& prefix : prefixes) {
        if (prefix.contains(address)) {
            longest = std::max(longest.value_or(0), prefix.bits);
        }
    }
    return longest;
}

// The route that the kernel would choose: the longest prefix, then the lowest metric.
const net::prefix_route* best_of(const std::vector<net::prefix_route>& routes,
                                 const net::ip_address& address) {
    const net::prefix_route* best = nullptr;
    for (const auto& each : routes) {
        if (each.destination.contains(address) &&
            (best == nullptr || each.destination.bits > best->destination.bits ||
             (each.destination.bits == best->destination.bits && each.metric < best->metric))) {
            best = &each;
        }
    }
    return best;
}

}  // namespace

void remove_all_carried(net::netlink& kernel) {
    kernel.remove_peer_rules();
    for (const auto& destination : kernel.carry_rules()) {
        (void)kernel.remove_carry_rules(destination);
    }
    for (const auto& route : kernel.prefix_routes()) {
        (void)kernel.remove_prefix_route(route);
    }
}

void route_service::find_gateway_interface(used_route& route) {
    if (!route.config->gateway_interface.empty()) {
        return;
    }
    net::way_to way;
    std::array<char, IF_NAMESIZE> name{};
    // Require a direct path to the gateway: if packets to the gateway go through another gateway,
    // the interface to the gateway's own network is down at the moment.
    if (kernel_.find_way(route.config->gateway, way) == 0 && way.on_link &&
        way.interface_index != route.ring->route_interface_index() &&
        if_indextoname(static_cast<unsigned>(way.interface_index), name.data()) != nullptr) {
        route.interface = name.data();
    }
}

void route_service::keep_gateway_route(used_route& route) {
    keep_cluster_ways(route);
    net::link_info link;
    if (route.interface.empty() || kernel_.find_link(route.interface, link) != 0 || !link.up) {
        return;
    }
    bool was_added = false;
    for (const auto& prefix : route.config->prefixes) {
        net::prefix_route wanted;
        wanted.destination = prefix;
        wanted.gateway = route.config->gateway;
        wanted.interface_index = link.index;
        wanted.source = route.source;
        wanted.metric = gateway_metric(prefix);
        const int error = kernel_.add_prefix_route(wanted);
        was_added = was_added || error == 0;
        note(route,
             fmt::format("{} via gateway {}", net::to_string(prefix),
                         net::to_string(route.config->gateway)),
             error);
    }
    // Among IPv4 routes with the same metric, the kernel prefers the one that was added last, so
    // add the route over the ring again.
    if (was_added && route.policy.current().carrier != 0) {
        remove_ring_route(route);
        keep_ring_route(route);
    }
}

net::prefix_route route_service::ring_route(const used_route& route,
                                            const net::ip_prefix& prefix) const {
    net::prefix_route wanted;
    wanted.destination = prefix;
    wanted.interface_index = route.ring->route_interface_index();
    wanted.source = route.source;
    wanted.metric = ring_metric(prefix);
    return wanted;
}

void route_service::keep_ring_route(used_route& route) {
    keep_cluster_ways(route);
    // Use the MTU of the network, so that connections do not notice the change of path.
    net::link_info network;
    if (route.interface.empty() || kernel_.find_link(route.interface, network) != 0) {
        network.mtu_bytes = 0;
    }
    for (const auto& prefix : route.config->prefixes) {
        auto wanted = ring_route(route, prefix);
        wanted.mtu_bytes = std::min(network.mtu_bytes, route.ring->config().mtu_bytes);
        note(route, fmt::format("{} over {}", net::to_string(prefix), route.config->ring),
             kernel_.add_prefix_route(wanted));
    }
    if (kernel_.stall()) {
        route.ring_index = 0;  // check_interfaces() tries again
    }
}

void route_service::remove_ring_route(const used_route& route) {
    for (const auto& prefix : route.config->prefixes) {
        (void)kernel_.remove_prefix_route(ring_route(route, prefix));
    }
}

// Keeps Corosync's packets off [[route]]: a route may switch to the ring while the network still
// works, and its gateway may not forward them. Usually the more specific route of a connected
// network ensures this. Where there is no such route, each of Corosync's addresses gets a host
// route along the path that its packets would take without [[route]], for as long as it is needed.
void route_service::keep_cluster_ways(used_route& route) {
    const auto wanted = cluster_ways(route);
    if (kernel_.stall()) {
        return;  // `wanted` is incomplete
    }
    for (const auto& old : route.cluster_ways) {
        if (std::find(wanted.begin(), wanted.end(), old) == wanted.end()) {
            (void)kernel_.remove_prefix_route(old);
        }
    }
    for (const auto& way : wanted) {
        note(route, fmt::format("Corosync's route to {}", net::to_string(way.destination.address)),
             kernel_.add_prefix_route(way));
    }
    route.cluster_ways = wanted;
}

std::vector<net::prefix_route> route_service::cluster_ways(const used_route& route) {
    std::vector<net::prefix_route> ways;
    // The host's routes that do not belong to [[route]]. Read only when needed, because there may
    // be many.
    std::optional<std::vector<net::prefix_route>> foreign;
    for (const auto& address : config_.cluster_addresses) {
        const auto bits = longest_bits(route.config->prefixes, address);
        net::route_entry entry;
        if (!bits || (kernel_.find_entry(address, entry) == 0 &&
                      (!entry.is_unicast || (!entry.is_ours && entry.prefix_bits > *bits)))) {
            continue;
        }
        if (!foreign) {
            foreign = kernel_.foreign_routes(address.family);
        }
        const auto* best = best_of(*foreign, address);
        if (best != nullptr && best->destination.bits <= *bits && best->interface_index != 0) {
            net::prefix_route way;
            way.destination = {address, address.host_prefix_bits()};
            way.gateway = best->gateway;
            way.interface_index = best->interface_index;
            way.metric = gateway_metric(way.destination);
            ways.push_back(way);
        }
    }
    return ways;
}

// Logs each error once, until it is resolved.
void route_service::note(used_route& route, const std::string& what, int error) {
    if (error == 0 || error == EEXIST) {
        route.errors.erase(what);
        return;
    }
    if (route.errors.insert(what).second) {
        log_.error(
            "route {}: {} cannot be set: {}{}", route.config->name, what, std::strerror(error),
            error == EINVAL
                ? fmt::format("; is {} an address of this host?", net::to_string(route.source))
                : std::string());
    }
}

// Makes the kernel forward replies from outside into the ring, for the nodes whose packets we are
// currently relaying.
void route_service::keep_carried() {
    for (const auto& each : carried_) {
        const auto& source = each.user.source;
        net::prefix_route way;
        way.destination = {source, source.host_prefix_bits()};
        way.interface_index = each.ring->route_interface_index();
        way.metric = ring_metric(way.destination);
        way.table_id = net::carried_table;
        if (is_source_carried(source)) {
            const int error = kernel_.add_prefix_route(way);
            const int rule_error = kernel_.add_carry_rules(source);
            for (const int one : {error, rule_error}) {
                if (one != 0 && one != EEXIST && !kernel_.stall()) {
                    log_.error("route {}: packets for {} cannot be routed into the ring: {}",
                               each.config->name, net::to_string(source), std::strerror(one));
                }
            }
            rules_.insert(source);
        } else if (rules_.erase(source) != 0) {
            (void)kernel_.remove_carry_rules(source);
            (void)kernel_.remove_prefix_route(way);
        }
    }
}

}  // namespace diskhb::ringd
