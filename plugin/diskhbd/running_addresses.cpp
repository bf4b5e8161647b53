// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/diskhbd/running_addresses.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::diskhbd {

namespace {

bool is_host_name(const std::string& text) { return !text.empty() && !net::parse_ip_address(text); }

// Empty if there is no such node.
std::string ring_addr_of(const std::vector<corosync::conf_node>& nodes, std::uint32_t node_id,
                         unsigned link) {
    const auto node = std::ranges::find(nodes, node_id, &corosync::conf_node::node_id);
    return node == nodes.end() ? "" : node->ring_address.at(link);
}

}  // namespace

bool has_host_names(const std::vector<corosync::conf_node>& nodes) {
    return std::ranges::any_of(nodes, [](const corosync::conf_node& node) {
        return std::ranges::any_of(node.ring_address, is_host_name);
    });
}

bool has_same_links(const std::vector<corosync::conf_node>& before,
                    const std::vector<corosync::conf_node>& now) {
    return std::ranges::is_permutation(before, now, [](const auto& one, const auto& other) {
        return one.node_id == other.node_id &&
               std::ranges::equal(one.ring_address, other.ring_address, {}, &std::string::empty,
                                  &std::string::empty);
    });
}

address_book running_addresses(const std::vector<corosync::conf_node>& nodes,
                               const corosync::link_report& running) {
    address_book book;
    const auto add = [&](std::uint32_t node_id, unsigned link, const std::string& numeric) {
        const auto name = ring_addr_of(nodes, node_id, link);
        if (const auto address = net::parse_ip_address(numeric); address && is_host_name(name)) {
            book.emplace(name, *address);
        }
    };
    for (const corosync::node_links& other : running.others) {
        for (unsigned link = 0; link < other.links.size(); ++link) {
            if (other.links[link].enabled) {
                add(running.local_node_id, link, other.links[link].local_address);
                add(other.node_id, link, other.links[link].peer_address);
            }
        }
    }
    return book;
}

bool uses(const ringd::daemon_config& config, const address_book& addresses) {
    const auto fits = [&](std::uint32_t node_id, unsigned link, const net::ip_address& address) {
        const auto found = addresses.find(ring_addr_of(config.nodes, node_id, link));
        return found == addresses.end() || found->second == address;
    };
    const auto is_known = [&](const auto& each) {
        return std::ranges::binary_search(config.cluster_addresses, each.second);
    };
    // Two nodes may have swapped their addresses.
    return std::ranges::all_of(addresses, is_known) &&
           std::ranges::all_of(config.peers.paths, [&](const ringd::peer_path& path) {
               return !path.link || (fits(path.node_id, *path.link, path.address) &&
                                     fits(config.node_id, *path.link, path.source));
           });
}

daemon::host_questions with_addresses(daemon::host_questions host, address_book addresses) {
    host.resolve = [book = std::move(addresses), resolve = host.resolve](
                       const std::string& name, net::ip_preference preference) {
        const auto found = book.find(name);
        return found == book.end() ? resolve(name, preference) : found->second;
    };
    return host;
}

}  // namespace diskhb::diskhbd
