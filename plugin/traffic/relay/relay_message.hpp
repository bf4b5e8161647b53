// SPDX-License-Identifier: BSD-3-Clause
// What the relay sends over the ring (doc/design/traffic.md). Each is a datagram whose first
// byte is that of no IP packet, so a node without the relay rejects it. Pure functions;
// thread-safe.
#pragma once

#include <set>

#include "plugin/net/netlink.hpp"
#include "plugin/net/packet.hpp"

namespace diskhb::traffic {

// On-disk format: do not change the values of these two.
enum class relay_kind : std::uint8_t { inbound = 1, outbound = 2, request = 3, offer = 4 };
enum class relay_offer : std::uint8_t { none = 0, carrier = 1, gateway = 2 };

std::optional<relay_kind> relay_kind_of(std::span<const std::byte> bytes) noexcept;

// Before the packet stands the kind, and its sender's MAC address or its next hop.
inline constexpr std::size_t inbound_head_bytes = 7;
inline constexpr std::size_t outbound_head_bytes = 17;

// Whether this datagram of the kind `inbound` or `outbound` is a ping of the proof, or its reply.
bool is_relay_proof(relay_kind way, std::span<const std::byte> datagram) noexcept;

// A request, or the offer that answers it.
struct relay_message {
    static constexpr std::size_t addresses_most = 64;

    relay_kind kind = relay_kind::request;
    net::ip_address port;  // the cut node's address in the cluster there, or else its first one
    relay_offer offer = relay_offer::none;
    net::mac_address mac{};  // of the sender's port
    // Those that the neighbour shall claim; in an offer, those that it does.
    std::vector<net::ip_address> addresses{};
    // The first is for a request to the chosen neighbour, and the others are for an offer.
    std::optional<bool> is_proven{};
    bool has_node_as_client = false;
    std::uint16_t mtu_bytes = 0;
    bool operator==(const relay_message&) const = default;
};
std::vector<std::byte> encode(const relay_message& message);
std::optional<relay_message> parse_relay_message(std::span<const std::byte> bytes);

// What is never relayed: a path that only seems to work would mislead the cluster, and the ring
// must not carry its own storage.
struct relay_filter {
    std::set<net::ip_address> nodes;
    std::set<std::uint16_t> remote_ports;

    std::optional<net::ip_packet> pass(relay_kind way,
                                       std::span<const std::byte> bytes) const noexcept;
    bool operator==(const relay_filter&) const = default;
};
// Those of iSCSI, NVMe over TCP and RoCE, Ceph's monitors, and NBD.
inline constexpr std::array<std::uint16_t, 5> storage_ports{3260, 4420, 4791, 6789, 10809};

}  // namespace diskhb::traffic
