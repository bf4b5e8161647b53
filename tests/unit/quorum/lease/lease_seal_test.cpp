// SPDX-License-Identifier: BSD-3-Clause
// What the lease makes of replays on sealed volumes. Node 1 is alone in its membership, and reads
// hand-made blocks of node 2. Replays appear on the first of its three volumes.
#include <gtest/gtest.h>

#include <map>

#include "plugin/quorum/lease/lease.hpp"

namespace diskhb::quorumd {
namespace {

using namespace std::chrono_literals;
using format::quorum_block;
using format::quorum_state;

class sealed_lease : public testing::Test {
  protected:
    static constexpr volume_mask hostile = 0b001, honest = 0b110, everywhere = 0b1111;
    static constexpr slot_index own = 0, peer = 1;

    sealed_lease() {
        step(ring_has_changed{{1, 8}, {{1, 0}}, false});
        step(devices_were_counted{{1, 8}, {{1, 0}}});
    }
    static lease_options options() {
        lease_options chosen;
        chosen.node_id = 1;
        chosen.slots = 2;
        chosen.volumes = 3;
        chosen.incarnation = 1000;
        chosen.farewells = {99};
        chosen.times = complete(timings{});
        chosen.how = mode::last_man_standing;
        return chosen;
    }

    quorum_block life(std::uint64_t incarnation) const {
        quorum_block made;
        made.node_id = 2;
        made.state = quorum_state::running;
        made.incarnation = incarnation;
        made.linger_ms = static_cast<std::uint32_t>(linger(times_).count());
        return made;
    }
    void answer(quorum_block& block) const {
        block.echoes[own] = {lease_.block().incarnation, lease_.block().sequence};
    }
    // Puts the next block on these volumes, and waits until it has been read.
    void write(quorum_block& block, volume_mask volumes, slot_index slot = peer) {
        ++block.sequence;
        for (unsigned volume = 0; volume < tables_.size(); ++volume) {
            if (has_volume(volumes, volume)) {
                tables_[volume][slot] = block;
            }
        }
        run(times_.interval + 20ms);
    }
    void prove(quorum_block& block) {
        run(2000ms);
        for (int count = 0; count < 2; ++count) {
            answer(block);
            write(block, everywhere);
        }
        ASSERT_TRUE(seen().is_fresh(seen().heard()));
    }
    void end(quorum_block& block, volume_mask volumes) {
        write(block, volumes);
        block.state = quorum_state::stopped;
        write(block, volumes);
    }
    void play_in_our_slot(quorum_block& block) {
        for (int count = 0; count < 6; ++count) {
            ++block.sequence;
            played_ = block;
            run(times_.interval + 20ms);
        }
    }

    void run(milliseconds duration) {
        for (; duration > 0ms; duration -= 10ms) {
            now_ns_ += to_ns(10ms);
            for (const auto& [volume, is_write] : std::exchange(pending_, {})) {
                is_write ? complete_write(volume) : complete_read(volume);
            }
            step(time_has_passed{});
        }
    }
    void step(const lease_input& input) {
        const lease_actions& actions = lease_.step(input, now_ns_);
        for (const unsigned volume : actions.writes) {
            pending_[volume] = true;
        }
        for (const unsigned volume : actions.reads) {
            pending_[volume] = false;
        }
        is_taken_ = is_taken_ || actions.slot_is_taken;
    }
    bool votes() const { return lease_.vote().vote == format::vote_state::yes; }
    const neighbour& seen() const { return lease_.seen(peer); }

    timings times_ = options().times;
    lease lease_{options()};
    std::array<std::array<std::optional<quorum_block>, 2>, 4> tables_;
    bool is_taken_ = false;
    bool is_peer_torn_ = false;  // on the honest volumes

  private:
    void complete_write(unsigned volume) {
        tables_[volume][own] = lease_.block();
        step(volume_was_written{volume, true});
    }
    void complete_read(unsigned volume) {
        std::array<sighting, 2> table;
        for (const slot_index slot : {own, peer}) {
            const auto& block =
                played_ && volume == 0 && slot == own ? played_ : tables_[volume][slot];
            if (block) {
                table[slot] = {
                    sighting::kind::intact, {block->incarnation, block->sequence}, &*block, true};
            }
        }
        if (is_peer_torn_ && volume != 0) {
            table[peer] = {sighting::kind::unreadable, {}};
        }
        step(volume_was_read{
            volume, now_ns_ - to_ns(10ms), table, {static_cast<std::uint8_t>(volume + 1)}});
    }

