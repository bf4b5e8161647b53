// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/peer_probe.hpp"

#include "base/bytes.hpp"

namespace diskhb::ringd {

namespace {

constexpr std::uint32_t probe_magic = 0x31706864;  // "dhp1"
constexpr std::size_t kind_at = 4;
constexpr std::size_t family_at = 5;
constexpr std::size_t source_at = 6;
constexpr std::size_t target_at = 22;
constexpr std::size_t token_at = 38;

}  // namespace

std::array<std::byte, peer_probe_bytes> encode(const peer_probe& probe) noexcept {
    std::array<std::byte, peer_probe_bytes> bytes{};
    store(bytes, 0, probe_magic);
    store<std::uint8_t>(bytes, kind_at, probe.is_reply ? 1 : 0);
    store(bytes, family_at, static_cast<std::uint8_t>(probe.source.family));
    store_bytes(bytes, source_at, std::as_bytes(std::span(probe.source.bytes)));
    store_bytes(bytes, target_at, std::as_bytes(std::span(probe.target.bytes)));
    store(bytes, token_at, probe.token);
    return bytes;
}

std::optional<peer_probe> parse_peer_probe(std::span<const std::byte> bytes) noexcept {
    if (bytes.size() < peer_probe_bytes || load<std::uint32_t>(bytes, 0) != probe_magic) {
        return std::nullopt;
    }
    const auto kind = load<std::uint8_t>(bytes, kind_at);
    const auto family = static_cast<net::ip_family>(bytes[family_at]);
    if (kind > 1 || (family != net::ip_family::v4 && family != net::ip_family::v6)) {
        return std::nullopt;
    }
    return peer_probe{kind == 1, net::address_at(bytes, source_at, family),
                      net::address_at(bytes, target_at, family),
                      load<std::uint64_t>(bytes, token_at)};
}

}  // namespace diskhb::ringd
