// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/udp_packet.hpp"

#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/udp.h>

#include "base/assert.hpp"

namespace diskhb::net {

namespace {

void put_word(std::span<std::byte> bytes, std::size_t offset, std::size_t word) {
    bytes[offset] = static_cast<std::byte>(word >> 8);
    bytes[offset + 1] = static_cast<std::byte>(word);
}

// The words in network byte order, followed by the two addresses.
std::vector<std::byte> make_header(std::initializer_list<std::size_t> words,
                                   const ip_address& source, const ip_address& destination) {
    std::vector<std::byte> bytes(2 * words.size());
    for (std::size_t index = 0; index < words.size(); ++index) {
        put_word(bytes, 2 * index, words.begin()[index]);
    }
    for (const auto* address : {&source, &destination}) {
        const auto used = std::as_bytes(std::span(address->bytes).first(address->size_bytes()));
        bytes.insert(bytes.end(), used.begin(), used.end());
    }
    return bytes;
}

std::vector<std::byte> make_ip_header(const ip_address& source, const ip_address& destination,
                                      std::size_t udp_bytes) {
    if (source.family == ip_family::v6) {
        return make_header({0x6000, 0, udp_bytes, IPPROTO_UDP << 8 | IPDEFTTL}, source,
                           destination);
    }
    auto header =
        make_header({0x4500, sizeof(iphdr) + udp_bytes, 0, IP_DF, IPDEFTTL << 8 | IPPROTO_UDP, 0},
                    source, destination);
    put_word(header, offsetof(iphdr, check), internet_checksum(header));
    return header;
}

}  // namespace

std::uint16_t internet_checksum(std::span<const std::byte> bytes) noexcept {
    std::uint32_t sum = 0;
    for (std::size_t index = 0; index < bytes.size(); ++index) {
        sum += std::to_integer<std::uint32_t>(bytes[index]) << (index % 2 == 0 ? 8 : 0);
    }
    sum = (sum & 0xffff) + (sum >> 16);
    return static_cast<std::uint16_t>(~(sum + (sum >> 16)));
}

std::vector<std::byte> make_udp_packet(const ip_address& source, const ip_address& destination,
                                       std::uint16_t port, std::span<const std::byte> payload) {
    DISKHB_ASSERT(source.family == destination.family);
    const auto udp_bytes = sizeof(udphdr) + payload.size();
    // The order of the words does not matter to the checksum, so this pseudo-header suits both
    // families.
    auto summed = make_header({IPPROTO_UDP, udp_bytes}, source, destination);
    const auto udp_at = summed.size();
    summed.resize(udp_at + sizeof(udphdr));
    summed.insert(summed.end(), payload.begin(), payload.end());
    const auto udp = std::span(summed).subspan(udp_at);
    put_word(udp, offsetof(udphdr, source), injected_source_port);
    put_word(udp, offsetof(udphdr, dest), port);
    put_word(udp, offsetof(udphdr, len), udp_bytes);
    const auto checksum = internet_checksum(summed);
    put_word(udp, offsetof(udphdr, check), checksum == 0 ? 0xffff : checksum);  // 0 means "none"

    auto packet = make_ip_header(source, destination, udp_bytes);
    packet.insert(packet.end(), udp.begin(), udp.end());
    DISKHB_ASSERT(packet.size() <= IP_MAXPACKET);
    return packet;
}

}  // namespace diskhb::net
