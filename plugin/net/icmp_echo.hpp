// SPDX-License-Identifier: BSD-3-Clause
// The packets of a ping (RFC 792, RFC 4443), and the filter that passes them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace diskhb::net {

// Type u8, code u8, checksum u16, identifier u16, sequence number u16, then the nonce.
using echo_request = std::array<std::byte, 16>;
// A mark stands in place of the identifier and the sequence number. One of 16 bits is an
// identifier.
enum class echo_mark : std::uint32_t { none = 0, of_relay = 0x72626864 };  // "dhbr"
echo_request make_echo_request(bool is_v4, std::uint64_t nonce,
                               echo_mark mark = echo_mark::none) noexcept;
// `bytes` begin with the header of a request or a reply.
bool has_mark(std::span<const std::byte> bytes, echo_mark mark) noexcept;

// The nonce, if the bytes are a reply to such a request. `is_raw`: they are from a raw socket, so
// with IPv4 they begin with the IP header.
std::optional<std::uint64_t> nonce_of_reply(std::span<const std::uint8_t> bytes, bool is_v4,
                                            bool is_raw) noexcept;

// For a raw ICMP socket, which then receives nothing else.
enum class echoes { replies, both };
[[nodiscard]] bool pass_only_echoes(int fd, bool is_v4, echoes which = echoes::both) noexcept;

}  // namespace diskhb::net
