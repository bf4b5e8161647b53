// SPDX-License-Identifier: BSD-3-Clause
// Which links of corosync.conf are networks, and which link knet prefers. Pure functions;
// thread-safe.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::corosync {

inline constexpr const char* ring_ipv6_stem = "fd5d:91c4:7b3e:";  // unique local, RFC 4193

// Candidates for a ring's network: /24 networks from the private ranges (RFC 1918) that are rarely
// in use.
inline constexpr std::array ring_ipv4_stems = {"10.255.77", "10.254.77", "10.253.77",
                                               "172.31.77", "172.30.77", "192.168.177"};

// Whether the set-up gives such addresses to a ring, unless --network names others.
bool is_usual_ring_address(const std::string& address);

// The configured links that are not among `ring_links`, in ascending order.
std::vector<unsigned> network_links(const corosync_conf& conf,
                                    const std::vector<unsigned>& ring_links);

// Whether knet prefers `link` to `other`. The higher priority wins or, on a tie, the lower number
// (libknet/links.c). Both must be less than link_count_max.
bool takes_precedence(const corosync_conf& conf, unsigned link, unsigned other);

}  // namespace diskhb::corosync
