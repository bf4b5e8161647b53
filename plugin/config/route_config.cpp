// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/route_config.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <net/if.h>

#include <algorithm>

namespace diskhb::ringd {

namespace {

std::string read_name(daemon::toml_section& section, std::size_t number) {
    const auto name = section.text("name").value_or(fmt::format("route-{}", number));
    const bool printable = std::all_of(name.begin(), name.end(), [](unsigned char c) {
        return c > ' ' && c < 0x7f && c != '"' && c != '\\';
    });
    if (!printable || name.size() > route_name_bytes_max) {
        section.fail(
            "name",
            fmt::format("must have 1 to {} characters, without spaces, quotes or backslashes",
                        route_name_bytes_max));
    }
    return name;
}

std::vector<net::ip_prefix> read_prefixes(daemon::toml_section& section) {
    section.take_table("prefixes");
    const auto texts = section.has_array("prefixes") ? section.texts("prefixes") : std::nullopt;
    if (!texts || texts->empty() || texts->size() > route_prefixes_most) {
        section.fail("prefixes", fmt::format("'prefixes' must be an array of 1 to {} strings like "
                                             "\"10.1.0.0/16\" or \"0.0.0.0/0\"",
                                             route_prefixes_most));
    }
    std::vector<net::ip_prefix> prefixes;
    for (const auto& text : *texts) {
        const auto prefix = net::parse_ip_prefix(text);
        if (!prefix) {
            section.fail("prefixes",
                         fmt::format("\"{}\" is not a prefix like \"10.1.0.0/16\": write "
                                     "ADDRESS/LENGTH, with no bit set after the first LENGTH bits",
                                     text));
        }
        if (!prefixes.empty() && prefix->address.family != prefixes.front().address.family) {
            section.fail("prefixes", "IPv4 and IPv6 prefixes need separate [[route]] tables");
        }
        if (std::ranges::contains(prefixes, *prefix)) {
            section.fail("prefixes", fmt::format("\"{}\" is listed twice", text));
        }
        prefixes.push_back(*prefix);
    }
    return prefixes;
}

net::ip_address read_address(daemon::toml_section& section, const char* key, net::ip_family family,
                             const std::optional<net::ip_address>& fallback) {
    const auto text = section.text(key);
    if (!text) {
        if (!fallback) {
            section.fail("", fmt::format("'{}' is missing: set it to an address", key));
        }
        return *fallback;
    }
    const auto address = net::parse_ip_address(*text);
    if (!address) {
        section.fail(key, "must be an IPv4 or IPv6 address, not a name");
    }
    if (address->family != family) {
        section.fail(key, "must have the same IP version as the prefixes");
    }
    if (address->is_multicast() || address->is_loopback() || address->is_unspecified()) {
        section.fail(key, "must not be a multicast, loopback or zero address");
    }
    return *address;
}

std::string read_gateway_interface(daemon::toml_section& section, const route_config& route) {
    const auto name = section.text("interface").value_or("");
    if (name.size() >= IFNAMSIZ) {
        section.fail("interface", "is too long for an interface name");
    }
    if (name == route.ring || name == route_interface_of(route.ring)) {
        section.fail(
            "interface",
            "is the ring's interface; name the network interface that leads to the gateway");
    }
    if (name.empty() && route.gateway.is_link_local()) {
        section.fail("gateway", "is link-local: set 'interface' to the interface that leads to it");
    }
    return name;
}

std::string read_ring(daemon::toml_section& section, const std::vector<std::string>& rings) {
    const auto name = section.text("ring");
    if (!name) {
        if (rings.size() > 1) {
            section.fail("",
                         "there are multiple rings: set 'ring' to the interface of one of them");
        }
        return rings.front();
    }
    if (!std::ranges::contains(rings, *name)) {
        section.fail("ring",
                     fmt::format("no [[ring]] has that interface; the configured ones are {}",
                                 fmt::join(rings, ", ")));
    }
    return *name;
}

std::vector<std::uint32_t> read_nodes(daemon::toml_section& section, const char* key,
                                      const corosync::corosync_conf& conf) {
    std::vector<std::uint32_t> nodes;
    const auto ids = section.integers(key, 1, corosync::node_id_max);
    if (section.has(key) && (!ids || ids->empty())) {
        section.fail(key, "must be an array of node ids like [1, 2]");
    }
    for (const auto id : ids.value_or(std::vector<std::int64_t>())) {
        const auto node_id = static_cast<std::uint32_t>(id);
        if (conf.find_node(node_id) == nullptr) {
            section.fail(key, fmt::format("there is no node {} in {}", node_id, conf.path));
        }
        if (std::ranges::contains(nodes, node_id)) {
            section.fail(key, fmt::format("node {} is listed twice", node_id));
        }
        nodes.push_back(node_id);
    }
    return nodes;
}

// The address in [route.sources], whose keys are node ids, or else that on link 0.
net::ip_address source_of(daemon::toml_section& section, daemon::toml_section& sources,
                          const corosync::corosync_conf& conf, const corosync::conf_node& node,
                          const route_config& route, const daemon::host_questions& host) {
    const auto family = route.prefixes.front().address.family;
    const auto key = std::to_string(node.node_id);
    if (const auto given = sources.text(key)) {
        const auto address = net::parse_ip_address(*given);
        if (!address || address->family != family || !address->is_routable_unicast()) {
            sources.fail(key,
                         "must be an address of that node, with the same IP version as the "
                         "prefixes, and not a multicast, loopback, link-local or zero address");
        }
        return *address;
    }
    const auto& text = node.ring_address[0];
    const auto address = host.address_of(conf, text);
    if (!address && !text.empty()) {
        throw daemon::not_yet(
            section.error_text("", fmt::format("ring0_addr {} of node {} in {} is neither an IP "
                                               "address nor a name that this host can resolve",
                                               text, node.node_id, conf.path)));
    }
    if (!address || address->family != family) {
        section.fail("", fmt::format("node {} has no {} address on link 0 of {}: give its address "
                                     "as sources.{} = \"ADDRESS\"",
                                     node.node_id, family == net::ip_family::v4 ? "IPv4" : "IPv6",
                                     conf.path, node.node_id));
    }
    if (address->is_loopback()) {
        section.fail(
            "", fmt::format("ring0_addr {} of node {} resolves to the loopback address {}: correct "
                            "/etc/hosts, or give the address as sources.{} = \"ADDRESS\"",
                            text, node.node_id, net::to_string(*address), node.node_id));
    }
    return *address;
}

void read_users(daemon::toml_section& section, const corosync::corosync_conf& conf,
                const daemon::host_questions& host, route_config& route) {
    auto sources = section.section("sources", "[route.sources]");
    auto ids = read_nodes(section, "nodes", conf);
    if (ids.empty()) {
        for (const auto& node : conf.nodes) {
            if (!route.is_carrier(node.node_id)) {
                ids.push_back(node.node_id);
            }
        }
    }
    std::sort(ids.begin(), ids.end());
    for (const auto id : ids) {
        if (route.carriers.size() == 1 && route.carriers.front() == id) {
            section.fail(
                "nodes",
                fmt::format("node {} has no carrier: 'carriers' lists only the node itself", id));
        }
        const auto source = source_of(section, sources, conf, *conf.find_node(id), route, host);
        if (std::ranges::contains(route.users, source, &route_user::source)) {
            section.fail("sources",
                         fmt::format("address {} is used twice", net::to_string(source)));
        }
        route.users.push_back({id, source});
    }
    if (route.users.empty()) {
        section.fail("",
                     "no node uses this route: all nodes are carriers; list the nodes that use "
                     "it in 'nodes'");
    }
    sources.refuse_unknown_keys();
}

route_config read_route(daemon::toml_section& section, std::size_t number,
                        const corosync::corosync_conf& conf, const daemon::host_questions& host,
                        const std::vector<std::string>& rings) {
    route_config route;
    route.name = read_name(section, number);
    route.prefixes = read_prefixes(section);
    const auto family = route.prefixes.front().address.family;
    route.ring = read_ring(section, rings);
    route.gateway = read_address(section, "gateway", family, std::nullopt);
    route.gateway_interface = read_gateway_interface(section, route);
    route.probe = read_address(section, "probe", family, route.gateway);
    route.carriers = read_nodes(section, "carriers", conf);
    if (route.carriers.empty()) {
        section.fail("",
                     "'carriers' is missing: list the ids of the nodes that forward the other "
                     "nodes' packets, in the order in which to try them");
    }
    read_users(section, conf, host, route);
    route.probe_interval =
        std::chrono::milliseconds(section.integer("probe_interval_ms", 500, 50, 60000));
    route.down_after = static_cast<unsigned>(section.integer("down_after", 3, 1, 100));
    route.up_after = static_cast<unsigned>(section.integer("up_after", 5, 1, 100));
    section.refuse_unknown_keys();
    return route;
}

// Rejects routes that conflict. For example, if a node had two routes for one prefix, the kernel's
// choice would be arbitrary.
void refuse_twins(const daemon::toml_section& section, const std::vector<route_config>& routes,
                  const route_config& added) {
    for (const auto& other : routes) {
        if (other.name == added.name) {
            section.fail("name", fmt::format("two routes have the name {}", added.name));
        }
        for (const auto& user : added.users) {
            const auto* theirs = other.user(user.node_id);
            if (theirs == nullptr) {
                continue;
            }
            for (const auto& prefix : added.prefixes) {
                if (std::ranges::contains(other.prefixes, prefix)) {
                    section.fail("prefixes",
                                 fmt::format("node {} already uses prefix {} in route {}",
                                             user.node_id, net::to_string(prefix), other.name));
                }
            }
            if (theirs->source == user.source && other.ring != added.ring) {
                section.fail("ring", fmt::format("address {} of node {} already uses ring {} in "
                                                 "route {}; an address can use only one ring",
                                                 net::to_string(user.source), user.node_id,
                                                 other.ring, other.name));
            }
        }
    }
}

}  // namespace

std::string route_interface_of(const std::string& ring) {
    return ring.substr(0, IFNAMSIZ - 2) + "r";
}

const route_user* route_config::user(std::uint32_t node_id) const noexcept {
    const auto found = std::ranges::find(users, node_id, &route_user::node_id);
    return found == users.end() ? nullptr : &*found;
}

bool route_config::is_carrier(std::uint32_t node_id) const noexcept {
    return std::ranges::contains(carriers, node_id);
}

std::vector<net::ip_address> cluster_addresses(const corosync::corosync_conf& conf,
                                               const daemon::host_questions& host) {
    std::vector<net::ip_address> all;
    for (const auto& node : conf.nodes) {
        for (const auto& text : node.ring_address) {
            if (const auto address = host.address_of(conf, text)) {
                all.push_back(*address);
            }
        }
    }
    std::sort(all.begin(), all.end());
    return all;
}

std::vector<route_config> read_routes(daemon::toml_section& top,
                                      const corosync::corosync_conf& conf,
                                      const daemon::host_questions& host,
                                      const std::vector<std::string>& rings) {
    auto sections = top.sections("route", "[[route]]");
    if (sections.size() > routes_most) {
        top.fail("route", fmt::format("there are {} [[route]] tables; the maximum is {}",
                                      sections.size(), routes_most));
    }
    std::vector<route_config> routes;
    for (auto& section : sections) {
        auto route = read_route(section, routes.size() + 1, conf, host, rings);
        refuse_twins(section, routes, route);
        routes.push_back(std::move(route));
    }
    return routes;
}

std::string describe(const route_config& route, std::uint32_t node_id) {
    std::vector<std::string> prefixes;
    for (const auto& prefix : route.prefixes) {
        prefixes.push_back(net::to_string(prefix));
    }
    const auto destinations = fmt::format("{}", fmt::join(prefixes, ", "));
    std::string text;
    if (const auto* user = route.user(node_id); user != nullptr) {
        text += fmt::format(
            "route {}: packets to {} from {} go via gateway {} while {} responds (probed every {} "
            "ms, down after {} lost replies, up after {} replies), otherwise over {} via node {}\n",
            route.name, destinations, net::to_string(user->source), net::to_string(route.gateway),
            net::to_string(route.probe), route.probe_interval.count(), route.down_after,
            route.up_after, route.ring, fmt::join(route.carriers, ", then "));
    }
    if (route.is_carrier(node_id)) {
        for (const auto& user : route.users) {
            if (user.node_id != node_id) {
                text += fmt::format(
                    "route {}: this node carries packets for node {}: to {} from {}\n", route.name,
                    user.node_id, destinations, net::to_string(user.source));
            }
        }
    }
    return text;
}

}  // namespace diskhb::ringd
