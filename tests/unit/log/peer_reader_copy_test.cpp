// SPDX-License-Identifier: BSD-3-Clause
// Which incarnation a reader of a replica follows, and which frames it delivers, in whatever order
// the blocks arrive.
#include "unit/log/peer_reader_fixture.hpp"

namespace diskhb::log::peer_reader_copy_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// A reader of a replica. pass_with_beat() encodes our own beats.
class copy_reader_test : public peer_reader_test {
  protected:
    static constexpr std::uint64_t ours = 7;
    static constexpr std::uint64_t silence_ns = 1000 * ms;

    copy_reader_test() {
        beats_.begin(ours);
        reader_ = peer_reader({volume_.geometry, volume_.volume_uuid, 0, 1, ttl_ns,
                               block_source::copy, silence_ns, &beats_},
                              counts_);
    }
    // Advances the time and then encodes a beat of ours, which the given incarnations acknowledge.
    void pass_with_beat(std::uint64_t duration_ns, std::initializer_list<test::peer_log*> hear) {
        now_ns_ += duration_ns;
        beats_.on_encoded(++beat_, now_ns_);
        log_.clock_ns += duration_ns;
        for (test::peer_log* const each : hear) {
            each->acknowledged = {ours, 0, 0, beat_};
            each->clock_ns = log_.clock_ns;
        }
    }
    void meet_and_hear() {
        for (int beat = 0; beat < 3; ++beat) {
            pass_with_beat(ms, {&log_});
            show(log_.publish());
        }
    }
    // A copy of the block for later use.
    static std::vector<std::byte> kept(std::span<const std::byte> block) {
        return {block.begin(), block.end()};
    }

    beat_log beats_;
    std::uint64_t beat_ = 0;
};

