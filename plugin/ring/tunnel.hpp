// SPDX-License-Identifier: BSD-3-Clause
// Carries packets between the TUN and the ring engine. Outbound: a thread that always reads, even
// if the packets are then dropped, because a TUN that is not drained can stall all of Corosync's
// links (libknet 1.25, transport_udp.c: it retries forever on ENOBUFS). Inbound: deliver(), which
// the engine's receiver threads call, one at a time. Neither direction allocates memory.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "diskhb/node.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/notes/receipt.hpp"
#include "plugin/ring/node_bits.hpp"
#include "plugin/ring/replaceable.hpp"
#include "plugin/ring/tun_reader.hpp"

namespace diskhb::ringd {

// Each line has the enumerator of a counter, which is also its name in the JSON output of diskhb
// status, and the meaning of the counter.
#define DISKHB_TUNNEL_COUNTERS(X)                                                                  \
    X(packets_read, "packets that the host sent into the interface")                               \
    X(bytes_read, "bytes that the host sent into the interface")                                   \
    X(packets_control, "packets accepted by the ring: knet's pings and ICMP")                      \
    X(packets_cluster, "packets accepted by the ring: Corosync's traffic")                         \
    X(packets_bulk, "packets accepted by the ring: all others")                                    \
    X(dropped_malformed, "packets dropped: not IP, or invalid length field")                       \
    X(dropped_foreign_source, "packets dropped: not sent from the ring address of this node")      \
    X(dropped_multicast, "packets dropped: multicast or broadcast")                                \
    X(dropped_unknown_destination, "packets dropped: no node has that ring address")               \
    X(dropped_by_engine, "packets dropped by the ring engine: queue full, volume missing, ...")    \
    X(read_errors, "failed reads from the interface")                                              \
    X(packets_written, "packets from peers delivered to the host")                                 \
    X(bytes_written, "bytes from peers delivered to the host")                                     \
    X(refused_malformed, "packets rejected: not IP, or invalid length field")                      \
    X(refused_unknown_node, "packets rejected: from a node that is not in the nodelist")           \
    X(refused_foreign_source, "packets rejected: the source is not the sending node's address")    \
    X(refused_foreign_destination, "packets rejected: the destination is not this node's address") \
    X(write_errors, "failed writes to the interface")                                              \
    X(dropped_standing_back, "packets dropped: the ring stands back from that node")               \
    X(refused_standing_back, "packets rejected: the ring stands back from the sending node")       \
    X(copies_sent, "duplicates of Corosync's packets on the network, accepted by the ring")        \
    X(copies_dropped, "duplicates dropped: too large, the ring stands back, or its queue is full") \
    X(copies_received, "duplicates that came from peers")                                          \
    X(copies_needless, "duplicates rejected: the original has arrived over the network")

DISKHB_DEFINE_COUNTERS(tunnel_counter, DISKHB_TUNNEL_COUNTERS)

using tunnel_statistics = std::array<std::uint64_t, tunnel_counter_count>;

class tunnel {
  public:
    // Queues a datagram without blocking; see node::submit.
    using submit_function = std::function<boost::system::error_code(
        std::uint32_t to, packet_type type, std::span<const std::byte> payload)>;

    // `fd` must be non-blocking, return one packet per read, and outlive the tunnel.
    tunnel(std::string interface, int fd, net::address_table addresses,
           const net::knet_traits& knet);
    ~tunnel();  // calls stop()
    tunnel(const tunnel&) = delete;
    tunnel& operator=(const tunnel&) = delete;

    // deliver() calls this function for each packet that it would reject, usually because the
    // packet is not from the sending node's ring address, or not to ours. The function returns true
    // if it has accepted the packet; the packet is then not counted as rejected. Must be set before
    // start().
    using foreign_function =
        std::function<bool(std::uint32_t from, std::span<const std::byte> packet)>;
    void set_foreign(foreign_function foreign) { foreign_ = std::move(foreign); }

