// SPDX-License-Identifier: BSD-3-Clause
// IP packets, as the tunnels get them from a TUN device or from the volume, and the probes. Node 1
// and node 2 have the addresses that end in 1 and 2, in each network.
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip_icmp.h>

#include <algorithm>

#include "base/bytes.hpp"
#include "plugin/net/floating.hpp"
#include "plugin/net/icmp_echo.hpp"
#include "plugin/net/neighbour_packet.hpp"
#include "plugin/net/offload.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/notes/path_view.hpp"
#include "plugin/sensor/probe_datagram.hpp"
#include "plugin/traffic/merged_datagram.hpp"
#include "plugin/traffic/peers/floating_claims.hpp"
#include "plugin/traffic/peers/subnet_list.hpp"
#include "plugin/traffic/relay/relay_message.hpp"
#include "target.hpp"

namespace diskhb::fuzz {
namespace {

using net::ip_family;

constexpr std::array families = {ip_family::v4, ip_family::v6};
constexpr std::uint16_t knet_port = 5405;
enum network : std::uint8_t { of_ring = 9, of_cluster = 10, outside = 11 };

net::ip_address address(ip_family family, network where, std::uint32_t host) {
    return {family, {10, where, 0, static_cast<std::uint8_t>(host)}};
}

unsigned word_at(input bytes, std::size_t at) {
    return unsigned{load<std::uint8_t>(bytes, at)} << 8U | load<std::uint8_t>(bytes, at + 1);
}

// Tests the packet as it is, and with a correct length field, which few edits keep.
void with_both_lengths(input bytes, void (*test)(input)) {
    test(bytes);
    if (bytes.size() < 20) {
        return;
    }
    const bool is_v6 = load<std::uint8_t>(bytes, 0) >> 4U == 6;
    const std::size_t at = is_v6 ? 4 : 2;
    if (const auto length = bytes.size() - (is_v6 ? 40 : 0); word_at(bytes, at) != length) {
        auto repaired = copy_of(bytes);
        repaired[at] = static_cast<std::byte>(length >> 8U);
        repaired[at + 1] = static_cast<std::byte>(length);
        test(repaired);
    }
}

// A datagram between knet's ports, and the same as TCP, ICMP and a fragment.
void add_packets(std::vector<buffer>& all, const net::ip_address& from, const net::ip_address& to,
                 std::size_t payload_bytes) {
    const bool is_v4 = from.family == ip_family::v4;
    buffer ping(payload_bytes, std::byte{0x81});
    ping.front() = std::byte{1};
    auto packet = net::make_udp_packet(from, to, knet_port, ping);
    const std::size_t udp_at = is_v4 ? 20 : 40;
    store(packet, udp_at, load<std::uint16_t>(packet, udp_at + 2));
    for (const int protocol : std::array<int, 5>{IPPROTO_UDP, IPPROTO_TCP, IPPROTO_ICMP,
                                                 IPPROTO_ICMPV6, IPPROTO_FRAGMENT}) {
        packet[is_v4 ? 9 : 6] = static_cast<std::byte>(protocol);
        all.push_back(packet);
    }
}

}  // namespace

// The ring's tunnel and the classifier.
namespace ip_packet {

void check_roles(input bytes, const net::ip_packet& packet) {
    for (const net::knet_traits& knet : {net::knet_traits{knet_port, false, false, 0, 1500},
                                         net::knet_traits{knet_port, true, true, 32, 1280}}) {
        const auto type = net::classify(packet, knet);
        const auto role = net::role_of(bytes, knet);
        const bool leads = role == datagram_role::leading && bytes.size() == knet.mtu_bytes;
        require(type != packet_type::bulk || role == datagram_role::other || leads,
                "only a full bulk packet has a role");
        if (type == packet_type::cluster) {
            const auto header = net::parse_transport(bytes, packet);
            require(header && header->udp_destination_port == knet_port, "Corosync uses its port");
            require(role != datagram_role::other, "Corosync's packets have a role");
        }
    }
}

void check(input bytes) {
    static const auto table_of = [](ip_family family, std::uint32_t own) {
        return net::address_table(address(family, of_ring, own),
                                  {{address(family, of_ring, 3 - own), 3 - own}});
    };
    static const std::array tables = {table_of(ip_family::v4, 1), table_of(ip_family::v4, 2),
                                      table_of(ip_family::v6, 1), table_of(ip_family::v6, 2)};
    const auto packet = net::parse_ip_packet(bytes);
    const std::size_t first = packet && packet->source.family == ip_family::v6 ? 2 : 0;
    const auto sent = net::decide_outbound(bytes, tables[first], {knet_port});
    const bool arrives =
        net::decide_inbound(1, bytes, tables[first + 1]) == net::inbound_fault::none;
    require(arrives == (sent.fault == net::outbound_fault::none), "both ends decide alike");
    require(net::decide_inbound(3, bytes, tables[first + 1]) != net::inbound_fault::none,
            "a stranger is refused");
    if (!packet) {
        require(sent.fault == net::outbound_fault::malformed, "what is no packet is dropped");
        return;
    }
    require(packet->payload.data() >= bytes.data() + 20 &&
                packet->payload.data() + packet->payload.size() == bytes.data() + bytes.size(),
            "the payload is the end of the packet");
    const auto family = packet->source.family;
    require(arrives == (packet->source == address(family, of_ring, 1) &&
                        packet->destination == address(family, of_ring, 2)),
            "a node sends only as itself, and nothing is forwarded");
    check_roles(bytes, *packet);
}

void test(input bytes) { with_both_lengths(bytes, check); }

std::vector<buffer> seeds() {
    std::vector<buffer> all;
    for (const auto family : families) {
        for (const std::size_t size : {26U, 80U, 700U}) {
            add_packets(all, address(family, of_ring, 1), address(family, of_ring, 2), size);
        }
    }
    return all;
}

}  // namespace ip_packet

// What the relay reads from a port, behind the kernel's offload_header, and from the ring.
namespace relay {

void test(input bytes) {
    if (const auto message = traffic::parse_relay_message(bytes)) {
        require(traffic::parse_relay_message(encode(*message)) == message, "a message survives");
    }
    net::offload_header offloads;
    if (bytes.size() < sizeof offloads) {
        return;
    }
    std::memcpy(&offloads, bytes.data(), sizeof offloads);
    const auto frame = bytes.subspan(sizeof offloads);
    if (const auto said = net::parse_neighbour_frame(frame)) {
        require(net::parse_neighbour_frame(frame_of(*said, said->speaker.mac)) == said,
                "a frame survives");
    }
    const auto packet = net::packet_in(frame);
    (void)traffic::relay_filter().pass(traffic::relay_kind::inbound, packet);
    if (const auto merged = traffic::without_merged_head(bytes); merged.segment_bytes != 0) {
        const auto made = net::offloads_for(merged.bytes, merged.segment_bytes, 0);
        require(!made || made->header_bytes < merged.bytes.size(), "the headers lie in the packet");
    }
    (void)net::segment_bytes_of({offloads, packet});
    (void)net::segment_bytes_of(net::packet_from_tun(bytes));
    buffer room(packet.size());
    net::undo_offloads(offloads, packet, room, [&](std::size_t size) {
        const auto part = std::span(room).first(size);
        require(offloads.merge_type == 0 ||
                    (net::parse_ip_packet(part) && !net::has_bad_checksum(part)),
                "each part is a packet");
    });
}

std::vector<buffer> seeds() {
    std::vector<buffer> all;
    const auto add = [&](const net::offload_header& offloads, buffer frame) {
        const auto head = std::as_bytes(std::span(&offloads, 1));
        frame.insert(frame.begin(), head.begin(), head.end());
        all.push_back(frame);
    };
    for (const auto family : families) {
        const auto own = address(family, of_cluster, 1);
        const auto other = address(family, outside, 2);
        all.push_back(encode(traffic::relay_message{.port = own, .addresses = {own, other}}));
        add({}, net::frame_of({{own}}, {}));
        add({}, net::frame_of({{own}, other}, {}));
        std::vector<buffer> packets;
        add_packets(packets, other, own, 100);
        for (buffer& each : packets) {
            const auto merged = traffic::merged_head(500);
            all.emplace_back(merged.begin(), merged.end());
            all.back().append_range(each);
            const auto header = net::ethernet_header({}, {}, family);
            each.insert(each.begin(), header.begin(), header.end());
            for (const int type : {0, 1, 5}) {
                add({1, static_cast<std::uint8_t>(type), 0, 40, 54, 6}, each);
            }
        }
    }
    return all;
}

}  // namespace relay

// The tunnel for `peers` and routes. Node 2 carries the route of node 1 to the outside.
namespace routed_packet {

using ringd::route_fault;

ringd::route_config route_of(ip_family family) {
    ringd::route_config route;
    // The second prefix contains the cluster's network.
    route.prefixes = {{address(family, outside, 0), 24}, {address(family, of_cluster, 0), 16}};
    route.users = {{1, address(family, of_cluster, 1)}};
    route.carriers = {2};
    return route;
}

struct host {
    explicit host(std::uint32_t own)
        : routes({route_of(ip_family::v4), route_of(ip_family::v6)}, "", own,
                 {address(ip_family::v4, of_cluster, 1), address(ip_family::v4, of_cluster, 2),
                  address(ip_family::v6, of_cluster, 1), address(ip_family::v6, of_cluster, 2)}) {
        std::vector<ringd::peer_path> paths;
        ringd::floating_map floating;
        for (const auto family : families) {
            paths.push_back({3 - own, "", address(family, of_cluster, own),
                             address(family, of_cluster, 3 - own), 0});
            floating[address(family, of_cluster, 1)] = {address(family, of_cluster, 101)};
        }
        peers.set(paths, {knet_port}, floating);
        routes.set_carrier(0, 2);
        routes.set_carrier(1, 2);
    }
    // As route_tunnel combines the two tables.
    bool sends(std::uint32_t to, input bytes) const {
        const auto of_peers = peers.decide_outbound(bytes);
        const auto decision =
            of_peers ? ringd::route_decision(*of_peers) : routes.decide_outbound(bytes);
        return decision.fault == route_fault::none && decision.node_id == to;
    }
    bool takes(std::uint32_t from, input bytes) const {
        const auto of_peers = peers.decide_inbound(from, bytes);
        return (of_peers ? of_peers->fault : routes.decide_inbound(from, bytes)) ==
               route_fault::none;
    }

