// SPDX-License-Identifier: BSD-3-Clause
// Decides what to do with an IP packet. The packets are untrusted: they come from the TUN device
// (any program on the host) or from the volume (any host that can write to it). Pure functions that
// do not allocate memory; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "diskhb/node.hpp"
#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

// The smallest MTU that IPv6 allows on a link (RFC 8200, section 5), and the maximum
// size of an IP packet.
inline constexpr std::uint32_t mtu_bytes_min = 1280;
inline constexpr std::uint32_t mtu_bytes_max = 65535;

// The addresses on one ring; used by the TUN reader and the engine's receiver.
class address_table {
  public:
    struct entry {
        ip_address address;
        std::uint32_t node_id = 0;
    };
    address_table(const ip_address& own, std::vector<entry> peers);

    const ip_address& own() const noexcept { return own_; }
    // Returns 0 if no peer has that address.
    std::uint32_t node_of(const ip_address& address) const noexcept;
    // Returns null if there is no such peer.
    const ip_address* address_of(std::uint32_t node_id) const noexcept;

  private:
    ip_address own_;
    std::vector<entry> by_address_;
    std::vector<entry> by_node_;
};

// The IP header fields used for routing decisions. `payload` points into the packet.
struct ip_packet {
    ip_address source;
    ip_address destination;
    std::uint8_t protocol = 0;           // IPv6: "next header" of the fixed header
    bool is_fragment = false;            // IPv4 only; IPv6 marks a fragment in `protocol`
    std::span<const std::byte> payload;  // after the IP header and its options
};

// Checks the version, the header length and the length field. Returns nullopt if any
// of them is wrong.
std::optional<ip_packet> parse_ip_packet(std::span<const std::byte> bytes) noexcept;

// The transport protocol of a packet, behind an IPv6 fragment header if there is one.
struct transport_header {
    std::uint8_t protocol = 0;
    // Unset unless the packet begins a UDP datagram.
    std::optional<std::uint16_t> udp_destination_port;
    std::span<const std::byte> bytes{};  // from that header on; empty in a later fragment
};
// `packet` was parsed from `bytes`. Returns nullopt if a header is incomplete.
std::optional<transport_header> parse_transport(std::span<const std::byte> bytes,
                                                const ip_packet& packet) noexcept;

// How knet uses the link.
struct knet_traits {
    std::uint16_t port = 0;        // UDP
    bool encrypted = false;        // a cipher or a hash is in use, so the packet types are hidden
    bool has_cipher = false;       // AES, in CBC or counter mode
    std::uint32_t hash_bytes = 0;  // size of the signature of each packet
    std::uint32_t mtu_bytes = 0;   // of the interface
};

// The largest UDP payload that a ping or a pong has. Every token is larger.
std::size_t ping_bytes_most(const knet_traits& knet) noexcept;

// Control: knet's own pings, pongs and path MTU probes, and ICMP. Cluster: everything else on
// knet's port; with encryption, that is all knet traffic. Bulk: all other packets.
packet_type classify(const ip_packet& packet, const knet_traits& knet) noexcept;

// What the packet is for. Keepalives also pass while Corosync does not use the link: knet's ping,
// pong, MTU probe or its reply, and the ICMP error of a node whose Corosync has stopped. The token
// is filler, and the messages of its holder are leading. Tokens and encrypted packets are
// recognized by their size: a token is larger than a ping, and smaller than a CPG message or a
// probe.
datagram_role role_of(std::span<const std::byte> bytes, const knet_traits& knet) noexcept;

// What a packet of knet on a network is, by its UDP payload. An encrypted one is known by its size:
// `data_mtu` is that of the link or 0, and `previous_bytes` the size of a packet right before it.
// An encrypted MTU probe that fits the link's MTU looks like data.
enum class knet_kind { data, ping, mtu_probe };
knet_kind kind_of(std::span<const std::byte> payload, const knet_traits& knet,
                  std::uint32_t data_mtu, std::size_t previous_bytes) noexcept;

// Why a packet read from the TUN device is not sent.
enum class outbound_fault {
    none,
    malformed,            // not an IP packet, or its length field is wrong
    foreign_source,       // not from our ring address: every receiver would reject it
    multicast,            // to a multicast or broadcast address
    unknown_destination,  // no node on the ring has this address
};
struct outbound_decision {
    outbound_fault fault = outbound_fault::none;
    std::uint32_t node_id = 0;
    packet_type type = packet_type::bulk;
};
outbound_decision decide_outbound(std::span<const std::byte> bytes, const address_table& addresses,
                                  const knet_traits& knet) noexcept;

// Checks a packet that a node sent over the volume. The packet is accepted only if its source is
// that node's address and its destination is this node's, so that no node can impersonate another
// and nothing is forwarded.
enum class inbound_fault { none, malformed, unknown_node, foreign_source, foreign_destination };
inbound_fault decide_inbound(std::uint32_t from, std::span<const std::byte> bytes,
                             const address_table& addresses) noexcept;

}  // namespace diskhb::net
