// SPDX-License-Identifier: BSD-3-Clause
// What this host's storage, tunnels and filters mean for the subnets of `peers`. The surveys run
// programs and may block, so they need a thread of their own.
#pragma once

#include <map>
#include <set>

#include "plugin/config/peer_config.hpp"
#include "plugin/net/ports.hpp"

namespace diskhb::traffic {

struct subnet_scope {
    // Interfaces that lead to the volume, or lie under a tunnel with a link of Corosync.
    std::set<std::string> left_out;
    std::string unknown_tunnel;  // such a tunnel, if its ends cannot be found
    bool operator==(const subnet_scope&) const = default;
};
// `links`: this node's addresses on Corosync's networks.
subnet_scope survey_scope(const std::vector<std::string>& volumes, const net::host_ports& host,
                          const std::set<net::ip_address>& links);
// The other ends that `ip -d link show` or `wg show NAME endpoints` prints. A pure function.
std::set<net::ip_address> tunnel_ends_in(const std::string& text);

// Both are usually empty.
struct filter_verdict {
    std::string opens{};  // the ring would pass what the network does not; only for found paths
    std::string drops{};  // the reverse
};
struct surveyed_path {
    ringd::peer_path path;
    std::string interface;
};
// By the other node's address.
using filter_verdicts = std::map<net::ip_address, filter_verdict>;
filter_verdicts survey_filters(const std::vector<surveyed_path>& paths, const net::host_ports& host,
                               const std::string& ring_interface);

}  // namespace diskhb::traffic
