// SPDX-License-Identifier: BSD-3-Clause
// What a reader of a sealed volume makes of replays.
#include "format/extension.hpp"
#include "support/sealed_volume.hpp"
#include "unit/log/peer_reader_fixture.hpp"

namespace diskhb::log {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class sealed_reader : public peer_reader_test {
  protected:
    using block = std::vector<std::byte>;
    static constexpr std::uint64_t ours = 7;
    static constexpr std::uint64_t silence_ns = 1000 * ms;

    sealed_reader() {
        log_ = life(100);
        beats_.begin(ours);
        use_ttl(ttl_ns);
    }
    void use_ttl(std::uint64_t longest_ns) {
        reader_ =
            peer_reader({volume_.geometry, volume_.volume_uuid, 0, 1, longest_ns,
                         block_source::shared_volume, silence_ns, &beats_, 0, nullptr, &sealer_},
                        counts_);
    }
    // The next block of `from`, 10 ms later, with a note and an inline frame.
    block next(test::peer_log& from, const std::string& text = "x") {
        now_ns_ += 10 * ms;
        from.clock_ns = now_ns_;
        from.extension.resize(format::record_bytes(text.size()));
        std::size_t used = 0;
        format::append_record(from.extension, used,
                              {format::record_type::note, std::as_bytes(std::span(text))});
        const auto made = from.publish({text});
        from.skip_sequences(1);
        return {made.begin(), made.end()};
    }
    // The same, after `from` has read a new beat of ours.
    block answer(test::peer_log& from, const std::string& text = "x") {
        now_ns_ += ms;
        beats_.on_encoded(++beat_, now_ns_);
        from.acknowledged = {ours, 0, 0, beat_};
        return next(from, text);
    }
    std::vector<block> record(test::peer_log& from) {
        std::vector<block> blocks(10);
        std::ranges::generate(blocks, [&] { return answer(from, "replay"); });
        return blocks;
    }
    void play(test::peer_log& from, const std::vector<block>& blocks) {
        for (const block& each : blocks) {
            now_ns_ += 11 * ms;
            read(from, each);
        }
    }
    void meet_and_prove() {
        for (int beat = 0; beat < 4; ++beat) {
            read(log_, answer(log_));
        }
        ASSERT_TRUE(reader_.is_trusted());
        taken();
    }

    format::sealer sealer_{volume_ = test::sealed(volume_)};
    beat_log beats_;
    std::uint64_t beat_ = 0;
};

TEST_F(sealed_reader, delivers_batches_inline_frames_and_notes_of_a_proven_peer) {
    meet_and_prove();
    log_.clock_ns = now_ns_;
    log_.write_batch({"a", "b"});
    EXPECT_EQ(read(log_, answer(log_, "c")), news::beat);
    EXPECT_THAT(taken(), ElementsAre("a", "b", "c"));
    EXPECT_EQ(reader_.note().bytes().size(), 1U);
}

TEST_F(sealed_reader, counts_a_forged_block_and_takes_it_for_no_beat) {
    meet_and_prove();
    block forged = answer(log_);
    forged[200] ^= std::byte{1};
    format::write_checksum(forged);
    EXPECT_EQ(read(log_, forged), news::rejected);
    EXPECT_EQ(count(counter::rejected_forged), 1U);
    EXPECT_THAT(taken(), IsEmpty());
}

TEST_F(sealed_reader, delivers_nothing_without_an_echo_of_our_present_incarnation) {
    meet_and_prove();
    beats_.begin(ours + 1);
    for (int beat = 0; beat < 10; ++beat) {
        EXPECT_EQ(read(log_, answer(log_)), news::beat);  // still a sign of life
    }
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_TRUE(reader_.note().bytes().empty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 0U);
}

TEST_F(sealed_reader, delivers_nothing_of_a_recording_that_is_played_late) {
    const auto blocks = record(log_);
    now_ns_ += ttl_ns + 2 * silence_ns;
    play(log_, blocks);
    EXPECT_TRUE(reader_.is_trusted());
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_TRUE(reader_.note().bytes().empty());
}

TEST_F(sealed_reader, stays_with_a_living_incarnation_beside_a_recording) {
    auto former = life(50);
    const auto blocks = record(former);
    meet_and_prove();
    play(former, blocks);
    EXPECT_EQ(reader_.incarnation(), 100U);
    read(log_, answer(log_, "real"));
    EXPECT_THAT(taken(), ElementsAre("real"));
}

TEST_F(sealed_reader, follows_a_new_incarnation_at_once_if_it_is_proven) {
    meet_and_prove();
    auto reborn = life(200);
    EXPECT_EQ(read(reborn, answer(reborn)), news::beat);
    EXPECT_EQ(reader_.incarnation(), 200U);
    EXPECT_TRUE(reader_.is_trusted());
}

TEST_F(sealed_reader, takes_no_echo_from_before_the_last_incarnation_for_a_proof) {
    auto former = life(50);
    const auto blocks = record(former);
    meet_and_prove();
    now_ns_ += silence_ns;
    play(former, blocks);
    EXPECT_EQ(reader_.incarnation(), 50U);
    EXPECT_FALSE(reader_.is_trusted());
    EXPECT_THAT(taken(), IsEmpty());
}

// Both nodes may have been led astray, and then neither gets an echo.
TEST_F(sealed_reader, returns_without_a_proof_to_an_incarnation_that_a_recording_has_displaced) {
    auto former = life(50);
    const auto blocks = record(former);
    meet_and_prove();
    now_ns_ += silence_ns;
    play(former, blocks);
    now_ns_ += silence_ns;
    read(log_, next(log_));
    read(log_, next(log_));
    EXPECT_EQ(reader_.incarnation(), 100U);
}

TEST_F(sealed_reader, delivers_nothing_twice_when_it_returns_by_old_blocks) {
    use_ttl(10'000 * ms);
    auto former = life(50);
    const auto blocks = record(former);
    meet_and_prove();
    std::vector<block> early(3);
    for (block& each : early) {
        each = answer(log_);
        read(log_, each);
    }
    taken();
    log_.clock_ns = now_ns_;
    log_.write_batch({"once"});
    read(log_, answer(log_));
    EXPECT_THAT(taken(), ElementsAre("once", "x"));
    now_ns_ += silence_ns;
    play(former, blocks);
    const block proof = answer(log_);
    now_ns_ += silence_ns;
    play(log_, early);
    now_ns_ += 2 * silence_ns;
    read(log_, proof);
    EXPECT_TRUE(reader_.is_trusted());
    EXPECT_THAT(taken(), IsEmpty());
}

TEST_F(sealed_reader, heeds_the_clock_of_a_replay_only_once) {
    auto before_reboot = life(50);
    before_reboot.clock_ns += 1'000'000 * ms;
    const auto made = before_reboot.publish();
    const block older(made.begin(), made.end());
    meet_and_prove();
    show(before_reboot.publish());
    EXPECT_TRUE(reader_.clock_stood_still());
    show(older);
    EXPECT_FALSE(reader_.clock_stood_still());
}

}  // namespace
}  // namespace diskhb::log
