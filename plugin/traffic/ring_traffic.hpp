// SPDX-License-Identifier: BSD-3-Clause
// What a ring carries besides Corosync's link: the packets of routes, `peers` and the relay, which
// have an interface of their own. Main thread only, unless a function says otherwise.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "plugin/ring/running_ring.hpp"
#include "plugin/traffic/route_tunnel.hpp"

namespace diskhb::traffic {

class ring_traffic {
  public:
    // Creates the interface if routes or `peers` use this ring, which must not have started. The
    // ring's threads call this object until they end. Throws setup_error.
    ring_traffic(ringd::running_ring& ring, const ringd::daemon_config& whole, net::netlink& kernel,
                 spdlog::logger& log);

    void start();  // before the ring's
    void stop();   // after the ring's

    ringd::running_ring& ring() noexcept { return ring_; }
    const ringd::ring_config& config() const noexcept { return ring_.config(); }
    node& engine() noexcept { return ring_.engine(); }
    // nullopt if there is no interface.
    std::optional<control::named_counts> counts() const;

    void set_cluster_addresses(const std::vector<net::ip_address>& all) { table_.set_cluster(all); }
    // Sets the node that receives the packets of a route over this ring from now on; 0: no node.
    // `route`: index of the route in daemon_config::routes.
    void set_carrier(std::size_t route, std::uint32_t node_id) noexcept {
        table_.set_carrier(route, node_id);
    }
    int route_interface_index() const noexcept { return routed_ ? routed_->interface_index() : 0; }
    // Recreates the interface if it has vanished, and logs that. It then has a new index, and no
    // routes.
    void check_route_interface();
    // Hands a packet to the host as if it had arrived on the interface, which must exist.
    void inject(std::span<const std::byte> packet) const noexcept { routed_->inject(packet); }
    ringd::peer_table& peers() noexcept { return peers_; }

    // The ring with `peers` lends its interface to the others. Call before start(), and stop all
    // rings before one is destroyed.
    void deliver_peers_to(ring_traffic& home) noexcept { home_ = &home; }
    // Each returns whether it took the packet. Call before start(), on the ring with `peers`.
    using datagram_function = std::function<bool(std::uint32_t from, ring_datagram)>;
    void set_relay(ringd::route_tunnel::relay_function from_host, datagram_function from_ring) {
        routed_->set_relay(std::move(from_host));
        relay_ = std::move(from_ring);
    }
    // Which ring carries the packets of this interface to a node. Thread-safe.
    void set_way(std::uint32_t node_id, ringd::running_ring& ring);
    node& way_to(std::uint32_t node_id) { return ring_to(node_id).engine(); }
    packet_way routed_way();

  private:
    bool deliver(std::uint32_t from, ring_datagram datagram);
    ringd::running_ring& ring_to(std::uint32_t node_id);

    ringd::running_ring& ring_;
    spdlog::logger& log_;
    ringd::route_table table_;
    ringd::peer_table peers_;
    ring_traffic* home_ = nullptr;
    datagram_function relay_;
    std::mutex ways_lock_;
    std::map<std::uint32_t, ringd::running_ring*> ways_;
    std::unique_ptr<ringd::route_tunnel>
        routed_;  // null if neither a route nor `peers` uses the ring
};

}  // namespace diskhb::traffic
