// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/packet.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstring>
#include <random>
#include <string>
#include <vector>

#include "plugin/net/udp_packet.hpp"

#include "plugin/net/udp_packet.hpp"

namespace diskhb::net::packet_tests {
namespace {

using bytes = std::vector<std::byte>;

constexpr std::uint16_t knet_port = 5406;
constexpr knet_traits plain{knet_port, false};
constexpr knet_traits encrypted{knet_port, true};

ip_address address(const char* text) { return *parse_ip_address(text); }

void put_big_endian(bytes& packet, std::size_t offset, std::size_t value) {
    packet[offset] = static_cast<std::byte>(value >> 8 & 0xff);
    packet[offset + 1] = static_cast<std::byte>(value & 0xff);
}

void put_address(bytes& packet, std::size_t offset, const ip_address& value) {
    std::memcpy(packet.data() + offset, value.bytes.data(), value.size_bytes());
}

// Returns an IP packet that contains the payload and has correct length fields.
bytes ip(const char* source, const char* destination, std::uint8_t protocol, const bytes& payload) {
    const auto from = address(source);
    const bool v4 = from.family == ip_family::v4;
    bytes packet(v4 ? 20 : 40);
    packet[0] = static_cast<std::byte>(v4 ? 0x45 : 0x60);
    packet[v4 ? 9 : 6] = static_cast<std::byte>(protocol);
    put_big_endian(packet, v4 ? 2 : 4, payload.size() + (v4 ? 20 : 0));
    put_address(packet, v4 ? 12 : 8, from);
    put_address(packet, v4 ? 16 : 24, address(destination));
    packet.append_range(payload);
    return packet;
}

bytes udp(std::uint16_t source_port, std::uint16_t destination_port,
          std::initializer_list<int> content) {
    bytes payload(8);
    put_big_endian(payload, 0, source_port);
    put_big_endian(payload, 2, destination_port);
    for (const int value : content) {
        payload.push_back(static_cast<std::byte>(value));
    }
    return payload;
}

address_table table_v4() {
    return {address("10.9.1.1"),
            {{address("10.9.1.3"), 3}, {address("10.9.1.2"), 2}, {address("10.9.1.20"), 20}}};
}
address_table table_v6() { return {address("fd00::1"), {{address("fd00::2"), 2}}}; }

packet_type type_of(const bytes& packet, const knet_traits& knet = plain) {
    return classify(*parse_ip_packet(packet), knet);
}

// A packet between knet's ports with this many bytes of unknown content.
bytes sealed(std::size_t size) {
    auto payload = udp(knet_port, knet_port, {});
    payload.resize(payload.size() + size);
    return ip("10.9.1.1", "10.9.1.2", 17, payload);
}

TEST(packet_role, is_recognized_by_its_size_if_knet_encrypts) {
    using enum datagram_role;
    constexpr knet_traits aes_sha256{knet_port, true, true, 32, 16000};
    for (const auto& [size, role] : {std::pair{64U, keepalive},
                                     {80, keepalive},
                                     {57, keepalive},  // in counter mode
                                     {74, keepalive},
                                     {0, token},
                                     {96, token},
                                     {128, token},
                                     {176, multicast},
                                     {1472, multicast},
                                     {7968, multicast},
                                     {8256, keepalive_or_multicast},
                                     {15968, keepalive_or_multicast}}) {
        EXPECT_EQ(role_of(sealed(size), aes_sha256), role) << size;
    }
    constexpr knet_traits only_sha1{knet_port, true, false, 20, 1500};
    EXPECT_EQ(role_of(sealed(46), only_sha1), keepalive);
    EXPECT_EQ(role_of(sealed(1472), only_sha1), keepalive_or_multicast);
    EXPECT_EQ(role_of(sealed(80), only_sha1), token);
}

TEST(packet_role, is_recognized_by_its_type_otherwise) {
    using enum datagram_role;
    const auto role = [](std::uint8_t protocol, const bytes& payload) {
        return role_of(ip("10.9.1.1", "10.9.1.2", protocol, payload), plain);
    };
    EXPECT_EQ(role(17, udp(knet_port, knet_port, {1, 0x81})), keepalive);
    EXPECT_EQ(role(17, udp(knet_port, knet_port, {1, 0})), token);
    EXPECT_EQ(role(17, udp(7, 7, {1, 0x81})), other);
    EXPECT_EQ(role_of(sealed(26), plain), token);
    EXPECT_EQ(role_of(sealed(15968), plain), multicast);
    EXPECT_EQ(role(1, {std::byte{3}, std::byte{3}}), keepalive);  // port unreachable
    EXPECT_EQ(role(1, {std::byte{8}, std::byte{0}}), other);      // echo request
    EXPECT_EQ(role(1, {}), other);
    EXPECT_EQ(role_of(ip("fd00::1", "fd00::2", 58, {std::byte{1}, std::byte{4}}), plain),
              keepalive);
    EXPECT_EQ(role_of({}, plain), other);
}

TEST(packet_role, is_leading_for_other_traffic_only_if_it_fills_the_mtu) {
    const auto role = [](std::size_t payload_bytes) {
        return role_of(ip("10.9.1.1", "10.9.1.2", 6, bytes(payload_bytes)),
                       {knet_port, false, false, 0, 1500});
    };
    EXPECT_EQ(role(1480), datagram_role::leading);
    EXPECT_EQ(role(1479), datagram_role::other);
}

TEST(address_table, finds_nodes_by_address_and_addresses_by_node) {
    const auto table = table_v4();
    EXPECT_EQ(table.node_of(address("10.9.1.2")), 2U);
    EXPECT_EQ(table.node_of(address("10.9.1.20")), 20U);
    EXPECT_EQ(table.node_of(address("10.9.1.1")), 0U);
    EXPECT_EQ(table.node_of(address("10.9.1.4")), 0U);
    EXPECT_EQ(table.node_of(address("fd00::2")), 0U);
    ASSERT_NE(table.address_of(3), nullptr);
    EXPECT_EQ(*table.address_of(3), address("10.9.1.3"));
    EXPECT_EQ(table.address_of(1), nullptr);
}

TEST(packet, from_us_to_a_peer_goes_to_its_node_in_both_versions) {
    const auto v4 =
        decide_outbound(ip("10.9.1.1", "10.9.1.3", 17, udp(1, 2, {})), table_v4(), plain);
    EXPECT_EQ(v4.fault, outbound_fault::none);
    EXPECT_EQ(v4.node_id, 3U);
    const auto v6 = decide_outbound(ip("fd00::1", "fd00::2", 17, udp(1, 2, {})), table_v6(), plain);
    EXPECT_EQ(v6.fault, outbound_fault::none);
    EXPECT_EQ(v6.node_id, 2U);
}

TEST(packet, to_a_group_or_to_or_from_an_unknown_address_is_classified_as_such) {
    const auto fault = [](const char* from, const char* to, const address_table& table) {
        return decide_outbound(ip(from, to, 17, udp(1, 2, {})), table, plain).fault;
    };
    EXPECT_EQ(fault("10.9.1.1", "224.0.0.22", table_v4()), outbound_fault::multicast);
    EXPECT_EQ(fault("10.9.1.1", "255.255.255.255", table_v4()), outbound_fault::multicast);
    EXPECT_EQ(fault("fd00::1", "ff02::2", table_v6()), outbound_fault::multicast);
    EXPECT_EQ(fault("10.9.1.1", "10.9.1.99", table_v4()), outbound_fault::unknown_destination);
    EXPECT_EQ(fault("10.9.1.1", "10.9.1.1", table_v4()), outbound_fault::unknown_destination);
    EXPECT_EQ(fault("192.0.2.1", "10.9.1.2", table_v4()), outbound_fault::foreign_source);
    EXPECT_EQ(fault("fd00::2", "fd00::2", table_v6()), outbound_fault::foreign_source);
}

TEST(packet, of_knet_itself_is_control_and_its_data_is_cluster) {
    for (const int type : {0x81, 0x82, 0x83, 0x84}) {
        EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1, type, 0, 1}))),
                  packet_type::control);
        EXPECT_EQ(type_of(ip("fd00::1", "fd00::2", 17, udp(5406, 5406, {1, type, 0, 1}))),
                  packet_type::control);
    }
    for (const int type : {0x00, 0x01, 0x80, 0x85, 0xff}) {
        EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1, type}))),
                  packet_type::cluster);
    }
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {2, 0x81}))),
              packet_type::cluster);
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1}))), packet_type::cluster);
}

