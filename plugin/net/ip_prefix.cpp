// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/ip_prefix.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace diskhb::net {

namespace {

// Mask of the bits in byte `index` that are among the first `bits` bits of an address.
std::uint8_t mask_at(std::size_t index, std::size_t bits) noexcept {
    const std::size_t before = index * 8;
    const std::size_t here = bits <= before ? 0 : std::min<std::size_t>(8, bits - before);
    return static_cast<std::uint8_t>(0xff00U >> here);
}

}  // namespace

bool ip_prefix::contains(const ip_address& one) const noexcept {
    if (one.family != address.family) {
        return false;
    }
    for (std::size_t index = 0; index * 8 < bits; ++index) {
        if ((one.bytes[index] & mask_at(index, bits)) != address.bytes[index]) {
            return false;
        }
    }
    return true;
}

ip_prefix network_of(const ip_address& address, std::uint8_t bits) noexcept {
    ip_prefix network{address, bits};
    for (std::size_t index = 0; index < address.size_bytes(); ++index) {
        network.address.bytes[index] &= mask_at(index, bits);
    }
    return network;
}

std::optional<ip_prefix> parse_ip_prefix(const std::string& text) {
    const auto slash = text.find('/');
    if (slash == std::string::npos) {
        return std::nullopt;
    }
    const auto address = parse_ip_address(text.substr(0, slash));
    if (!address) {
        return std::nullopt;
    }
    const char* const end = text.data() + text.size();
    ip_prefix prefix{*address, 0};
    const auto [stop, error] = std::from_chars(text.data() + slash + 1, end, prefix.bits);
    if (error != std::errc() || stop != end || prefix.bits > address->host_prefix_bits()) {
        return std::nullopt;
    }
    return network_of(*address, prefix.bits) == prefix ? std::optional(prefix) : std::nullopt;
}

std::string to_string(const ip_prefix& prefix) {
    return fmt::format("{}/{}", to_string(prefix.address), prefix.bits);
}

}  // namespace diskhb::net
