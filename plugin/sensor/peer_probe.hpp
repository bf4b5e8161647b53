// SPDX-License-Identifier: BSD-3-Clause
// The probe that diskhbd sends to an address of another node, as a UDP datagram or over the ring,
// and its reply. Both have the same size, so a forged probe amplifies nothing. Pure functions;
// thread-safe.
//
// "dhp1" (4), 0 for a probe or 1 for a reply (1), the IP version (1), the address of the probing
// node (16), the probed address (16), the token (8, little-endian). Further bytes are ignored.
// A probe or reply on the ring whose token has firewall_test_bit counts only if it also arrives
// as a UDP datagram: the receiver injects it into its interface for routed packets.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "plugin/net/ip_address.hpp"

namespace diskhb::ringd {

inline constexpr std::size_t peer_probe_bytes = 46;
inline constexpr std::uint64_t firewall_test_bit = std::uint64_t{1} << 63;

struct peer_probe {
    bool is_reply = false;
    net::ip_address source;  // a reply keeps the addresses and the token of its probe
    net::ip_address target;
    std::uint64_t token = 0;
    bool tests_firewalls() const noexcept { return (token & firewall_test_bit) != 0; }
    bool operator==(const peer_probe&) const = default;
};

std::array<std::byte, peer_probe_bytes> encode(const peer_probe& probe) noexcept;
// Returns nullopt if the bytes are not a probe.
std::optional<peer_probe> parse_peer_probe(std::span<const std::byte> bytes) noexcept;

}  // namespace diskhb::ringd
