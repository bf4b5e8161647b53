// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/offload.hpp"

#include <net/ethernet.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>

#include <cstring>

#include "base/bytes.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/net/udp_packet.hpp"

namespace diskhb::net {
namespace {

constexpr std::uint8_t merged_tcp_v4 = 1;     // VIRTIO_NET_HDR_GSO_TCPV4
constexpr std::uint8_t merged_tcp_v6 = 4;     // VIRTIO_NET_HDR_GSO_TCPV6
constexpr std::uint8_t merged_datagrams = 5;  // VIRTIO_NET_HDR_GSO_UDP_L4
// One packet must not become thousands in the kernel.
constexpr std::uint16_t segment_bytes_least = 256;
constexpr std::size_t tcp_flags_at = 13;
constexpr std::byte window_reduced{0x80};

struct segment {
    std::size_t number = 0;
    std::size_t offset = 0;  // of its data
    bool is_last = false;
};

// Returns the two addresses.
std::span<const std::byte> renew_ip_header(ip_family family, std::span<std::byte> header,
                                           std::size_t packet_bytes, std::size_t number) {
    if (family == ip_family::v6) {
        put_word(header, 4, packet_bytes - header.size());
        return header.last(2 * sizeof(in6_addr));
    }
    put_word(header, offsetof(iphdr, tot_len), packet_bytes);
    put_word(header, offsetof(iphdr, id), word_at(header, offsetof(iphdr, id)) + number);
    put_word(header, offsetof(iphdr, check), 0);
    put_word(header, offsetof(iphdr, check), internet_checksum(header));
    return header.subspan(offsetof(iphdr, saddr), 2 * sizeof(in_addr));
}

void renew_tcp_header(std::span<std::byte> tcp, const segment& part) {
    const std::size_t sequence =
        (std::size_t{word_at(tcp, 4)} << 16) + word_at(tcp, 6) + part.offset;
    put_word(tcp, 4, sequence >> 16);
    put_word(tcp, 6, sequence);
    if (!part.is_last) {
        tcp[tcp_flags_at] &= ~std::byte{TH_FIN | TH_PUSH};
    }
    if (part.number != 0) {
        tcp[tcp_flags_at] &= ~window_reduced;
    }
}

// 0 if the packet is not what the offloads say.
std::size_t transport_header_bytes(const offload_header& offloads, const ip_packet& packet) {
    std::size_t bytes = 0;
    if (offloads.merge_type == merged_datagrams) {
        bytes = packet.protocol == IPPROTO_UDP ? sizeof(udphdr) : 0;
    } else if (packet.protocol == IPPROTO_TCP && packet.payload.size() >= sizeof(tcphdr)) {
        bytes = std::max(sizeof(tcphdr), 4 * std::to_integer<std::size_t>(packet.payload[12] >> 4));
    }
    return bytes < packet.payload.size() && offloads.segment_bytes != 0 ? bytes : 0;
}

bool finish_checksum(const offload_header& offloads, std::span<std::byte> packet) {
    if ((offloads.flags & offload_header::needs_checksum) == 0) {
        return true;
    }
    const std::size_t start = offloads.checksum_start;
    if (start < ETH_HLEN || start - ETH_HLEN + offloads.checksum_offset + 2 > packet.size()) {
        return false;
    }
    const auto summed = packet.subspan(start - ETH_HLEN);
    const std::uint16_t sum = internet_checksum(summed);
    put_word(summed, offloads.checksum_offset, sum == 0 ? 0xffff : sum);
    return true;
}

}  // namespace

offloaded_packet packet_from_tun(std::span<const std::byte> bytes) noexcept {
    offloaded_packet packet{};
    if (bytes.size() > sizeof packet.offloads) {
        std::memcpy(&packet.offloads, bytes.data(), sizeof packet.offloads);
        packet.offloads.checksum_start += ETH_HLEN;
        packet.bytes = bytes.subspan(sizeof packet.offloads);
    }
    return packet;
}

std::uint16_t segment_bytes_of(const offloaded_packet& packet) noexcept {
    const offload_header& given = packet.offloads;
    if (given.merge_type == 0 || (given.flags & offload_header::needs_checksum) == 0) {
        return 0;
    }
    const auto restored = offloads_for(packet.bytes, given.segment_bytes, ETH_HLEN);
    const bool is_same = restored && restored->merge_type == given.merge_type &&
                         restored->checksum_start == given.checksum_start &&
                         restored->checksum_offset == given.checksum_offset;
    return is_same ? given.segment_bytes : 0;
}

std::optional<offload_header> offloads_for(std::span<const std::byte> packet,
                                           std::uint16_t segment_bytes,
                                           std::size_t link_bytes) noexcept {
    if (segment_bytes == 0) {
        return offload_header{};
    }
    const auto parsed = parse_ip_packet(packet);
    if (!parsed || parsed->is_fragment || segment_bytes < segment_bytes_least) {
        return std::nullopt;
    }
    offload_header made{offload_header::needs_checksum,
                        parsed->source.family == ip_family::v4 ? merged_tcp_v4 : merged_tcp_v6};
    made.segment_bytes = segment_bytes;
    const std::size_t tcp_at = link_bytes + packet.size() - parsed->payload.size();
    const std::size_t tcp_bytes = transport_header_bytes(made, *parsed);
    made.header_bytes = static_cast<std::uint16_t>(tcp_at + tcp_bytes);
    made.checksum_start = static_cast<std::uint16_t>(tcp_at);
    made.checksum_offset = offsetof(tcphdr, check);
    return tcp_bytes != 0 ? std::optional(made) : std::nullopt;
}

void undo_offloads(const offload_header& offloads, std::span<const std::byte> packet,
                   std::span<std::byte> buffer, const std::function<void(std::size_t)>& take) {
    const auto parsed = parse_ip_packet(packet);
    if (!parsed || packet.size() > buffer.size()) {
        return;
    }
    if (offloads.merge_type == 0) {
        store_bytes(buffer, 0, packet);
        if (finish_checksum(offloads, buffer.first(packet.size()))) {
            take(packet.size());
        }
        return;
    }
    const std::size_t transport_at = packet.size() - parsed->payload.size();
    const std::size_t data_at = transport_at + transport_header_bytes(offloads, *parsed);
    for (segment part; data_at != transport_at && !part.is_last; ++part.number) {
        part.offset = part.number * offloads.segment_bytes;
        const auto rest = packet.subspan(data_at + part.offset);
        part.is_last = rest.size() <= offloads.segment_bytes;
        const auto data = part.is_last ? rest : rest.first(offloads.segment_bytes);
        const auto made = buffer.first(data_at + data.size());
        store_bytes(made, 0, packet.first(data_at));
        store_bytes(made, data_at, data);
        const auto addresses = renew_ip_header(parsed->source.family, made.first(transport_at),
                                               made.size(), part.number);
        const auto transport = made.subspan(transport_at);
        std::size_t checksum_at = offsetof(udphdr, check);
        if (parsed->protocol == IPPROTO_TCP) {
            renew_tcp_header(transport, part);
            checksum_at = offsetof(tcphdr, check);
        } else {
            put_word(transport, offsetof(udphdr, len), transport.size());
        }
        put_word(transport, checksum_at, 0);
        put_word(transport, checksum_at,
                 transport_checksum(addresses, parsed->protocol, transport));
        take(made.size());
    }
}

std::span<const std::byte> packet_in(std::span<const std::byte> frame) noexcept {
    if (frame.size() < ETH_HLEN + sizeof(iphdr)) {
        return {};
    }
    const auto rest = frame.subspan(ETH_HLEN);
    const auto type = word_at(frame, offsetof(ether_header, ether_type));
    std::size_t bytes = 0;
    if (type == ETH_P_IP && rest[0] >> 4 == std::byte{4}) {
        bytes = word_at(rest, offsetof(iphdr, tot_len));
    } else if (type == ETH_P_IPV6 && rest[0] >> 4 == std::byte{6}) {
        bytes = sizeof(ip6_hdr) + word_at(rest, 4);
    }
    return rest.first(bytes <= rest.size() ? bytes : 0);
}

}  // namespace diskhb::net
