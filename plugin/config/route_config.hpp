// SPDX-License-Identifier: BSD-3-Clause
// The [[route]] tables in diskhb.toml, combined with the nodelist: which prefixes are reached
// through a gateway while it is responding, and through a peer on a ring otherwise. All nodes have
// the same tables, which name the users of a route and the carriers that relay packets for them.
// The routes are built once at startup and never change. Errors are thrown as
// setup_error(exit_config), with a one-line message.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "plugin/config/cluster_config.hpp"
#include "plugin/net/ip_prefix.hpp"

namespace diskhb::ringd {

// These limits ensure that a message between daemons can name all routes.
inline constexpr std::size_t routes_most = 8;
inline constexpr std::size_t route_name_bytes_max = 32;
inline constexpr std::size_t route_prefixes_most = 64;

// A node that uses a route, and the source address of its packets. The address is the same over the
// gateway and over the ring, so that connections survive a switch between them.
struct route_user {
    std::uint32_t node_id = 0;
    net::ip_address source;
};

// The name of the interface for routes over a ring: "dhb0r" for the ring "dhb0"; in a name of
// maximum length, the "r" replaces the last letter.
std::string route_interface_of(const std::string& ring);

struct route_config {
    std::string name;
    std::vector<net::ip_prefix> prefixes;  // all IPv4 or all IPv6
    net::ip_address gateway;
    std::string gateway_interface;        // if empty, determined from the gateway's address
    std::string ring;                     // interface of the ring
    std::vector<route_user> users;        // ordered by node id
    std::vector<std::uint32_t> carriers;  // in order of preference
    net::ip_address probe;                // the address to probe; by default the gateway
    std::chrono::milliseconds probe_interval{500};
    unsigned down_after = 3;  // unanswered probes in a row after which the gateway is down
    unsigned up_after = 5;    // answered probes in a row after which the gateway is up again

    // Null if the node does not use the route.
    const route_user* user(std::uint32_t node_id) const noexcept;
    bool is_carrier(std::uint32_t node_id) const noexcept;
};

// All of Corosync's addresses, sorted. Packets between two of them are never routed over the ring;
// otherwise knet's network link would look alive while its packets take the ring.
std::vector<net::ip_address> cluster_addresses(const corosync::corosync_conf& conf,
                                               const daemon::host_questions& host);

// Returns all routes in the file, even those that this node neither uses nor carries. `rings`: the
// interfaces of all rings, in file order.
std::vector<route_config> read_routes(daemon::toml_section& top,
                                      const corosync::corosync_conf& conf,
                                      const daemon::host_questions& host,
                                      const std::vector<std::string>& rings);

// Human-readable lines describing what node `node_id` does for the route; empty if it does nothing.
std::string describe(const route_config& route, std::uint32_t node_id);

}  // namespace diskhb::ringd
