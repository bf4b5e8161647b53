// SPDX-License-Identifier: BSD-3-Clause
// The only part of diskhbd that looks at the network: it reads the kernel's tables, asks the
// witnesses, and publishes the snapshot (doc/design/path-choice.md, "The sensor"). step() and
// take_relay() are for the main thread; the other functions are thread-safe.
#pragma once

#include <bitset>
#include <mutex>

#include "plugin/config/ring_config.hpp"
#include "plugin/net/neighbour_socket.hpp"
#include "plugin/net/ping_socket.hpp"
#include "plugin/sensor/forwarding_watch.hpp"
#include "plugin/sensor/host_reader.hpp"
#include "plugin/sensor/roll_call.hpp"
#include "plugin/sensor/snapshot.hpp"

namespace diskhb::ringd {

class sensor {
  public:
    // The references must outlive the sensor. `served_nodes_alone`: for an earlier diskhbd. Throws
    // setup_error if the gateway of a route cannot be pinged.
    sensor(const daemon_config& config, net::netlink& kernel, bool served_nodes_alone);

    struct relay_way {
        std::map<int, relay_state> relayed{};  // see relay_input
        int ring_interface = 0;
        unsigned link = 0;
    };

    void take_relay(relay_way way) { relay_ = std::move(way); }
    // Call every 100 ms.
    void step();
    void publish(peer_states peers);
    snapshot latest() const;

  private:
    struct traffic {
        std::uint32_t moved_bytes = 0;
        std::bitset<6> busy;  // in the last steps
    };

    bool has_news();
    bool is_reading_due(const snapshot& last);
    net::link_addresses own_links(const peer_states& peers) const;
    void read_host(bool is_due, std::span<const answer> answers);
    void take_tables();
    void find_ways();
    way_out way_by_gateway(const route_config& route);
    std::vector<answer> answers();
    relay_input sense_relay();
    void ask(const question& one);
    void ask_through_relay(const question& one);
    void measure_traffic(std::vector<network_facts>& networks);
    bool has_detours() const noexcept { return config_.peers.relays || !config_.routes.empty(); }

    const daemon_config& config_;
    net::netlink& kernel_;
    host_reader reader_{kernel_};
    owned_fd events_;
    net::neighbour_socket neighbours_;
    net::ping_socket pings_{net::ip_family::v4};
    net::ping_socket pings6_{net::ip_family::v6};
    relay_way relay_;
    std::map<net::ip_family, net::ping_socket> relay_pings_;  // only while a NIC is relayed
    forwarding_watch forwarding_;
    std::set<int> with_bound_servers_;
    net::link_addresses links_;
    own_states own_;
    host_sensor host_;
    roll_call roll_call_;
    question_list questions_;
    std::map<int, traffic> traffic_;
    std::size_t doubts_ = 0;
    unsigned steps_ = 0;

    mutable std::mutex mutex_;  // guards latest_
    snapshot latest_;
};

}  // namespace diskhb::ringd
