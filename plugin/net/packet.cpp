// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/packet.hpp"

#include <algorithm>
#include <utility>

#include "plugin/net/udp_packet.hpp"

namespace diskhb::net {

namespace {

// Header sizes and protocol numbers from RFC 791, RFC 8200 and RFC 768.
constexpr std::size_t ipv4_header_bytes_min = 20;
constexpr std::size_t ipv6_header_bytes = 40;
constexpr std::size_t ipv6_fragment_header_bytes = 8;
constexpr std::size_t udp_header_bytes = 8;
constexpr std::uint8_t protocol_icmp = 1;
constexpr std::uint8_t protocol_udp = 17;
constexpr std::uint8_t protocol_ipv6_fragment = 44;
constexpr std::uint8_t protocol_icmpv6 = 58;

// A knet packet begins with a version byte and a type byte (libknet/onwire.h in kronosnet 1.25).
// Bit 7 of the type marks knet's own packets.
constexpr std::uint8_t knet_header_version = 1;
constexpr std::uint8_t knet_type_ping = 0x81;
constexpr std::uint8_t knet_type_pmtud = 0x83;
constexpr std::uint8_t knet_type_pmtud_reply = 0x84;
// KNET_HEADER_PING_SIZE and KNET_HEADER_PMTUD_SIZE in the same file.
constexpr std::size_t knet_ping_bytes = 26;
constexpr std::size_t knet_pmtud_reply_bytes = 9;
// With knet's header, a token has less than 80 bytes, and a CPG message more than 200. A token that
// asks for several retransmits counts as a message.
constexpr std::size_t token_bytes_max = 111;
constexpr std::size_t fragment_bytes_least = 400;  // see calc_min_mtu() in libknet/onwire.c
constexpr std::size_t cipher_block_bytes = 16;

std::uint8_t byte_at(std::span<const std::byte> bytes, std::size_t offset) noexcept {
    return std::to_integer<std::uint8_t>(bytes[offset]);
}

std::optional<ip_packet> parse_ipv4(std::span<const std::byte> bytes) noexcept {
    if (bytes.size() < ipv4_header_bytes_min) {
        return std::nullopt;
    }
    const auto header_bytes = std::size_t{byte_at(bytes, 0)} % 16 * 4;
    if (header_bytes < ipv4_header_bytes_min || header_bytes > bytes.size() ||
        word_at(bytes, 2) != bytes.size()) {
        return std::nullopt;
    }
    constexpr std::uint16_t more_fragments_and_offset = 0x3fff;
    ip_packet packet;
    packet.source = address_at(bytes, 12, ip_family::v4);
    packet.destination = address_at(bytes, 16, ip_family::v4);
    packet.protocol = byte_at(bytes, 9);
    packet.is_fragment = (word_at(bytes, 6) & more_fragments_and_offset) != 0;
    packet.payload = bytes.subspan(header_bytes);
    return packet;
}

std::optional<ip_packet> parse_ipv6(std::span<const std::byte> bytes) noexcept {
    if (bytes.size() < ipv6_header_bytes ||
        std::size_t{word_at(bytes, 4)} + ipv6_header_bytes != bytes.size()) {
        return std::nullopt;
    }
    ip_packet packet;
    packet.source = address_at(bytes, 8, ip_family::v6);
    packet.destination = address_at(bytes, 24, ip_family::v6);
    packet.protocol = byte_at(bytes, 6);
    packet.payload = bytes.subspan(ipv6_header_bytes);
    return packet;
}

bool is_knet_control(std::span<const std::byte> udp_payload) noexcept {
    if (udp_payload.size() < 2 || byte_at(udp_payload, 0) != knet_header_version) {
        return false;
    }
    const auto type = byte_at(udp_payload, 1);
    return type >= knet_type_ping && type <= knet_type_pmtud_reply;
}

// The size of a knet packet after encryption: padded to the next block, plus one block of salt,
// plus the signature (calc_data_outlen() in libknet/onwire.c).
std::size_t encrypted_bytes(std::size_t plain_bytes, const knet_traits& knet) noexcept {
    const std::size_t padded_bytes = (plain_bytes / cipher_block_bytes + 2) * cipher_block_bytes;
    return (knet.has_cipher ? padded_bytes : plain_bytes) + knet.hash_bytes;
}

// A cipher in counter mode has the salt, but no padding.
bool has_encrypted_size(std::size_t size, std::size_t plain_bytes,
                        const knet_traits& knet) noexcept {
    return size == encrypted_bytes(plain_bytes, knet) ||
           (knet.has_cipher && size == plain_bytes + cipher_block_bytes + knet.hash_bytes);
}

bool has_keepalive_size(std::size_t size, const knet_traits& knet) noexcept {
    return has_encrypted_size(size, knet_ping_bytes, knet) ||
           has_encrypted_size(size, knet_pmtud_reply_bytes, knet);
}

// knet cuts messages by the lowest MTU of all links, and by its least one after a node has joined.
bool may_be_full(std::size_t size, std::uint32_t data_mtu) noexcept {
    constexpr std::size_t least_mtu_bytes = 576;
    return size >= fragment_bytes_least &&
           (size <= least_mtu_bytes || size >= std::min(data_mtu, mtu_bytes_min));
}

bool is_icmp(const ip_packet& packet) noexcept {
    return packet.protocol ==
           (packet.source.family == ip_family::v4 ? protocol_icmp : protocol_icmpv6);
}

// Type and code are from RFC 792 and RFC 4443.
bool is_port_unreachable(const ip_packet& packet) noexcept {
    const std::uint16_t type_and_code = packet.source.family == ip_family::v4 ? 0x0303 : 0x0104;
    return packet.payload.size() >= 2 && word_at(packet.payload, 0) == type_and_code;
}

}  // namespace

address_table::address_table(const ip_address& own, std::vector<entry> peers)
    : own_(own), by_address_(std::move(peers)), by_node_(by_address_) {
    std::ranges::sort(by_address_, {}, &entry::address);
    std::ranges::sort(by_node_, {}, &entry::node_id);
}

std::uint32_t address_table::node_of(const ip_address& address) const noexcept {
    const auto found = std::ranges::lower_bound(by_address_, address, {}, &entry::address);
    return found != by_address_.end() && found->address == address ? found->node_id : 0;
}

const ip_address* address_table::address_of(std::uint32_t node_id) const noexcept {
    const auto found = std::ranges::lower_bound(by_node_, node_id, {}, &entry::node_id);
    return found != by_node_.end() && found->node_id == node_id ? &found->address : nullptr;
}

std::optional<ip_packet> parse_ip_packet(std::span<const std::byte> bytes) noexcept {
    if (bytes.empty()) {
        return std::nullopt;
    }
    switch (byte_at(bytes, 0) >> 4) {
        case 4:
            return parse_ipv4(bytes);
        case 6:
            return parse_ipv6(bytes);
        default:
            return std::nullopt;
    }
}

std::optional<transport_header> parse_transport(std::span<const std::byte> bytes,
                                                const ip_packet& packet) noexcept {
    transport_header header{packet.protocol, std::nullopt};
    auto payload = packet.payload;
    bool is_first = true;
    if (packet.source.family == ip_family::v4) {
        is_first = (word_at(bytes, 6) & 0x1fff) == 0;
    } else if (packet.protocol == protocol_ipv6_fragment) {
        if (payload.size() < ipv6_fragment_header_bytes) {
            return std::nullopt;
        }
        header.protocol = byte_at(payload, 0);
        is_first = word_at(payload, 2) >> 3 == 0;
        payload = payload.subspan(ipv6_fragment_header_bytes);
    }
    if (is_first) {
        header.bytes = payload;
    }
    if (header.protocol == protocol_udp && is_first) {
        if (payload.size() < udp_header_bytes) {
            return std::nullopt;
        }
        header.udp_destination_port = word_at(payload, 2);
    }
    return header;
}

std::size_t ping_bytes_most(const knet_traits& knet) noexcept {
    return encrypted_bytes(knet_ping_bytes, knet);
}

packet_type classify(const ip_packet& packet, const knet_traits& knet) noexcept {
    if (is_icmp(packet)) {
        return packet_type::control;
    }
    if (packet.protocol != protocol_udp || packet.is_fragment ||
        packet.payload.size() < udp_header_bytes) {
        return packet_type::bulk;
    }
    // Corosync uses the same port number at both ends of a link.
    if (word_at(packet.payload, 0) != knet.port || word_at(packet.payload, 2) != knet.port) {
        return packet_type::bulk;
    }
    const bool control =
        !knet.encrypted && is_knet_control(packet.payload.subspan(udp_header_bytes));
    return control ? packet_type::control : packet_type::cluster;
}

datagram_role role_of(std::span<const std::byte> bytes, const knet_traits& knet) noexcept {
    const auto packet = parse_ip_packet(bytes);
    if (!packet) {
        return datagram_role::other;
    }
    if (is_icmp(*packet)) {
        return is_port_unreachable(*packet) ? datagram_role::keepalive : datagram_role::other;
    }
    if (const auto type = classify(*packet, knet); type != packet_type::cluster) {
        if (type == packet_type::control) {
            return datagram_role::keepalive;
        }
        // More follows a full packet of a stream, and longer batches cost less time per byte.
        return bytes.size() == knet.mtu_bytes ? datagram_role::leading : datagram_role::other;
    }
    const std::size_t size = packet->payload.size() - udp_header_bytes;
    if (knet.encrypted && has_keepalive_size(size, knet)) {
        return datagram_role::keepalive;
    }
    // knet often finds the MTU by bisection from above, so its probes are larger than half of it.
    // Large messages look the same, but the token that follows them does not.
    if (knet.encrypted && bytes.size() > knet.mtu_bytes / 2) {
        return datagram_role::keepalive_or_leading;
    }
    return size <= encrypted_bytes(token_bytes_max, knet) ? datagram_role::filler
                                                          : datagram_role::leading;
}

knet_kind kind_of(std::span<const std::byte> payload, const knet_traits& knet,
                  std::uint32_t data_mtu, std::size_t previous_bytes) noexcept {
    if (!knet.has_cipher) {
        return !is_knet_control(payload)                ? knet_kind::data
               : byte_at(payload, 1) == knet_type_pmtud ? knet_kind::mtu_probe
                                                        : knet_kind::ping;
    }
    if (data_mtu != 0 && payload.size() > encrypted_bytes(data_mtu + knet_ping_bytes, knet)) {
        return knet_kind::mtu_probe;
    }
    // The last fragment of a message can have any size, but follows a full one.
    return has_keepalive_size(payload.size(), knet) && !may_be_full(previous_bytes, data_mtu)
               ? knet_kind::ping
               : knet_kind::data;
}

outbound_decision decide_outbound(std::span<const std::byte> bytes, const address_table& addresses,
                                  const knet_traits& knet) noexcept {
    const auto packet = parse_ip_packet(bytes);
    if (!packet) {
        return {outbound_fault::malformed};
    }
    if (packet->destination.is_multicast()) {
        return {outbound_fault::multicast};
    }
    const auto node_id = addresses.node_of(packet->destination);
    if (node_id == 0) {
        return {outbound_fault::unknown_destination};
    }
    if (packet->source != addresses.own()) {
        return {outbound_fault::foreign_source};
    }
    return {outbound_fault::none, node_id, classify(*packet, knet)};
}

inbound_fault decide_inbound(std::uint32_t from, std::span<const std::byte> bytes,
                             const address_table& addresses) noexcept {
    const auto packet = parse_ip_packet(bytes);
    if (!packet) {
        return inbound_fault::malformed;
    }
    const auto* expected = addresses.address_of(from);
    if (expected == nullptr) {
        return inbound_fault::unknown_node;
    }
    if (packet->source != *expected) {
        return inbound_fault::foreign_source;
    }
    return packet->destination == addresses.own() ? inbound_fault::none
                                                  : inbound_fault::foreign_destination;
}

}  // namespace diskhb::net
