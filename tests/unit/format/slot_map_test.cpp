// SPDX-License-Identifier: BSD-3-Clause
#include "format/slot_map.hpp"

#include <gmock/gmock.h>

namespace diskhb::format::slot_map_tests {
namespace {

class slot_map_test : public testing::TestWithParam<block_kind> {
  protected:
    std::span<std::byte> block(slot_index slot) {
        return std::span(table_).subspan(slot * 4096U, 4096);
    }
    void reserve(slot_index slot, std::uint32_t node_id) {
        encode_reservation(block(slot), GetParam(), geometry_, uuid{1}, slot, node_id);
    }
    slot_map read(slot_map before = slot_map(8)) const {
        before.note_table(table_, GetParam(), geometry_, uuid{1});
        return before;
    }

    const geometry geometry_ = make_geometry(4096, 8, log_bytes_min, 16 << 20).value();
    std::vector<std::byte> table_{geometry_.table_bytes()};
};
INSTANTIATE_TEST_SUITE_P(tables, slot_map_test,
                         testing::Values(block_kind::table, block_kind::quorum),
                         [](const auto& each) { return each.index == 0 ? "node" : "quorum"; });

TEST_P(slot_map_test, gives_default_slots_on_a_new_volume) {
    EXPECT_EQ(read().slot_of(1), 0);
    EXPECT_EQ(read().slot_of(8), 7);
    EXPECT_EQ(read().node_of(7), 8U);
    EXPECT_EQ(read().node_of(8), 0U);
    for (const std::uint32_t id : {0U, 9U, 65537U, UINT32_MAX}) {
        EXPECT_EQ(read().slot_of(id), no_slot) << id;
    }
}

TEST_P(slot_map_test, gives_a_reserved_slot_to_no_other_node) {
    reserve(7, 1084779009);
    EXPECT_EQ(read().slot_of(1084779009), 7);
    EXPECT_EQ(read().node_of(7), 1084779009U);
    EXPECT_EQ(read().slot_of(8), no_slot);
    EXPECT_TRUE(read().has_lost(8, 7));
    reserve(5, 8);
    EXPECT_EQ(read().slot_of(8), 5);
    EXPECT_TRUE(read().has_lost(8, 4));
    EXPECT_FALSE(read().has_lost(8, 5));
}

TEST_P(slot_map_test, finds_the_owner_of_a_torn_block) {
    reserve(7, 100);
    reserve(6, 8);
    const slot_map intact = read();
    block(7)[2000] = block(6)[2000] = std::byte{1};
    EXPECT_EQ(read().slot_of(100), 7);
    EXPECT_EQ(read().slot_of(8), 6);
    EXPECT_EQ(read(intact), intact);
}

TEST_P(slot_map_test, moves_no_node_out_of_its_default_slot_for_a_damaged_id) {
    reserve(0, 1);
    block(0)[envelope_bytes] = std::byte{3};
    EXPECT_EQ(read().slot_of(1), 0);
    EXPECT_EQ(read().slot_of(3), 2);
    EXPECT_FALSE(read().has_lost(1, 0));
}

TEST_P(slot_map_test, ignores_the_ids_of_another_volume) {
    encode_reservation(block(7), GetParam(), geometry_, uuid{2}, 7, 100);
    EXPECT_EQ(read().slot_of(100), no_slot);
    EXPECT_EQ(read().slot_of(8), 7);
}

TEST_P(slot_map_test, prefers_the_slot_in_which_the_node_runs) {
    reserve(7, 100);
    slot_map map = read();
    map.note(3, {100, slot_content::written});
    EXPECT_EQ(map.slot_of(100), 3);
    EXPECT_EQ(map.node_of(7), 0U);
    EXPECT_TRUE(map.has_lost(100, 7));
}

TEST_P(slot_map_test, names_the_remedy_for_a_missing_slot) {
    EXPECT_THAT(no_slot_text(read(), 9), testing::HasSubstr("run 'diskhb slot add 9'"));
    for (slot_index slot = 0; slot < 8; ++slot) {
        reserve(slot, slot + 1U);
    }
    EXPECT_THAT(no_slot_text(read(), 9), testing::HasSubstr("all 8 slots are taken"));
}

}  // namespace
}  // namespace diskhb::format::slot_map_tests
