// SPDX-License-Identifier: BSD-3-Clause
// Runs [[route]]: exchanges messages with other daemons about the routes that each
// one carries, lets the policies decide, and tells the reconciler which routes and rules it wants.
// Runs on the main loop's thread, except on_ring_message().
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/net/datagram_inbox.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/sensor/sensor.hpp"
#include "plugin/traffic/reconciler.hpp"
#include "plugin/traffic/ring_traffic.hpp"
#include "plugin/traffic/routes/route_message.hpp"
#include "plugin/traffic/routes/route_policy.hpp"

namespace diskhb::ringd {

class route_service {
  public:
    // All arguments must outlive the service, except the elements of `rings`.
    route_service(boost::asio::io_context& loop, const daemon_config& config,
                  const std::vector<std::unique_ptr<traffic::ring_traffic>>& rings,
                  const sensor::sensor& network, traffic::reconciler& shared, net::netlink& kernel,
                  spdlog::logger& log);

    // Call after the first step of the sensor.
    void start();
    // Ends the use of the ring, and notifies the other nodes.
    void stop();

    // Handles a daemon message with the topic `routes`. Called on the engine's threads.
    void on_ring_message(std::uint32_t from, std::span<const std::byte> bytes) noexcept {
        if (!config_.routes.empty()) {
            inbox_.put(from, bytes);
        }
    }

    std::vector<control::route_status> report() const;

  private:
    using nanoseconds = std::chrono::nanoseconds;
    // A route that this node uses.
    struct used_route {
        used_route(const route_config& route, std::size_t position, const route_user& user,
                   traffic::ring_traffic& over);

        const route_config* const config;
        const std::size_t index;  // index of the route in daemon_config::routes
        const net::ip_address source;
        traffic::ring_traffic* const ring;
        route_policy policy;
        std::map<std::uint32_t, route_word> ready;  // last message from each carrier
        sensor::route_state sensed;
        std::string interface;    // the interface that leads to the gateway; empty if not known yet
        int interface_index = 0;  // 0 while it is down
        std::vector<net::prefix_route> cluster_ways;  // for Corosync's addresses
    };
    // A route that this node carries for another node.
    struct carried_route {
        const route_config* config = nullptr;
        route_user user;
        traffic::ring_traffic* ring = nullptr;
        route_word wanted;
        bool is_carried = false;
    };

    void wait_for_tick();
    void tick();
    void step(used_route& route, nanoseconds now);
    void apply(used_route& route, const route_policy::action& before);
    void log_change(const used_route& route, const route_policy::action& before);
    void add_use(control::route_status& report, const used_route& used, nanoseconds now) const;
    std::vector<std::uint32_t> usable_carriers(const used_route& route, nanoseconds now) const;

    void look_at_host(used_route& route);
    std::vector<net::prefix_route> cluster_ways(const used_route& route);
    void want_routes();
    void add_detour(const used_route& route, firewall::kernel_wish& all) const;
    void log_errors();

    void check_carried(nanoseconds now);
    void check_forwarding();
    bool can_carry(const route_config& route) const;

    void on_message(std::uint32_t from, std::span<const std::byte> bytes);
    void send_messages();
    void send_to(traffic::ring_traffic& ring, std::uint32_t node_id);
    const char* name_of(std::uint32_t node_id) const;

    const daemon_config& config_;
    const std::vector<std::unique_ptr<traffic::ring_traffic>>& rings_;
    const sensor::sensor& sensor_;
    sensor::snapshot seen_;
    traffic::reconciler& reconciler_;
    net::netlink& kernel_;  // only to read
    spdlog::logger& log_;
    boost::asio::steady_timer timer_;
    std::vector<std::unique_ptr<used_route>> used_;
    std::vector<carried_route> carried_;
    std::set<std::string> errors_;             // logged, and not resolved since
    std::map<net::ip_family, bool> forwards_;  // whether this host forwards packets
    nanoseconds next_upkeep_{0};
    bool is_stopping_ = false;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
