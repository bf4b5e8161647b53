// SPDX-License-Identifier: BSD-3-Clause
// The keys `peers`, `peer_addresses` and `peer_port` of a [[ring]], combined with the nodelist: the
// addresses between which traffic uses the ring while their network does not work
// (doc/design/traffic.md). Errors are thrown as setup_error(exit_config), with a one-line message.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "plugin/config/cluster_config.hpp"
#include "plugin/config/toml_section.hpp"

namespace diskhb::ringd {

// firewalld's service high-availability opens this UDP port, and knet does not use it.
inline constexpr std::uint16_t peer_port_default = 5404;
inline constexpr std::size_t peer_addresses_most = 8;  // for each node

enum class path_origin {
    configured,  // in the nodelist, or in peer_addresses
    candidate,   // the node names it; only network_watch gets these
    found,       // a candidate on which the nodes have reached each other
};

// An address of another node, and this node's address in the same network.
struct peer_path {
    std::uint32_t node_id = 0;
    std::string name;  // of the node; may be empty
    net::ip_address source;
    net::ip_address address;
    std::optional<unsigned> link;  // Corosync's link; unset for any other network
    path_origin origin = path_origin::configured;
    bool operator==(const peer_path&) const = default;
};

struct peer_config {
    std::string ring;  // the interface of the ring with peers = true; empty if there is none
    std::uint16_t port = peer_port_default;
    std::vector<peer_path> paths;  // a running diskhbd appends those that it has found
    // UDP packets to these ports never use the ring: knet's, and `port`.
    std::set<std::uint16_t> network_ports;
    // The longest time that knet needs to notice the loss or the return of a link.
    std::chrono::milliseconds knet_delay{0};
    bool relays = false;      // the key `relay` of [paths], which needs a restart like `peers`
    bool is_implied = false;  // no ring has the key `peers`, and the first has it by default
};

struct nodelist_facts {
    const corosync::corosync_conf& conf;
    const daemon::host_questions& host;
    std::uint32_t node_id = 0;
    std::set<unsigned> ring_links;
};
// The usual port, or the next lower one that no link of Corosync uses.
std::uint16_t free_peer_port(const corosync::corosync_conf& conf);
// Adds the addresses on all links other than rings, unless `peers` has them already.
void add_nodelist_paths(const nodelist_facts& facts, peer_config& peers);
// Reads the keys of one [[ring]] into `peers`, which holds the result for the rings before it.
// Leaves out addresses of the nodelist that do not resolve, or that no other host could reach.
// `sets_port`: the ring's peer_port counts even without peers = true.
void read_peers(daemon::toml_section& section, const std::string& interface,
                const nodelist_facts& facts, bool sets_port, peer_config& peers);

// Human-readable lines; empty if no ring has peers = true.
std::string describe(const peer_config& peers);

}  // namespace diskhb::ringd
