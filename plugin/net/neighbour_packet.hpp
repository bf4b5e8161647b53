// SPDX-License-Identifier: BSD-3-Clause
// ARP (RFC 826) and neighbour discovery (RFC 4861) on Ethernet. Pure functions; thread-safe.
#pragma once

#include "plugin/net/netlink.hpp"

namespace diskhb::net {

struct station {
    ip_address address;
    mac_address mac{};
    bool operator==(const station&) const = default;
};

// The caller has checked the size.
mac_address mac_at(std::span<const std::byte> bytes, std::size_t offset) noexcept;
std::array<std::byte, 14> ethernet_header(const mac_address& to, const mac_address& from,
                                          ip_family family) noexcept;
// The multicast group in which an IPv6 address is asked for.
ip_address solicited_group(const ip_address& address) noexcept;

// These two are without the headers of Ethernet and IPv6, and the kernel adds the checksum.
std::vector<std::byte> neighbour_question(const station& asker, const ip_address& target);
// Who has answered; nullopt for any other packet.
std::optional<station> parse_neighbour_answer(ip_family family,
                                              std::span<const std::byte> bytes) noexcept;

// A question, an answer or an announcement. A probe for duplicates has no address in `speaker`.
struct neighbour_message {
    station speaker;
    std::optional<ip_address> asks_for{};
    std::optional<station> answers{};  // whom; not set in a message that was received
    bool operator==(const neighbour_message&) const = default;
};
std::optional<neighbour_message> parse_neighbour_frame(std::span<const std::byte> frame) noexcept;
// `port` sends it, also if another is the speaker.
std::vector<std::byte> frame_of(const neighbour_message& message, const mac_address& port);

}  // namespace diskhb::net
