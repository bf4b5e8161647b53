// SPDX-License-Identifier: BSD-3-Clause
// Finds a firewall that drops the packets which this node relays for a [[route]]. diskhbd cannot
// see that: it only hands them to the kernel. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "control/ring_status.hpp"

namespace diskhb::cli {

// The chains in the output of `nft list ruleset` that drop forwarded packets by default, in tables
// without a rule that names `interface`; for example "ip filter FORWARD". A pure function.
std::vector<std::string> dropping_chains(const std::string& ruleset, const std::string& interface,
                                         bool is_ipv6);

// One line with the remedy, or with the reason why the firewall is unknown. Empty if there is no
// such chain, or if this node does not relay the route. Runs nft(8).
std::string relay_firewall_warning(const control::route_status& route);

}  // namespace diskhb::cli
