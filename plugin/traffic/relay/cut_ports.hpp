// SPDX-License-Identifier: BSD-3-Clause
// The way of the packets of a node that has lost a port, between its kernel and the ring.
// Thread-safe, but only one thread may call send().
#pragma once

#include "base/priority_mutex.hpp"
#include "plugin/traffic/relay/port_inlet.hpp"
#include "plugin/traffic/relay/relay_link.hpp"

namespace diskhb::traffic {

struct cut_port {
    std::uint32_t neighbour = 0;
    net::mac_address mac{};
    std::vector<net::ip_address> addresses{};
    std::vector<net::prefix_route> routes{};
    relay_filter filter{};
    std::chrono::nanoseconds until{0};
};

class cut_ports {
  public:
    // Both must outlive this object.
    cut_ports(relay_link& ring, const port_inlet& inlet) : ring_(ring), inlet_(inlet) {}

    void set(int index, cut_port port);
    // Both return false if that is not relayed. `datagram` is of the kind `inbound`.
    bool send(const net::offloaded_packet& packet);
    bool deliver(std::uint32_t from, ring_datagram datagram);
    // Of the IPv6 hosts for which a router has reported one, in bytes; forget_paths() ends that.
    std::map<net::ip_address, std::uint32_t> path_mtus();
    void forget_paths();

  private:
    struct match {
        int index = 0;
        std::shared_ptr<const cut_port> port{};
        net::ip_packet packet{};
    };
    match find(relay_kind way, std::span<const std::byte> bytes);

    void note_path_mtu(std::span<const std::byte> packet, const net::ip_packet& parsed);

    relay_link& ring_;
    const port_inlet& inlet_;
    priority_mutex lock_;
    std::map<int, std::shared_ptr<const cut_port>> ports_;  // guarded by lock_
    std::map<net::ip_address, std::uint32_t> path_mtus_;    // likewise
    packet_sender sender_ = ring_.make_sender();
};

}  // namespace diskhb::traffic
