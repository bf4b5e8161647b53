// SPDX-License-Identifier: BSD-3-Clause
// Builds IP packets that the kernel accepts from a TUN device, and reads their headers. Pure
// functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

// No socket of diskhb has this port, so a stateful firewall takes a datagram from it for a new
// flow.
inline constexpr std::uint16_t injected_source_port = 65535;

// The Internet checksum (RFC 1071), in host byte order. `bytes` has at most 128 KiB.
std::uint16_t internet_checksum(std::span<const std::byte> bytes) noexcept;

// The same with the pseudo-header of TCP, UDP and ICMPv6. `addresses`: source and destination.
std::uint16_t transport_checksum(std::span<const std::byte> addresses, std::uint8_t protocol,
                                 std::span<const std::byte> bytes) noexcept;

// 16 bits in network byte order. The caller has checked the size.
std::uint16_t word_at(std::span<const std::byte> bytes, std::size_t offset) noexcept;
void put_word(std::span<std::byte> bytes, std::size_t offset, std::size_t word) noexcept;

struct udp_head {
    ip_address source;
    ip_address destination;  // of the same family
    std::uint16_t source_port = 0;
    std::uint16_t destination_port = 0;
    std::uint8_t hop_limit = 64;
};
inline constexpr std::size_t udp_head_bytes_most = 48;

// Returns the part of `buffer` that holds the packet; empty if it does not fit.
std::span<const std::byte> write_udp_packet(std::span<std::byte> buffer, const udp_head& head,
                                            std::span<const std::byte> payload) noexcept;

struct udp_view {
    udp_head head;
    std::uint8_t traffic_class = 0;
    std::uint16_t payload_bytes = 0;     // by the header
    std::span<const std::byte> payload;  // as much of it as is there
};
// Reads a packet whose end may be cut off. nullopt unless it is UDP, without options or fragments.
std::optional<udp_view> parse_udp_start(std::span<const std::byte> bytes) noexcept;

// Whether the kernel will drop this whole UDP packet for its checksum.
bool has_bad_checksum(std::span<const std::byte> bytes) noexcept;

// A UDP datagram from injected_source_port to `port` (RFC 768, RFC 791, RFC 8200). Both addresses
// must have the same family, and the packet must not exceed 65535 bytes.
std::vector<std::byte> make_udp_packet(const ip_address& source, const ip_address& destination,
                                       std::uint16_t port, std::span<const std::byte> payload);

}  // namespace diskhb::net
