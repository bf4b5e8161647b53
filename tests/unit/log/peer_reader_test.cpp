// SPDX-License-Identifier: BSD-3-Clause
// What a reader delivers from a peer's log, what it refuses, and what it counts as lost.
#include "log/peer_reader.hpp"

#include "format/extension.hpp"
#include "unit/log/peer_reader_fixture.hpp"

namespace diskhb::log::peer_reader_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST_F(peer_reader_test, delivers_batches_and_inline_frames_once_and_in_order) {
    meet();
    log_.write_batch({"a", "b"});
    log_.write_batch({"c"});
    const auto block = log_.publish({"d", "e"});
    EXPECT_EQ(read(log_, block), news::beat);
    EXPECT_THAT(taken(), ElementsAre("a", "b", "c", "d", "e"));
    EXPECT_EQ(read(log_, block), news::none);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(reader_.frames_read(), 5U);
    EXPECT_EQ(reader_.frames_lost(), 0U);
}

TEST_F(peer_reader_test, reads_of_a_backlog_of_long_batches_only_the_headers_twice) {
    meet();
    for (const char letter : {'a', 'b', 'c', 'd'}) {
        log_.write_batch({std::string(40'000, letter)});
    }
    show(log_.publish());
    std::vector<std::uint32_t> blocks;
    while (const auto wanted = reader_.wanted(16 * 4096)) {
        blocks.push_back(wanted->bytes / 4096);
        const std::uint64_t position = wanted->offset - volume_.geometry.log_offset(1);
        reader_.on_ring({&log_.ring_byte(position), wanted->bytes}, now_ns_, sink_);
        ASSERT_EQ(taken().size(), 1U);
    }
    EXPECT_THAT(blocks, ElementsAre(16, 11, 11, 10));
}

// A later version of diskhb might send frames of unknown kinds. The frames before and after them
// must not be lost.
TEST_F(peer_reader_test, skips_and_counts_frames_of_unknown_kinds) {
    meet();
    log_.kind = static_cast<format::frame_kind>(77);
    log_.write_batch({"from the future", "and more of it"});
    log_.kind = static_cast<format::frame_kind>(7);
    log_.write_batch({"of the next kind"});
    log_.kind = format::frame_kind::datagram;
    log_.write_batch({"a"});
    EXPECT_EQ(read(log_, log_.publish({"b"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("a", "b"));
    EXPECT_EQ(count(counter::skipped_unknown_frames), 3U);
    EXPECT_EQ(count(counter::rejected_malformed), 0U);
    EXPECT_EQ(reader_.frames_lost(), 0U);
    EXPECT_EQ(reader_.frames_read(), 2U);
}

TEST_F(peer_reader_test, rejects_a_malformed_set_and_continues) {
    meet();
    log_.kind = format::frame_kind::set_datagram;
    log_.write_batch({"not a set"});
    log_.kind = format::frame_kind::datagram;
    read(log_, log_.publish({"a"}));
    EXPECT_THAT(taken(), ElementsAre("a"));
    EXPECT_EQ(count(counter::rejected_malformed), 1U);
}

TEST_F(peer_reader_test, skips_and_counts_records_of_unknown_types) {
    meet();
    log_.extension.resize(2 * format::record_bytes(5));
    std::size_t offset = 0;
    const std::vector<std::byte> value(5);
    for (const std::uint16_t type : {std::uint16_t{999}, std::uint16_t{0}}) {
        ASSERT_TRUE(format::append_record(log_.extension, offset,
                                          {static_cast<format::record_type>(type), value}));
    }
    EXPECT_EQ(read(log_, log_.publish({"a"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("a"));
    EXPECT_EQ(count(counter::skipped_unknown_records), 2U);
    EXPECT_EQ(count(counter::rejected_malformed), 0U);
}

TEST_F(peer_reader_test, records_what_the_peer_advertises) {
    log_.statement = {0x0001000200030000, 5, 20000, 10000, 77};
    meet();
    EXPECT_EQ(reader_.statement(), log_.statement);
}

TEST_F(peer_reader_test, delivers_inline_frames_once_after_they_move_to_the_log) {
    meet();
    read(log_, log_.publish({"a", "b"}));
    log_.write_batch({"a", "b", "c"});
    read(log_, log_.publish({"d"}));
    EXPECT_THAT(taken(), ElementsAre("a", "b", "c", "d"));
}

TEST_F(peer_reader_test, skips_a_batch_only_if_it_has_seen_all_of_its_frames) {
    meet();
    read(log_, log_.publish({"a"}));
    log_.write_batch({"a"});
    show(log_.publish({"b"}));
    EXPECT_FALSE(reader_.wanted(65536));
    reader_.on_inline(now_ns_, sink_);
    log_.write_batch({"b", "c"});
    read(log_, log_.publish({"d"}));
    EXPECT_THAT(taken(), ElementsAre("a", "b", "c", "d"));
}

TEST_F(peer_reader_test, skips_a_batch_with_the_older_part_of_the_inline_frames) {
    meet();
    read(log_, log_.publish({"a", "b"}));
    log_.write_batch({"a"});
    show(log_.publish({"b", "c"}));
    EXPECT_FALSE(reader_.wanted(65536));
    reader_.on_inline(now_ns_, sink_);
    EXPECT_THAT(taken(), ElementsAre("a", "b", "c"));
}

TEST_F(peer_reader_test, delivers_nothing_old_at_the_first_sight_of_an_incarnation) {
    log_.write_batch({"old", "older"});
    EXPECT_EQ(read(log_, log_.publish({"inline"})), news::first_sight);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(reader_.next_sequence(), 3U);
    EXPECT_EQ(reader_.frames_lost(), 0U);
}

TEST_F(peer_reader_test, skips_frames_for_other_nodes) {
    meet();
    log_.destination = 3;
    log_.write_batch({"not ours"});
    log_.destination = 0;
    read(log_, log_.publish({"ours"}));
    EXPECT_THAT(taken(), ElementsAre("ours"));
    EXPECT_EQ(reader_.frames_read(), 1U);
    EXPECT_EQ(reader_.next_sequence(), 2U);
}

TEST_F(peer_reader_test, notices_work_also_if_it_is_for_another_node) {
    const datagram_classifier by_size = [](auto payload) {
        return payload.size() <= 4 ? datagram_role::keepalive : datagram_role::other;
    };
    reader_options options{volume_.geometry, volume_.volume_uuid, 0, 1, ttl_ns};
    options.classify = &by_size;
    reader_ = peer_reader(options, counts_);
    meet();
    log_.write_batch({"ping"});
    read(log_, log_.publish());
    EXPECT_THAT(taken(), ElementsAre("ping"));
    EXPECT_FALSE(reader_.take_work());
    log_.destination = 3;
    log_.write_batch({"token", "ping"});
    read(log_, log_.publish());
    EXPECT_TRUE(reader_.take_work());
    EXPECT_FALSE(reader_.take_work());
}

TEST_F(peer_reader_test, skips_the_log_only_if_it_needs_none_of_its_new_frames) {
    meet();
    log_.write_batch({"ours"});
    log_.destination = 3;
    log_.write_batch({"ping"});
    log_.skippable = {1, 2, 2, 0};
    read(log_, log_.publish());
    EXPECT_THAT(taken(), ElementsAre("ours"));
    log_.write_batch({"ping"});
    log_.skippable = {2, 3, 3, 0};
    log_.destination = 0;
    const auto block = log_.publish({"inline"});
    show(block);
    EXPECT_FALSE(reader_.wanted(65536));
    log_.feed(reader_, now_ns_, sink_);
    EXPECT_THAT(taken(), ElementsAre("inline"));
    EXPECT_EQ(reader_.frames_lost(), 0U);
}

TEST_F(peer_reader_test, follows_a_new_incarnation_from_its_second_block_on) {
    meet();
    auto reborn = life(200);
    reborn.write_batch({"before"});
    EXPECT_EQ(read(reborn, reborn.publish({"inline"})), news::none);
    EXPECT_EQ(reader_.incarnation(), 100U);
    reborn.skip_sequences(1);  // the frame "inline" has used one sequence
    now_ns_ += ms;
    reborn.clock_ns += ms;
    // The writer's clock may have stopped after this frame was submitted, so the frame's age is
    // unknown.
    reborn.write_batch({"of unknown age"});
    EXPECT_EQ(read(reborn, reborn.publish()), news::beat);
    EXPECT_EQ(reader_.incarnation(), 200U);
    EXPECT_THAT(taken(), IsEmpty());
    now_ns_ += ms;
    reborn.clock_ns += ms;
    reborn.write_batch({"after"});
    EXPECT_EQ(read(reborn, reborn.publish()), news::beat);
    EXPECT_THAT(taken(), ElementsAre("after"));
    EXPECT_EQ(reader_.frames_lost(), 0U);
    EXPECT_EQ(count(counter::dropped_expired_receive), 0U);
}

TEST_F(peer_reader_test, does_not_count_frames_from_before_the_second_block_as_expired) {
    EXPECT_EQ(read(log_, log_.publish()), news::first_sight);
    pass(ms);
    EXPECT_EQ(read(log_, log_.publish({"at the start"})), news::beat);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 0U);
}

TEST_F(peer_reader_test, detects_our_clock_standstill_in_the_first_block_of_an_incarnation) {
    meet();
    auto reborn = life(200);
    reborn.clock_ns = log_.clock_ns + 2 * ms;
    show(reborn.publish());
    EXPECT_FALSE(reader_.clock_stood_still());  // the peer's clock has advanced as far as ours
    reborn = life(300);
    reborn.clock_ns = log_.clock_ns + 60'000 * ms;
    show(reborn.publish());
    EXPECT_TRUE(reader_.clock_stood_still());
    show(reborn.publish());  // this block may still show the clock stop
    show(reborn.publish());
    EXPECT_FALSE(reader_.clock_stood_still());
    auto rebooted = life(400);
    rebooted.clock_ns = 1;
    show(rebooted.publish());
    EXPECT_FALSE(reader_.clock_stood_still());
}

TEST_F(peer_reader_test, treats_an_ended_incarnation_as_stale) {
    meet();
    auto reborn = life(200);
    show(reborn.publish());
    show(reborn.publish());
    ASSERT_EQ(reader_.incarnation(), 200U);
    EXPECT_EQ(show(log_.publish({"ghost"})), news::rejected);
    EXPECT_EQ(show(log_.publish({"ghost"})), news::rejected);
    EXPECT_EQ(count(counter::rejected_stale), 2U);
    log_.feed(reader_, now_ns_, sink_);
    EXPECT_THAT(taken(), IsEmpty());
}

TEST_F(peer_reader_test, does_not_let_an_old_block_end_the_current_incarnation) {
    // We have never seen incarnation 50; a restored snapshot shows its block for a while.
    meet();
    auto ghost = life(50);
    const auto copy = ghost.publish({"ghost"});
    EXPECT_EQ(read(ghost, copy), news::none);
    EXPECT_EQ(read(ghost, copy), news::none);
    EXPECT_EQ(reader_.incarnation(), 100U);
    pass(ms);
    EXPECT_EQ(read(log_, log_.publish({"alive"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("alive"));
    EXPECT_EQ(read(ghost, copy), news::none);
    pass(ms);
    log_.skip_sequences(1);
    EXPECT_EQ(read(log_, log_.publish({"still"})), news::beat);
    EXPECT_THAT(taken(), ElementsAre("still"));
    EXPECT_EQ(reader_.frames_lost(), 0U);
}

TEST_F(peer_reader_test, treats_a_block_that_goes_backwards_as_stale) {
    meet();
    const auto earlier = log_.publish({"a"});
    const std::vector<std::byte> kept(earlier.begin(), earlier.end());
    read(log_, earlier);
    read(log_, log_.publish({"a", "b"}));
    EXPECT_EQ(read(log_, kept), news::rejected);
    EXPECT_EQ(count(counter::rejected_stale), 1U);
    EXPECT_THAT(taken(), ElementsAre("a", "b"));
}

TEST_F(peer_reader_test, treats_a_block_with_implausible_numbers_as_malformed) {
    constexpr std::uint64_t limits[] = {(std::uint64_t{1} << 62) + 1,
                                        (std::uint64_t{1} << 63) - 4096,
                                        (std::uint64_t{1} << 62) + (std::uint64_t{1} << 61)};
    for (const std::uint64_t limit : limits) {
        meet();
        const std::uint64_t rejected = count(counter::rejected_malformed);
        auto jumped = log_;
        jumped.beat += limit;
        EXPECT_EQ(read(jumped, jumped.publish({"x"})), news::rejected);
        jumped = log_;
        jumped.skip_sequences(limit);
        EXPECT_EQ(read(jumped, jumped.publish({"x"})), news::rejected);
        EXPECT_EQ(count(counter::rejected_malformed), rejected + 2);
        EXPECT_THAT(taken(), IsEmpty());
        pass(ms);
        EXPECT_EQ(read(log_, log_.publish({"goes on"})), news::beat);
        EXPECT_THAT(taken(), ElementsAre("goes on"));
        log_.skip_sequences(1);
        pass(ms);
    }
}

TEST_F(peer_reader_test, reports_a_farewell) {
    meet();
    log_.state = format::node_state::stopped;
    EXPECT_EQ(read(log_, log_.publish({"last words"})), news::farewell);
    EXPECT_THAT(taken(), ElementsAre("last words"));
}

TEST_F(peer_reader_test, counts_exactly_what_was_overwritten_while_it_was_frozen) {
    meet();
    for (int round = 0; round < 7; ++round) {
        log_.write_batch({"x", "y", "z"});
        read(log_, log_.publish());
    }
    const std::uint64_t read_before = taken().size();
    const std::uint64_t submitted_before = log_.next_sequence();
    ASSERT_EQ(read_before, 21U);
    // The log has 64 blocks, so these batches fill it about five times, sometimes with padding at
    // the end of a lap.
    for (int round = 0; round < 250; ++round) {
        log_.write_batch({std::string(round % 3 == 0 ? 4000U : 10U, 'b'), "c"});
    }
    const std::uint64_t still_there = log_.next_sequence() - log_.log().tail_sequence();
    const std::uint64_t written = log_.next_sequence() - submitted_before;
    ASSERT_GT(written, still_there);
    read(log_, log_.publish());
    EXPECT_EQ(taken().size(), still_there);
    EXPECT_EQ(count(counter::lost_lapped), written - still_there);
    EXPECT_EQ(reader_.frames_lost(), written - still_there);
    // The loss is counted only once.
    read(log_, log_.publish());
    EXPECT_EQ(count(counter::lost_lapped), written - still_there);
}

TEST_F(peer_reader_test, follows_numbers_that_wrap) {
    const std::uint64_t last_lap = UINT64_MAX - volume_.geometry.log_bytes + 1;
    log_ = life(100, {last_lap, UINT64_MAX - 40});
    log_.beat = UINT64_MAX - 50;
    meet();
    std::vector<std::string> expected;
    for (int number = 0; number < 150; ++number) {
        const std::string text = "frame " + std::to_string(number);
        log_.write_batch({text, std::string(6000, 'x')});
        expected.push_back(text);
        pass(ms);
        read(log_, log_.publish());
    }
    EXPECT_LT(log_.log().head(), 10 * volume_.geometry.log_bytes);
    EXPECT_LT(log_.next_sequence(), 1000U);
    std::vector<std::string> small;
    for (auto& text : taken()) {
        if (text.size() < 100) {
            small.push_back(text);
        }
    }
    EXPECT_EQ(small, expected);
    EXPECT_EQ(reader_.frames_lost(), 0U);
    EXPECT_EQ(count(counter::rejected_stale), 0U);
}

TEST_F(peer_reader_test, counts_a_lap_across_the_wrap) {
    log_ = life(100, {UINT64_MAX - volume_.geometry.log_bytes + 1, UINT64_MAX - 10});
    meet();
    const std::uint64_t begin = log_.next_sequence();
    for (int round = 0; round < 200; ++round) {
        log_.write_batch({"x"});
    }
    const std::uint64_t there = log_.next_sequence() - log_.log().tail_sequence();
    read(log_, log_.publish());
    EXPECT_EQ(taken().size(), there);
    EXPECT_EQ(count(counter::lost_lapped), log_.next_sequence() - begin - there);
}

TEST_F(peer_reader_test, drops_a_frame_older_than_the_ttl) {
    meet();
    log_.write_batch({"waited too long"});
    pass(ttl_ns + ms);
    show(log_.publish());  // the block itself arrives without delay
    log_.feed(reader_, now_ns_, sink_);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 1U);
}

TEST_F(peer_reader_test, drops_the_frames_of_a_hung_write) {
    meet();
    log_.write_batch({"hung"});
    const auto block = log_.publish({"hung inline"});  // encoded now ...
    for (int read_ms = 0; read_ms < 10'000; read_ms += 10) {
        now_ns_ += 10 * ms;  // ... ten seconds pass in which no read returns the block
        const read_times when{now_ns_, now_ns_ + 1};
        std::vector<std::byte> empty(block.size());
        EXPECT_NE(reader_.on_table(empty, when), news::beat);
    }
    read(log_, block);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_EQ(count(counter::dropped_expired_receive), 2U);
}

TEST_F(peer_reader_test, rereads_damaged_data_and_skips_it_after_the_ttl) {
    meet();
    log_.write_batch({"a"});
    log_.write_batch({"b", "c"});
    log_.ring_byte(log_.last_position + 200) ^= std::byte{1};
    const auto block = log_.publish({"d"});
    read(log_, block);
    EXPECT_THAT(taken(), ElementsAre("a"));
    const std::uint64_t torn = count(counter::rejected_torn);
    EXPECT_GE(torn, 1U);
    now_ns_ += ttl_ns - ms;
    read(log_, block);
    EXPECT_EQ(count(counter::rejected_torn), torn + 1);
    EXPECT_EQ(reader_.frames_lost(), 0U);  // the damaged batch may still become intact
    now_ns_ += 2 * ms;
    read(log_, block);
    EXPECT_EQ(count(counter::lost_damaged), 2U);
    EXPECT_EQ(reader_.frames_lost(), 2U);
    // The reader continues with later frames.
    log_.skip_sequences(1);
    log_.clock_ns = now_ns_;
    read(log_, log_.publish());
    pass(ms);
    log_.write_batch({"e"});
    read(log_, log_.publish());
    EXPECT_THAT(taken(), ElementsAre("e"));
}

TEST_F(peer_reader_test, counts_a_missing_header_as_bad_magic_only_after_the_ttl) {
    meet();
    log_.write_batch({"a"});
    log_.ring_byte(log_.last_position) ^= std::byte{1};
    const auto block = log_.publish();
    read(log_, block);
    EXPECT_GE(count(counter::rejected_torn), 1U);
    EXPECT_EQ(count(counter::rejected_bad_magic), 0U);
    now_ns_ += ttl_ns + ms;
    read(log_, block);
    EXPECT_EQ(count(counter::rejected_bad_magic), 1U);
}

// The writer continues, but none of its batches can be read: the log's tail overtakes the reader
// again and again, and each time the reader waits for another missing batch.
TEST_F(peer_reader_test, skips_damaged_data_even_if_lapped_meanwhile) {
    meet();
    const test::peer_log lost = log_;
    bool is_through = false;
    for (int batch = 0; batch < 200 && !is_through; ++batch) {
        log_.write_batch({std::string(3000, 'x')});
        pass(10 * ms);
        show(log_.publish());
        lost.feed(reader_, now_ns_, sink_);  // the reader sees a log without the new batches
        is_through = count(counter::lost_damaged) != 0;
        ASSERT_TRUE(is_through || batch < 25 || count(counter::lost_lapped) > 0);
    }
    EXPECT_TRUE(is_through);
    log_.clock_ns = now_ns_;
    log_.write_batch({"after"});
    read(log_, log_.publish());
    EXPECT_THAT(taken(), ElementsAre("after"));
}

TEST_F(peer_reader_test, delivers_damaged_data_that_is_repaired_in_time) {
    meet();
    log_.write_batch({"a"});
    log_.ring_byte(log_.last_position + 200) ^= std::byte{1};
    const auto block = log_.publish({"b"});
    read(log_, block);
    EXPECT_THAT(taken(), IsEmpty());
    log_.ring_byte(log_.last_position + 200) ^= std::byte{1};
    now_ns_ += 10 * ms;
    read(log_, block);
    EXPECT_THAT(taken(), ElementsAre("a", "b"));
    EXPECT_EQ(reader_.frames_lost(), 0U);
}

TEST_F(peer_reader_test, counts_a_gap_that_the_writer_left) {
    meet();
    log_.skip_sequences(4);  // frames of a write that failed
    log_.write_batch({"a"});
    log_.skip_sequences(3);
    read(log_, log_.publish({"b"}));
    EXPECT_THAT(taken(), ElementsAre("a", "b"));
    EXPECT_EQ(count(counter::lost_gap), 7U);
    EXPECT_EQ(reader_.frames_lost(), 7U);
}

TEST_F(peer_reader_test, refuses_a_batch_that_goes_beyond_what_is_announced) {
    // A write is reported as failed, but its data reaches the volume. Then a shorter write to the
    // same place is reported as successful, but its data does not reach the volume.
    meet();
    test::peer_log failed = log_;
    failed.write_batch({std::string(5000, 'x')});
    log_.write_batch({"short"});
    ASSERT_GT(failed.log().head(), log_.log().head());
    const auto block = log_.publish();
    show(block);
    failed.feed(reader_, now_ns_, sink_);
    EXPECT_THAT(taken(), IsEmpty());
    EXPECT_NE(reader_.next_sequence(), log_.next_sequence());
    now_ns_ += ttl_ns + ms;
    read(failed, block);
    EXPECT_EQ(count(counter::lost_damaged), 1U);
    pass(ttl_ns + ms);
    read(log_, log_.publish());
    pass(ms);
    read(log_, log_.publish({"after"}));
    EXPECT_THAT(taken(), ElementsAre("after"));
}

TEST_F(peer_reader_test, rereads_a_long_batch_in_full_after_a_partial_read) {
    meet();
    log_.write_batch({"a"});
    log_.write_batch({std::string(8000, 'x')});
    show(log_.publish());
    log_.feed(reader_, now_ns_, sink_, 8192);
    EXPECT_EQ(taken().size(), 2U);
    EXPECT_EQ(count(counter::rejected_truncated), 0U);
}

TEST_F(peer_reader_test, counts_no_error_for_a_slot_that_was_never_used) {
    const std::vector<std::byte> empty(volume_.geometry.block_bytes);
    for (int round = 0; round < 5; ++round) {
        EXPECT_EQ(show(empty), news::none);
    }
    EXPECT_EQ(count(counter::rejected_empty_block), 0U);
    meet();
    EXPECT_EQ(show(empty), news::rejected);
    EXPECT_EQ(count(counter::rejected_empty_block), 1U);
}

}  // namespace
}  // namespace diskhb::log::peer_reader_tests
