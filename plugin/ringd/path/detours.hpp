// SPDX-License-Identifier: BSD-3-Clause
// What `peers`, routes and the relay have in common in the kernel: each says which traffic shall
// take the ring now, and this sets it, restores it, and lets it expire. Main thread only.
#pragma once

#include "plugin/config/ring_config.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/ringd/path/detour_table.hpp"

namespace diskhb::ringd {

// Removes all routes and rules that any of the three has set in this network namespace.
void remove_all_carried(net::netlink& kernel);
// Lets the kernel take packets from a ring's route interface, whatever the way back is.
void accept_packets(net::netlink& kernel, int interface_index);
// Makes IPv6 sockets notice a new rule, or a route in another table than their own.
void drop_cached_routes(net::netlink& kernel, int interface_index);

struct detour : detour_rules {
    std::vector<net::prefix_route> spare{};  // in the tables that count if the host has no route

    bool operator==(const detour&) const = default;
};

class detours {
  public:
    // Where two divert the same packet, the first one gets it.
    enum class user { peers, relay, routes };

    // The arguments must outlive this object.
    detours(const daemon_config& config, net::netlink& kernel) : config_(config), kernel_(kernel) {}

    void set(user who, detour wanted);
    // Call every 100 ms.
    void step();
    std::string error() const { return table_.error(); }

  private:
    void keep_routes();
    void release_waiting_packets(const std::string& port);

    const daemon_config& config_;
    net::netlink& kernel_;
    std::map<user, detour> wishes_;
    detour all_;
    detour_table table_;
    std::vector<net::prefix_route> routes_;
    std::map<std::string, unsigned> switched_at_;  // the step, by port
    unsigned steps_ = 0;
};

}  // namespace diskhb::ringd