TEST(packet, of_an_encrypted_link_is_always_cluster) {
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1, 0x81})), encrypted),
              packet_type::cluster);
}

TEST(packet, of_icmp_is_control_and_the_rest_is_bulk) {
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 1, bytes(8))), packet_type::control);
    EXPECT_EQ(type_of(ip("fd00::1", "fd00::2", 58, bytes(8))), packet_type::control);
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 58, bytes(8))), packet_type::bulk);
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 6, bytes(20))), packet_type::bulk);
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5405, {1, 0x81}))),
              packet_type::bulk);
    EXPECT_EQ(type_of(ip("10.9.1.1", "10.9.1.2", 17, bytes(7))), packet_type::bulk);
}

TEST(packet, that_is_an_ip_fragment_is_bulk_whatever_its_bytes_look_like) {
    auto packet = ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1, 0x81}));
    packet[7] = std::byte{1};
    EXPECT_EQ(type_of(packet), packet_type::bulk);
    packet[7] = std::byte{0};
    packet[6] = std::byte{0x40};  // a packet with "don't fragment" is not a fragment
    EXPECT_EQ(type_of(packet), packet_type::control);
}

TEST(packet, with_ip_options_is_parsed_past_them) {
    auto packet = ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1, 0x82}));
    packet.insert(packet.begin() + 20, 8, std::byte{0});
    packet[0] = std::byte{0x47};
    put_big_endian(packet, 2, packet.size());
    EXPECT_EQ(type_of(packet), packet_type::control);
}

