// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/neighbour_packet.hpp"

#include <net/ethernet.h>
#include <netinet/in.h>

#include "base/bytes.hpp"
#include "plugin/net/offload.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/net/udp_packet.hpp"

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
// Each of our messages has 32 bytes. No router has passed one with this hop limit.
constexpr std::array<std::uint8_t, 8> discovery_header{0x60, 0, 0, 0, 0, 32, IPPROTO_ICMPV6, 255};
constexpr std::size_t ether_type_at = offsetof(ether_header, ether_type);

bool begins_with(std::span<const std::byte> bytes, std::span<const std::uint8_t> start) noexcept {
    return bytes.size() >= start.size() &&
           std::ranges::equal(bytes.first(start.size()), std::as_bytes(start));
}

std::vector<std::byte> in_a_row(std::initializer_list<std::span<const std::uint8_t>> fields) {
    std::vector<std::byte> bytes;
    for (const auto field : fields) {
        std::ranges::copy(std::as_bytes(field), std::back_inserter(bytes));
    }
    return bytes;
}

std::vector<std::byte> arp_frame(const neighbour_message& message, const mac_address& port) {
    const station& speaker = message.speaker;
    auto frame = neighbour_question(speaker, message.asks_for.value_or(speaker.address));
    mac_address to{0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    if (message.answers) {
        to = message.answers->mac;
        frame = in_a_row({arp_reply, speaker.mac, std::span(speaker.address.bytes).first(4), to,
                          std::span(message.answers->address.bytes).first(4)});
    }
    auto header = ethernet_header(to, port, ip_family::v4);
    put_word(header, ether_type_at, ETH_P_ARP);
    frame.insert(frame.begin(), header.begin(), header.end());
    return frame;
}

std::vector<std::byte> discovery_frame(const neighbour_message& message, const mac_address& port) {
    constexpr std::uint8_t overrides = 0x20;
    constexpr std::uint8_t solicited_and_overrides = 0x60;
    const station& speaker = message.speaker;
    const std::array<std::uint8_t, 8> head{advertisement[0], 0, 0, 0,
                                           message.answers ? solicited_and_overrides : overrides};
    auto body = in_a_row({head, speaker.address.bytes, target_mac_option, speaker.mac});
    ip_address group{ip_family::v6, {0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
    if (message.asks_for) {
        body = neighbour_question(speaker, *message.asks_for);
        group = solicited_group(*message.asks_for);
    }
    const auto& end = group.bytes;
    const station to =
        message.answers.value_or(station{group, {0x33, 0x33, end[12], end[13], end[14], end[15]}});
    auto frame = in_a_row({discovery_header, speaker.address.bytes, to.address.bytes});
    put_word(body, 2, transport_checksum(std::span(frame).last(32), IPPROTO_ICMPV6, body));
    const auto header = ethernet_header(to.mac, port, ip_family::v6);
    frame.insert(frame.begin(), header.begin(), header.end());
    frame.append_range(body);
    return frame;
}

std::optional<neighbour_message> parse_discovery(std::span<const std::byte> frame) noexcept {
    const auto bytes = packet_in(frame);
    const auto packet = parse_ip_packet(bytes);
    if (!packet || packet->source.family != ip_family::v6 || packet->payload.size() < options_at ||
        !begins_with(bytes.subspan(6), std::span(discovery_header).last(2))) {
        return std::nullopt;
    }
    const ip_address target = address_at(packet->payload, 8, ip_family::v6);
    const mac_address from = mac_at(frame, ETH_ALEN);
    if (begins_with(packet->payload, std::span(solicitation).first(2))) {
        return neighbour_message{{packet->source, from}, target};
    }
    if (!begins_with(packet->payload, advertisement)) {
        return std::nullopt;
    }
    return neighbour_message{
        parse_neighbour_answer(ip_family::v6, packet->payload).value_or(station{target, from})};
}

}  // namespace

mac_address mac_at(std::span<const std::byte> bytes, std::size_t offset) noexcept {
    mac_address mac{};
    for (std::uint8_t& each : mac) {
        each = load<std::uint8_t>(bytes, offset++);
    }
    return mac;
}

std::array<std::byte, 14> ethernet_header(const mac_address& to, const mac_address& from,
                                          ip_family family) noexcept {
    std::array<std::byte, ETH_HLEN> header{};
    store_bytes(header, 0, std::as_bytes(std::span(to)));
    store_bytes(header, ETH_ALEN, std::as_bytes(std::span(from)));
    put_word(header, ether_type_at, family == ip_family::v4 ? ETH_P_IP : ETH_P_IPV6);
    return header;
}

ip_address solicited_group(const ip_address& address) noexcept {
    const auto& end = address.bytes;
    return {ip_family::v6,
            {0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, end[13], end[14], end[15]}};
}

std::vector<std::byte> frame_of(const neighbour_message& message, const mac_address& port) {
    return message.speaker.address.family == ip_family::v4 ? arp_frame(message, port)
                                                           : discovery_frame(message, port);
}

std::optional<neighbour_message> parse_neighbour_frame(std::span<const std::byte> frame) noexcept {
    if (frame.size() < ETH_HLEN + arp_bytes || word_at(frame, ether_type_at) != ETH_P_ARP) {
        return parse_discovery(frame);
    }
    const auto arp = frame.subspan(ETH_HLEN);
    if (!begins_with(arp, arp_request) && !begins_with(arp, arp_reply)) {
        return std::nullopt;
    }
    neighbour_message message{{address_at(arp, 14, ip_family::v4), mac_at(arp, 8)}};
    const ip_address target = address_at(arp, 24, ip_family::v4);
    if (begins_with(arp, arp_request) && target != message.speaker.address) {
        message.asks_for = target;
    }
    return message;
}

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
