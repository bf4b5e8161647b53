// SPDX-License-Identifier: BSD-3-Clause
// Runs [[route]]: probes gateways, exchanges messages with other daemons about the routes that each
// one carries, lets the policies decide and changes the kernel's routes accordingly. All routes and
// rules that this service sets in the kernel have their own protocol number (netlink.hpp). They are
// removed when the daemon stops, and again when it starts. Runs on the main loop's thread, except
// on_ring_message().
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
#include "plugin/net/gateway_probe.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/ringd/link/running_ring.hpp"
#include "plugin/ringd/path/detours.hpp"
#include "plugin/ringd/path/port_evidence.hpp"
#include "plugin/ringd/route/route_message.hpp"
#include "plugin/ringd/route/route_policy.hpp"

namespace diskhb::ringd {

class route_service {
  public:
    // All arguments must outlive the service, except the elements of `rings`. Throws setup_error.
    route_service(boost::asio::io_context& loop, const daemon_config& config,
                  const std::vector<std::unique_ptr<running_ring>>& rings, detours& shared,
                  net::netlink& kernel, spdlog::logger& log);

    // `evidence` must outlive the service too.
    void start(port_evidence& evidence);
    // Removes all routes and rules from the kernel and notifies the carriers.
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
        used_route(boost::asio::io_context& loop, const route_config& route, std::size_t position,
                   const route_user& user, running_ring& over);

        const route_config* const config;
        const std::size_t index;  // index of the route in daemon_config::routes
        const net::ip_address source;
        running_ring* const ring;
        route_policy policy;
        net::gateway_probe probe;
        std::map<std::uint32_t, route_word> ready;  // last message from each carrier
        nanoseconds next_probe{0};
        bool has_lost_probe = false;
        answer_record by_arp;   // the gateway, while the probes are lost
        std::string interface;  // the interface that leads to the gateway; empty if not known yet
        std::vector<net::prefix_route> cluster_ways;  // routes set for Corosync's addresses
        std::set<std::string> errors;
    };
    // A route that this node carries for another node.
    struct carried_route {
        const route_config* config = nullptr;
        route_user user;
        running_ring* ring = nullptr;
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

    void find_gateway_interface(used_route& route);
    void keep_gateway_route(used_route& route);
    void add_detour(const used_route& route, detour& all) const;
    void keep_cluster_ways(used_route& route);
    std::vector<net::prefix_route> cluster_ways(const used_route& route);
    void note(used_route& route, const std::string& what, int error);

    void check_carried(nanoseconds now);
    void keep_carried();
    bool is_source_carried(const net::ip_address& source) const;
    void check_interfaces();
    void check_forwarding();
    bool can_carry(const route_config& route) const;

    void on_message(std::uint32_t from, std::span<const std::byte> bytes);
    void send_messages();
    void send_to(running_ring& ring, std::uint32_t node_id);
    const char* name_of(std::uint32_t node_id) const;

    const daemon_config& config_;
    const std::vector<std::unique_ptr<running_ring>>& rings_;
    detours& detours_;
    port_evidence* evidence_ = nullptr;
    net::netlink& kernel_;
    spdlog::logger& log_;
    boost::asio::steady_timer timer_;
    std::vector<std::unique_ptr<used_route>> used_;
    std::vector<carried_route> carried_;
    // Source addresses of the users for which this node has set routing rules in the kernel.
    std::set<net::ip_address> rules_;
    std::map<net::ip_family, bool> forwards_;  // whether this host forwards packets
    nanoseconds next_upkeep_{0};
    bool is_stopping_ = false;
    net::datagram_inbox inbox_;
};

}  // namespace diskhb::ringd
