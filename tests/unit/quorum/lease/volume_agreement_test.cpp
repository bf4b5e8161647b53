// SPDX-License-Identifier: BSD-3-Clause
// What a node concludes from the blocks of other nodes, which use the same quorum volumes or
// different ones. The blocks are hand-made.
#include "plugin/quorum/lease/volume_agreement.hpp"

#include <gtest/gtest.h>

#include <array>
#include <map>

namespace diskhb::quorumd::volume_agreement_tests {
namespace {

using format::quorum_block;
using format::quorum_state;
using format::uuid;
using format::volume_set;
using format::volume_set_phase;
using reason = volume_objection::reason;

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t interval_ns = 500 * ms, drop_ns = 3000 * ms, take_ns = 13763 * ms;
constexpr uuid a{1}, b{2}, c{3}, d{4}, e{5};
constexpr membership_id ring{1, 10};
using volumes = std::vector<uuid>;

slot_set nodes(std::initializer_list<slot_index> elements) {
    slot_set set;
    for (const slot_index slot : elements) {
        set.set(slot);
    }
    return set;
}

volume_set statement(std::initializer_list<uuid> elements, std::uint64_t generation = 0,
                     mode how = mode::last_man_standing) {
    volume_set stated;
    stated.phase = volume_set_phase::stable;
    stated.mode = how == mode::tie_breaker ? 2 : 1;
    stated.generation = generation;
    stated.digest = volume_digest(how, elements);
    stated.count = static_cast<std::uint16_t>(elements.size());
    std::copy(elements.begin(), elements.end(), stated.uuids.begin());
    return stated;
}

volume_set change(volume_set_phase phase, std::initializer_list<uuid> in_force,
                  std::initializer_list<uuid> other, std::uint64_t generation) {
    volume_set stated = statement(in_force, generation);
    stated.phase = phase;
    stated.other = volume_digest(mode::last_man_standing, other);
    return stated;
}

// Node 1 of three. start(count) starts its daemon with `count` quorum volumes in its configuration.
class agreement : public testing::Test {
  protected:
    void start(unsigned count) {
        volume_agreement::options options;
        options.slots = 3;
        options.in_force = first_volumes(count);
        options.how = mode::last_man_standing;
        options.interval_ns = interval_ns;
        options.drop_ns = drop_ns;
        options.take_ns = take_ns;
        options.former = former_;
        options.mismatch = mismatch_;
        ours_.emplace(options);
    }
    void start_with(const volumes& all) {
        start(static_cast<unsigned>(all.size()));
        unsigned index = 0;
        for (const uuid& each : all) {
            EXPECT_TRUE(ours_->identify(index++, each));
        }
    }
    // Writes the next block of the node in `slot`, with the volume set `stated`.
    void write(slot_index slot, const volume_set& stated,
               quorum_state state = quorum_state::running) {
        quorum_block& block = blocks_[slot];
        block.node_id = slot + 1U;
        block.incarnation = 70 + slot;
        block.linger_ms = 13000;
        ++block.sequence;
        block.state = state;
        block.volumes = stated;
    }
    // Reads all blocks once, and then every 100 ms for the given duration.
    void read(std::uint64_t duration_ns = 0) {
        for (const std::uint64_t end_ns = now_ns_ + duration_ns;; now_ns_ += 100 * ms) {
            for (slot_index slot = 0; slot < blocks_.size(); ++slot) {
                const quorum_block& block = blocks_[slot];
                if (block.sequence == 0) {
                    seen_[slot].show(0, {}, now_ns_, now_ns_);
                    continue;
                }
                const sighting shown{
                    sighting::kind::intact, {block.incarnation, block.sequence}, &block};
                seen_[slot].show(0, shown, now_ns_, now_ns_);
                ours_->look_at(slot, block);
            }
            ours_->judge({seen_, ring, members_, takes_part_, now_ns_});
            if (now_ns_ >= end_ns) {
                return;
            }
        }
    }
    void read_twice(slot_index slot, const volume_set& stated) {
        write(slot, stated);
        read(200 * ms);
        write(slot, stated);
        read(200 * ms);
    }
    void begin(const slot_set& with_device = {}) {
        takes_part_ = true;
        ours_->count_devices({ring, with_device});
        read();
    }
    // The members with a device, except us, tell us their sets through Corosync.
    void hear(const std::map<std::uint32_t, volume_word>& words) {
        slot_set with_device = nodes({0});
        for (const auto& each : words) {
            with_device.set(static_cast<slot_index>(each.first - 1));
        }
        takes_part_ = true;
        ours_->count_devices({ring, with_device, words});
        read();
    }
    // Starts on volume b, after an incarnation that has found node 2 to use other volumes.
    void start_after_mismatch() {
        mismatch_ = {statement({b}).digest, {2}};
        start_with({b});
        begin(nodes({0}));
    }
    reason why() const { return ours_->objection().why; }