    // Replaces the nodes' addresses, starting with the next packet. Main thread.
    void set_addresses(net::address_table addresses) { addresses_.set(std::move(addresses)); }

    // While set, knet's packets and ICMP are dropped to and from that node. One thread only.
    void stand_back_from(std::uint32_t node_id, bool is_so) noexcept {
        standing_back_.set(node_id, is_so);
    }
    // While set too, so are all other packets. One thread only.
    void shut_out(std::uint32_t node_id, bool is_so) noexcept { shut_out_.set(node_id, is_so); }
    bool shuts_out(std::uint32_t node_id) const noexcept { return shut_out_.contains(node_id); }
    // While set, knet's pings pass nevertheless, so that its link is up when the ring opens again.
    void keep_link_to(std::uint32_t node_id, bool is_so) noexcept { linked_.set(node_id, is_so); }

    // Sends knet's data for that node through `other`, which has started and is stopped before
    // either is destroyed; null ends that. Pings stay, since they test this ring. One thread only.
    void divert(std::uint32_t node_id, tunnel* other) noexcept;

    // Starts reading. `submit` is called on the reader's thread. Call once.
    // `realtime_priority`: see realtime_thread.
    void start(submit_function submit, int realtime_priority = 0);
    // Stops the reader thread immediately.
    void stop();

    // Checks a node's datagram, then writes it to the TUN. Called on the engine's receiver threads,
    // one call at a time.
    void deliver(std::uint32_t from, std::span<const std::byte> packet) noexcept;

    // Sends the UDP payload of a packet that knet has sent to that node over a network. Returns
    // whether the ring has accepted it. One thread only, after start().
    bool send_copy(std::uint32_t to, std::span<const std::byte> payload) noexcept;
    // This packet has arrived over a network, so deliver() drops its copy. Any thread.
    void note_original(notes::packet_mark mark) noexcept {
        originals_[mark % originals_.size()].store(mark, std::memory_order_relaxed);
    }

    // Callable from any thread.
    tunnel_statistics statistics() const noexcept;
    std::uint64_t count_of(tunnel_counter which) const noexcept {
        return counters_[static_cast<std::size_t>(which)].load(std::memory_order_relaxed);
    }

  private:
    void handle(std::span<const std::byte> packet) noexcept;
    bool send_diverted(std::uint32_t to, std::span<const std::byte> packet) noexcept;
    bool is_needless_copy(std::span<const std::byte> packet) noexcept;
    bool stands_back_from(std::uint32_t node_id) const noexcept {
        return standing_back_.contains(node_id);
    }
    bool keeps_link(std::uint32_t node_id, std::span<const std::byte> packet) const noexcept {
        return linked_.contains(node_id) && net::role_of(packet, knet_) == datagram_role::keepalive;
    }
    void count(tunnel_counter which, std::uint64_t amount = 1) noexcept;

    const int fd_;
    replaceable<net::address_table> addresses_;
    const net::knet_traits knet_;
    submit_function submit_;
    foreign_function foreign_;
    // Each counter is changed by only one of the reader's thread, deliver() and send_copy(); any
    // thread may read it.
    std::array<std::atomic<std::uint64_t>, tunnel_counter_count> counters_{};
    ring::node_bits standing_back_;
    ring::node_bits shut_out_;
    ring::node_bits linked_;
    // A mark that another displaces only lets a double through, which knet drops.
    std::array<std::atomic<notes::packet_mark>, 16384> originals_{};
    std::vector<std::byte> copy_ = std::vector<std::byte>(knet_.mtu_bytes);
    // For each node id of knet, an index of `others_`. The release in divert() pairs with the
    // acquire in send_diverted(), which then sees that entry. Entries never change; the first stays
    // null.
    std::array<std::atomic<std::uint8_t>, 1 << 16> diversions_{};
    std::array<tunnel*, 8> others_{};
    std::vector<std::byte> diverted_ = std::vector<std::byte>(knet_.mtu_bytes);
    tun_reader reader_;
};

}  // namespace diskhb::ringd
