// SPDX-License-Identifier: BSD-3-Clause
// A value type for IPv4 and IPv6 addresses: 4 or 16 bytes in network byte order, cheap enough to
// compare for each packet. Thread-safe; only resolve() accesses the system.
#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

struct sockaddr;

namespace diskhb::net {

enum class ip_family : std::uint8_t { none = 0, v4 = 4, v6 = 6 };

struct ip_address {
    ip_family family = ip_family::none;
    std::array<std::uint8_t, 16> bytes{};  // IPv4 uses the first four; the others are zero

    std::size_t size_bytes() const noexcept { return family == ip_family::v4 ? 4 : 16; }
    std::uint8_t host_prefix_bits() const noexcept { return family == ip_family::v4 ? 32 : 128; }
    bool is_multicast() const noexcept;   // 224.0.0.0/4, 255.255.255.255 or ff00::/8
    bool is_loopback() const noexcept;    // 127.0.0.0/8 or ::1
    bool is_link_local() const noexcept;  // 169.254.0.0/16 or fe80::/10
    bool is_unspecified() const noexcept;
    // Not multicast, loopback, link-local or unspecified.
    bool is_routable_unicast() const noexcept;
    auto operator<=>(const ip_address&) const = default;
};

// Builds an address from 4 or 16 bytes in network byte order. Any other size yields family `none`.
ip_address make_ip_address(std::span<const std::uint8_t> bytes) noexcept;

// Reads an address in network byte order. The caller has checked that `bytes` holds 4 (IPv4) or 16
// (IPv6) bytes from `offset` on.
ip_address address_at(std::span<const std::byte> bytes, std::size_t offset,
                      ip_family family) noexcept;

// Parses a numeric address; nullopt if the text is not one.
std::optional<ip_address> parse_ip_address(const std::string& text);

// nullopt if it is neither IPv4 nor IPv6.
std::optional<ip_address> from_socket_address(const sockaddr* address);

std::string to_string(const ip_address& address);

// Which of a host name's addresses Corosync chooses (totem.ip_version;
// exec/totemip.c, totemip_parse).
enum class ip_preference { v4_only, v6_only, v6_first, v4_first };

// Parses a numeric address or looks up a host name with the system's resolver, which may block.
// Returns nullopt if there is no suitable address.
std::optional<ip_address> resolve(const std::string& text, ip_preference preference);

}  // namespace diskhb::net
