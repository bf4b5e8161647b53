// SPDX-License-Identifier: BSD-3-Clause
// What `peers` wants in the kernel: a routing table with a host route for each address that uses
// the ring, and the rules that lead to this table while it has a route. Meanwhile, the ring's
// interface holds the sources of these routes, as far as own_sources allows. Routes and addresses
// disappear with the process, because their interface does; the rules then have no effect. Main
// thread only.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "plugin/firewall/wish.hpp"
#include "plugin/traffic/peer_table.hpp"

namespace diskhb::ringd {

// The rules for these paths, in an order in which they can be added without ever leading a packet
// to one of `network_ports` into the table. A pure function.
std::vector<net::routing_rule> rules_for(const std::vector<peer_path>& paths,
                                         const std::set<std::uint16_t>& network_ports,
                                         const floating_map& floating = {});

class peer_routes {
  public:
    struct need {
        std::vector<peer_path> all;
        std::vector<peer_path> on_ring;
        std::set<std::uint16_t> network_ports;
        int interface_index = 0;  // of the ring's route interface
        std::uint32_t mtu_bytes = 0;
        floating_map floating{};           // of the other nodes
        std::set<net::ip_address> held{};  // among the sources of `on_ring`
    };

    // Only reads from `kernel`.
    explicit peer_routes(net::netlink& kernel) : kernel_(kernel) {}

    firewall::kernel_wish wish_for(need wanted);
    // Of all nodes, as in the last wish.
    const floating_map& floating() const noexcept { return floating_; }

  private:
    void add_own_floating(need& wanted, const std::vector<net::interface_address>& present);
    std::vector<net::prefix_route> routes_for(const need& wanted);

    net::netlink& kernel_;
    std::map<net::ip_address, net::interface_address> homes_;  // where each source was last seen
    std::map<net::ip_address, std::uint32_t> mtus_;            // of that interface, when last known
    floating_map floating_;
};

}  // namespace diskhb::ringd
