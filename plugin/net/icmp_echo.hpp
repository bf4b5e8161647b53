// SPDX-License-Identifier: BSD-3-Clause
// The packets of a ping (RFC 792, RFC 4443), and the filter that passes them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace diskhb::net {

// Type u8, code u8, checksum u16, identifier u16, sequence number u16, then the nonce.
using echo_request = std::array<std::byte, 16>;
echo_request make_echo_request(bool is_v4, std::uint64_t nonce) noexcept;

// Whether the bytes are the reply to the echo request with this nonce. `is_raw`: they are from a
// raw socket, so with IPv4 they begin with the IP header.
bool is_echo_reply(std::span<const std::uint8_t> bytes, bool is_v4, bool is_raw,
                   std::uint64_t nonce) noexcept;

// For a raw ICMP socket. It then receives only echo requests and replies.
[[nodiscard]] bool pass_only_echoes(int fd, bool is_v4) noexcept;

}  // namespace diskhb::net
