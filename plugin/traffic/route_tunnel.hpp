// SPDX-License-Identifier: BSD-3-Clause
// Carries routed packets between the host and the ring. It has its own TUN, separate from the
// ring's, so that a flood cannot fill the queue of Corosync's packets, and its reader yields to
// other threads. The interface is not persistent: however the daemon exits, it disappears with its
// routes. Outbound packets are handled on the reader's thread; deliver() runs on the
// receiver threads of all rings; all other functions run on the main thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "plugin/config/ring_config.hpp"
#include "plugin/net/netlink.hpp"
#include "plugin/ring/tun_reader.hpp"
#include "plugin/ring/tunnel.hpp"
#include "plugin/traffic/merged_datagram.hpp"
#include "plugin/traffic/packet_sender.hpp"
#include "plugin/traffic/peer_table.hpp"
#include "plugin/traffic/route_table.hpp"

namespace diskhb::ringd {

// Each line has the enumerator of a counter, which is also its name in the JSON output of diskhb
// status, and the meaning of the counter.
#define DISKHB_ROUTE_COUNTERS(X)                                                                  \
    X(packets_read, "packets that the host sent into the route interface")                        \
    X(bytes_read, "bytes that the host sent into the route interface")                            \
    X(packets_sent, "packets accepted by the ring")                                               \
    X(dropped_malformed, "packets dropped: not IP, or invalid length field")                      \
    X(dropped_local_address, "packets dropped: multicast, loopback, link-local or zero address")  \
    X(dropped_cluster_address, "packets dropped: from one of Corosync's addresses to another")    \
    X(dropped_not_configured, "packets dropped: no route has that source and destination")        \
    X(dropped_no_carrier, "packets dropped: the route had returned to its gateway")               \
    X(dropped_unread, "packets dropped: the receiving node has too many unread packets")          \
    X(dropped_by_engine, "packets dropped by the ring engine: queue full, volume missing, ...")   \
    X(read_errors, "failed reads from the interface")                                             \
    X(packets_written, "packets from other nodes delivered to the host")                          \
    X(bytes_written, "bytes from other nodes delivered to the host")                              \
    X(refused_malformed, "packets rejected: not IP, or invalid length field")                     \
    X(refused_local_address, "packets rejected: multicast, loopback, link-local or zero address") \
    X(refused_cluster_address, "packets rejected: from one of Corosync's addresses to another")   \
    X(refused_not_configured, "packets rejected: no route allows these addresses for that node")  \
    X(write_errors, "failed writes to the interface")

DISKHB_DEFINE_COUNTERS(route_counter, DISKHB_ROUTE_COUNTERS)

using route_statistics = std::array<std::uint64_t, route_counter_count>;

class route_tunnel {
  public:
    // Creates the interface. All arguments must outlive the tunnel. Throws setup_error.
    route_tunnel(const ring_config& ring, const route_table& table, const peer_table& peers,
                 net::netlink& kernel, traffic::packet_way way);

    // Starts reading. Call once.
    void start();
    void stop();
    // Is offered each packet that is not for `peers`; returns whether it took it. Set before
    // start().
    using relay_function = std::function<bool(const net::offloaded_packet&)>;
    void set_relay(relay_function take) { relay_ = std::move(take); }
    // Detaches from the TUN, so that the interface disappears even if a hanging thread keeps our
    // descriptors open.
    void release() noexcept;

    // If the interface has vanished, recreates it and returns true. The caller must then set the
    // routes over the interface again, because they have vanished, too. Throws setup_error.
    bool check();
    const std::string& interface() const noexcept { return ring_.route_interface; }
    int interface_index() const noexcept { return index_; }

    // Checks a node's packet that is not for a ring address, then writes it to the TUN.
    void deliver(std::uint32_t from, traffic::ring_datagram datagram) noexcept;
    // Writes a packet of this daemon to the TUN, unchecked and uncounted. It may be lost.
    void inject(std::span<const std::byte> packet) const noexcept;

    route_statistics statistics() const noexcept;  // callable from any thread

  private:
    void set_up();
    void handle(const net::offloaded_packet& packet) noexcept;
    void count(route_counter which, std::uint64_t amount = 1) noexcept;

    const ring_config& ring_;
    const route_table& table_;
    const peer_table& peers_;
    net::netlink& kernel_;
    owned_fd fd_;
    int index_ = 0;
    relay_function relay_;
    traffic::packet_sender sender_;  // used on the reader's thread only
    std::array<std::atomic<std::uint64_t>, route_counter_count> counters_{};
    tun_reader reader_;
};

}  // namespace diskhb::ringd
