// SPDX-License-Identifier: BSD-3-Clause
// The per-packet part of `peers`: filters packets between the network addresses of two nodes. They
// come from any program on the host, or from any host that can write to the volume. Decisions do
// not allocate memory, and may be made on any thread; all other functions belong to the main
// thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "plugin/config/peer_config.hpp"
#include "plugin/ring/replaceable.hpp"
#include "plugin/traffic/route_table.hpp"

namespace diskhb::ringd {

// The IP protocols that use the ring. Others could hide knet's packets (IPsec, tunnels), or have
// their own way to the ring's addresses (SCTP).
std::array<std::uint8_t, 3> peer_protocols(net::ip_family family) noexcept;

// The floating addresses that a node has beside an address of a peer_path, by that address.
using floating_map = std::map<net::ip_address, std::vector<net::ip_address>>;
const std::vector<net::ip_address>& floating_of(const floating_map& all,
                                                const net::ip_address& address);

// Packets over the ring in one direction. The counts are only statistics, so their order does not
// matter.
struct traffic_count {
    std::atomic<std::uint64_t> packets{0};
    std::atomic<std::uint64_t> bytes{0};
    void add(std::size_t packet_bytes) noexcept {
        packets.fetch_add(1, std::memory_order_relaxed);
        bytes.fetch_add(packet_bytes, std::memory_order_relaxed);
    }
};
struct peer_traffic {
    traffic_count sent;
    traffic_count received;
};

class peer_table {
  public:
    struct decision : route_decision {
        traffic_count* count = nullptr;  // for the caller, if it passes the packet on
    };

    // Applies from the next packet on. Does nothing if the arguments have not changed.
    void set(const std::vector<peer_path>& paths, const std::set<std::uint16_t>& network_ports,
             const floating_map& floating = {});
    const peer_traffic& traffic(const net::ip_address& peer) { return traffic_[peer]; }

    // Both return nullopt unless the packet is between an address of this node and one of another
    // node; an inbound packet must also have been sent by that node.
    std::optional<decision> decide_outbound(std::span<const std::byte> bytes) const noexcept;
    std::optional<decision> decide_inbound(std::uint32_t from,
                                           std::span<const std::byte> bytes) const noexcept;

  private:
    struct entry {
        std::uint32_t node_id = 0;
        peer_traffic* traffic = nullptr;
        // Our address in a found subnet, whose packets must stay in it; unset for the others.
        net::ip_address subnet{};
        bool operator==(const entry&) const = default;
    };
    struct content {
        std::map<net::ip_address, entry> peers;
        std::set<std::pair<net::ip_address, net::ip_address>> own;  // after entry::subnet
        std::set<std::uint16_t> network_ports;
        bool operator==(const content&) const = default;

        const entry* find(const net::ip_address& here, const net::ip_address& there) const noexcept;
        route_fault check(std::span<const std::byte> bytes,
                          const net::ip_packet& packet) const noexcept;
    };

    std::map<net::ip_address, peer_traffic> traffic_;  // never shrinks: `entry` points into it
    replaceable<content> content_{{}};
};

}  // namespace diskhb::ringd