    ringd::route_table routes;
    ringd::peer_table peers;
};

void check(input bytes) {
    static const host user(1);
    static const host carrier(2);
    const bool goes_out = carrier.takes(1, bytes);
    const bool comes_in = user.takes(2, bytes);
    require(!user.sends(2, bytes) || goes_out, "the carrier takes what the user sends");
    require(!carrier.sends(1, bytes) || comes_in, "the user takes what the carrier sends");
    require(!user.takes(3, bytes) && !carrier.takes(3, bytes), "a stranger is refused");
    const auto packet = net::parse_ip_packet(bytes);
    if (!packet || (!goes_out && !comes_in)) {
        require(!goes_out && !comes_in, "what is no packet is refused");
        return;
    }
    const auto is_of = [](const net::ip_address& one, std::uint32_t host_number) {
        return one == address(one.family, of_cluster, host_number);
    };
    const auto& at_user = goes_out ? packet->source : packet->destination;
    const auto& other = goes_out ? packet->destination : packet->source;
    require(is_of(at_user, 1) || is_of(at_user, 101), "one end is the user");
    require(other.is_routable_unicast(), "the other end is a host");
    if (is_of(other, 2) && packet->protocol == IPPROTO_UDP && !packet->is_fragment) {
        require(word_at(packet->payload, 2) != knet_port, "knet's network link avoids the ring");
    }
}

void test(input bytes) { with_both_lengths(bytes, check); }

std::vector<buffer> seeds() {
    std::vector<buffer> all;
    for (const auto family : families) {
        for (const auto& other : {address(family, of_cluster, 2), address(family, outside, 7)}) {
            add_packets(all, address(family, of_cluster, 1), other, 12);
            add_packets(all, other, address(family, of_cluster, 1), 12);
            add_packets(all, address(family, of_cluster, 101), other, 12);
        }
    }
    return all;
}

}  // namespace routed_packet

// The input is the family (1), two addresses (16 each), the port (2) and the payload.
namespace udp_packet {

constexpr std::size_t payload_at = 35;

// RFC 1071: the words of an intact header add up to a multiple of 65535.
std::size_t sum_of(input bytes) {
    std::size_t sum = bytes.size() % 2 == 0 ? 0 : std::to_integer<std::size_t>(bytes.back()) << 8U;
    for (std::size_t at = 0; at + 1 < bytes.size(); at += 2) {
        sum += word_at(bytes, at);
    }
    return sum;
}

void test(input bytes) {
    if (bytes.size() < payload_at || bytes.size() > 65000) {
        return;
    }
    const auto family = families[load<std::uint8_t>(bytes, 0) % 2];
    const auto from = net::address_at(bytes, 1, family);
    const auto to = net::address_at(bytes, 17, family);
    const auto port = load<std::uint16_t>(bytes, 33);
    const auto built = net::make_udp_packet(from, to, port, bytes.subspan(payload_at));
    const auto packet = net::parse_ip_packet(built);
    require(packet && packet->source == from && packet->destination == to, "it has the addresses");
    const auto header = net::parse_transport(built, *packet);
    require(header && header->udp_destination_port == port, "it has the port");
    const auto udp = packet->payload;
    require(text_of(udp.subspan(8)) == text_of(bytes.subspan(payload_at)), "it has the payload");
    const auto ip = input(built).first(built.size() - udp.size());
    require(family == ip_family::v6 || sum_of(ip) % 65535 == 0, "the IP checksum is right");
    const auto pseudo = sum_of(ip.last(2 * from.size_bytes())) + IPPROTO_UDP + udp.size();
    require((pseudo + sum_of(udp)) % 65535 == 0 && word_at(udp, 6) != 0,
            "the UDP checksum is right");
}

std::vector<buffer> seeds() {
    buffer probe(payload_at, std::byte{1});
    std::ranges::copy(encode(ringd::peer_probe{}), std::back_inserter(probe));
    return {probe, buffer(payload_at), buffer(payload_at + 1, std::byte{0xff})};
}

}  // namespace udp_packet

// What the ICMP socket of a route's gateway probe receives.
namespace gateway_answer {

constexpr std::uint64_t nonce = 0x1122334455667788;

void test(input bytes) {
    const std::span data(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    const bool has_nonce = text_of(bytes).contains(text_of(std::as_bytes(std::span(&nonce, 1))));
    const bool is_v4 = net::nonce_of_reply(data, true, false) == nonce;
    const bool is_v6 = net::nonce_of_reply(data, false, false) == nonce;
    const bool is_raw = net::nonce_of_reply(data, true, true) == nonce;
    require(has_nonce || !(is_v4 || is_v6 || is_raw), "an answer has the nonce");
    require(!is_v4 || data[0] == ICMP_ECHOREPLY, "only a reply counts");
    require(!is_v6 || data[0] == ICMP6_ECHO_REPLY, "only a reply of IPv6 counts");
    if (const auto packet = net::parse_ip_packet(bytes);
        packet && packet->source.family == ip_family::v4) {
        require(is_raw ==
                    (net::nonce_of_reply(data.last(packet->payload.size()), true, false) == nonce),
                "both kinds of socket see the same answers");
    }
}

std::vector<buffer> seeds() {
    // The headers of UDP and of an echo have the same size.
    auto raw = net::make_udp_packet(address(ip_family::v4, outside, 1),
                                    address(ip_family::v4, of_cluster, 1), 0,
                                    std::as_bytes(std::span(&nonce, 1)));
    raw[9] = std::byte{IPPROTO_ICMP};
    store_zeros(raw, 20, 8);
    std::vector all = {raw, copy_of(input(raw).subspan(20)), copy_of(input(raw).subspan(20))};
    all.back().front() = std::byte{ICMP6_ECHO_REPLY};
    return all;
}

}  // namespace gateway_answer

// A probe of `peers`, and the floating addresses that follow it on the ring, and a list of subnets.
namespace peer_probe {

void check_claim(input bytes, ip_family family) {
    const auto claim = traffic::parse_claim(bytes, family);
    if (!claim) {
        return;
    }
    require(claim->size() <= net::floating_most, "a claim is bounded");
    buffer again;
    traffic::append_claim(*claim, again);
    require(traffic::parse_claim(again, family) == claim, "a claim survives being written");
    const ringd::peer_path path{2, "", address(family, of_cluster, 1),
                                address(family, of_cluster, 2), 0};
    const auto third = address(family, of_cluster, 3);
    traffic::floating_claims claims;
    claims.take(path, *claim, {});
    const auto granted = claims.granted({path}, {third}, {});
    for (const auto& each : ringd::floating_of(granted, path.address)) {
        require(each != path.source && each != third && each.is_routable_unicast(),
                "no node gets the address of another");
    }
}

void test(input bytes) {
    if (const auto probe = ringd::parse_peer_probe(bytes)) {
        require(ringd::parse_peer_probe(encode(*probe)) == probe, "a probe survives being written");
        check_claim(bytes.subspan(ringd::peer_probe_bytes), probe->source.family);
    }
    if (const auto datagram = sensor::parse_probe_datagram(bytes)) {
        require(sensor::parse_probe_datagram(sensor::encode(*datagram, 0)) == datagram,
                "a probe's datagram survives being written");
    }
    if (const auto list = traffic::parse_subnet_list(bytes)) {
        require(!ringd::parse_peer_probe(bytes), "an older diskhbd takes no list for a probe");
        require(list->entries.size() <= traffic::subnets_most, "a list is bounded");
        require(traffic::parse_subnet_list(encode(*list)) == list, "a list survives being written");
        for (const auto& each : list->entries) {
            require(each.subnet().contains(each.address), "an entry has a subnet");
        }
    }
}

std::vector<buffer> seeds() {
    std::vector<buffer> all;
    for (const auto family : families) {
        const auto of = [&](std::uint32_t host) { return address(family, of_cluster, host); };
        all.push_back(copy_of(encode(ringd::peer_probe{false, of(2), of(1), 7})));
        all.push_back(copy_of(encode(ringd::peer_probe{true, of(1), of(2), ~0ULL})));
        traffic::append_claim({of(102), of(3)}, all.back());
        all.push_back(encode(traffic::subnet_list{{{of(1), 24, {2, 0, 0, 0, 0, 1}}}, true, true}));
    }
    return all;
}

}  // namespace peer_probe

// What a node says about its paths in its table block.
namespace path_note {

void test(input bytes) {
    const auto view = notes::parse_path_view(node_note(bytes).bytes());
    if (view) {
        // The standings that it lacked may leave no room for its last network.
        const node_note written = encode(*view);
        require(
            notes::parse_path_view(written.bytes()) == view ||
                (view->report && view->report->split && bytes.size() > node_note::bytes_max / 2),
            "a view survives being written");
        for (const auto& entry : view->entries) {
            require(entry.ring <= notes::ring_offer::no && name_of(entry.stands_back) != nullptr,
                    "each value has a name");
        }
    }
}

std::vector<buffer> seeds() {
    const notes::path_entry entry{2, true, notes::ring_offer::yes, notes::stand_back::unsteady,
                                  5, 12};
    std::vector<buffer> all;
    for (const auto count : {std::size_t{0}, std::size_t{2}, notes::path_view::entries_max}) {
        notes::path_view view{true, std::vector(count, entry)};
        view.report.emplace().networks.emplace_back().witnesses = {
            {address(ip_family::v4, outside, 1)}, {address(ip_family::v6, outside, 1)}};
        all.push_back(copy_of(encode(view).bytes()));
    }
    return all;
}

}  // namespace path_note
}  // namespace diskhb::fuzz
