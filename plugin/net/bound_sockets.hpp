// SPDX-License-Identifier: BSD-3-Clause
// Finds servers that have bound their socket to an interface, by sock_diag(7). Never blocks.
#pragma once

#include <set>
#include <span>
#include <vector>

struct inet_diag_msg;
struct inet_diag_req_v2;

namespace diskhb::net {

// Adds the sockets that `filter`, a program of sock_diag(7), accepts. Returns 0 or an errno value.
int dump_sockets(const inet_diag_req_v2& wanted, std::vector<inet_diag_msg>& found,
                 std::span<const std::byte> filter = {});

// The indexes of those interfaces. Leaves out what serves only the link or the host, such as DHCP.
std::set<int> interfaces_with_bound_servers();

}  // namespace diskhb::net
