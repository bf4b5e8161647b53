// SPDX-License-Identifier: BSD-3-Clause
// The kernel's part of `peers`: a routing table with a host route for each address that uses the
// ring, and the rules that lead to this table while it has a route. The routes disappear with the
// process, because their interface does; the rules then have no effect. Main thread only.
#pragma once

#include <cerrno>
#include <map>
#include <set>
#include <vector>

#include "plugin/net/netlink.hpp"
#include "plugin/ringd/config/peer_config.hpp"

namespace diskhb::ringd {

// The rules for these paths, in an order in which they can be added without ever leading a packet
// to one of `network_ports` into the table. A pure function.
std::vector<net::peer_rule> rules_for(const std::vector<peer_path>& paths,
                                      const std::set<std::uint16_t>& network_ports);

class peer_routes {
  public:
    struct wish {
        std::vector<peer_path> all;
        std::vector<peer_path> on_ring;
        std::set<std::uint16_t> network_ports;
        int interface_index = 0;  // of the ring's route interface
        std::uint32_t mtu_bytes = 0;
    };

    // The error if the route is set, but the kernel uses another one.
    static constexpr int bypassed = EXDEV;

    explicit peer_routes(net::netlink& kernel) : kernel_(kernel) {}

    // Changes the kernel accordingly, and restores what another program has removed. Returns an
    // errno value for each address of `on_ring`: 0 if its packets use the ring now.
    std::map<net::ip_address, int> keep(const wish& wanted);

  private:
    void accept_packets(const wish& wanted);
    int keep_rules(const wish& wanted, bool& has_changed);
    std::vector<net::prefix_route> routes_for(const wish& wanted);
    bool is_bypassed(const net::prefix_route& route);
    void drop_cached_routes(int interface_index);

    net::netlink& kernel_;
    std::vector<net::peer_rule> rules_;
    std::vector<net::prefix_route> routes_;
};

}  // namespace diskhb::ringd
