// SPDX-License-Identifier: BSD-3-Clause
// One lease on an in-memory volume in virtual time, with hand-made blocks of other nodes. Each test
// checks that the lease does not take an unsafe step that has been seen only in the model
// (tests/model).
#include <gtest/gtest.h>

#include <array>
#include <functional>
#include <optional>

#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd::lease_promise_tests {
namespace {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;
using format::vote_state;

constexpr std::uint64_t ms = 1'000'000;
constexpr slot_index slots = 4;
constexpr membership_id old_ring{1, 10};
constexpr membership_id other_ring{3, 20};

slot_set members(std::initializer_list<slot_index> elements) {
    slot_set set;
    for (const slot_index slot : elements) {
        set.set(slot);
    }
    return set;
}

class lease_promise : public testing::Test {
  protected:
    void start(slot_index slot, const membership_id& ring, const slot_set& ring_members) {
        lease_options options;
        options.slot = slot;
        options.node_id = options.slot + 1U;
        options.slots = slots;
        options.incarnation = 1000;
        options.times = times_ = complete(timings{});
        lease_.emplace(options);
        slot_ = slot;
        step(ring_has_changed{ring, ring_members, false});
    }

    // Writes a new block of another node, which is in `ring`.
    quorum_block& write(slot_index slot, const membership_id& ring, const slot_set& ring_members,
                        std::uint64_t incarnation) {
        auto& block = blocks_[slot].emplace(blocks_[slot].value_or(quorum_block{}));
        block.sequence = block.incarnation == incarnation ? block.sequence + 1 : 1;
        block.node_id = slot + 1U;
        block.incarnation = incarnation;
        block.state = quorum_state::running;
        block.ready = true;
        block.ring = ring;
        block.ring_members = ring_members;
        return block;
    }
    void renew(slot_index slot) { ++blocks_[slot]->sequence; }

    // Every 5 ms, all I/O of the lease completes, and votequorum accepts the vote that the lease
    // has decided on.
    void run(milliseconds duration, const std::function<void()>& meanwhile = [] {}) {
        for (milliseconds passed(0); passed < duration; passed += milliseconds(5)) {
            now_ns_ += 5 * ms;
            if (std::exchange(is_writing_, false)) {
                blocks_[slot_] = written_;
                step(volume_was_written{0, true});
            } else if (std::exchange(is_reading_, false)) {
                step(volume_was_read{0, now_ns_ - 5 * ms, table()});
            } else {
                step(time_has_passed{});
            }
            if (lease_->vote().vote != vote_state::undecided) {
                step(poll_was_accepted{lease_->vote().generation});
            }
            meanwhile();
        }
    }
    bool votes() const { return lease_->vote().vote == vote_state::yes; }
    grant_state granting() const { return lease_->block().granting; }
    std::uint64_t joined() const { return lease_->block().joined.number; }

    std::optional<lease> lease_;
    timings times_;
    std::array<std::optional<quorum_block>, slots> blocks_;

  private:
    void step(const lease_input& input) {
        const lease_actions& actions = lease_->step(input, now_ns_);
        if (!actions.writes.empty()) {
            is_writing_ = true;
            written_ = lease_->block();
        }
        is_reading_ = is_reading_ || !actions.reads.empty();
    }
    std::span<const sighting> table() {
        for (slot_index slot = 0; slot < slots; ++slot) {
            const auto& block = blocks_[slot];
            table_[slot] = block ? sighting{sighting::kind::intact,
                                            {block->incarnation, block->sequence},
                                            &*block}
                                 : sighting{};
        }
        return table_;
    }