TEST(packet, of_any_wrong_length_is_malformed) {
    for (const auto& good : {ip("10.9.1.1", "10.9.1.2", 17, udp(5406, 5406, {1, 0x81})),
                             ip("fd00::1", "fd00::2", 17, udp(5406, 5406, {1, 0x81}))}) {
        for (std::size_t size = 0; size < good.size(); ++size) {
            EXPECT_FALSE(parse_ip_packet(std::span(good).first(size)));
        }
        auto longer = good;
        longer.push_back(std::byte{0});
        EXPECT_FALSE(parse_ip_packet(longer));
        EXPECT_TRUE(parse_ip_packet(good));
    }
}

TEST(packet, with_a_header_length_beyond_its_end_is_malformed) {
    auto packet = ip("10.9.1.1", "10.9.1.2", 17, bytes(8));
    for (const int words : {0, 4, 8, 15}) {
        packet[0] = static_cast<std::byte>(0x40 | words);
        EXPECT_FALSE(parse_ip_packet(packet)) << words;
    }
}

TEST(packet, of_random_bytes_is_never_read_out_of_bounds) {
    std::mt19937 random(20);
    std::size_t accepted = 0;
    for (int round = 0; round < 200000; ++round) {
        bytes packet(random() % 96);
        for (auto& value : packet) {
            value = static_cast<std::byte>(random());
        }
        if (packet.size() >= 40 && round % 2 == 0) {
            // Half of the packets get plausible lengths, so that the code after the length checks
            // runs, too.
            const bool v4 = random() % 2 == 0;
            packet[0] = static_cast<std::byte>((v4 ? 0x40 : 0x60) | random() % 16);
            put_big_endian(packet, v4 ? 2 : 4, packet.size() - (v4 ? 0 : 40));
        }
        if (const auto parsed = parse_ip_packet(packet)) {
            ++accepted;
            ASSERT_LE(parsed->payload.size(), packet.size());
            classify(*parsed, plain);
        }
        decide_outbound(packet, table_v4(), plain);
        decide_inbound(2, packet, table_v6());
    }
    EXPECT_GT(accepted, 1000U);
}

