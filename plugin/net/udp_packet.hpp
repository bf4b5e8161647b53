// SPDX-License-Identifier: BSD-3-Clause
// Builds IP packets that the kernel accepts from a TUN device. Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

// No socket of diskhb has this port, so a stateful firewall takes a datagram from it for a new
// flow.
inline constexpr std::uint16_t injected_source_port = 65535;

// The Internet checksum (RFC 1071), in host byte order. `bytes` has at most 128 KiB.
std::uint16_t internet_checksum(std::span<const std::byte> bytes) noexcept;

// A UDP datagram from injected_source_port to `port` (RFC 768, RFC 791, RFC 8200). Both addresses
// must have the same family, and the packet must not exceed 65535 bytes.
std::vector<std::byte> make_udp_packet(const ip_address& source, const ip_address& destination,
                                       std::uint16_t port, std::span<const std::byte> payload);

}  // namespace diskhb::net
