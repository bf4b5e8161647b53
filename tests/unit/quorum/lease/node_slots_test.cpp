// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/node_slots.hpp"

#include <gmock/gmock.h>

#include "lease_cluster.hpp"

namespace diskhb::quorumd::node_slots_tests {
namespace {

const std::vector<std::uint32_t> odd_ids = {7, 100, 1084779009};

TEST(node_slots, gives_a_member_without_a_slot_a_placeholder) {
    std::vector volumes(2, format::slot_map(8));
    volumes[1].note(7, {100, format::slot_content::reserved});
    const auto map = combine_slots(volumes, odd_ids, 7, 6);
    EXPECT_EQ(map.slot_of(7), 6);
    EXPECT_EQ(map.slot_of(100), 7);
    EXPECT_EQ(map.slot_of(1084779009), 127);
    EXPECT_EQ(nodes_of(slots_of(odd_ids, map), map), odd_ids);
}

TEST(node_slots, keeps_the_own_slot_whatever_a_volume_says) {
    std::vector volumes(1, format::slot_map(8));
    volumes[0].note(6, {100, format::slot_content::written});
    const auto map = combine_slots(volumes, odd_ids, 7, 6);
    EXPECT_EQ(map.slot_of(7), 6);
    EXPECT_EQ(slots_of(odd_ids, map).count(), 3U);
}

TEST(node_slots, ties_are_broken_by_id_and_not_by_slot) {
    const std::vector<candidate> live = {
        {5, {1084779009, 1}, 0, 1084779009}, {6, {7, 1}, 0, 7}, {7, {100, 1}, 0, 100}};
    const auto winner = [&](const tie_breaker& ties) {
        return best_partition(partitions_of(live), ties)->ring.node_id;
    };
    EXPECT_EQ(winner({tie_breaker::rule::lowest, {}}), 7U);
    EXPECT_EQ(winner({tie_breaker::rule::highest, {}}), 1084779009U);
    EXPECT_EQ(winner({tie_breaker::rule::list, {6, 100}}), 100U);
}

TEST(node_slots, a_reservation_is_no_farewell) {
    const auto geometry = format::make_geometry(4096, 2, 256 * 1024, 16 << 20).value();
    std::vector<std::byte> table(geometry.table_bytes());
    format::encode_reservation(std::span(table).first(4096), format::block_kind::quorum, geometry,
                               format::uuid{1}, 0, 100);
    table_reader reader(geometry, format::uuid{1});
    EXPECT_EQ(reader.read(table)[0].what, sighting::kind::empty);
    EXPECT_EQ(reader.slots().slot_of(100), 0);
}

TEST(node_slots, a_grant_extends_to_a_member_that_gets_its_slot_later) {
    small_cluster cluster(2);
    cluster.form_ring({0}, false);
    ASSERT_TRUE(cluster.run_until(milliseconds(30000), [&] { return cluster.votes(0); }));
    const auto epoch = cluster.at(0).block().value.epoch;
    cluster.repeat_ring({0, 1});
    EXPECT_TRUE(cluster.run_until(milliseconds(3000), [&] {
        EXPECT_TRUE(cluster.votes(0));
        return cluster.votes(1);
    }));
    EXPECT_EQ(cluster.at(0).block().value.epoch, epoch);
}

}  // namespace
}  // namespace diskhb::quorumd::node_slots_tests
