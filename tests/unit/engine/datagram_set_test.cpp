// SPDX-License-Identifier: BSD-3-Clause
// How the send queue combines datagrams for several nodes, and how a reader separates them again.
#include "format/datagram_set.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "engine/send_queue.hpp"
#include "support/sim_random.hpp"

namespace diskhb::engine::datagram_set_tests {
namespace {

class datagram_set_test : public testing::Test {
  protected:
    using bytes = std::vector<std::byte>;
    static constexpr format::slot_index slots = 5;

    datagram_set_test() { queue_.allow_sets(true); }

    // A datagram of `size` bytes of `content`, whose header differs from node to node.
    void submit(format::slot_index to, int content, std::size_t size = 1000,
                packet_type type = packet_type::cluster) {
        bytes payload(size, static_cast<std::byte>(content));
        payload.at(random_.below(std::min(size, format::set_header_bytes))) =
            static_cast<std::byte>(to);
        ASSERT_FALSE(queue_.submit(type, {to, format::frame_kind::datagram, 100, payload}));
        note(sent_, to, payload);
    }
    // Returns the number of frames in the area.
    std::uint32_t drain(std::size_t room_bytes = 1 << 20) {
        area_.resize(room_bytes);
        std::size_t offset = 0;
        const auto ignore = [](const format::frame&) {};
        const std::uint32_t frames = queue_.drain(area_, offset, 0, ignore, ignore);
        area_.resize(offset);
        EXPECT_EQ(*format::count_frames(area_), frames);
        for (format::frame_reader reader(area_); !reader.at_end();) {
            receive(*reader.next());
        }
        return frames;
    }
    void receive(const format::frame& one) {
        if (one.kind == format::frame_kind::datagram) {
            note(received_, one.destination, one.payload);
            return;
        }
        const auto set = format::datagram_set::decode(one.payload).value();
        for (std::size_t index = 0; index < set.size(); ++index) {
            note(received_, set.slot(index), set.datagram(index, buffer_));
        }
    }
    using datagrams_by_slot = std::map<format::slot_index, std::vector<bytes>>;
    static void note(datagrams_by_slot& all, format::slot_index to,
                     std::span<const std::byte> payload) {
        for (format::slot_index slot = 0; slot < slots; ++slot) {
            if (to == slot || to == format::every_slot) {
                all[slot].emplace_back(payload.begin(), payload.end());
            }
        }
    }

    test::sim_random random_{1};
    send_queue queue_{1 << 20, 1 << 20, {1 << 20, 1 << 20}};
    bytes area_;
    bytes buffer_ = bytes(format::max_payload_bytes);
    datagrams_by_slot sent_;
    datagrams_by_slot received_;
};

TEST_F(datagram_set_test, writes_each_fragment_of_a_message_to_all_once) {
    for (format::slot_index to = 0; to < slots; ++to) {
        for (int fragment = 0; fragment < 47; ++fragment) {
            submit(to, fragment);
        }
    }
    EXPECT_EQ(drain(), 47U);
    EXPECT_LT(area_.size(), 47 * 1300U);
    EXPECT_TRUE(received_ == sent_);
    EXPECT_EQ(queue_.filled().bytes, 0U);
}

TEST_F(datagram_set_test, keeps_the_order_and_the_bytes_for_each_node) {
    constexpr std::array<std::size_t, 6> sizes = {20, 48, 49, 300, 300, 65536};
    std::size_t submitted = 0;
    std::size_t frames = 0;
    for (int round = 0; round < 300; ++round) {
        for (std::uint64_t left = random_.between(1, 14); left > 0; --left, ++submitted) {
            const auto to = static_cast<format::slot_index>(random_.below(slots));
            submit(random_.chance(0.05) ? format::every_slot : to, random_.chance(0.3) ? 1 : 2,
                   sizes.at(random_.below(sizes.size())));
        }
        while (queue_.filled().bytes > 0) {
            frames += drain(random_.chance(0.5) ? random_.between(0, 1500) : 70'000);
        }
    }
    EXPECT_TRUE(received_ == sent_);
    EXPECT_LT(frames, submitted);
}

TEST_F(datagram_set_test, combines_nothing_unless_allowed_and_never_routed_or_control_packets) {
    for (const auto type : {packet_type::routed, packet_type::control}) {
        submit(0, 1, 1000, type);
        submit(1, 1, 1000, type);
        EXPECT_EQ(drain(), 2U);
    }
    queue_.allow_sets(false);
    submit(0, 1);
    submit(1, 1);
    EXPECT_EQ(drain(), 2U);
}

TEST_F(datagram_set_test, makes_no_datagram_look_younger) {
    const bytes payload(100);
    for (const format::slot_index to : {format::slot_index{0}, format::slot_index{1}}) {
        queue_.submit(packet_type::cluster, {to, format::frame_kind::datagram, 100U - to, payload});
    }
    EXPECT_EQ(drain(), 2U);
}

TEST_F(datagram_set_test, has_the_layout_in_format_md) {
    bytes payload(50, std::byte{9});
    for (const format::slot_index to : {format::slot_index{3}, format::slot_index{1}}) {
        payload[1] = static_cast<std::byte>(0x10 + to);
        queue_.submit(packet_type::cluster, {to, format::frame_kind::datagram, 100, payload});
    }
    ASSERT_EQ(drain(), 1U);
    const auto frame = *format::frame_reader(area_).next();
    EXPECT_EQ(frame.destination, format::every_slot);
    ASSERT_EQ(frame.payload.size(), 24U + 50U);
    const auto* const first = reinterpret_cast<const unsigned char*>(frame.payload.data());
    EXPECT_THAT(std::vector<int>(first, first + 27),
                testing::ElementsAreArray({2, 0, 1,    0, 50, 0,    0, 0,  // nodes, ranges, length
                                           1, 0, 1,    0,                  // the range
                                           3, 0, 0x13, 1, 0,  0x11,        // the nodes
                                           0, 0, 0,    0, 0,  0,    9, 0, 9}));
}

TEST_F(datagram_set_test, stays_within_its_bounds_whatever_the_payload) {
    submit(0, 1, 60);
    submit(1, 1, 60);
    drain();
    const auto intact = format::frame_reader(area_).next()->payload;
    for (std::size_t size = 0; size < intact.size(); ++size) {
        EXPECT_FALSE(format::datagram_set::decode(intact.first(size))) << size;
    }
    for (int round = 0; round < 20'000; ++round) {
        bytes damaged(intact.begin(), intact.end());
        damaged[random_.below(16)] = static_cast<std::byte>(random_.below(256));
        if (const auto set = format::datagram_set::decode(damaged)) {
            EXPECT_LE(set->datagram(set->size() - 1, buffer_).size(), damaged.size());
        }
    }
}

}  // namespace
}  // namespace diskhb::engine::datagram_set_tests
