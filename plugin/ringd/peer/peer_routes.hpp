// SPDX-License-Identifier: BSD-3-Clause
// The kernel's part of `peers`: a routing table with a host route for each address that uses the
// ring, and the rules that lead to this table while it has a route. Meanwhile, the ring's interface
// holds an address of this node that has gone with its carrier. Routes and addresses disappear with
// the process, because their interface does; the rules then have no effect. Main thread only.
#pragma once

#include <cerrno>
#include <map>
#include <set>
#include <vector>

#include "plugin/net/netlink.hpp"
#include "plugin/ringd/tunnel/peer_table.hpp"

namespace diskhb::ringd {

// The rules for these paths, in an order in which they can be added without ever leading a packet
// to one of `network_ports` into the table. A pure function.
std::vector<net::peer_rule> rules_for(const std::vector<peer_path>& paths,
                                      const std::set<std::uint16_t>& network_ports,
                                      const floating_map& floating = {});

class peer_routes {
  public:
    struct wish {
        std::vector<peer_path> all;
        std::vector<peer_path> on_ring;
        std::set<std::uint16_t> network_ports;
        int interface_index = 0;  // of the ring's route interface
        std::uint32_t mtu_bytes = 0;
        floating_map floating{};              // of the other nodes
        std::set<net::ip_address> relayed{};  // further addresses of this node to hold
    };
    struct outcome {
        // An errno value for each address of `on_ring`: 0 if its packets use the ring now.
        std::map<net::ip_address, int> errors;
        floating_map floating;  // of all nodes
    };

    // The error if the route is set, but the kernel uses another one.
    static constexpr int bypassed = EXDEV;

    explicit peer_routes(net::netlink& kernel) : kernel_(kernel) {}

    // Changes the kernel accordingly, and restores what another program has removed.
    outcome keep(wish wanted);
    bool is_empty() const noexcept { return routes_.empty(); }

  private:
    using address_list = std::vector<net::interface_address>;
    outcome as_before(const wish& wanted) const;
    void add_own_floating(wish& wanted, const address_list& present);
    void hold_addresses(const wish& wanted);
    int keep_rules(const wish& wanted, bool& has_changed);
    std::vector<net::prefix_route> routes_for(const wish& wanted);
    bool is_bypassed(const net::prefix_route& route);

    net::netlink& kernel_;
    std::vector<net::peer_rule> rules_;
    std::vector<net::prefix_route> routes_;
    std::map<net::ip_address, net::interface_address> homes_;  // where each source was last seen
    std::map<net::ip_address, std::uint32_t> mtus_;            // of that interface, when last known
    std::set<net::ip_address> held_;
    outcome last_;
};

}  // namespace diskhb::ringd