TEST(inbound_packet, is_accepted_only_from_the_senders_address_to_ours) {
    const auto decide = [](std::uint32_t from, const char* source, const char* destination) {
        return decide_inbound(from, ip(source, destination, 17, udp(1, 2, {})), table_v4());
    };
    EXPECT_EQ(decide(2, "10.9.1.2", "10.9.1.1"), inbound_fault::none);
    EXPECT_EQ(decide(2, "10.9.1.3", "10.9.1.1"), inbound_fault::foreign_source);
    EXPECT_EQ(decide(2, "10.9.1.1", "10.9.1.1"), inbound_fault::foreign_source);
    EXPECT_EQ(decide(2, "10.9.1.2", "10.9.1.3"), inbound_fault::foreign_destination);
    EXPECT_EQ(decide(2, "10.9.1.2", "192.0.2.1"), inbound_fault::foreign_destination);
    EXPECT_EQ(decide(9, "10.9.1.2", "10.9.1.1"), inbound_fault::unknown_node);
    EXPECT_EQ(decide_inbound(2, bytes(3), table_v4()), inbound_fault::malformed);
    EXPECT_EQ(decide_inbound(2, ip("fd00::2", "fd00::1", 17, bytes(8)), table_v6()),
              inbound_fault::none);
}

TEST(udp_packet_test, has_the_checksum_of_the_example_in_rfc_1071) {
    const std::array<std::uint8_t, 8> example{0x00, 0x01, 0xf2, 0x03, 0xf4, 0xf5, 0xf6, 0xf7};
    EXPECT_EQ(internet_checksum(std::as_bytes(std::span(example))), 0xffff - 0xddf2);
}

TEST(udp_packet_test, is_parsed_as_it_was_built) {
    const std::array<std::byte, 3> payload{std::byte{1}, std::byte{2}, std::byte{3}};
    for (const std::string network : {"192.0.2.", "fd00::"}) {
        const auto source = *parse_ip_address(network + "1");
        const auto destination = *parse_ip_address(network + "2");
        const auto built = make_udp_packet(source, destination, 5404, payload);
        const auto packet = parse_ip_packet(built);
        ASSERT_TRUE(packet);
        EXPECT_EQ(packet->source, source);
        EXPECT_EQ(packet->destination, destination);
        EXPECT_EQ(parse_transport(built, *packet).value().udp_destination_port, 5404);
        EXPECT_TRUE(std::ranges::equal(packet->payload.subspan(8), payload));
    }
}

TEST(knet_kind, tells_encrypted_pings_and_large_probes_from_data) {
    const auto kind = [](std::size_t size, std::size_t previous) {
        return kind_of(std::vector<std::byte>(size), {0, true, true, 32, 0}, 1397, previous);
    };
    EXPECT_EQ(kind(80, 1200), knet_kind::ping);
    EXPECT_EQ(kind(80, 1472), knet_kind::data) << "a last fragment";
    EXPECT_EQ(kind(80, 544), knet_kind::data) << "a node has joined, and knet has reset its MTU";
    EXPECT_EQ(kind(80, 1360), knet_kind::data) << "another link has a lower MTU";
    EXPECT_EQ(kind(128, 0), knet_kind::data);
    EXPECT_EQ(kind(1472, 0), knet_kind::data);
    EXPECT_EQ(kind(1488, 0), knet_kind::mtu_probe);
}

TEST(udp_start, reads_a_packet_of_either_family_wherever_it_is_cut) {
    for (const char* const text : {"192.0.2.1", "2001:db8::1"}) {
        const ip_address source = parse_ip_address(text).value_or(ip_address());
        const auto made = make_udp_packet(source, source, 5405, std::vector<std::byte>(33));
        for (std::size_t size = 0; size <= made.size(); ++size) {
            const auto found = parse_udp_start(std::span(made).first(size));
            ASSERT_EQ(found.has_value(), size >= made.size() - 33);
            EXPECT_TRUE(!found || (found->head.source == source && found->payload_bytes == 33 &&
                                   found->head.destination_port == 5405));
        }
    }
}

TEST(udp_checksum, shows_each_damaged_byte_of_the_payload) {
    for (const char* const text : {"10.1.0.1", "fd00::1"}) {
        const auto end = *parse_ip_address(text);
        auto whole = make_udp_packet(end, end, 5405, std::vector<std::byte>(99));
        for (std::byte& each : std::span(whole).last(99)) {
            EXPECT_FALSE(has_bad_checksum(whole));
            each ^= std::byte{4};
            EXPECT_TRUE(has_bad_checksum(whole));
            each ^= std::byte{4};
        }
    }
}

}  // namespace
}  // namespace diskhb::net::packet_tests
