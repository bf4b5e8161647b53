// SPDX-License-Identifier: BSD-3-Clause
// Runs `peers`: lets a policy decide for each address of another node, by what the sensor has
// found out about its network, asks and answers the other nodes over the ring, and tells the
// reconciler which routes it wants. Runs on the main loop's thread, except on_ring_message().
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "control/ring_status.hpp"
#include "plugin/net/datagram_inbox.hpp"
#include "plugin/paths/path_service.hpp"
#include "plugin/sensor/sensor.hpp"
#include "plugin/traffic/peers/floating_claims.hpp"
#include "plugin/traffic/peers/host_watch.hpp"
#include "plugin/traffic/peers/peer_policy.hpp"
#include "plugin/traffic/peers/peer_routes.hpp"
#include "plugin/traffic/peers/subnet_watch.hpp"
#include "plugin/traffic/reconciler.hpp"
#include "plugin/traffic/ring_traffic.hpp"

namespace diskhb::ringd {

class peer_service {
  public:
    // `ring` is the one that config.peers names. All arguments must outlive the use of the service.
    // It appends the paths that it finds to config.peers.paths, so that the sensor and the relay
    // treat them as those of peer_addresses.
    peer_service(boost::asio::io_context& loop, daemon_config& config, ring_traffic& ring,
                 path_service& choice, const sensor& network, reconciler& shared,
                 net::netlink& kernel, spdlog::logger& log);

    // A further ring, for when the first does not reach a node. Call before either starts.
    void add_spare(ring_traffic& ring);
    void start();
    // Call every peer_policy::step_interval, after the sensor's step.
    void tick();
    // Applies a changed configuration, and passes it on to path_service with the found paths.
    // Addresses that remain keep their state.
    void take_config();

    // Handles a daemon message with the topic `peers`. Called on the engine's threads.
    void on_ring_message(std::uint32_t from, std::span<const std::byte> bytes) noexcept {
        inbox_.put(from, bytes);
    }

    // A datagram for which peer_probe::tests_firewalls() has arrived.
    void on_firewall_test(const peer_probe& probe);

    control::peers_status report() const;

  private:
    using nanoseconds = std::chrono::nanoseconds;
    struct path_state {
        explicit path_state(const peer_path& chosen);

        peer_path path;
        peer_policy policy;
        std::uint64_t first_token;  // random, so that a reply to an earlier diskhbd counts nothing
        // The firewall tests that have not come back yet: a probe, and a reply.
        std::array<std::optional<peer_probe>, 2> injected;
        network_finding found;
        filter_verdict filters;
        bool is_shut_out = false;
        bool uses_ring = false;  // by the policy, even if the node is shut out
        bool wants_ring = false;
        bool is_on_ring = false;  // the kernel has its route
        int route_error = 0;
        std::uint64_t changes = 0;
        nanoseconds since{0};
    };

    void take_paths();
    void follow_subnets(const snapshot& seen);
    std::set<std::uint32_t> doubted_nodes(const corosync::link_report& links) const;
    std::string why_uncarried() const;
    std::string obstacle_of(const path_state& state) const;
    std::map<std::uint32_t, ring_view> choose_rings();
    void compare_hosts();
    link_view view_of(std::uint32_t node_id, std::optional<unsigned> wanted,
                      const corosync::link_report& links) const;
    void step(path_state& state, const peer_facts& facts);
    path_state* find(const peer_probe& probe);
    void on_ring_probe(std::uint32_t from, std::span<const std::byte> bytes);
    void take_ring_probe(path_state& state, const peer_probe& probe);
    void send_over_ring(const peer_path& path, const peer_probe& probe);
    void want_routes();
    void follow_routes();
    std::string why_off_ring(const path_state& state) const;
    std::string error_of(const path_state& state) const;
    void log_change(const path_state& state);

    daemon_config& config_;
    ring_traffic& ring_;
    path_service& choice_;
    std::vector<ring_traffic*> rings_{&ring_};
    spdlog::logger& log_;
    peer_routes routes_;
    reconciler& reconciler_;
    floating_claims claims_;
    host_watch hosts_{config_};
    std::map<std::uint32_t, node_note> notes_;  // from the chosen rings
    const sensor& sensor_;
    subnet_watch subnets_;
    std::vector<peer_path> learned_;   // subnets_.paths(), as last applied
    std::set<std::uint32_t> beating_;  // up to a second old while all is well
    std::set<std::uint32_t> doubted_;
    std::map<net::ip_address, path_state> paths_;  // by the peer's address
    bool has_to_route_ = false;
    unsigned ticks_ = 0;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
