// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/packet_sender.hpp"

#include <gmock/gmock.h>
#include <net/ethernet.h>
#include <netinet/in.h>

#include "plugin/net/packet.hpp"
#include "plugin/net/udp_packet.hpp"
#include "plugin/traffic/merged_datagram.hpp"

namespace diskhb::traffic::packet_sender_tests {

using bytes = std::vector<std::byte>;
using testing::ElementsAre;
using testing::SizeIs;

constexpr std::uint16_t segment_bytes = 1000;
constexpr std::size_t headers_bytes = 60;

bytes tcp_v6(std::size_t data_bytes) {
    bytes packet(headers_bytes + data_bytes, std::byte{7});
    packet[0] = std::byte{0x60};
    net::put_word(packet, 4, packet.size() - 40);
    packet[6] = std::byte{IPPROTO_TCP};
    packet[52] = std::byte{0x50};
    return packet;
}

class packet_sender_test : public testing::Test {
  protected:
    void send(const bytes& packet, std::span<const std::byte> head = {}) {
        sender.send(2, head, {offloads, packet},
                    [this](auto result, std::size_t /*bytes*/) { last = result; });
    }

    net::offload_header offloads{
        net::offload_header::needs_checksum, 4, 0, segment_bytes, ETH_HLEN + 40, 16};
    bool takes_merged = true;
    std::optional<node::backlog> others;
    std::vector<bytes> sent;
    packet_sender::outcome last{};
    packet_sender sender{{[this](std::uint32_t /*to*/, std::span<const std::byte> datagram) {
                              sent.emplace_back(datagram.begin(), datagram.end());
                              return boost::system::error_code();
                          },
                          [this](std::uint32_t /*by*/) { return sent.size(); },
                          [this](std::uint32_t /*node_id*/) { return takes_merged; },
                          [this](std::uint32_t /*node_id*/) { return others; }}};
};

TEST_F(packet_sender_test, keeps_segments_merged_so_that_the_receiver_has_the_same_offloads) {
    const bytes packet = tcp_v6(2500);
    const bytes head(2, std::byte{1});
    send(packet, head);
    ASSERT_THAT(sent, SizeIs(1));
    const ring_datagram got = without_merged_head(sent[0]);
    EXPECT_TRUE(std::ranges::equal(got.bytes.first(2), head));
    EXPECT_TRUE(std::ranges::equal(got.bytes.subspan(2), packet));
    const auto restored = net::offloads_for(packet, got.segment_bytes, ETH_HLEN);
    EXPECT_THAT(restored, testing::Optional(testing::FieldsAre(1, 4, ETH_HLEN + headers_bytes,
                                                               segment_bytes, ETH_HLEN + 40, 16)));
}

TEST_F(packet_sender_test, waits_for_a_third_node_that_has_fallen_behind) {
    others = {ringd::route_window::unread_most, 8 << 20};
    send(tcp_v6(500));
    EXPECT_EQ(last, packet_sender::outcome::unread);
    EXPECT_THAT(sent, SizeIs(0));
}

TEST_F(packet_sender_test, sends_no_more_than_the_log_keeps_for_a_third_node) {
    others = {100, 150'000};
    send(tcp_v6(500));
    EXPECT_EQ(last, packet_sender::outcome::unread);
}

TEST_F(packet_sender_test, splits_them_for_an_older_node) {
    takes_merged = false;
    send(tcp_v6(2500));
    EXPECT_THAT(sent, ElementsAre(SizeIs(1060), SizeIs(1060), SizeIs(560)));
}

TEST_F(packet_sender_test, splits_what_no_datagram_holds_or_no_receiver_could_restore) {
    send(tcp_v6(net::mtu_bytes_max - headers_bytes));
    EXPECT_THAT(std::exchange(sent, {}), SizeIs(66));
    offloads.flags = 0;  // merged by a NIC, with a checksum that fits nothing
    send(tcp_v6(2000));
    EXPECT_THAT(sent, ElementsAre(SizeIs(1060), SizeIs(1060)));
}

TEST_F(packet_sender_test, counts_the_size_against_the_window) {
    for (int count = 0; count < 100; ++count) {
        send(tcp_v6(48'000));
    }
    EXPECT_THAT(sent, SizeIs(ringd::route_window::unread_most / 32));
    EXPECT_EQ(last, packet_sender::outcome::unread);
}

TEST(merged_packets, must_be_tcp_with_data_and_segments_of_a_real_size) {
    bytes packet = tcp_v6(2500);
    EXPECT_TRUE(net::offloads_for(packet, segment_bytes, 0));
    EXPECT_FALSE(net::offloads_for(packet, 1, 0));
    EXPECT_FALSE(net::offloads_for(tcp_v6(0), segment_bytes, 0));
    packet[6] = std::byte{IPPROTO_UDP};
    EXPECT_FALSE(net::offloads_for(packet, segment_bytes, 0));
}

}  // namespace diskhb::traffic::packet_sender_tests
