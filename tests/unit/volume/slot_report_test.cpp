// SPDX-License-Identifier: BSD-3-Clause
// What `diskhb dump` reports about a slot.
#include "plugin/volume/tools/slot_report.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "format/batch.hpp"

namespace diskhb::cli::slot_report_tests {
namespace {

constexpr std::uint32_t block_bytes = 4096;
constexpr format::slot_index slot = 2;
constexpr std::uint64_t incarnation = 77;

// The table block and the log of a slot. The tail of the log is three blocks before the end of a
// lap.
class slot_report_of : public testing::Test {
  protected:
    format::superblock volume{
        .volume_uuid = {1, 2, 3},
        .cluster_name = "c",
        .geometry = *format::make_geometry(block_bytes, 4, 256 * 1024, 4 << 20)};
    format::table_header header{.node_id = slot + 1,
                                .state = format::node_state::running,
                                .incarnation = incarnation,
                                .sequence = 9,
                                .tail = 256 * 1024 - 3 * block_bytes,
                                .tail_sequence = 100,
                                .head = 256 * 1024 - 3 * block_bytes,
                                .head_sequence = 100};
    std::vector<std::byte> ring = std::vector<std::byte>(256 * 1024);

    std::span<std::byte> at_head() { return std::span(ring).subspan(header.head % ring.size()); }
    format::batch_identity identity() {
        return {volume.volume_uuid, slot, incarnation, header.head};
    }
    void append_batch(std::uint32_t frames, std::size_t payload_bytes) {
        const std::vector<std::byte> payload(payload_bytes, std::byte{5});
        const auto area = at_head().subspan(format::batch_header_bytes);
        std::size_t used = 0;
        for (std::uint32_t i = 0; i < frames; ++i) {
            ASSERT_TRUE(format::append_frame(area, used, {.payload = payload}));
        }
        const auto sealed = format::seal_batch(at_head(), volume.geometry, identity(),
                                               header.head_sequence, frames, used);
        header.head += sealed.size();
        header.head_sequence += frames;
    }
    void append_padding() {
        format::seal_padding(at_head(), volume.geometry, identity(), header.head_sequence);
        header.head = (header.head / ring.size() + 1) * ring.size();
    }
    control::dumped_block report(std::span<const std::byte> inline_frames = {},
                                 std::uint32_t count = 0) {
        std::vector<std::byte> block(block_bytes);
        std::vector<format::acknowledgement> acknowledgements(4);
        acknowledgements[0] = {11, 12, 13};
        format::encode_table(block, volume.geometry, volume.volume_uuid, header, acknowledgements,
                             inline_frames, count);
        const auto made = report_of(block);
        EXPECT_FALSE(made.table_error);
        EXPECT_EQ(made.header, header);
        return made.output.content.value();
    }
    slot_report report_of(std::span<const std::byte> block) {
        return report_slot(block, [this] { return std::span(ring); }, volume, slot, {});
    }
};

TEST_F(slot_report_of, an_empty_log_has_no_batches) {
    const auto made = report();
    EXPECT_TRUE(made.batches.empty());
    EXPECT_TRUE(made.invalid.empty());
    EXPECT_EQ(made.acknowledgements[0].read_sequence, 12U);
}

TEST_F(slot_report_of, a_wrapped_log_lists_batches_and_padding) {
    const std::uint64_t start = header.head;
    append_batch(2, 100);
    append_padding();
    append_batch(3, 3000);
    const auto made = report();
    ASSERT_EQ(made.batches.size(), 3U);
    EXPECT_EQ(made.batches[0].position, start);
    EXPECT_EQ(made.batches[0].frames, 2U);
    EXPECT_EQ(made.batches[1].frames, 0U);
    EXPECT_EQ(made.batches[1].advance_bytes, 2 * block_bytes);
    EXPECT_EQ(made.batches[2].position, 256U * 1024);
    EXPECT_EQ(made.batches[2].first_sequence, 102U);
    EXPECT_EQ(made.batches[2].length_bytes, 3 * block_bytes);
}

TEST_F(slot_report_of, a_damaged_batch_does_not_hide_the_next_one) {
    append_padding();
    append_batch(3, 3000);
    append_batch(1, 10);
    ring[200] ^= std::byte{1};
    const auto made = report();
    EXPECT_EQ(made.batches.size(), 2U);
    EXPECT_EQ(made.batches.back().first_sequence, 103U);
    EXPECT_EQ(control::find_count(made.invalid, "torn"), 1U);
    std::uint64_t blocks = 0;
    for (const auto& [kind, count] : made.invalid) {
        blocks += count;
    }
    EXPECT_EQ(blocks, 3U);
}

TEST_F(slot_report_of, an_overwritten_log_shows_it_as_lapped) {
    append_padding();
    const std::uint64_t first = header.head;
    append_batch(1, 10);
    const std::uint64_t end = header.head;
    header.head = first + ring.size();
    append_batch(1, 10);
    header.tail = first;
    header.head = end;
    header.tail_sequence = 0;
    const auto made = report();
    EXPECT_TRUE(made.batches.empty());
    EXPECT_EQ(control::find_count(made.invalid, "lapped"), 1U);
}

TEST_F(slot_report_of, inline_frames_are_listed) {
    std::vector<std::byte> area(256);
    std::size_t used = 0;
    ASSERT_TRUE(format::append_frame(
        area, used, {.destination = 0, .kind = format::frame_kind::echo_request, .payload = {}}));
    ASSERT_TRUE(format::append_frame(area, used, {.payload = std::span(area).first(10)}));
    const auto block = report(std::span(area).first(used), 2);
    ASSERT_EQ(block.inline_frames.size(), 2U);
    EXPECT_EQ(block.inline_frames[0].kind, "echo_request");
    EXPECT_EQ(block.inline_frames[0].destination, "1");
    EXPECT_EQ(block.inline_frames[1].destination, "all");
    EXPECT_EQ(block.inline_frames[1].length_bytes, 10U);
    EXPECT_EQ(block.incarnation, "000000000000004d");
    EXPECT_EQ(block.acknowledgements.size(), 1U);
}

TEST_F(slot_report_of, an_invalid_table_block_shows_only_the_error) {
    const std::vector<std::byte> block(block_bytes);
    const auto made = report_of(block);
    EXPECT_EQ(made.table_error, errc::empty_block);
    EXPECT_EQ(control::as_json(made.output).dump(), R"({"node":3,"block":"empty_block"})");
}

}  // namespace
}  // namespace diskhb::cli::slot_report_tests
