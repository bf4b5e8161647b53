// SPDX-License-Identifier: BSD-3-Clause
// A reader gets intact blocks whose numbers are at or near their limits, in any order. It must not
// read outside the peer's log, and it must not deliver any frame, since all frames are older than
// the TTL.
#include <gtest/gtest.h>

#include "support/sim_random.hpp"
#include "support/volume_file.hpp"
#include "unit/log/peer_log.hpp"

namespace diskhb::log::peer_reader_limits_tests {
namespace {

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t limits[] = {0,
                                    1,
                                    std::uint64_t{1} << 31,
                                    UINT32_MAX,
                                    std::uint64_t{1} << 32,
                                    std::uint64_t{1} << 62,
                                    (std::uint64_t{1} << 63) - 1,
                                    std::uint64_t{1} << 63,
                                    UINT64_MAX - 1,
                                    UINT64_MAX};

class peer_reader_limits : public testing::TestWithParam<block_source> {
  protected:
    std::uint64_t number() {
        const std::uint64_t limit = limits[random_.below(std::size(limits))];
        return random_.chance(0.7) ? limit : limit + random_.below(5) - 2;
    }
    std::uint64_t position() {
        return number() / volume_.geometry.block_bytes * volume_.geometry.block_bytes;
    }

    std::span<const std::byte> draw_block() {
        format::table_header header;
        header.node_id = 2;
        header.state =
            random_.chance(0.9) ? format::node_state::running : format::node_state::stopped;
        header.incarnation = random_.chance(0.8) ? 100 : std::max<std::uint64_t>(1, number());
        header.sequence = number();
        header.clock_ns = number();
        header.head = position();
        header.tail = header.head - random_.below(3) * volume_.geometry.block_bytes;
        header.head_sequence = number();
        header.tail_sequence = header.head_sequence - (random_.chance(0.5) ? 0 : number() >> 1);
        std::vector<format::acknowledgement> acks(volume_.geometry.slots);
        for (auto& each : acks) {
            each = {random_.chance(0.5) ? 7 : number(), number(), number(), number()};
        }
        std::vector<std::byte> area(format::inline_capacity_bytes(volume_.geometry));
        std::size_t bytes = 0;
        const std::string text = "x";
        EXPECT_TRUE(format::append_frame(
            area, bytes,
            {0, format::frame_kind::datagram, number(), std::as_bytes(std::span(text))}));
        format::encode_table(block_, volume_.geometry, volume_.volume_uuid, header, acks,
                             std::span(area).first(bytes), 1);
        return block_;
    }

    format::superblock volume_ = test::small_superblock("test", 256 * 1024);
    test::sim_random random_{1};
    std::vector<std::byte> block_ = std::vector<std::byte>(volume_.geometry.block_bytes);
    counters counts_;
    beat_log beats_;
    test::note_sink sink_;
};

TEST_P(peer_reader_limits, extreme_values_are_survived_in_any_order) {
    beats_.begin(7);
    std::uint64_t now_ns = 1000 * ms;
    for (int round = 0; round < 200; ++round) {
        peer_reader reader(
            {volume_.geometry, volume_.volume_uuid, 0, 1, 200 * ms, GetParam(), 500 * ms, &beats_},
            counts_);
        for (int block = 0; block < 50; ++block) {
            beats_.on_encoded(static_cast<std::uint64_t>(block), now_ns);
            now_ns += 300 * ms;  // longer than the TTL, so every frame is too old
            reader.on_table(draw_block(), {now_ns - 1, now_ns});
            if (const auto wanted = reader.wanted(64 * 1024)) {
                const std::uint64_t ring = volume_.geometry.log_offset(1);
                ASSERT_GE(wanted->offset, ring);
                ASSERT_LE(wanted->offset + wanted->bytes, ring + volume_.geometry.log_bytes);
                ASSERT_GT(wanted->bytes, 0U);
                reader.on_ring(std::vector<std::byte>(wanted->bytes), now_ns, sink_);
            }
            reader.on_inline(now_ns + 300 * ms, sink_);
        }
    }
    EXPECT_TRUE(sink_.texts.empty());
    EXPECT_GT(counts_.get(counter::rejected_malformed), 0U);
    EXPECT_GT(counts_.get(counter::rejected_stale), 0U);
}

INSTANTIATE_TEST_SUITE_P(sources, peer_reader_limits,
                         testing::Values(block_source::shared_volume, block_source::copy),
                         [](const auto& source) {
                             return source.param == block_source::copy ? "copy" : "shared_volume";
                         });

}  // namespace
}  // namespace diskhb::log::peer_reader_limits_tests
