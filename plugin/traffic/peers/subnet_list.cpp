// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/subnet_list.hpp"

#include <algorithm>

#include "base/bytes.hpp"

namespace diskhb::traffic {

namespace {

constexpr std::uint32_t list_magic = 0x31736864;  // "dhs1"
constexpr std::size_t list_flags_at = 4;
constexpr std::size_t list_count_at = 5;
constexpr std::size_t list_head_bytes = 6;
constexpr unsigned list_incomplete_flag = 1;
constexpr unsigned list_asks_flag = 2;

constexpr std::size_t entry_prefix_at = 1;
constexpr std::size_t entry_mac_at = 2;
constexpr std::size_t entry_address_at = 8;
constexpr std::size_t subnet_entry_bytes = 24;

}  // namespace

bool subnet_entry::is_valid() const noexcept {
    return address.is_routable_unicast() && prefix_bits != 0 &&
           prefix_bits < address.host_prefix_bits();
}

std::vector<std::byte> encode(const subnet_list& list) {
    std::vector<std::byte> bytes(list_head_bytes + list.entries.size() * subnet_entry_bytes);
    store(bytes, 0, list_magic);
    store(bytes, list_flags_at,
          static_cast<std::uint8_t>((list.is_incomplete ? list_incomplete_flag : 0) |
                                    (list.asks ? list_asks_flag : 0)));
    store(bytes, list_count_at, static_cast<std::uint8_t>(list.entries.size()));
    std::size_t at = list_head_bytes;
    for (const subnet_entry& each : list.entries) {
        store(bytes, at, static_cast<std::uint8_t>(each.address.family));
        store(bytes, at + entry_prefix_at, each.prefix_bits);
        store_bytes(bytes, at + entry_mac_at, std::as_bytes(std::span(each.mac)));
        store_bytes(bytes, at + entry_address_at, std::as_bytes(std::span(each.address.bytes)));
        at += subnet_entry_bytes;
    }
    return bytes;
}

bool is_subnet_list(std::span<const std::byte> bytes) noexcept {
    return bytes.size() >= list_head_bytes && load<std::uint32_t>(bytes, 0) == list_magic;
}

std::optional<subnet_list> parse_subnet_list(std::span<const std::byte> bytes) {
    if (!is_subnet_list(bytes)) {
        return std::nullopt;
    }
    const std::size_t count = load<std::uint8_t>(bytes, list_count_at);
    if (count > subnets_most || bytes.size() < list_head_bytes + count * subnet_entry_bytes) {
        return std::nullopt;
    }
    const unsigned flags = load<std::uint8_t>(bytes, list_flags_at);
    subnet_list list{{}, (flags & list_incomplete_flag) != 0, (flags & list_asks_flag) != 0};
    for (std::size_t index = 0; index < count; ++index) {
        const auto one = bytes.subspan(list_head_bytes + index * subnet_entry_bytes);
        const auto family = static_cast<net::ip_family>(one.front());
        if (family != net::ip_family::v4 && family != net::ip_family::v6) {
            continue;
        }
        subnet_entry entry{net::address_at(one, entry_address_at, family),
                           load<std::uint8_t>(one, entry_prefix_at)};
        std::ranges::transform(one.subspan(entry_mac_at, entry.mac.size()), entry.mac.begin(),
                               [](std::byte each) { return std::to_integer<std::uint8_t>(each); });
        if (entry.is_valid()) {
            list.entries.push_back(entry);
        }
    }
    return list;
}

}  // namespace diskhb::traffic
