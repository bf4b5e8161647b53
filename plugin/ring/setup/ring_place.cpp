// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/setup/ring_place.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/printable.hpp"
#include "plugin/corosync/conf/link_roles.hpp"

namespace diskhb::ring {
namespace {

using corosync::corosync_conf;

// The first three bytes of an IPv4 address: "10.255.77" for "10.255.77.3".
std::string stem_of(const net::ip_address& address) {
    return fmt::format("{}.{}.{}", address.bytes[0], address.bytes[1], address.bytes[2]);
}

// Whether the cluster or this host uses addresses in this /24 network. A host may have a route to a
// wider network, such as 10.0.0.0/8, without using all of it; with `or_wider`, such a route also
// counts as use.
bool is_taken(const plan::plan_facts& input, const std::string& stem, bool or_wider) {
    const auto is_of = [&](const net::ip_address& address) {
        return address.family == net::ip_family::v4 && stem_of(address) == stem;
    };
    for (const auto& node : input.conf.nodes) {
        for (const auto& text : node.ring_address) {
            if (const auto address = net::parse_ip_address(text); address && is_of(*address)) {
                return true;
            }
        }
    }
    const auto candidate = *net::parse_ip_prefix(stem + ".0/24");
    auto networks = input.host.networks;
    if (input.wish.network.empty()) {
        std::ranges::copy(input.others.networks, std::back_inserter(networks));
    }
    return std::ranges::any_of(networks, [&](const net::ip_prefix& network) {
        const bool is_default_route = network.bits == 0;
        return candidate.contains(network.address) ||
               (or_wider && !is_default_route && network.contains(candidate.address));
    });
}

std::string choose_network(const plan::plan_facts& input) {
    if (!input.wish.network.empty()) {
        const auto slash = input.wish.network.find('/');
        const auto address = net::parse_ip_address(input.wish.network.substr(0, slash));
        if (!address || address->family != net::ip_family::v4 ||
            input.wish.network.substr(std::min(slash, input.wish.network.size())) != "/24" ||
            address->bytes[3] != 0) {
            throw setup_error(exit_usage, fmt::format("--network {}: must be an IPv4 network with "
                                                      "a /24 prefix, such as 10.255.77.0/24",
                                                      printable(input.wish.network)));
        }
        if (is_taken(input, stem_of(*address), false)) {
            throw setup_error(exit_usage,
                              fmt::format("--network {}: already in use by this host or this "
                                          "cluster; a ring needs a separate network",
                                          printable(input.wish.network)));
        }
        return stem_of(*address);
    }
    for (const bool or_wider : {true, false}) {
        for (const auto* const stem : corosync::ring_ipv4_stems) {
            if (!is_taken(input, stem, or_wider)) {
                return stem;
            }
        }
    }
    throw setup_error(exit_config, "no free network found; choose one with --network");
}

// Returns the first number above all links in use. If links have equal priorities, knet prefers the
// lowest number, which then belongs to a network link and not to the ring.
unsigned choose_link(const corosync_conf& conf) {
    unsigned link = 0;
    for (unsigned number = 0; number < conf.links.size(); ++number) {
        if (conf.links[number].configured) {
            link = number + 1;
        }
    }
    if (link >= conf.links.size()) {
        throw setup_error(
            exit_config,
            fmt::format(
                "{}: link {} is in use, so no number above the other links is free; choose a free "
                "one with --link, and set knet_link_priority to 10 for all network links first",
                conf.path, link - 1));
    }
    return link;
}

// The last byte of each node's address on the ring, by node id: the id if it fits, otherwise the
// highest free number. REQUIRES: at most 254 nodes.
std::map<std::uint32_t, std::uint32_t> host_numbers(const corosync::corosync_conf& conf) {
    constexpr std::uint32_t highest = 254;
    std::map<std::uint32_t, std::uint32_t> numbers;
    for (const auto& node : conf.nodes) {
        numbers[node.node_id] = node.node_id;
    }
    std::uint32_t next = highest;
    for (auto each = numbers.upper_bound(highest); each != numbers.end(); ++each) {
        while (numbers.contains(next)) {
            --next;
        }
        each->second = next--;
    }
    return numbers;
}

// The interface of this host that has the node's address on this link; nullopt if there is none.
std::optional<std::string> interface_of(const plan::plan_facts& input,
                                        const corosync::conf_node& node, unsigned link) {
    const auto address = net::resolve(node.ring_address[link], input.conf.totem.ip_version);
    const auto found =
        std::ranges::find(input.host.addresses, address, &net::interface_address::address);
    return found == input.host.addresses.end() ? std::nullopt : std::optional(found->interface);
}

// A link whose address this host does not have is the ring that another node has added, or a
// network whose interface is down. Only an address that the set-up would choose tells which.
std::optional<unsigned> link_from_other_node(const plan::plan_facts& input,
                                             const corosync::conf_node& node) {
    const auto& given = input.wish.network;
    const auto stem = given.substr(0, given.rfind('.') + 1);
    std::vector<unsigned> found;
    for (unsigned link = 0; link < input.conf.links.size(); ++link) {
        const auto& address = node.ring_address[link];
        if (address.empty() || interface_of(input, node, link).value_or(input.wish.interface) !=
                                   input.wish.interface) {
            continue;
        }
        const bool is_given = !stem.empty() && address.starts_with(stem);
        if (!found.empty() || !(is_given || corosync::is_usual_ring_address(address))) {
            throw setup_error(
                exit_config,
                fmt::format("{}: link {} has the address {}, which no interface of this host has; "
                            "if another node added this link as the ring, add --link {}; if it is "
                            "a network, configure the address first",
                            input.conf.path, link, address, link));
        }
        found.push_back(link);
    }
    return found.empty() ? std::nullopt : std::optional(found.front());
}

}  // namespace

bool is_used(const corosync_conf& conf, unsigned link) {
    return std::ranges::any_of(conf.nodes,
                               [&](const auto& node) { return !node.ring_address[link].empty(); });
}

unsigned link_of_first_ring(const plan::plan_facts& input) {
    auto link = input.wish.link;
    if (!link && input.node) {
        link = link_from_other_node(input, *input.node);
    }
    if (!link) {
        return choose_link(input.conf);
    }
    refuse_network(input, *link, input.wish.interface);
    return *link;
}

std::map<std::uint32_t, std::string> ring_addresses(const plan::plan_facts& input, unsigned link) {
    auto rings = input.config.links();
    rings.push_back(link);
    for (const unsigned above : corosync::network_links(input.conf, rings)) {
        if (above > link && input.conf.links[above].priority <= 1) {
            throw setup_error(exit_config,
                              fmt::format("{}: knet would prefer the ring (link {}) to the "
                                          "network (link {}); set knet_link_priority to 10 for "
                                          "link {} first, or give the ring a higher link number",
                                          input.conf.path, link, above, above));
        }
    }
    // corosync.conf has lost a ring that diskhbd still serves.
    if (const auto served = input.running.rings.find(link);
        served != input.running.rings.end() && input.wish.network.empty() &&
        std::ranges::all_of(input.conf.nodes, [&](const auto& node) {
            return served->second.addresses.contains(node.node_id);
        })) {
        return served->second.addresses;
    }
    const bool is_v6 =
        input.conf.totem.ip_version == net::ip_preference::v6_only && input.wish.network.empty();
    const auto stem = is_v6 ? "" : choose_network(input);
    std::map<std::uint32_t, std::string> addresses;
    for (const auto& [id, number] : host_numbers(input.conf)) {
        addresses[id] = is_v6 ? fmt::format("{}{}::{:x}:{:x}", corosync::ring_ipv6_stem, link,
                                            id >> 16, id & 0xffff)
                              : fmt::format("{}.{}", stem, number);
    }
    return addresses;
}

void refuse_network(const plan::plan_facts& input, unsigned link, const std::string& interface) {
    if (!input.node || input.node->ring_address[link].empty()) {
        return;
    }
    const auto& conf = input.conf;
    const auto& node = *input.node;
    const auto found = interface_of(input, node, link);
    if (found && *found != interface) {
        throw setup_error(exit_config,
                          fmt::format("link {} cannot be the ring: its address {} is on interface "
                                      "{}; correct --link, or the link in diskhb.toml",
                                      link, node.ring_address[link], *found));
    }
    for (const unsigned other : corosync::network_links(conf, input.config.links())) {
        if (other != link && !corosync::takes_precedence(conf, link, other)) {
            return;
        }
    }
    throw setup_error(exit_config,
                      fmt::format("{}: link {} cannot be the ring, because knet would prefer it to "
                                  "all other links; correct --link, or the link in diskhb.toml; if "
                                  "it is the ring, set knet_link_priority to 10 for the network",
                                  conf.path, link));
}

}  // namespace diskhb::ring
