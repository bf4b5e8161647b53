// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/relay_message.hpp"

#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>

#include "base/bytes.hpp"
#include "plugin/net/icmp_echo.hpp"
#include "plugin/net/neighbour_packet.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/traffic/peer_table.hpp"

namespace diskhb::traffic {
namespace {

constexpr std::size_t relay_count_at = 8;
constexpr std::size_t relay_port_at = 9;
constexpr std::size_t relay_address_bytes = 17;

// Of a ping that the cut node sends, or of its reply.
std::uint8_t own_ping_type(relay_kind way, bool is_v4) noexcept {
    if (way == relay_kind::inbound) {
        return is_v4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY;
    }
    return is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST;
}

bool is_relay_probe(relay_kind way, unsigned protocol, std::span<const std::byte> bytes) noexcept {
    return (protocol == IPPROTO_ICMP || protocol == IPPROTO_ICMPV6) &&
           net::has_mark(bytes, net::echo_mark::of_relay) &&
           load<std::uint8_t>(bytes, 0) == own_ping_type(way, protocol == IPPROTO_ICMP);
}

}  // namespace

bool is_relay_proof(relay_kind way, std::span<const std::byte> datagram) noexcept {
    const auto bytes =
        datagram.subspan(way == relay_kind::inbound ? inbound_head_bytes : outbound_head_bytes);
    const auto packet = net::parse_ip_packet(bytes);
    const auto header = packet ? net::parse_transport(bytes, *packet) : std::nullopt;
    return header && is_relay_probe(way, header->protocol, header->bytes);
}

std::optional<relay_kind> relay_kind_of(std::span<const std::byte> bytes) noexcept {
    // No datagram of the relay is as short as the head of a packet.
    if (bytes.size() <= outbound_head_bytes) {
        return std::nullopt;
    }
    const auto kind = static_cast<relay_kind>(bytes.front());
    return kind >= relay_kind::inbound && kind <= relay_kind::offer ? std::optional(kind)
                                                                    : std::nullopt;
}

std::vector<std::byte> encode(const relay_message& message) {
    std::vector bytes{static_cast<std::byte>(message.kind), static_cast<std::byte>(message.offer)};
    std::ranges::copy(std::as_bytes(std::span(message.mac)), std::back_inserter(bytes));
    bytes.push_back(static_cast<std::byte>(message.addresses.size()));
    const auto add = [&](const net::ip_address& each) {
        bytes.push_back(static_cast<std::byte>(each.family));
        std::ranges::copy(std::as_bytes(std::span(each.bytes)), std::back_inserter(bytes));
    };
    add(message.port);
    std::ranges::for_each(message.addresses, add);
    if (message.is_proven) {
        bytes.push_back(*message.is_proven ? std::byte{1} : std::byte{0});
    } else if (message.kind == relay_kind::offer) {
        bytes.push_back(message.has_node_as_client ? std::byte{1} : std::byte{0});
        bytes.resize(bytes.size() + sizeof message.mtu_bytes);
        store(bytes, bytes.size() - sizeof message.mtu_bytes, message.mtu_bytes);
    }
    return bytes;
}

std::optional<relay_message> parse_relay_message(std::span<const std::byte> bytes) {
    const auto kind = relay_kind_of(bytes);
    if (!kind || *kind < relay_kind::request) {
        return std::nullopt;
    }
    const std::size_t count = load<std::uint8_t>(bytes, relay_count_at);
    const std::size_t end = relay_port_at + (count + 1) * relay_address_bytes;
    relay_message message{*kind, {}, static_cast<relay_offer>(bytes[1]), net::mac_at(bytes, 2)};
    if (count > relay_message::addresses_most || bytes.size() < end ||
        message.offer > relay_offer::gateway || message.mac[0] % 2 != 0) {
        return std::nullopt;
    }
    for (std::size_t at = relay_port_at; at < end; at += relay_address_bytes) {
        const auto family = static_cast<net::ip_family>(bytes[at]);
        if (family != net::ip_family::v4 && family != net::ip_family::v6) {
            return std::nullopt;
        }
        message.addresses.push_back(net::address_at(bytes, at + 1, family));
    }
    if (kind == relay_kind::request && bytes.size() > end) {
        message.is_proven = bytes[end] != std::byte{0};
    } else if (bytes.size() > end + sizeof message.mtu_bytes) {
        message.has_node_as_client = bytes[end] != std::byte{0};
        message.mtu_bytes = load<std::uint16_t>(bytes, end + 1);
    }
    message.port = message.addresses.front();
    message.addresses.erase(message.addresses.begin());
    return message;
}

std::optional<net::ip_packet> relay_filter::pass(relay_kind way,
                                                 std::span<const std::byte> bytes) const noexcept {
    const auto packet = net::parse_ip_packet(bytes);
    if (!packet) {
        return std::nullopt;
    }
    const bool is_inbound = way == relay_kind::inbound;
    const net::ip_address& remote = is_inbound ? packet->source : packet->destination;
    const auto header = net::parse_transport(bytes, *packet);
    if (!header || nodes.contains(remote) ||
        !std::ranges::contains(ringd::peer_protocols(remote.family), header->protocol)) {
        return std::nullopt;
    }
    // An IPv6 gateway is often known only by its link-local address.
    if (is_relay_probe(way, header->protocol, header->bytes) && remote.is_link_local()) {
        return packet;
    }
    if (!remote.is_routable_unicast()) {
        return std::nullopt;
    }
    // Without the first fragment, the receiver discards the later ones.
    if (header->bytes.size() < 4) {
        return packet;
    }
    if (header->protocol == IPPROTO_ICMP || header->protocol == IPPROTO_ICMPV6) {
        const bool is_v4 = header->protocol == IPPROTO_ICMP;
        const auto type = load<std::uint8_t>(header->bytes, 0);
        // A ping rule or a heuristic must see that the port is lost.
        const bool is_own_ping = type == own_ping_type(way, is_v4) &&
                                 !is_relay_probe(way, header->protocol, header->bytes);
        const bool concerns_one_link = !is_v4 && type > ICMP6_ECHO_REPLY;
        return is_own_ping || concerns_one_link ? std::nullopt : packet;
    }
    return remote_ports.contains(net::word_at(header->bytes, is_inbound ? 0 : 2)) ? std::nullopt
                                                                                  : packet;
}

}  // namespace diskhb::traffic