    std::optional<volume_agreement> ours_;
    volume_set former_;
    volume_mismatch mismatch_;
    slot_set members_ = nodes({0, 1, 2});
    bool takes_part_ = false;

  private:
    std::array<quorum_block, 3> blocks_;
    std::array<neighbour, 3> seen_;
    std::uint64_t now_ns_ = 1000 * ms;
};

TEST(volume_digest, depends_on_the_set_and_the_mode) {
    const auto lms = mode::last_man_standing;
    EXPECT_EQ(volume_digest(lms, volumes{a, b, c}), volume_digest(lms, volumes{c, a, b}));
    EXPECT_NE(volume_digest(lms, volumes{a, b, c}), volume_digest(lms, volumes{a, b, d}));
    EXPECT_NE(volume_digest(lms, volumes{a}), volume_digest(lms, volumes{a, b, c}));
    EXPECT_NE(volume_digest(lms, volumes{a}), volume_digest(mode::tie_breaker, volumes{a}));
    // Blocks contain the digest, and nodes with other versions of diskhb compare it, so the digest
    // of a set must never change.
    EXPECT_EQ(volume_digest(lms, volumes{a}), 0xa7c2b1c12e153bf6ULL);
}

TEST(volume_relation, is_same_while_majorities_must_intersect) {
    const auto old_set = statement({a});
    const auto joint = change(volume_set_phase::joint, {a}, {b}, 0);
    const auto leaving = change(volume_set_phase::leaving, {b}, {a}, 1);
    auto changed = change(volume_set_phase::stable, {b}, {a}, 1);
    EXPECT_EQ(relation_of(old_set, old_set), volume_relation::same);
    EXPECT_EQ(relation_of(old_set, joint), volume_relation::same);
    EXPECT_EQ(relation_of(joint, old_set), volume_relation::same);
    EXPECT_EQ(relation_of(joint, leaving), volume_relation::same);
    EXPECT_EQ(relation_of(joint, changed), volume_relation::same);
    EXPECT_EQ(relation_of(leaving, old_set), volume_relation::same);
    EXPECT_EQ(relation_of(leaving, changed), volume_relation::same);
    // A node that is leaving the old set waits for the nodes that still use it. Those nodes,
    // however, must not continue to use the old set.
    EXPECT_EQ(relation_of(old_set, leaving), volume_relation::changed);
    EXPECT_EQ(relation_of(old_set, changed), volume_relation::changed);
    EXPECT_EQ(relation_of(changed, old_set), volume_relation::outdated);
    EXPECT_EQ(relation_of(changed, statement({c})), volume_relation::other);
    EXPECT_EQ(relation_of(old_set, statement({b})), volume_relation::other);
    EXPECT_EQ(relation_of(old_set, statement({a}, 0, mode::tie_breaker)), volume_relation::other);
    EXPECT_EQ(relation_of(old_set, {}), volume_relation::unstated);
    auto impossible = changed;
    impossible.generation = ~std::uint64_t{0};
    EXPECT_EQ(relation_of(old_set, impossible), volume_relation::unstated);
}

TEST_F(agreement, knows_its_set_when_all_volumes_were_read) {
    start(3);
    ours_->identify(0, a);
    ours_->identify(2, c);
    read(2900 * ms);
    EXPECT_FALSE(ours_->may_write());
    EXPECT_EQ(why(), reason::unknown_volumes);
    EXPECT_FALSE(is_stated(ours_->statement()));
    ours_->identify(1, b);
    read();
    EXPECT_TRUE(ours_->may_write());
    EXPECT_EQ(ours_->statement(), statement({a, b, c}));
}

TEST_F(agreement, identifies_an_unavailable_volume_from_blocks_on_the_others) {
    start(3);
    write(1, statement({a, b, c}, 2));
    ours_->identify(0, a);
    ours_->identify(1, b);
    read(2900 * ms);
    EXPECT_FALSE(ours_->may_write());
    read(200 * ms);
    EXPECT_TRUE(ours_->may_write());
    EXPECT_EQ(ours_->statement(), statement({a, b, c}, 2));
    // Another volume that appears in place of volume c is not accepted.
    EXPECT_FALSE(ours_->identify(2, d));
    EXPECT_EQ(ours_->foreign_volume(), 2U);
    EXPECT_TRUE(ours_->identify(2, c));
}

TEST_F(agreement, does_not_guess_between_two_statements) {
    start(3);
    write(1, statement({a, b, c}));
    write(2, statement({a, b, d}));
    ours_->identify(0, a);
    ours_->identify(1, b);
    read(4000 * ms);
    EXPECT_EQ(why(), reason::unknown_volumes);
}

TEST_F(agreement, stops_before_its_first_block_when_a_live_node_has_different_volumes) {
    start_with({a, b, c});
    write(1, statement({a}));
    read();
    EXPECT_FALSE(ours_->may_write());
    EXPECT_FALSE(ours_->must_end());
    write(1, statement({a}));
    read();
    EXPECT_FALSE(ours_->may_write());
    EXPECT_TRUE(ours_->must_end());
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::other_volumes, 1}));
}

