// SPDX-License-Identifier: BSD-3-Clause
// Counting, succession, the lone survivor, the override, and a node with slow storage
// (doc/design/quorum.md).
#include <gtest/gtest.h>

#include "format/features.hpp"
#include "lease_cluster.hpp"

namespace diskhb::quorumd::succession_tests {
namespace {

using namespace std::chrono_literals;
using nodes = std::vector<unsigned>;

slot_set first_slots(unsigned count) { return {{(std::uint64_t{1} << count) - 1, 0}}; }

electorate voters_of(mode how, unsigned count, unsigned votes) {
    return {how, first_slots(count), votes, count + votes, votes};
}

// Begins as one quorate membership.
struct heirs : small_cluster {
    explicit heirs(unsigned count, mode how = mode::last_man_standing)
        : small_cluster(count, {}, voters_of(how, count, device_votes(how, count))) {
        nodes all;
        for (unsigned index = 0; index < count; ++index) {
            all.push_back(index);
        }
        run(1s);
        become_quorate(all);
    }
    bool gets_vote(unsigned index, milliseconds limit = 70s) {
        return run_until(limit, [&] { return at(index).rules().basis() == vote_basis::grant; })
            .has_value();
    }
    void report_quorum(unsigned index, bool nodes_suffice = false) {
        step(index, votes_were_counted{at(index).vote().ring, nodes_suffice, true});
    }
    void become_quorate(const nodes& members) {
        form_ring(members, true);
        for (const unsigned index : members) {
            EXPECT_TRUE(gets_vote(index));
            report_quorum(index);
        }
        run(1s);
    }
    void boot(const nodes& members) {
        for (const unsigned index : members) {
            start_unconnected(index);
        }
        form_ring(members, false);
    }
    void tear(unsigned index) { overwrite(index, std::vector(100, std::byte{7})); }
    void expect_no_overlap(unsigned loser, unsigned winner) {
        EXPECT_TRUE(gets_vote(winner, 100s));
        EXPECT_FALSE(at(loser).rules().may_have_vote_outside({}));
    }
};

// Node 0 has outlived node 1.
class last_of_two : public testing::Test, public heirs {
  protected:
    last_of_two() : heirs(2) {
        kill(1);
        become_quorate({0});
    }
};

TEST(counting, gives_the_vote_only_to_a_majority_beside_one_vote) {
    auto voters = voters_of(mode::tie_breaker, 4, 1);
    EXPECT_TRUE(voters.wins_by_count(first_slots(3)));
    EXPECT_FALSE(voters.wins_by_count(first_slots(2)));
    voters.listed = first_slots(3);  // Corosync has not reloaded its file yet
    EXPECT_FALSE(voters.wins_by_count(first_slots(2)));
    EXPECT_TRUE(voters_of(mode::tie_breaker, 3, 1).wins_by_count(first_slots(2)));
    EXPECT_FALSE(voters_of(mode::tie_breaker, 4, 2).wins_by_count(first_slots(3)));
    EXPECT_FALSE(voters_of(mode::last_man_standing, 4, 3).wins_by_count(first_slots(4)));
}

TEST(counting, gives_too_many_votes_only_to_all_nodes) {
    auto voters = voters_of(mode::last_man_standing, 3, 3);
    EXPECT_TRUE(voters.wins_by_count(first_slots(3)));
    EXPECT_FALSE(voters.wins_by_count(first_slots(2)));
    ++voters.expected_in_force;  // Corosync still knows a fourth node
    EXPECT_FALSE(voters.wins_by_count(first_slots(3)));
}

TEST(counting, refuses_the_vote_where_the_others_need_none) {
    EXPECT_TRUE(voters_of(mode::tie_breaker, 3, 1).loses_by_count(first_slots(1)));
    EXPECT_FALSE(voters_of(mode::tie_breaker, 4, 1).loses_by_count(first_slots(2)));
    EXPECT_TRUE(voters_of(mode::last_man_standing, 5, 2).loses_by_count(first_slots(2)));
    EXPECT_FALSE(voters_of(mode::last_man_standing, 5, 3).loses_by_count(first_slots(2)));
    EXPECT_FALSE(voters_of(mode::last_man_standing, 5, 4).loses_by_count(first_slots(1)));
}

TEST(counting, answers_at_once_even_in_a_new_daemon_without_a_volume) {
    heirs cluster(4, mode::tie_breaker);
    cluster.start(0);
    cluster.hang_disk(0, true);
    cluster.form_ring({0, 1, 2}, true);
    cluster.form_ring({3}, true);
    EXPECT_TRUE(cluster.says_no(3));
    EXPECT_FALSE(cluster.run_until(10s, [&] { return !cluster.votes(0) || !cluster.votes(1); }));
    cluster.form_ring({0, 1}, true);
    EXPECT_TRUE(cluster.says_no(0));
    EXPECT_FALSE(cluster.votes(1));
}

TEST(counting, a_majority_records_itself) {
    heirs cluster(4, mode::tie_breaker);
    cluster.kill(0);
    cluster.form_ring({1, 2, 3}, true);
    cluster.report_quorum(1, true);
    cluster.run(1s);
    EXPECT_EQ(cluster.at(3).rules().record().heirs.words[0], 0b1110U);
}

TEST_F(last_of_two, the_stale_node_waits_and_the_heir_does_not) {
    kill(0);
    boot({1});
    EXPECT_FALSE(gets_vote(1));
    EXPECT_EQ(at(1).rules().awaited(), first_slots(1));
    boot({0});
    EXPECT_TRUE(gets_vote(0));
}

TEST_F(last_of_two, a_newcomer_inherits_only_after_it_was_quorate) {
    boot({1});
    form_ring({0, 1}, true);
    ASSERT_TRUE(gets_vote(1));
    EXPECT_EQ(at(1).rules().record().heirs, first_slots(1));
    report_quorum(1);
    kill(0);
    form_ring({1}, true);
    EXPECT_TRUE(gets_vote(1, times().take + 3s));
}

TEST(succession, is_recorded_before_the_vote) {
    heirs cluster(2);
    cluster.kill(1);
    cluster.form_ring({0}, true);
    ASSERT_TRUE(cluster.gets_vote(0));
    cluster.kill(0);
    cluster.boot({1});
    EXPECT_FALSE(cluster.gets_vote(1));
}

TEST_F(last_of_two, an_earlier_membership_does_not_inherit) {
    kill(0);
    start(1);  // its Corosync has stood still
    report_quorum(1, true);
    EXPECT_FALSE(gets_vote(1));
    EXPECT_EQ(at(1).rules().record().heirs, first_slots(1));
}

TEST_F(last_of_two, the_heir_inherits_although_corosync_counts_its_memberships_anew) {
    step(0, ring_has_changed{{7, 1}, first_slots(1), true});
    EXPECT_TRUE(gets_vote(0));
}

TEST_F(last_of_two, a_damaged_block_may_hide_the_record) {
    kill(0);
    tear(0);
    boot({1});
    EXPECT_FALSE(gets_vote(1));
}

TEST_F(last_of_two, an_older_version_leaves_no_stale_record) {
    kill(0);
    set_features(0);
    boot({1});
    ASSERT_TRUE(gets_vote(1));
    set_features(format::quorum_features());
    boot({1});
    run(5s);
    boot({1});  // the older version's block is gone by now
    EXPECT_TRUE(gets_vote(1));
}

TEST_F(last_of_two, the_vote_outlasts_a_failover_but_not_the_hold) {
    const auto is_lost = [this] { return !votes(0); };
    hang_disk(0, true);
    EXPECT_FALSE(run_until(times().hold - 2s, is_lost));
    hang_disk(0, false);
    EXPECT_FALSE(run_until(5s, is_lost));
    hang_disk(0, true);
    EXPECT_TRUE(run_until(times().hold, is_lost));
}

TEST(succession, the_hold_needs_a_confirmed_block_that_states_it) {
    heirs cluster(2);
    cluster.kill(1);
    cluster.form_ring({0}, true);
    ASSERT_TRUE(cluster.gets_vote(0));
    cluster.run_until(1s, [&] { return cluster.at(0).rules().chain().is_lone(); });
    cluster.fail_writes(0, true);
    cluster.run(cluster.times().drop);
    EXPECT_FALSE(cluster.votes(0));
    EXPECT_FALSE(cluster.at(0).holder(cluster.local_ns(0)));
}

TEST_F(last_of_two, a_rejoin_ends_the_hold) {
    boot({1});
    become_quorate({0, 1});
    hang_disk(0, true);
    run(times().drop);
    EXPECT_FALSE(votes(0));
}

TEST_F(last_of_two, a_lost_block_ends_the_hold) {
    fail_writes(0, true);
    overwrite(0, {});
    run(1s);
    EXPECT_FALSE(votes(0));
}

TEST_F(last_of_two, an_older_version_waits_for_the_hold) {
    hang_disk(0, true);
    set_features(0);
    boot({1});
    expect_no_overlap(0, 1);
}

TEST_F(last_of_two, a_false_word_waits_for_a_hold_that_damage_hides) {
    hang_disk(0, true);
    tear(0);
    boot({1});
    run(4s);
    step(1, override_was_given{});
    EXPECT_FALSE(votes(1));
    expect_no_overlap(0, 1);
    hang_disk(0, false);
    EXPECT_FALSE(gets_vote(0));
}

TEST_F(last_of_two, the_word_ends_when_the_other_node_writes) {
    kill(0);
    boot({1});
    run(5s);
    step(1, override_was_given{});
    start_unconnected(0);
    EXPECT_FALSE(gets_vote(1));
}

TEST(succession, the_word_replaces_lost_volumes_until_a_member_leaves) {
    heirs cluster(3);
    cluster.kill(2);
    cluster.hang_disk(0, true);
    cluster.form_ring({0, 1}, true);
    cluster.run(5s);
    cluster.step(0, override_was_given{});
    EXPECT_FALSE(cluster.run_until(60s, [&] { return !cluster.votes(0); }));
    cluster.form_ring({0}, true);
    EXPECT_FALSE(cluster.votes(0));
}

TEST(succession, the_word_holds_when_the_volume_shows_the_slots) {
    heirs cluster(2);
    cluster.start_unconnected(0);
    const std::vector<std::uint32_t> ids{1, 2};
    const auto guessed = combine_slots({}, ids, 1, 5);
    cluster.step(0, slots_have_changed{&guessed});
    cluster.step(0, ring_has_changed{{1, 9}, slots_of(std::span(ids).first(1), guessed)});
    cluster.step(0, override_was_given{});
    const auto shown = combine_slots({}, ids, 1, 0);
    cluster.step(0, slots_have_changed{&shown});
    EXPECT_TRUE(cluster.votes(0));
}

TEST(loser, joins_only_when_its_no_is_in_force) {
    heirs cluster(3);
    cluster.lose_token(2, true);
    cluster.form_ring({0, 1}, true);
    cluster.form_ring({2}, true);
    EXPECT_FALSE(cluster.gets_vote(0, 5s));
    EXPECT_TRUE(cluster.says_no(2));
    cluster.lose_token(2, false);
    EXPECT_TRUE(cluster.gets_vote(0, 1s));
}

TEST(slow_node, neither_blocks_nor_outvotes_the_healthy) {
    for (const milliseconds io : {600ms, 1200ms, 2500ms, 5000ms}) {
        heirs cluster(3);
        cluster.slow_disk(2, io);
        cluster.run(40s);
        cluster.form_ring({0}, true);
        cluster.form_ring({1, 2}, true);
        EXPECT_TRUE(cluster.gets_vote(1, 4s)) << io.count();
    }
}

TEST(slow_node, rests_only_when_its_vote_is_over) {
    heirs cluster(2);
    cluster.lose_token(1, true);
    cluster.slow_disk(1, 1600ms);
    cluster.form_ring({0}, true);
    cluster.expect_no_overlap(1, 0);
}

TEST(slow_node, votes_again_only_when_the_holder_has_seen_it_wake) {
    lease_options options;
    options.slots = 2;
    options.incarnation = 1;
    lease_context context(options);
    context.now_ns = 1000 * ms;
    block_chain chain(context);
    const promise_book promises;
    vote_right vote(context, chain, promises);
    std::array<neighbour, 2> seen;
    format::quorum_block own;
    chain.add(own, seen);
    vote.rest();
    chain.add(own, seen);
    const std::array table{sighting{sighting::kind::intact, {1, 2}, &own}, sighting{}};
    chain.show({0, context.now_ns, table});
    format::quorum_block held;
    held.granting = format::grant_state::granted;
    held.value = {129, {1, 1}, first_slots(2)};
    for (const unsigned acknowledged : {0U, 1U, 2U}) {
        held.echoes[0] = {1, acknowledged};
        seen[1].show(0, {sighting::kind::intact, {0, ++held.sequence}, &held}, context.now_ns,
                     context.now_ns);
        EXPECT_EQ(vote.offered_by(seen[1], held.value.ring) != 0, acknowledged == 2);
    }
}

}  // namespace
}  // namespace diskhb::quorumd::succession_tests
