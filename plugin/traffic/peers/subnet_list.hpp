// SPDX-License-Identifier: BSD-3-Clause
// The daemon message in which a node names its own address in each of its subnets. Pure
// functions.
//
// "dhs1" (4), flags (1), the number of entries (1). Each entry: the IP version (1), the length of
// the prefix (1), the MAC address or zeros (6), the address (16). Further bytes are ignored.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "plugin/net/netlink.hpp"

namespace diskhb::traffic {

inline constexpr std::size_t subnets_most = 64;

struct subnet_entry {
    net::ip_address address;
    std::uint8_t prefix_bits = 0;
    net::mac_address mac{};

    // Whether other hosts can be in its subnet.
    bool is_valid() const noexcept;
    // REQUIRES: is_valid().
    net::ip_prefix subnet() const noexcept { return net::network_of(address, prefix_bits); }
    bool operator==(const subnet_entry&) const = default;
};

struct subnet_list {
    std::vector<subnet_entry> entries{};
    bool is_incomplete = false;  // the node has more than subnets_most
    bool asks = false;           // for the list of the receiver
    bool operator==(const subnet_list&) const = default;
};

// REQUIRES: at most subnets_most entries.
std::vector<std::byte> encode(const subnet_list& list);
bool is_subnet_list(std::span<const std::byte> bytes) noexcept;
// Returns nullopt unless the bytes are a whole list. Leaves out entries that are not valid.
std::optional<subnet_list> parse_subnet_list(std::span<const std::byte> bytes);

}  // namespace diskhb::traffic