TEST_F(agreement, ignores_a_dead_node_with_different_volumes_once_its_vote_has_expired) {
    start_with({a, b, c});
    write(1, statement({a}));
    write(2, statement({d, e, a}), quorum_state::stopped);
    read(12900 * ms);
    EXPECT_FALSE(ours_->may_write());
    read(200 * ms);
    EXPECT_TRUE(ours_->may_write());
    EXPECT_FALSE(ours_->must_end());
}

TEST_F(agreement, withdraws_when_a_node_with_different_volumes_appears_later) {
    start_with({a, b, c});
    begin();
    ours_->note_vote();
    read();
    EXPECT_TRUE(ours_->may_vote());
    write(1, statement({a}));
    read();
    EXPECT_FALSE(ours_->may_vote());
    EXPECT_FALSE(ours_->must_end());
    // Even if the other node falls silent here, it may still be running on volumes that we do not
    // read.
    read(2 * take_ns);
    EXPECT_FALSE(ours_->may_vote());
    write(1, statement({a}), quorum_state::stopped);
    read();
    EXPECT_TRUE(ours_->may_vote());
}

TEST_F(agreement, never_refuses_a_node_that_advertises_no_volumes) {
    start_with({a});
    read_twice(1, {});
    begin(nodes({0, 1}));
    EXPECT_TRUE(ours_->may_vote());
}

TEST_F(agreement, stops_when_the_cluster_has_changed_its_volumes_even_if_no_node_is_alive) {
    start_with({a});
    write(1, change(volume_set_phase::stable, {b}, {a}, 1), quorum_state::stopped);
    read();
    EXPECT_TRUE(ours_->must_end());
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::changed_volumes, 1}));
}

TEST_F(agreement, stops_when_it_missed_a_volume_change) {
    start_with({a});
    begin();
    ours_->note_vote();
    write(1, statement({a}));
    read();
    EXPECT_TRUE(ours_->may_vote());
    write(1, change(volume_set_phase::leaving, {b}, {a}, 1));
    read();
    EXPECT_FALSE(ours_->may_vote());
    EXPECT_TRUE(ours_->must_end());
}

TEST_F(agreement, adopts_the_last_of_several_changes) {
    start_with({a});
    write(1, change(volume_set_phase::stable, {b}, {a}, 1), quorum_state::stopped);
    write(2, change(volume_set_phase::stable, {a}, {b}, 2), quorum_state::stopped);
    read();
    EXPECT_TRUE(ours_->may_write());
    EXPECT_EQ(ours_->statement(), change(volume_set_phase::stable, {a}, {b}, 2));
}

// The two nodes have no volume in common, so neither sees a block of the other.
TEST_F(agreement, withholds_its_first_vote_while_a_quorum_device_writes_elsewhere) {
    start_with({b});
    begin(nodes({0, 1}));
    EXPECT_TRUE(ours_->may_write());
    EXPECT_FALSE(ours_->may_vote());
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::device_elsewhere, 1}));
    read(3900 * ms);
    EXPECT_FALSE(ours_->must_end());
    read(200 * ms);
    EXPECT_TRUE(ours_->must_end());
}

TEST_F(agreement, waits_for_the_device_list_before_its_first_vote) {
    start_with({b});
    takes_part_ = true;
    read(take_ns);
    EXPECT_FALSE(ours_->may_vote());
    EXPECT_EQ(why(), reason::devices_not_seen);
    ours_->count_devices({{1, 9}, {}});
    read();
    EXPECT_FALSE(ours_->may_vote());
    ours_->count_devices({ring, nodes({0})});
    read();
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_EQ(ours_->without_device(), nodes({1, 2}));
}