TEST_F(copy_reader_test, delivers_frames_that_an_echo_proves_fresh) {
    meet_and_hear();
    pass_with_beat(10 * ms, {&log_});
    log_.write_batch({"a"});
    now_ns_ += 50 * ms;  // the lag of the replica
    EXPECT_EQ(read(log_, log_.publish({"b"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("a", "b"));
}

TEST_F(copy_reader_test, delivers_nothing_without_an_echo_of_our_current_incarnation) {
    for (const std::uint64_t life_named : {std::uint64_t{0}, ours + 1}) {
        for (int beat = 0; beat < 20; ++beat) {
            pass_with_beat(ms, {});
            log_.acknowledged = {life_named, 0, 0, beat_};
            read(log_, log_.publish({"x"}));
            log_.skip_sequences(1);
        }
    }
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 38U);  // not those of the first two blocks
}

TEST_F(copy_reader_test, delivers_nothing_that_was_in_transit_for_too_long) {
    meet_and_hear();
    const auto timely_ns = reader_.timely_ns();
    EXPECT_NE(timely_ns, 0U);
    // A constant lag does not change the time between two blocks. Only the echoes reveal it.
    for (int beat = 0; beat < 20; ++beat) {
        pass_with_beat(10 * ms, {&log_});
        const auto block = kept(log_.publish({"old"}));
        log_.skip_sequences(1);
        now_ns_ += ttl_ns;
        log_.clock_ns += ttl_ns;
        read(log_, block);
    }
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 20U);
    EXPECT_EQ(reader_.timely_ns(), timely_ns);
}

TEST_F(copy_reader_test, follows_a_new_incarnation_as_soon_as_it_proves_to_be_newer) {
    meet_and_hear();
    auto reborn = life(200);
    pass_with_beat(ms, {});
    // The new incarnation has not read our beats yet.
    EXPECT_EQ(show(reborn.publish()), news::none);
    pass_with_beat(ms, {});
    EXPECT_EQ(show(reborn.publish()), news::rejected);
    EXPECT_EQ(reader_.incarnation(), 100U);
    pass_with_beat(ms, {&reborn});
    EXPECT_EQ(read(reborn, reborn.publish({"before"})), news::beat);
    EXPECT_EQ(reader_.incarnation(), 200U);
    pass_with_beat(ms, {&reborn});
    reborn.skip_sequences(1);
    EXPECT_EQ(read(reborn, reborn.publish({"of unknown age"})), news::beat);
    EXPECT_THAT(taken(), IsEmpty());
    pass_with_beat(ms, {&reborn});
    reborn.skip_sequences(1);
    EXPECT_EQ(read(reborn, reborn.publish({"after"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("after"));
}

TEST_F(copy_reader_test, never_returns_to_a_previous_incarnation_in_any_copy_order) {
    // Incarnation 50 has read our last beat. These are its last blocks; incarnation 100 follows at
    // once.
    auto former = life(50);
    pass_with_beat(ms, {&former});
    std::vector<std::vector<std::byte>> late;
    for (int block = 0; block < 3; ++block) {
        late.push_back(kept(former.publish({"late"})));
        former.skip_sequences(1);
    }
    meet_and_hear();
    for (const auto& block : late) {
        read(former, block);
    }
    EXPECT_EQ(reader_.incarnation(), 100U);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_GT(count(counter::rejected_stale), 0U);
    pass_with_beat(ms, {&log_});
    EXPECT_EQ(read(log_, log_.publish({"present"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("present"));
}

TEST_F(copy_reader_test, returns_to_the_live_incarnation_after_a_replay) {
    auto ghost = life(50);
    pass_with_beat(ms, {&ghost});
    meet_and_hear();
    // The current incarnation is not seen for a long time, while an old snapshot is restored and
    // replayed.
    for (std::uint64_t passed_ns = 0; passed_ns <= 2 * silence_ns; passed_ns += 100 * ms) {
        pass_with_beat(100 * ms, {&log_});
        read(ghost, ghost.publish({"ghost"}));
        ghost.skip_sequences(1);
    }
    EXPECT_EQ(reader_.incarnation(), 50U);  // the reader follows the replayed incarnation
    EXPECT_THAT(taken(), IsEmpty());        // but it delivers none of its frames
    pass_with_beat(ms, {&log_});
    EXPECT_EQ(read(log_, log_.publish()), news::beat);
    EXPECT_EQ(reader_.incarnation(), 100U);
    pass_with_beat(ms, {&log_});
    read(log_, log_.publish());
    pass_with_beat(ms, {&log_});
    read(log_, log_.publish({"alive"}));
    EXPECT_THAT(taken(), ElementsAre("alive"));
    read(ghost, ghost.publish({"ghost"}));
    EXPECT_EQ(reader_.incarnation(), 100U);
    EXPECT_THAT(taken(), IsEmpty());
}

TEST_F(copy_reader_test, follows_a_new_incarnation_that_cannot_hear_us_without_delivering) {
    meet_and_hear();
    auto reborn = life(200);
    for (std::uint64_t passed_ns = 0; passed_ns <= 2 * silence_ns; passed_ns += 100 * ms) {
        pass_with_beat(100 * ms, {});
        reborn.clock_ns += 100 * ms;
        read(reborn, reborn.publish({"x"}));
        reborn.skip_sequences(1);
    }
    EXPECT_EQ(reader_.incarnation(), 200U);
    EXPECT_THAT(taken(), IsEmpty());
    pass_with_beat(ms, {&reborn});
    read(reborn, reborn.publish({"heard"}));
    EXPECT_THAT(taken(), ElementsAre("heard"));
}

TEST_F(copy_reader_test, waits_for_a_batch_that_comes_after_the_block_that_announces_it) {
    meet_and_hear();
    const test::peer_log before = log_;
    pass_with_beat(ms, {&log_});
    log_.write_batch({"a"});
    const auto block = log_.publish({"b"});
    show(block);
    before.feed(reader_, now_ns_, sink_);  // the batch has not been copied yet
    EXPECT_THAT(taken(), IsEmpty());
    now_ns_ += 20 * ms;
    EXPECT_EQ(read(log_, block), news::none);
    EXPECT_THAT(taken(), ElementsAre("a", "b"));
    EXPECT_EQ(reader_.frames_lost(), 0U);
}

TEST_F(copy_reader_test, treats_its_own_blocks_and_those_of_other_slots_as_misplaced) {
    meet_and_hear();
    test::peer_log mine(volume_, 0, ours);
    EXPECT_EQ(show(mine.publish({"mine"})), news::rejected);
    EXPECT_EQ(count(counter::rejected_misplaced), 1U);
    auto other = volume_;
    other.volume_uuid[0] ^= 0xff;
    test::peer_log swapped(other, 1, 100);  // now a replica of another volume
    EXPECT_EQ(show(swapped.publish({"swapped"})), news::rejected);
    EXPECT_EQ(count(counter::rejected_foreign), 1U);
    EXPECT_THAT(taken(), IsEmpty());
}

}  // namespace
}  // namespace diskhb::log::peer_reader_copy_tests
