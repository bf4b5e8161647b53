// SPDX-License-Identifier: BSD-3-Clause
// Runs `peers`: gives peer_carrier what the sensor, the rings and the surveys have found, sends its
// messages, and tells the reconciler which routes it wants. Runs on the main loop's thread, except
// on_ring_message().
#pragma once

#include <boost/asio/io_context.hpp>
#include <optional>
#include <span>
#include <string>

#include "control/ring_status.hpp"
#include "plugin/net/datagram_inbox.hpp"
#include "plugin/net/neighbour_socket.hpp"
#include "plugin/paths/path_service.hpp"
#include "plugin/sensor/background_job.hpp"
#include "plugin/sensor/sensor.hpp"
#include "plugin/traffic/peers/floating_claims.hpp"
#include "plugin/traffic/peers/peer_carrier.hpp"
#include "plugin/traffic/peers/peer_routes.hpp"
#include "plugin/traffic/reconciler.hpp"
#include "plugin/traffic/ring_traffic.hpp"

namespace diskhb::ringd {

class peer_service {
  public:
    // `ring` is the one that config.peers names. All arguments must outlive the use of the service.
    peer_service(boost::asio::io_context& loop, daemon_config& config, traffic::ring_traffic& ring,
                 paths::path_service& choice, const sensor::sensor& network,
                 traffic::reconciler& shared, net::netlink& kernel, spdlog::logger& log);

    // A further ring, for when the first does not reach a node. Call before either starts.
    void add_spare(traffic::ring_traffic& ring);
    void start() { take_config(); }
    // Call every peer_policy::step_interval, after the sensor's step.
    void tick();
    // Applies a changed configuration, and passes it on to path_service with the found paths.
    void take_config();

    // Handles a daemon message with the topic `peers`. Called on the engine's threads.
    void on_ring_message(std::uint32_t from, std::span<const std::byte> bytes) noexcept {
        inbox_.put(from, bytes);
    }

    // A datagram for which peer_probe::tests_firewalls() has arrived.
    void on_firewall_test(const peer_probe& probe);

    control::peers_status report() const;

  private:
    traffic::carrier_input read();
    void act(const traffic::subnet_actions& todo);
    void act(const traffic::peer_carrier::actions& todo);
    void take_paths();
    void on_ring_probe(std::uint32_t from, std::span<const std::byte> bytes);
    void send_over_ring(const peer_path& path, const peer_probe& probe);
    void want_routes();
    void follow_routes();
    std::string error_of(const traffic::carried_path& state) const;
    void log_change(const traffic::carried_path& state);

    daemon_config& config_;
    traffic::ring_traffic& ring_;
    paths::path_service& choice_;
    std::vector<traffic::ring_traffic*> rings_{&ring_};
    spdlog::logger& log_;
    peer_routes routes_;
    traffic::reconciler& reconciler_;
    traffic::floating_claims claims_;
    const sensor::sensor& sensor_;
    traffic::peer_carrier carrier_;
    std::optional<net::neighbour_socket> arp_;
    sensor::background_job<traffic::subnet_scope> scope_job_{"dhb-subnets"};
    sensor::background_job<traffic::filter_verdicts> filter_job_{"dhb-filters"};
    std::uint64_t checked_changes_ = 0;
    bool has_to_route_ = false;
    unsigned ticks_ = 0;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
