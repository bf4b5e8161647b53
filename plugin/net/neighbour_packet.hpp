// SPDX-License-Identifier: BSD-3-Clause
// ARP (RFC 826) and neighbour discovery (RFC 4861) on Ethernet, without the headers of Ethernet and
// IPv6. Pure functions; thread-safe.
#pragma once

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

struct station {
    ip_address address;
    mac_address mac{};
    bool operator==(const station&) const = default;
};

// For IPv6, the kernel adds the checksum.
std::vector<std::byte> neighbour_question(const station& asker, const ip_address& target);
// Who has answered; nullopt for any other packet.
std::optional<station> parse_neighbour_answer(ip_family family,
                                              std::span<const std::byte> bytes) noexcept;

}  // namespace diskhb::net
