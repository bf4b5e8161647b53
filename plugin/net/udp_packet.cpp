// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/udp_packet.hpp"

#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/udp.h>

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/assert.hpp"

namespace diskhb::net {

void put_word(std::span<std::byte> bytes, std::size_t offset, std::size_t word) noexcept {
    bytes[offset] = static_cast<std::byte>(word >> 8);
    bytes[offset + 1] = static_cast<std::byte>(word);
}

std::uint16_t word_at(std::span<const std::byte> bytes, std::size_t offset) noexcept {
    return static_cast<std::uint16_t>(std::to_integer<unsigned>(bytes[offset]) << 8 |
                                      std::to_integer<unsigned>(bytes[offset + 1]));
}

namespace {

void put_words(std::span<std::byte> bytes, std::initializer_list<std::size_t> words) {
    for (std::size_t index = 0; index < words.size(); ++index) {
        put_word(bytes, 2 * index, words.begin()[index]);
    }
}

// In both families, the header ends with the two addresses.
constexpr std::size_t header_bytes_of(ip_family family) {
    return family == ip_family::v4 ? sizeof(iphdr) : udp_head_bytes_most - sizeof(udphdr);
}

}  // namespace

// The sum does not depend on the byte order, or on the size of its words (RFC 1071, section 2).
std::uint16_t internet_checksum(std::span<const std::byte> bytes) noexcept {
    std::uint64_t sum = 0;
    std::uint32_t word = 0;
    for (; bytes.size() >= sizeof word; bytes = bytes.subspan(sizeof word)) {
        std::memcpy(&word, bytes.data(), sizeof word);
        sum += word;
    }
    std::array<std::byte, sizeof word> rest{};
    std::ranges::copy(bytes, rest.begin());
    sum += std::bit_cast<std::uint32_t>(rest);
    while (sum >> 16 != 0) {
        sum = (sum & 0xffff) + (sum >> 16);
    }
    return ntohs(static_cast<std::uint16_t>(~sum));
}

std::uint16_t transport_checksum(std::span<const std::byte> addresses, std::uint8_t protocol,
                                 std::span<const std::byte> bytes) noexcept {
    std::array<std::byte, 8> parts{};
    put_words(parts, {0xffffU - internet_checksum(addresses), 0xffffU - internet_checksum(bytes),
                      protocol, bytes.size()});
    const std::uint16_t sum = internet_checksum(parts);
    return sum == 0 && protocol == IPPROTO_UDP ? 0xffff : sum;  // 0 means "none"
}

std::span<const std::byte> write_udp_packet(std::span<std::byte> buffer, const udp_head& head,
                                            std::span<const std::byte> payload) noexcept {
    DISKHB_ASSERT(head.source.family == head.destination.family);
    const std::size_t udp_at = header_bytes_of(head.source.family);
    const std::size_t udp_bytes = sizeof(udphdr) + payload.size();
    if (udp_at + udp_bytes > std::min<std::size_t>(buffer.size(), IP_MAXPACKET)) {
        return {};
    }
    const auto packet = buffer.first(udp_at + udp_bytes);
    const auto udp = packet.subspan(udp_at);
    const std::size_t size = head.source.size_bytes();
    std::memcpy(&packet[udp_at - 2 * size], head.source.bytes.data(), size);
    std::memcpy(&packet[udp_at - size], head.destination.bytes.data(), size);
    put_words(udp, {head.source_port, head.destination_port, udp_bytes, 0});
    std::ranges::copy(payload, udp.begin() + sizeof(udphdr));
    put_word(udp, offsetof(udphdr, check),
             transport_checksum(packet.subspan(udp_at - 2 * size, 2 * size), IPPROTO_UDP, udp));

    const std::size_t hops = head.hop_limit;
    if (head.source.family == ip_family::v6) {
        put_words(packet, {0x6000, 0, udp_bytes, IPPROTO_UDP << 8 | hops});
    } else {
        put_words(packet, {0x4500, packet.size(), 0, IP_DF, hops << 8 | IPPROTO_UDP, 0});
        put_word(packet, offsetof(iphdr, check), internet_checksum(packet.first(udp_at)));
    }
    return packet;
}

std::optional<udp_view> parse_udp_start(std::span<const std::byte> bytes) noexcept {
    const bool is_v4 = !bytes.empty() && bytes[0] == std::byte{0x45};
    const ip_family family = is_v4 ? ip_family::v4 : ip_family::v6;
    const std::size_t udp_at = header_bytes_of(family);
    if (bytes.size() < udp_at + sizeof(udphdr) || bytes[is_v4 ? 9 : 6] != std::byte{IPPROTO_UDP} ||
        (is_v4 ? (word_at(bytes, 6) & (IP_MF | IP_OFFMASK)) != 0 : word_at(bytes, 0) >> 12 != 6)) {
        return std::nullopt;
    }
    const std::size_t udp_bytes = word_at(bytes, udp_at + offsetof(udphdr, len));
    if (udp_bytes < sizeof(udphdr) || udp_at + udp_bytes < bytes.size()) {
        return std::nullopt;
    }
    const std::size_t size = is_v4 ? sizeof(in_addr) : sizeof(in6_addr);
    return udp_view{
        {address_at(bytes, udp_at - 2 * size, family), address_at(bytes, udp_at - size, family),
         word_at(bytes, udp_at), word_at(bytes, udp_at + 2),
         std::to_integer<std::uint8_t>(bytes[is_v4 ? 8 : 7])},
        static_cast<std::uint8_t>(word_at(bytes, 0) >> (is_v4 ? 0 : 4)),
        static_cast<std::uint16_t>(udp_bytes - sizeof(udphdr)),
        bytes.subspan(udp_at + sizeof(udphdr))};
}

bool has_bad_checksum(std::span<const std::byte> bytes) noexcept {
    const auto view = parse_udp_start(bytes);
    if (!view || view->payload.size() != view->payload_bytes) {
        return false;
    }
    const std::size_t udp_at = header_bytes_of(view->head.source.family);
    const std::size_t addresses = 2 * view->head.source.size_bytes();
    const auto udp = bytes.subspan(udp_at);
    constexpr std::size_t ones = 0xffff;
    const std::size_t pseudo = ones -
                               internet_checksum(bytes.subspan(udp_at - addresses, addresses)) +
                               IPPROTO_UDP + udp.size();
    const std::size_t field = word_at(udp, offsetof(udphdr, check));
    // Between guests of one host, nobody completes the checksum.
    return field != 0 && field % ones != pseudo % ones &&
           internet_checksum(udp) % ones != pseudo % ones;
}

std::vector<std::byte> make_udp_packet(const ip_address& source, const ip_address& destination,
                                       std::uint16_t port, std::span<const std::byte> payload) {
    std::vector<std::byte> packet(udp_head_bytes_most + payload.size());
    packet.resize(
        write_udp_packet(packet, {source, destination, injected_source_port, port}, payload)
            .size());
    DISKHB_ASSERT(!packet.empty());
    return packet;
}

}  // namespace diskhb::net
