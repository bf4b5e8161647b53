// SPDX-License-Identifier: BSD-3-Clause
// Where the next batch is placed in the log, and which earlier batches remain readable.
#include "log/send_log.hpp"

#include <gtest/gtest.h>

#include "format/batch.hpp"
#include "format/table_block.hpp"
#include "log/sequence.hpp"
#include "support/sim_random.hpp"
#include "support/volume_file.hpp"

namespace diskhb::log::send_log_tests {
namespace {

constexpr std::uint32_t block = 4096;
constexpr std::uint64_t log_bytes = 256 * 1024;
const format::geometry geometry = test::small_superblock("test", log_bytes).geometry;

TEST(send_log, places_batches_consecutively) {
    send_log log(geometry, 4 * block);
    EXPECT_EQ(log.tail(), log.head());
    const auto first = log.place(2 * block);
    EXPECT_EQ(first.position, 0U);
    EXPECT_EQ(first.padding_bytes, 0U);
    log.commit(first, 2 * block, 0, 5);
    EXPECT_EQ(log.head(), 2 * block);
    EXPECT_EQ(log.head_sequence(), 5U);
    EXPECT_EQ(log.tail(), 0U);
    EXPECT_EQ(log.tail_sequence(), 0U);
    EXPECT_EQ(log.place(block).position, 2 * block);
}

TEST(send_log, never_crosses_the_end_of_the_log) {
    send_log log(geometry, 3 * block);
    std::uint64_t sequence = 0;
    for (int round = 0; round < 21; ++round) {
        log.commit(log.place(3 * block), 3 * block, sequence, 1);
        ++sequence;
    }
    ASSERT_EQ(log.head(), 63 * block);
    const auto last = log.place(3 * block);
    EXPECT_EQ(last.padding_position, 63 * block);
    EXPECT_EQ(last.padding_bytes, block);
    EXPECT_EQ(last.position, log_bytes);
    log.commit(last, 3 * block, sequence, 1);
    EXPECT_EQ(log.head(), log_bytes + 3 * block);
}

TEST(send_log, leaves_a_gap_for_a_write_that_failed) {
    send_log log(geometry, 3 * block);
    log.commit(log.place(block), block, 0, 2);
    log.commit(log.place(block), block, 7, 2);
    EXPECT_EQ(log.head_sequence(), 9U);
}

TEST(send_log, forgets_its_batches_but_keeps_position_and_sequence) {
    send_log log(geometry, 3 * block);
    log.commit(log.place(block), block, 0, 2);
    log.forget(5);
    EXPECT_EQ(log.tail(), block);
    EXPECT_EQ(log.head(), block);
    EXPECT_EQ(log.tail_sequence(), 5U);
    EXPECT_EQ(log.head_sequence(), 5U);
}

// Writes random batches over many laps, including laps in which positions wrap. The next write,
// including its padding, must never touch a part of the log that peers may still read.
TEST(send_log, never_lets_the_next_write_overlap_announced_batches) {
    test::sim_random random(7);
    for (const std::uint64_t start : {std::uint64_t{0}, UINT64_MAX - 3 * log_bytes + 1}) {
        constexpr std::uint32_t longest_blocks = 21;
        send_log log(geometry, longest_blocks * block, {start, UINT64_MAX - 1000});
        std::uint64_t sequence = UINT64_MAX - 1000;
        std::uint64_t most_kept = 0;
        for (int round = 0; round < 5000; ++round) {
            const auto length = static_cast<std::uint32_t>(
                random.between(1, random.chance(0.2) ? longest_blocks : 3) * block);
            const auto place = log.place(length);
            ASSERT_EQ(place.padding_position, log.head());
            const std::uint64_t touched = place.position + length - log.tail();
            ASSERT_LE(touched, log_bytes) << round;
            ASSERT_LE((place.position & (log_bytes - 1)) + length, log_bytes) << round;
            log.commit(place, length, sequence, 3);
            sequence += 3;
            ASSERT_EQ(log.head_sequence(), sequence);
            ASSERT_FALSE(before(log.head_sequence(), log.tail_sequence()));
            most_kept = std::max(most_kept, log.head() - log.tail());
        }
        EXPECT_GT(most_kept, log_bytes / 4);
    }
}

// A batch may have to hold all frames that fit in a table block and, in addition, the longest
// frame.
TEST(send_log, has_room_for_the_longest_frame_on_every_volume) {
    for (std::uint32_t bytes = format::block_bytes_min; bytes <= format::block_bytes_max;
         bytes *= 2) {
        for (std::uint64_t ring = format::log_bytes_min; ring <= (4 << 20); ring *= 2) {
            const auto made = format::make_geometry(bytes, 2, ring, 1ULL << 30);
            if (made) {
                EXPECT_GE(longest_batch_bytes(*made),
                          format::batch_length_bytes(
                              *made, format::inline_capacity_bytes(*made) +
                                         format::frame_bytes(format::max_payload_bytes)))
                    << bytes << " " << ring;
            }
        }
    }
}

}  // namespace
}  // namespace diskhb::log::send_log_tests
