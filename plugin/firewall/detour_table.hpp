// SPDX-License-Identifier: BSD-3-Clause
// The table inet diskhb_peers, which ends all detours if diskhbd freezes. An IPv4 route cannot
// expire, but an element of an nftables set can. While that element is missing, the table marks the
// packets for the ring's interface, the kernel routes them again, and the mark leads them past our
// routes. Its other rules need such an element to match at all. Without nftables, the routes work
// all the same. No I/O.
#pragma once

#include "plugin/firewall/table_keeper.hpp"
#include "plugin/firewall/wish.hpp"

namespace diskhb::firewall {

// Such as "ip6 saddr ::1". `field` is what stands between the two.
std::string address_match(const char* field, const net::ip_address& address);

// Our routes to the interfaces in `guarded` count only while these are also in all.routed. No
// packet to an address of `cluster` is diverted.
nft_table detour_table(const kernel_wish& all, const std::set<std::string>& guarded,
                       const std::vector<net::ip_address>& cluster);

// The rules and routes that lead the packets which the table has marked into their rings.
kernel_wish ways_of(const std::vector<diversion>& diverted);

}  // namespace diskhb::firewall
