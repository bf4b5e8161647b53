// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/config/peer_config.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

#include "plugin/config/knet_delay.hpp"

namespace diskhb::ringd {

namespace {

using address_lists = std::map<std::uint32_t, std::vector<net::ip_address>>;  // by node id

std::optional<net::ip_address> link_address(const nodelist_facts& facts,
                                            const corosync::conf_node& node, unsigned link) {
    const auto address = facts.host.address_of(facts.conf, node.ring_address[link]);
    return address && address->is_routable_unicast() ? address : std::nullopt;
}

// Two links may use the same addresses with different ports; the first one counts. An address that
// two nodes have could be this node's own.
void add_link_paths(const nodelist_facts& facts, unsigned link, peer_config& peers) {
    const auto own = link_address(facts, *facts.conf.find_node(facts.node_id), link);
    for (const auto& node : facts.conf.nodes) {
        const auto address = link_address(facts, node, link);
        if (own && address && address != own && address->family == own->family &&
            node.node_id != facts.node_id &&
            !std::ranges::contains(peers.paths, *address, &peer_path::address)) {
            peers.paths.push_back({node.node_id, node.name, *own, *address, link});
        }
    }
}

std::set<net::ip_address> ring_addresses(const nodelist_facts& facts) {
    std::set<net::ip_address> all;
    for (const auto& node : facts.conf.nodes) {
        for (const unsigned link : facts.ring_links) {
            if (const auto address = link_address(facts, node, link)) {
                all.insert(*address);
            }
        }
    }
    return all;
}

std::vector<net::ip_address> read_address_list(daemon::toml_section& section,
                                               const std::string& key,
                                               std::set<net::ip_address>& taken) {
    const auto texts = section.has_array(key) ? section.texts(key) : std::nullopt;
    if (!texts || texts->empty() || texts->size() > peer_addresses_most) {
        section.fail(key, fmt::format("must be an array of 1 to {} addresses, like [\"10.1.0.1\"]",
                                      peer_addresses_most));
    }
    std::vector<net::ip_address> addresses;
    for (const auto& text : *texts) {
        const auto address = net::parse_ip_address(text);
        if (!address || !address->is_routable_unicast()) {
            section.fail(key, fmt::format("\"{}\" must be a numeric address, and not a multicast, "
                                          "loopback, link-local or zero address",
                                          text));
        }
        if (!taken.insert(*address).second) {
            section.fail(key, fmt::format("{} is listed twice, or is an address of a ring", text));
        }
        addresses.push_back(*address);
    }
    return addresses;
}

// Entries for nodes that are not in the nodelist are allowed, so that the two files can be changed
// in either order.
address_lists read_address_lists(daemon::toml_section section, const nodelist_facts& facts) {
    auto taken = ring_addresses(facts);
    address_lists lists;
    for (const auto& key : section.keys()) {
        std::uint32_t node_id = 0;
        (void)std::from_chars(key.data(), key.data() + key.size(), node_id);
        if (node_id == 0 || std::to_string(node_id) != key) {
            section.fail(key, "the key must be a node id");
        }
        auto list = read_address_list(section, key, taken);
        if (!lists.empty() &&
            !std::ranges::equal(list, lists.begin()->second, {}, &net::ip_address::family,
                                &net::ip_address::family)) {
            section.fail(key, fmt::format("must have one address in each network that node {} "
                                          "lists, in the same order",
                                          lists.begin()->first));
        }
        lists.emplace(node_id, std::move(list));
    }
    return lists;
}

void add_listed_paths(const address_lists& lists, const nodelist_facts& facts, peer_config& peers) {
    const auto own = lists.find(facts.node_id);
    for (const auto& [node_id, list] : lists) {
        const auto* const node = facts.conf.find_node(node_id);
        if (own == lists.end() || node == nullptr || node_id == facts.node_id) {
            continue;
        }
        for (std::size_t index = 0; index < list.size(); ++index) {
            // The network may have become a Corosync link since it was listed.
            const auto has_address = [listed = list[index]](const peer_path& each) {
                return each.address == listed || each.source == listed;
            };
            if (std::ranges::none_of(peers.paths, has_address)) {
                peers.paths.push_back({node_id, node->name, own->second[index], list[index], {}});
            }
        }
    }
}

// Includes the default ports of all links, because a link may be added while diskhbd runs.
void read_ports(daemon::toml_section& section, const corosync::corosync_conf& conf,
                peer_config& peers) {
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        peers.network_ports.insert(static_cast<std::uint16_t>(corosync::default_port + link));
        if (conf.links[link].configured) {
            peers.network_ports.insert(conf.links[link].port);
        }
    }
    peers.port = static_cast<std::uint16_t>(section.integer("peer_port", peers.port, 1024, 65534));
    if (!peers.network_ports.insert(peers.port).second) {
        section.fail(section.has("peer_port") || peers.ring.empty() ? "peer_port" : "peers",
                     fmt::format("Corosync uses or may use UDP port {}; set peer_port to another "
                                 "port, the same on all nodes",
                                 peers.port));
    }
}

}  // namespace

std::uint16_t free_peer_port(const corosync::corosync_conf& conf) {
    auto port = peer_port_default;
    while (std::ranges::contains(conf.links, port, &corosync::knet_link::port)) {
        --port;
    }
    return port;
}

void add_nodelist_paths(const nodelist_facts& facts, peer_config& peers) {
    for (unsigned link = 0; link < corosync::link_count_max; ++link) {
        if (!facts.ring_links.contains(link)) {
            add_link_paths(facts, link, peers);
        }
    }
}

void read_peers(daemon::toml_section& section, const std::string& interface,
                const nodelist_facts& facts, bool sets_port, peer_config& peers) {
    if (!section.boolean("peers", peers.is_implied && sets_port)) {
        const auto refuse = [&](const char* key) {
            if (section.has(key) && !section.has("peers")) {
                section.fail(key, "has no effect without peers = true in the same [[ring]]");
            }
        };
        if (sets_port) {
            read_ports(section, facts.conf, peers);
        } else {
            refuse("peer_port");
        }
        refuse("peer_addresses");
        return;
    }
    if (!peers.ring.empty()) {
        section.fail("peers",
                     fmt::format("is already true for ring {}; only one ring can have peers = true",
                                 peers.ring));
    }
    peers.ring = interface;
    read_ports(section, facts.conf, peers);
    peers.knet_delay = config::knet_delay_of(facts.conf);
    add_nodelist_paths(facts, peers);
    add_listed_paths(
        read_address_lists(section.section("peer_addresses", "[ring.peer_addresses]"), facts),
        facts, peers);
}

std::string describe(const peer_config& peers) {
    if (peers.ring.empty()) {
        return {};
    }
    auto text = fmt::format(
        "peers: traffic to these addresses goes over {} while their network does not answer "
        "probes on UDP port {}\n",
        peers.ring, peers.port);
    for (const auto& each : peers.paths) {
        if (each.origin == path_origin::configured) {
            text += fmt::format("  node {} at {}, from {}\n", each.node_id,
                                net::to_string(each.address), net::to_string(each.source));
        }
    }
    return text +
           (peers.relays ? "relay: a neighbour answers for a node whose NIC has failed\n" : "");
}

}  // namespace diskhb::ringd
