// SPDX-License-Identifier: BSD-3-Clause
// The table inet diskhb_peers, which ends all detours if diskhbd freezes. An IPv4 route cannot
// expire, but an element of an nftables set can. While that element is missing, the table marks the
// packets for the ring's interface, the kernel routes them again, and the mark leads them past our
// routes. Its other rules need such an element to match at all. Without nftables, the routes work
// all the same. A thread talks to the kernel, so no call waits. Main thread only.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::ringd {

// Packets of this host that would leave by a port, and take a ring instead. The firewall still sees
// them leave by the port, and a reverse-path filter still expects their replies there.
struct diversion {
    std::string port;
    std::string match;  // in the words of nft(8)
    unsigned link = 0;  // of the ring
    int interface_index = 0;
    std::uint32_t mtu_bytes = 0;

    std::uint32_t mark() const noexcept;
    bool operator==(const diversion&) const = default;
};

struct detour_rules {
    std::map<std::string, bool> routed{};  // interfaces with our routes, and whether those count
    std::vector<diversion> diverted{};
    // By port: diskhbd takes the packets for these addresses, so the kernel must not forward them.
    std::map<std::string, std::set<net::ip_address>> taken{};

    bool operator==(const detour_rules&) const = default;
};

// Such as "ip6 saddr ::1". `field` is what stands between the two.
std::string address_match(const char* field, const net::ip_address& address);

class detour_table {
  public:
    static constexpr std::chrono::milliseconds lifetime{900};

    detour_table();
    ~detour_table();  // does not wait
    detour_table(const detour_table&) = delete;
    detour_table& operator=(const detour_table&) = delete;

    // Keeps these in effect for `lifetime`. Without any, the table is removed. No packet to an
    // address of `cluster` is diverted.
    void renew(const detour_rules& rules, const std::vector<net::ip_address>& cluster);
    // Why the table could not be made when that was last tried; usually empty.
    std::string error() const;

  private:
    class worker;
    std::shared_ptr<worker> worker_;
    bool may_have_table_ = true;
};

}  // namespace diskhb::ringd