TEST_F(agreement, keeps_waiting_for_a_member_whose_blocks_do_not_arrive) {
    start_with({b});
    write(1, statement({b}));
    begin(nodes({0, 1}));
    read(2 * take_ns);
    EXPECT_FALSE(ours_->may_vote());
    EXPECT_FALSE(ours_->must_end());
    write(1, statement({b}));
    read();
    EXPECT_TRUE(ours_->may_vote());
}

// A previous incarnation of the member wrote to our volume; the current one may use another volume.
TEST_F(agreement, does_not_count_a_previously_seen_member_as_present) {
    start_with({b});
    read_twice(1, statement({b}));
    read(drop_ns);
    begin(nodes({0, 1}));
    EXPECT_FALSE(ours_->may_vote());
    write(1, statement({b}));
    read();
    EXPECT_TRUE(ours_->may_vote());
    write(1, statement({b}), quorum_state::stopped);
    read();
    EXPECT_FALSE(ours_->may_vote());
}

TEST_F(agreement, gives_a_new_member_time_and_then_withdraws) {
    start_with({b});
    begin(nodes({0}));
    ours_->note_vote();
    ours_->count_devices({ring, nodes({0, 1})});
    read(take_ns - 200 * ms);
    EXPECT_TRUE(ours_->may_vote());
    read(300 * ms);
    EXPECT_FALSE(ours_->may_vote());
    EXPECT_FALSE(ours_->must_end());
    read_twice(1, statement({b}));
    EXPECT_TRUE(ours_->may_vote());
}

TEST_F(agreement, keeps_its_vote_when_a_member_loses_its_volumes) {
    start_with({b});
    read_twice(1, statement({b}));
    begin(nodes({0, 1}));
    ours_->note_vote();
    read(4 * take_ns);
    EXPECT_TRUE(ours_->may_vote());
}

TEST_F(agreement, casts_its_first_vote_beside_a_member_that_tells_of_our_set_but_cannot_write) {
    start_with({b});
    hear({{2, {statement({b}), true}}});
    EXPECT_TRUE(ours_->may_vote());
    read(2 * take_ns);
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_FALSE(ours_->must_end());
}

TEST_F(agreement, keeps_its_vote_when_a_member_joins_that_tells_of_our_set_but_cannot_write) {
    start_with({b});
    begin(nodes({0}));
    ours_->note_vote();
    hear({{2, {statement({b}), false}}});
    read(2 * take_ns);
    EXPECT_TRUE(ours_->may_vote());
}

// The member's word has not arrived through Corosync.
TEST_F(agreement, keeps_its_vote_beside_a_silent_member_whose_last_block_states_our_set) {
    start_with({b});
    write(1, statement({b}));
    begin(nodes({0}));
    ours_->note_vote();
    ours_->count_devices({ring, nodes({0, 1})});
    read(2 * take_ns);
    EXPECT_TRUE(ours_->may_vote());
}

TEST_F(agreement, tells_its_set_and_whether_it_has_voted) {
    start_with({a, b, c});
    EXPECT_EQ(relation_of(statement({a, b, c}), ours_->word().volumes), volume_relation::same);
    EXPECT_FALSE(ours_->word().has_voted);
    ours_->note_vote();
    EXPECT_TRUE(ours_->word().has_voted);
}

TEST_F(agreement, yields_to_a_member_that_has_voted_with_other_volumes) {
    start_with({b});
    write(1, statement({b}));  // from before its configuration was changed
    hear({{2, {statement({a}), true}}});
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::device_elsewhere, 1}));
    read(drop_ns + 2 * interval_ns);
    EXPECT_TRUE(ours_->must_end());
    EXPECT_EQ(ours_->mismatch(), (volume_mismatch{statement({b}).digest, {2}}));
}

TEST_F(agreement, does_not_yield_to_a_newcomer_with_other_volumes) {
    start_with({b});
    ours_->note_vote();
    hear({{2, {statement({a}), false}}});
    read(2 * take_ns);
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_EQ(ours_->mismatch(), volume_mismatch{});
}

TEST_F(agreement, does_not_yield_to_a_newcomer_if_a_member_has_voted_with_our_set) {
    start_with({b});
    hear({{2, {statement({a}), false}}, {3, {statement({b}), true}}});
    EXPECT_TRUE(ours_->may_vote());
}

TEST_F(agreement, does_not_vote_if_the_sets_differ_and_no_member_has_voted) {
    start_with({b});
    hear({{2, {statement({a}), false}}, {3, {statement({b}), false}}});
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::device_elsewhere, 1}));
}

