// SPDX-License-Identifier: BSD-3-Clause
// One running ring: its interface, its engine and the tunnel between them. Main thread only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>

#include "plugin/config/ring_config.hpp"
#include "plugin/ringd/link/change_log.hpp"
#include "plugin/ringd/link/ring_interface.hpp"
#include "plugin/ringd/link/ring_snapshot.hpp"
#include "plugin/ringd/tunnel/route_table.hpp"
#include "plugin/ringd/tunnel/route_tunnel.hpp"
#include "plugin/ringd/tunnel/tunnel.hpp"

namespace spdlog {
class logger;
}

namespace diskhb::ringd {

class running_ring {
  public:
    // Called on the engine's threads for messages from the other nodes' daemons.
    using message_function = std::function<void(std::uint32_t from, daemon_topic topic,
                                                std::span<const std::byte> bytes)>;

    // Creates the interface, and a second one if routes or `peers` use this ring. All arguments
    // except on_message must outlive the ring. Throws setup_error.
    running_ring(const ring_config& config, const daemon_config& whole, net::netlink& kernel,
                 message_function on_message, spdlog::logger& log);

    // Starts reading the interface, and joins the ring once the volume is available.
    void start();
    // Leaves the ring and stops reading packets; waits at most `timeout` for a hanging volume.
    void stop(std::chrono::milliseconds timeout);

    const ring_config& config() const noexcept { return config_; }
    node& engine() noexcept { return engine_; }
    ring_snapshot snapshot() const;

    // Follows the nodes' features, and logs changes since the last call; returns a status line for
    // systemd.
    std::string log_changes();
    // Checks and repairs the interface. Logs all repairs, but a persistent error only once.
    void check_interface();
    int interface_index() const noexcept { return interface_.index(); }

    // Switches to the nodes in `fresh`, without interrupting traffic with nodes already known.
    // `fresh` must have the same volumes. If this function returns an error, nothing has changed:
    // see node::set_peers. Afterwards, update config() with the same nodes, then call add_routes().
    boost::system::error_code take_nodes(const ring_config& fresh);
    void set_cluster_addresses(const std::vector<net::ip_address>& all) { table_.set_cluster(all); }
    // Adds the routes to the nodes in config(), without logging them as repairs.
    void add_routes();

    // Sets the node that receives the packets of a route over this ring from now on; 0: no node.
    // `route`: index of the route in daemon_config::routes.
    void set_carrier(std::size_t route, std::uint32_t node_id) noexcept {
        table_.set_carrier(route, node_id);
    }
    int route_interface_index() const noexcept { return routed_ ? routed_->interface_index() : 0; }
    // Recreates the routes' interface if it has vanished, and logs that. It then has a new index,
    // and no routes.
    void check_route_interface();
    // Hands a packet to the host as if it had arrived on the routes' interface, which must exist.
    void inject(std::span<const std::byte> packet) const noexcept { routed_->inject(packet); }
    peer_table& peers() noexcept { return peers_; }

    // The ring with `peers` lends its route interface to the others. Call before start(), and stop
    // all rings before one is destroyed.
    void deliver_peers_to(running_ring& home) noexcept { home_ = &home; }
    // Each returns whether it took the packet. Call before start(), on the ring with `peers`.
    using datagram_function = std::function<bool(std::uint32_t from, ring_datagram)>;
    void set_relay(route_tunnel::relay_function from_host, datagram_function from_ring) {
        routed_->set_relay(std::move(from_host));
        relay_ = std::move(from_ring);
    }
    // Which ring carries the packets of this ring's route interface to a node. Thread-safe.
    void set_way(std::uint32_t node_id, running_ring& ring);
    node& way_to(std::uint32_t node_id) { return ring_to(node_id).engine_; }
    packet_way routed_way();

    // For path_service, on its threads. See node_options::note.
    void set_note(const node_note& note) noexcept;
    tunnel& packets() noexcept { return tunnel_; }

  private:
    // Shared with the engine, whose thread may outlive this object if it hangs in I/O.
    struct shared_note;

    // Checks and repairs the interface; logs whether it went down or came up, and new errors.
    void follow_interface();
    running_ring& ring_to(std::uint32_t node_id);

    const ring_config& config_;
    spdlog::logger& log_;
    ring_interface interface_;
    route_table table_;
    peer_table peers_;
    running_ring* home_ = nullptr;
    datagram_function relay_;
    std::mutex ways_lock_;
    std::map<std::uint32_t, running_ring*> ways_;
    std::atomic<bool> are_merged_taken_{false};  // by all live nodes
    std::unique_ptr<route_tunnel> routed_;  // null if neither a route nor `peers` uses the ring
    std::shared_ptr<shared_note> note_;
    tunnel tunnel_;
    node engine_;  // delivers into tunnel_, so it must be destroyed before tunnel_
    change_log changes_;
    interface_report report_;
    std::set<std::string> known_errors_;
};

}  // namespace diskhb::ringd