    slot_index slot_ = 0;
    std::uint64_t now_ns_ = 1000 * ms;
    bool is_writing_ = false, is_reading_ = false;
    quorum_block written_;
    std::array<sighting, slots> table_;
};

// Node 1 has joined node 2's ballot for another ring, so that ballot may lead to a grant. Node 1
// then starts a ballot for its own ring. It must not vote under the grant that its own ring already
// has, because that grant is older than both ballots.
TEST_F(lease_promise, outlasts_a_later_ballot_for_its_own_membership) {
    const slot_set all = members({0, 1, 2});
    const std::uint64_t granted = format::next_ballot(0, 0);
    const std::uint64_t claimed = format::next_ballot(granted, 2);
    quorum_block& holder = write(0, old_ring, all, 7);
    holder.joined = {granted, 7};
    holder.granting = grant_state::granted;
    holder.accepted = granted;
    holder.value = {granted, old_ring, all};
    quorum_block& challenger = write(2, other_ring, members({2}), 9);
    challenger.joined = {claimed, 9};
    challenger.granting = grant_state::claimed;
    challenger.value = {claimed, other_ring, members({2})};

    start(1, old_ring, all);
    run(milliseconds(2000), [&] {
        renew(0);
        renew(2);
    });
    ASSERT_EQ(joined(), claimed);
    // The holder finally echoes node 1's block. Then the holder falls silent, so that another node
    // may replace its grant.
    run(milliseconds(1000), [&] {
        holder.echoes[1] = {blocks_[1]->incarnation, blocks_[1]->sequence};
        renew(0);
        renew(2);
    });
    EXPECT_FALSE(votes());
    bool has_balloted = false;
    run(times_.drop, [&] {
        renew(2);
        has_balloted = has_balloted || joined() > claimed;
        EXPECT_FALSE(votes());
    });
    EXPECT_TRUE(has_balloted);
}

// Node 1 joins a ballot and is restarted. Its new incarnation does not know of the promise and may
// vote in another partition.
TEST_F(lease_promise, ends_with_the_incarnation_that_made_it) {
    const slot_set both = members({0, 1});
    const auto live = [&] {
        renew(0);
        renew(1);
    };
    write(0, old_ring, both, 7);
    write(1, old_ring, both, 8);
    start(2, other_ring, members({2}));
    for (int round = 0; granting() != grant_state::claimed && round < 3000; ++round) {
        run(milliseconds(5), live);
    }
    ASSERT_EQ(granting(), grant_state::claimed);
    blocks_[1]->joined = lease_->block().joined;
    run(milliseconds(200), live);
    ASSERT_EQ(granting(), grant_state::claimed);
    // Node 1 restarts and writes a block without having joined the ballot. Now only node 0 has
    // joined it.
    write(1, old_ring, both, 80).joined = {};
    blocks_[0]->joined = lease_->block().joined;
    run(milliseconds(500), [&] {
        renew(0);
        EXPECT_EQ(granting(), grant_state::claimed);
    });
    blocks_[1]->joined = lease_->block().joined;
    run(milliseconds(500), live);
    EXPECT_EQ(granting(), grant_state::granted);
}

// Two nodes may start ballots at the same time and, because of stale reads, miss each other's
// block. A ballot therefore takes at least `margin`.
TEST_F(lease_promise, of_a_silent_node_counts_one_margin_after_the_ballot_was_seen) {
    // The holder is dead. The ballot begins when the holder has been silent for long enough.
    const std::uint64_t granted = format::next_ballot(0, 0);
    quorum_block& holder = write(0, old_ring, members({0, 1}), 7);
    holder.granting = grant_state::granted;
    holder.value = {granted, old_ring, members({0, 1})};
    write(1, old_ring, members({0, 1}), 8);
    start(2, other_ring, members({2}));
    milliseconds claimed(0);
    for (int round = 0; granting() != grant_state::granted && round < 6000; ++round) {
        run(milliseconds(5));
        claimed += milliseconds(granting() == grant_state::claimed ? 5 : 0);
    }
    EXPECT_EQ(granting(), grant_state::granted);
    EXPECT_GE(claimed, times_.margin);
}

}  // namespace
}  // namespace diskhb::quorumd::lease_promise_tests