TEST_F(agreement, remembers_a_member_that_has_voted_with_other_volumes_after_it_has_left) {
    start_with({b});
    ours_->note_vote();
    hear({{2, {statement({a}), true}}});
    EXPECT_FALSE(ours_->may_vote());
    members_ = nodes({0});
    hear({});
    read(2 * take_ns);
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::differed_before, 1}));
    EXPECT_FALSE(ours_->must_end());
}

TEST_F(agreement, remembers_the_node_whose_blocks_made_it_exit) {
    start_with({a, b, c});
    read_twice(1, statement({a}));
    ASSERT_TRUE(ours_->must_end());
    EXPECT_EQ(ours_->mismatch(), (volume_mismatch{statement({a, b, c}).digest, {2}}));
}

TEST_F(agreement, remembers_no_mismatch_with_a_node_that_said_farewell_with_our_set) {
    start_with({b});
    write(1, statement({b}), quorum_state::stopped);
    begin(nodes({0, 1}));
    read(take_ns);
    ASSERT_TRUE(ours_->must_end());
    EXPECT_EQ(ours_->mismatch(), volume_mismatch{});
}

TEST_F(agreement, writes_but_does_not_vote_after_a_mismatch_while_the_node_is_absent) {
    write(1, statement({b}));  // an old block proves nothing
    members_ = nodes({0});
    start_after_mismatch();
    read(4 * take_ns);
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::differed_before, 1}));
    EXPECT_TRUE(ours_->may_write());
    EXPECT_FALSE(ours_->must_end());
    EXPECT_EQ(ours_->mismatch(), mismatch_);
}

TEST_F(agreement, forgets_a_mismatch_when_the_node_tells_of_our_set) {
    start_after_mismatch();
    hear({{3, {statement({b}), true}}});
    EXPECT_FALSE(ours_->may_vote());
    hear({{2, {statement({b}), false}}});
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_EQ(ours_->mismatch(), volume_mismatch{});
}

TEST_F(agreement, forgets_a_mismatch_when_the_node_writes_with_our_set) {
    start_after_mismatch();
    read_twice(1, statement({b}));
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_EQ(ours_->mismatch(), volume_mismatch{});
}

TEST_F(agreement, forgets_a_mismatch_when_the_node_has_stopped_with_its_other_set) {
    start_after_mismatch();
    write(1, statement({a, b, c}), quorum_state::stopped);
    read();
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_EQ(ours_->mismatch(), volume_mismatch{});
}

TEST_F(agreement, forgets_a_mismatch_after_a_move_only_on_volumes_that_the_node_has_used) {
    mismatch_ = {statement({b}).digest, {2}};
    start(1);
    read(take_ns);
    EXPECT_EQ(ours_->mismatch(), mismatch_) << "the set is not known yet";
    ours_->identify(0, a);
    begin(nodes({0}));
    read(2 * take_ns);
    EXPECT_EQ(ours_->objection(), (volume_objection{reason::differed_before, 1}));
    write(1, statement({a}));  // its last block, of any age
    read();
    EXPECT_TRUE(ours_->may_vote());
    EXPECT_EQ(ours_->mismatch(), volume_mismatch{});
}

TEST_F(agreement, takes_its_set_from_the_kept_grant_when_a_majority_was_read) {
    former_ = statement({a, b, c});
    start(3);
    ours_->identify(0, a);
    read();
    EXPECT_FALSE(ours_->may_write());
    ours_->identify(2, c);
    read();
    EXPECT_TRUE(ours_->may_write());
    EXPECT_EQ(ours_->statement(), former_);
    EXPECT_FALSE(ours_->identify(1, d));
}

TEST_F(agreement, does_not_take_its_set_from_a_grant_for_other_volumes) {
    former_ = statement({a, b, c});
    start(3);
    ours_->identify(0, a);
    ours_->identify(1, d);
    read(take_ns);
    EXPECT_EQ(why(), reason::unknown_volumes);
}

TEST(completed_change, needs_both_sets_again_if_a_node_has_begun_to_return_since) {
    volume_agreement::options options;
    options.slots = 3;
    options.in_force = 1;
    options.to_come = 2;
    options.how = mode::last_man_standing;
    volume_agreement own(options);
    ASSERT_TRUE(own.identify(0, a, {}) && own.identify(1, b, {}));
    quorum_block block;
    block.volumes = change(volume_set_phase::stable, {b}, {a}, 1);
    own.look_at(1, block);
    EXPECT_TRUE(own.was_completed());
    block.volumes = change(volume_set_phase::leaving, {a}, {b}, 2);
    own.look_at(2, block);
    EXPECT_FALSE(own.was_completed());
}

}  // namespace
}  // namespace diskhb::quorumd::volume_agreement_tests
