// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/neighbour_packet.hpp"

#include "base/bytes.hpp"

namespace diskhb::net {
namespace {

// Ethernet and IPv4, their sizes, and the operation.
constexpr std::array<std::uint8_t, 8> arp_request{0, 1, 8, 0, 6, 4, 0, 1};
constexpr std::array<std::uint8_t, 8> arp_reply{0, 1, 8, 0, 6, 4, 0, 2};
constexpr std::size_t arp_bytes = 28;
constexpr std::array<std::uint8_t, 8> solicitation{135};
constexpr std::array<std::uint8_t, 2> advertisement{136, 0};
constexpr std::array<std::uint8_t, 2> source_mac_option{1, 1};
constexpr std::array<std::uint8_t, 2> target_mac_option{2, 1};
constexpr std::size_t options_at = 24;
constexpr std::size_t option_unit = 8;

bool begins_with(std::span<const std::byte> bytes, std::span<const std::uint8_t> start) noexcept {
    return bytes.size() >= start.size() &&
           std::ranges::equal(bytes.first(start.size()), std::as_bytes(start));
}

mac_address mac_at(std::span<const std::byte> bytes, std::size_t offset) noexcept {
    mac_address mac{};
    for (std::uint8_t& each : mac) {
        each = load<std::uint8_t>(bytes, offset++);
    }
    return mac;
}

std::vector<std::byte> in_a_row(std::initializer_list<std::span<const std::uint8_t>> fields) {
    std::vector<std::byte> bytes;
    for (const auto field : fields) {
        std::ranges::copy(std::as_bytes(field), std::back_inserter(bytes));
    }
    return bytes;
}

}  // namespace

std::vector<std::byte> neighbour_question(const station& asker, const ip_address& target) {
    if (target.family == ip_family::v6) {
        return in_a_row({solicitation, target.bytes, source_mac_option, asker.mac});
    }
    return in_a_row({arp_request, asker.mac, std::span(asker.address.bytes).first(4), mac_address(),
                     std::span(target.bytes).first(4)});
}

std::optional<station> parse_neighbour_answer(ip_family family,
                                              std::span<const std::byte> bytes) noexcept {
    if (family == ip_family::v4) {
        if (bytes.size() < arp_bytes || !begins_with(bytes, arp_reply)) {
            return std::nullopt;
        }
        return station{address_at(bytes, 14, family), mac_at(bytes, 8)};
    }
    if (!begins_with(bytes, advertisement)) {
        return std::nullopt;
    }
    for (std::size_t at = options_at; at + option_unit <= bytes.size();) {
        if (begins_with(bytes.subspan(at), target_mac_option)) {
            return station{address_at(bytes, 8, family), mac_at(bytes, at + 2)};
        }
        at += option_unit * std::max<std::size_t>(1, load<std::uint8_t>(bytes, at + 1));
    }
    return std::nullopt;
}

}  // namespace diskhb::net
