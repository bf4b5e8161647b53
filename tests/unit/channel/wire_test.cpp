// SPDX-License-Identifier: BSD-3-Clause
#include "channel/wire.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "channel/frame_buffer.hpp"
#include "support/sim_random.hpp"
#include "unit/channel/hello.hpp"

namespace diskhb::channels::wire_tests {
namespace {

using test::some_hello;

std::vector<std::byte> frame_of(frame_kind kind, std::uint64_t sequence,
                                const std::vector<std::byte>& payload) {
    frame_header header;
    header.kind = kind;
    header.sequence = sequence;
    header.length_bytes = static_cast<std::uint32_t>(payload.size());
    header.payload_crc = payload.empty() && kind != frame_kind::message ? 0 : crc_of(payload);
    const auto head = encode_header(header);
    std::vector<std::byte> bytes(head.size() + payload.size());
    std::copy(payload.begin(), payload.end(), std::copy(head.begin(), head.end(), bytes.begin()));
    return bytes;
}

TEST(channel_wire, reads_the_hello_that_it_wrote) {
    const auto bytes = encode_hello(some_hello());
    EXPECT_EQ(hello_length(std::span(bytes).first(hello_prefix_bytes)).value(), bytes.size());
    EXPECT_EQ(decode_hello(bytes).value(), some_hello());
}

TEST(channel_wire, refuses_a_hello_with_any_bit_changed) {
    const auto good = encode_hello(some_hello());
    for (std::size_t bit = 0; bit < 8 * good.size(); ++bit) {
        auto bytes = good;
        bytes[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
        ASSERT_FALSE(decode_hello(bytes).has_value()) << bit;
    }
}

TEST(channel_wire, refuses_a_truncated_or_overlong_hello) {
    auto bytes = encode_hello(some_hello());
    for (std::size_t size = 0; size < bytes.size(); ++size) {
        ASSERT_FALSE(decode_hello(std::span(bytes).first(size)).has_value()) << size;
    }
    bytes.push_back(std::byte{0});
    EXPECT_EQ(decode_hello(bytes).error(), errc::truncated);
}

TEST(channel_wire, refuses_a_hello_that_contradicts_itself) {
    const auto refused = [](auto change) {
        auto said = some_hello();
        change(said);
        return decode_hello(encode_hello(said)).error() == errc::malformed;
    };
    EXPECT_TRUE(refused([](hello& said) { said.incarnation = 0; }));
    // A sender that knows no incarnation of the peer cannot be waiting for message 42 from that
    // peer.
    EXPECT_TRUE(refused([](hello& said) { said.known_incarnation = 0; }));
    EXPECT_TRUE(refused([](hello& said) { said.window_bytes = 0; }));
    EXPECT_TRUE(refused([](hello& said) { said.heartbeat_us = 0; }));
    EXPECT_TRUE(refused([](hello& said) { said.heartbeat_us = heartbeat_us_max + 1; }));
    EXPECT_TRUE(refused([](hello& said) { said.from.node_id = 0; }));
    EXPECT_TRUE(refused([](hello& said) { said.cluster_name = "a\nb"; }));
    EXPECT_TRUE(refused([](hello& said) { said.which = static_cast<path>(2); }));
    EXPECT_FALSE(refused([](hello& said) { said.wanted = 0; }));
}

TEST(channel_wire, refuses_a_header_with_any_bit_changed) {
    const auto good = frame_of(frame_kind::message, 5, std::vector<std::byte>(10));
    for (std::size_t bit = 0; bit < 8 * frame_header_bytes; ++bit) {
        auto bytes = good;
        bytes[bit / 8] ^= static_cast<std::byte>(1U << (bit % 8));
        ASSERT_FALSE(decode_header(bytes).has_value()) << bit;
    }
}

TEST(channel_wire, refuses_an_intact_header_with_invalid_fields) {
    frame_header header;
    header.kind = frame_kind::message;
    header.length_bytes = max_message_bytes + 1;
    EXPECT_EQ(decode_header(encode_header(header)).error(), errc::malformed);
    header = {};
    header.kind = static_cast<frame_kind>(0);
    EXPECT_EQ(decode_header(encode_header(header)).error(), errc::malformed);
    header = {};
    header.length_bytes = 1;  // a beat with a payload
    EXPECT_EQ(decode_header(encode_header(header)).error(), errc::malformed);
    header = {};
    header.sequence = 1;
    EXPECT_EQ(decode_header(encode_header(header)).error(), errc::malformed);
}

// Fills the buffer with the bytes, in pieces of random size. Returns the payloads that the buffer
// finds.
std::vector<std::vector<std::byte>> feed(frame_buffer& buffer, std::span<const std::byte> bytes,
                                         std::uint64_t seed) {
    test::sim_random random(seed);
    std::vector<std::vector<std::byte>> found;
    while (!bytes.empty()) {
        const auto room = buffer.room();
        EXPECT_FALSE(room.empty());
        const auto most = std::min(room.size(), bytes.size());
        const auto size =
            std::min<std::size_t>(most, 1 + random.below(random.chance(0.5) ? 50 : 200'000));
        std::copy_n(bytes.begin(), size, room.begin());
        buffer.filled(size);
        bytes = bytes.subspan(size);
        while (true) {
            const auto next = buffer.next();
            EXPECT_TRUE(next.has_value());
            if (!next || !*next) {
                break;
            }
            found.emplace_back((*next)->payload.begin(), (*next)->payload.end());
        }
    }
    return found;
}

TEST(channel_frame_buffer, reassembles_frames_wherever_the_stream_is_split) {
    std::vector<std::byte> stream;
    std::vector<std::vector<std::byte>> sent;
    for (const std::size_t size : {std::size_t{0}, std::size_t{1}, std::size_t{70'000},
                                   max_message_bytes, std::size_t{3}, max_message_bytes}) {
        sent.emplace_back(size, static_cast<std::byte>(sent.size() + 1));
        const auto bytes = frame_of(frame_kind::message, sent.size(), sent.back());
        stream.append_range(bytes);
    }
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        frame_buffer buffer;
        EXPECT_EQ(feed(buffer, stream, seed), sent) << seed;
    }
}

TEST(channel_frame_buffer, detects_a_partly_received_message) {
    const auto bytes = frame_of(frame_kind::message, 0, std::vector<std::byte>(100));
    frame_buffer buffer;
    for (const std::byte& each : bytes) {
        EXPECT_FALSE(buffer.next().value());
        buffer.room().front() = each;
        buffer.filled(1);
        const auto there = static_cast<std::size_t>(&each - bytes.data()) + 1;
        EXPECT_EQ(buffer.has_part_of_message(), there >= frame_header_bytes) << there;
    }
    EXPECT_TRUE(buffer.next().value());
    EXPECT_FALSE(buffer.has_part_of_message());
}

TEST(channel_frame_buffer, fails_on_a_damaged_payload) {
    auto bytes = frame_of(frame_kind::message, 0, std::vector<std::byte>(100));
    bytes.back() ^= std::byte{1};
    frame_buffer buffer;
    std::copy(bytes.begin(), bytes.end(), buffer.room().begin());
    buffer.filled(bytes.size());
    EXPECT_EQ(buffer.next().error(), errc::torn);
}

TEST(channel_frame_buffer, refuses_a_bad_length_before_the_payload_arrives) {
    frame_header header;
    header.kind = frame_kind::message;
    header.length_bytes = 0xffffffff;
    const auto head = encode_header(header);
    frame_buffer buffer;
    std::copy(head.begin(), head.end(), buffer.room().begin());
    buffer.filled(head.size());
    EXPECT_EQ(buffer.next().error(), errc::malformed);
}

}  // namespace
}  // namespace diskhb::channels::wire_tests
