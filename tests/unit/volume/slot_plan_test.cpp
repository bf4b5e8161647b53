// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/tools/slot_plan.hpp"

#include <gmock/gmock.h>

namespace diskhb::cli::slot_plan_tests {
namespace {

using format::block_kind;
using format::slot_content;
using slot_writes = std::vector<slot_write>;

volume_slots volume_with(std::uint16_t slots, const slot_assignment& reserved = {}) {
    volume_slots volume{"/dev/v", format::slot_map(slots), format::slot_map(slots)};
    for (const auto& [id, slot] : reserved) {
        volume.ring.note(slot, {id, slot_content::reserved});
        volume.quorum.note(slot, {id, slot_content::reserved});
    }
    return volume;
}

TEST(slot_plan, gives_default_slots_where_they_fit_and_the_highest_otherwise) {
    EXPECT_EQ(assign_slots({volume_with(8)}, {7, 100, 1084779009}, {}),
              (slot_assignment{{7, 6}, {100, 7}, {1084779009, 5}}));
    EXPECT_EQ(assign_slots({volume_with(8, {{100, 7}})}, {8}, {}), (slot_assignment{{8, 6}}));
}

TEST(slot_plan, spares_the_default_slots_of_nodes_that_have_not_started) {
    EXPECT_EQ(assign_slots({volume_with(4)}, {100}, {3, 4}), (slot_assignment{{100, 1}}));
    EXPECT_THROW(assign_slots({volume_with(2)}, {100}, {1, 2}), setup_error);
}

TEST(slot_plan, spares_a_slot_whose_block_was_read_during_a_write) {
    auto volume = volume_with(4);
    volume.quorum.note(3, {4, slot_content::damaged});
    EXPECT_EQ(assign_slots({volume}, {100}, {}), (slot_assignment{{100, 2}}));
}

TEST(slot_plan, chooses_one_slot_for_all_volumes) {
    EXPECT_EQ(assign_slots({volume_with(16), volume_with(4, {{50, 3}})}, {9, 50}, {}),
              (slot_assignment{{9, 2}, {50, 3}}));
    EXPECT_THROW(assign_slots({volume_with(4, {{50, 3}}), volume_with(4, {{50, 2}})}, {50}, {}),
                 setup_error);
    EXPECT_THROW(assign_slots({volume_with(4, {{50, 3}}), volume_with(4, {{60, 3}})}, {50}, {}),
                 setup_error);
    EXPECT_THROW(assign_slots({volume_with(8, {{50, 7}}), volume_with(4)}, {50}, {}), setup_error);
}

TEST(slot_plan, takes_the_slot_that_a_node_has_at_its_own_site) {
    auto replica = volume_with(8, {{50, 2}});
    replica.is_replica = true;
    EXPECT_EQ(assign_slots({volume_with(8), replica}, {50}, {}), (slot_assignment{{50, 2}}));
}

TEST(slot_plan, writes_the_quorum_table_last_and_never_in_a_default_slot) {
    const slot_assignment wanted{{1, 0}, {100, 3}};
    auto volume = volume_with(4);
    EXPECT_EQ(missing_reservations(volume, wanted),
              (slot_writes{{block_kind::table, 0, 1}, {block_kind::table, 3, 100}}));
    volume.ring = volume_with(4, wanted).ring;
    EXPECT_EQ(missing_reservations(volume, wanted), (slot_writes{{block_kind::quorum, 3, 100}}));
    volume.quorum.note(3, {100, slot_content::damaged});
    EXPECT_EQ(missing_reservations(volume, wanted), slot_writes());
}

TEST(slot_plan, restores_a_reservation_that_a_late_write_has_replaced) {
    auto volume = volume_with(4, {{100, 3}});
    volume.ring.note(3, {200, slot_content::reserved});
    EXPECT_EQ(corrections(volume, {{block_kind::table, 3, 200}}),
              (slot_writes{{block_kind::table, 3, 100}}));
}

TEST(slot_plan, clears_the_second_slot_of_a_node) {
    auto volume = volume_with(4, {{200, 3}});
    volume.ring.note(2, {200, slot_content::reserved});
    EXPECT_EQ(corrections(volume, {{block_kind::table, 3, 100}, {block_kind::table, 2, 200}}),
              (slot_writes{{block_kind::table, 2, 0}}));
}

TEST(slot_plan, names_a_node_with_another_slot_at_another_site) {
    auto replica = volume_with(8, {{200, 7}});
    replica.is_replica = true;
    EXPECT_THAT(
        slot_conflicts({volume_with(8, {{100, 7}, {200, 6}, {7, 5}}), replica}, {7, 100, 200}),
        testing::ElementsAre(testing::HasSubstr("node 200 has slot 6")));
}

}  // namespace
}  // namespace diskhb::cli::slot_plan_tests
