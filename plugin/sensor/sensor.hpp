// SPDX-License-Identifier: BSD-3-Clause
// The only part of diskhbd that looks at the network: it reads the kernel's tables and asks the
// witnesses as sensor_core says, and publishes the snapshot (doc/design/path-choice.md, "The
// sensor"). step() and take_relay() are for the main thread; the other functions are thread-safe.
#pragma once

#include <mutex>

#include "plugin/net/kernel_news.hpp"
#include "plugin/net/neighbour_socket.hpp"
#include "plugin/net/ping_socket.hpp"
#include "plugin/sensor/forwarding_watch.hpp"
#include "plugin/sensor/frame_exchange.hpp"
#include "plugin/sensor/host_reader.hpp"
#include "plugin/sensor/roll_call.hpp"
#include "plugin/sensor/sensor_core.hpp"

namespace diskhb::sensor {

class sensor {
  public:
    // The references must outlive the sensor. Throws setup_error if the gateway
    // of a route cannot be pinged.
    sensor(const ringd::daemon_config& config, net::netlink& kernel,
           const host::network_record& former);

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
    kernel_lookups lookups();
    host_reading read_host(bool is_due);
    std::vector<answer> answers();
    std::vector<answer> relayed_answers();
    void ask(const outgoing_question& one);

    const ringd::daemon_config& config_;
    net::netlink& kernel_;
    host_reader reader_{kernel_};
    net::kernel_news news_;  // or a lost carrier would show only at the next regular reading
    net::neighbour_socket neighbours_;
    frame_exchange frames_{kernel_};
    net::ping_socket pings_{net::ip_family::v4};
    net::ping_socket pings6_{net::ip_family::v6};
    relay_way relay_;
    std::map<net::ip_family, net::ping_socket> relay_pings_;  // only while a NIC is relayed
    forwarding_watch forwarding_;
    std::set<int> with_bound_servers_;
    sensor_core core_;
    roll_call roll_call_;
    std::map<net::ip_address, host_signs> signs_;

    mutable std::mutex mutex_;  // guards latest_
    snapshot latest_;
};

}  // namespace diskhb::sensor
