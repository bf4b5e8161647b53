// SPDX-License-Identifier: BSD-3-Clause
// When brief_take() replaces `take` for a silent node (doc/design/quorum.md, "A death in a full
// membership"), and when a node is seen to be alive. Node 0 reads hand-made blocks of three nodes
// from three volumes.
#include "plugin/quorum/lease/neighbourhood.hpp"

#include <gtest/gtest.h>

#include <array>
#include <initializer_list>

namespace diskhb::quorumd::neighbourhood_tests {
namespace {

using format::quorum_block;

constexpr std::uint64_t ms = 1'000'000;
constexpr membership_id full_ring{1, 10};
constexpr slot_index dead = 1;
constexpr slot_index witness = 2;

lease_options three_of_each() {
    lease_options options;
    options.slots = 3;
    options.volumes = 3;
    options.incarnation = 1000;
    options.times.device_timeout = milliseconds(4000);
    options.times.detection = milliseconds(6600);
    options.times = complete(options.times);
    return options;
}

slot_set slots_of(std::initializer_list<slot_index> elements) {
    slot_set set;
    for (const slot_index slot : elements) {
        set.set(slot);
    }
    return set;
}

class neighbourhood_test : public testing::Test {
  protected:
    neighbourhood_test() {
        context_.now_ns = 1000 * ms;
        last_.incarnation = 7;
        last_.sequence = 5;
        last_.ring = full_ring;
        last_.brief_take_ms = static_cast<std::uint32_t>(brief_ns_ / ms);
        witness_.incarnation = 8;
        witness_.sequence = 1;
    }
    // Reads these volumes, which hold `block` in the slot of the dead node; nullptr: a torn block.
    void read(std::initializer_list<unsigned> volumes, const quorum_block* block) {
        std::array<sighting, 3> table;
        table[dead] = block != nullptr ? intact(*block) : sighting{sighting::kind::unreadable, {}};
        table[witness] = intact(witness_);
        for (const unsigned volume : volumes) {
            others_.show({volume, context_.now_ns, table, {}}, chain_);
        }
    }
    // Corosync drops the node after this silence. Returns how long the node must be silent.
    std::uint64_t drop_after(std::uint64_t silence_ns) {
        context_.now_ns += silence_ns;
        others_.change_ring(full_ring, slots_of({0, 1, 2}), slots_of({0, 2}), context_.now_ns);
        return others_.take_ns(dead);
    }
    bool is_alive() const {
        return others_[dead].is_alive(context_.now_ns, context_.times.drop_ns);
    }

    lease_context context_{three_of_each()};
    block_chain chain_{context_};
    neighbourhood others_{context_};
    std::uint64_t brief_ns_ = context_.times.brief_take_ns;
    std::uint64_t take_ns_ = context_.times.take_ns;
    quorum_block last_;
    quorum_block witness_;

  private:
    static sighting intact(const quorum_block& block) {
        return {sighting::kind::intact, {block.incarnation, block.sequence}, &block};
    }
};

TEST_F(neighbourhood_test, waits_briefly_only_while_corosync_has_dropped_the_node) {
    ASSERT_LT(brief_ns_, take_ns_);
    read({0, 1, 2}, &last_);
    context_.now_ns += brief_ns_;
    EXPECT_EQ(others_.take_ns(dead), take_ns_);
    EXPECT_EQ(drop_after(0), brief_ns_);
    others_.change_ring({1, 11}, slots_of({0, 2}), slots_of({0}), context_.now_ns);
    EXPECT_EQ(others_.take_ns(dead), brief_ns_);
    others_.change_ring({1, 12}, slots_of({0}), slots_of({0, 1}), context_.now_ns);
    EXPECT_EQ(others_.take_ns(dead), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_the_node_fell_silent_late) {
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_ - 1), take_ns_);
    context_.now_ns += brief_ns_;
    EXPECT_EQ(others_.take_ns(dead), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_it_did_not_observe_the_silence) {
    read({0, 1, 2}, &last_);
    others_.defer(1000 * ms);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_the_node_writes_again) {
    read({0, 1, 2}, &last_);
    ASSERT_EQ(drop_after(brief_ns_), brief_ns_);
    ++last_.sequence;
    read({0, 1, 2}, &last_);
    EXPECT_EQ(others_.take_ns(dead), take_ns_);
}

// Earlier versions also leave the field 0.
TEST_F(neighbourhood_test, waits_for_take_if_the_membership_was_not_full) {
    last_.brief_take_ms = 0;
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_the_node_was_in_another_membership) {
    last_.ring = {1, 9};
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_the_newest_block_is_not_full_even_on_one_volume) {
    read({0, 1, 2}, &last_);
    ++last_.sequence;
    last_.brief_take_ms = 0;
    read({2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_briefly_if_a_minority_of_the_blocks_is_torn) {
    read({0, 1, 2}, &last_);
    read({2}, nullptr);
    EXPECT_EQ(drop_after(brief_ns_), brief_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_a_majority_of_the_blocks_is_torn) {
    read({0, 1, 2}, &last_);
    read({1, 2}, nullptr);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_it_has_read_only_a_minority_of_the_volumes) {
    read({0}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_briefly_if_another_node_has_read_the_same_block) {
    witness_.echoes[dead] = {last_.incarnation, last_.sequence};
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), brief_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_another_node_has_read_a_later_block) {
    witness_.echoes[dead] = {last_.incarnation, last_.sequence + 1};
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, waits_for_take_if_another_node_has_read_another_incarnation) {
    witness_.echoes[dead] = {last_.incarnation + 100, 1};
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
}

TEST_F(neighbourhood_test, uses_the_longer_of_the_two_brief_times) {
    last_.brief_take_ms += 1000;
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), take_ns_);
    EXPECT_EQ(drop_after(1000 * ms), brief_ns_ + 1000 * ms);
    ++last_.sequence;
    last_.brief_take_ms = 1;
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(brief_ns_), brief_ns_);
}

TEST_F(neighbourhood_test, never_waits_longer_than_take_for_a_brief_time) {
    last_.brief_take_ms = UINT32_MAX;
    read({0, 1, 2}, &last_);
    EXPECT_EQ(drop_after(UINT32_MAX * ms), take_ns_);
}

TEST_F(neighbourhood_test, sees_a_node_alive_only_by_a_block_written_after_a_recent_read) {
    read({0, 1, 2}, &last_);
    EXPECT_FALSE(is_alive());
    context_.now_ns += 500 * ms;
    ++last_.sequence;
    read({0, 1}, &last_);
    EXPECT_TRUE(is_alive());
    // Volume 2 returns with a block that may be as old as the last read of that volume.
    context_.now_ns += context_.times.drop_ns;
    ++last_.sequence;
    read({2}, &last_);
    EXPECT_FALSE(is_alive());
    EXPECT_EQ(others_[dead].sighted_ns(), context_.now_ns);
}

}  // namespace
}  // namespace diskhb::quorumd::neighbourhood_tests