    std::uint64_t now_ns_ = to_ns(1000ms);
    std::map<unsigned, bool> pending_;  // by volume: whether it is a write
    std::optional<quorum_block> played_;
};

TEST_F(sealed_lease, does_not_wait_after_a_proven_farewell) {
    auto other = life(8);
    write(other, everywhere);
    prove(other);
    EXPECT_FALSE(votes());
    end(other, everywhere);
    run(times_.drop);
    EXPECT_TRUE(votes());
}

TEST_F(sealed_lease, waits_for_take_after_an_unproven_farewell) {
    auto other = life(8);
    end(other, everywhere);
    run(times_.take - 1000ms);
    EXPECT_FALSE(votes());
    run(times_.drop);
    EXPECT_TRUE(votes());
}

TEST_F(sealed_lease, trusts_a_farewell_that_its_previous_incarnation_has_proven) {
    auto other = life(99);
    end(other, everywhere);
    run(times_.drop);
    EXPECT_TRUE(votes());
    EXPECT_EQ(lease_.farewells(), (std::set<std::uint64_t>{99, 1000}));
}

TEST_F(sealed_lease, waits_for_take_after_an_unproven_rest) {
    auto other = life(8);
    other.is_resting = true;
    write(other, everywhere);
    run(times_.take - 1000ms);
    EXPECT_FALSE(votes());
    run(times_.drop);
    EXPECT_TRUE(votes());
}

TEST_F(sealed_lease, waits_for_take_after_a_slot_was_emptied) {
    auto other = life(8);
    write(other, everywhere);
    prove(other);
    for (auto& table : tables_) {
        table[peer].reset();
    }
    run(times_.take - 1000ms);
    EXPECT_FALSE(votes());
    run(times_.drop);
    EXPECT_TRUE(votes());
}

TEST_F(sealed_lease, starts_alone_but_as_after_a_crash) {
    auto former = life(7);
    former.state = quorum_state::stopped;
    write(former, everywhere, own);
    run(times_.drop - 1000ms);
    EXPECT_EQ(lease_.block().sequence, 0U);
    run(times_.take - times_.drop);
    EXPECT_FALSE(votes());
    run(times_.drop);
    EXPECT_TRUE(votes());
}

TEST_F(sealed_lease, leaves_a_proven_incarnation_only_for_a_proof_or_after_silence) {
    auto real = life(8);
    prove(real);
    auto replay = life(7);
    write(replay, hostile);
    write(replay, hostile);
    EXPECT_EQ(seen().heard().incarnation, 8U);
    auto reborn = life(9);
    answer(reborn);
    write(reborn, honest);
    write(reborn, honest);
    EXPECT_EQ(seen().heard().incarnation, 9U);
    prove(reborn);
    run(times_.drop);
    write(replay, hostile);
    EXPECT_EQ(seen().heard().incarnation, 7U);
}

TEST_F(sealed_lease, takes_no_echo_from_before_the_last_incarnation_for_a_proof) {
    run(2000ms);
    auto earlier = life(7);
    answer(earlier);
    auto later = life(8);
    write(later, honest);
    end(earlier, hostile);
    EXPECT_EQ(seen().heard().incarnation, 7U);
    EXPECT_FALSE(seen().has_left());
}

// Incarnations 7, 8 and 9 follow one another. We read only the last block of 9, and 8 is replayed.
TEST_F(sealed_lease, forgets_no_incarnation_for_a_replay_that_it_reads_later) {
    auto first = life(7);
    prove(first);
    run(2 * times_.interval);
    auto second = life(8);
    answer(second);
    auto third = life(9);
    write(third, honest);
    end(second, hostile);
    EXPECT_EQ(seen().heard().incarnation, 8U);
    EXPECT_FALSE(seen().has_left());
}

TEST_F(sealed_lease, waits_for_the_longest_linger_that_a_volume_has_shown) {
    auto real = life(8);
    real.linger_ms *= 2;
    write(real, everywhere);
    is_peer_torn_ = true;
    auto replay = life(7);
    write(replay, hostile);
    write(replay, hostile);
    ASSERT_EQ(seen().heard().incarnation, 7U);
    run(times_.take + times_.drop);
    EXPECT_FALSE(votes());
    run(times_.take);
    EXPECT_TRUE(votes());
}

TEST_F(sealed_lease, outbids_the_claim_in_a_block_that_it_does_not_follow) {
    auto replay = life(7);
    auto real = life(8);
    real.joined = {format::next_ballot(100'000, peer), 8};
    tables_[1][peer] = tables_[2][peer] = real;
    write(replay, hostile);
    ASSERT_EQ(seen().heard().incarnation, 7U);
    run(times_.take + times_.drop);
    EXPECT_TRUE(votes());
    EXPECT_GT(lease_.block().value.epoch, real.joined.number);
}

TEST_F(sealed_lease, yields_its_slot_to_a_twin_but_not_to_a_recording) {
    auto other = life(8);
    write(other, everywhere);
    auto same_slot = life(666);
    same_slot.echoes[peer] = seen().heard();
    prove(other);
    play_in_our_slot(same_slot);
    EXPECT_FALSE(is_taken_);
    same_slot.echoes[peer] = seen().heard();
    play_in_our_slot(same_slot);
    EXPECT_TRUE(is_taken_);
}

TEST_F(sealed_lease, gives_up_its_vote_for_good_only_for_other_volumes_in_a_proven_block) {
    run(times_.drop);
    ASSERT_TRUE(votes());
    auto other = life(7);
    other.volumes = lease_.volumes().statement();
    ++other.volumes.digest;
    write(other, hostile);
    EXPECT_FALSE(votes());
    run(2 * times_.take);
    EXPECT_TRUE(votes());
    answer(other);
    write(other, hostile);
    run(3 * times_.take);
    EXPECT_FALSE(votes());
}

TEST_F(sealed_lease, leaves_its_volumes_only_with_the_proven_consent_of_a_living_node) {
    run(times_.drop);
    step(change_was_begun{0b1000});
    run(times_.drop);
    auto other = life(7);
    other.volumes = lease_.volumes().statement();
    ASSERT_EQ(other.volumes.phase, format::volume_set_phase::joint);
    write(other, hostile);
    step(change_was_finished{});
    for (int count = 0; count < 10; ++count) {
        write(other, hostile);
    }
    EXPECT_EQ(lease_.volumes().statement().phase, format::volume_set_phase::leaving);
    prove(other);
    EXPECT_EQ(lease_.volumes().statement().phase, format::volume_set_phase::stable);
}

}  // namespace
}  // namespace diskhb::quorumd
