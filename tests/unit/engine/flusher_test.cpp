// SPDX-License-Identifier: BSD-3-Clause
// The flusher on a simulated volume: what it writes, when and why, and what it never writes.
#include <gmock/gmock.h>

#include "support/sim_random.hpp"
#include "unit/engine/flusher_fixture.hpp"

namespace diskhb::engine::flusher_tests {
namespace {

using testing::ElementsAre;

TEST_F(flusher_test, writes_nothing_until_permitted) {
    submit(10);
    run(300 * ms);
    EXPECT_EQ(queue_->writes, 0U);
}

TEST_F(flusher_test, carries_a_lone_frame_in_one_write) {
    start();
    const auto writes = queue_->writes;
    submit(100, 'a');
    run(5 * ms);
    EXPECT_EQ(queue_->writes, writes + 1);
    EXPECT_EQ(count(counter::ring_writes), 0U);
    const auto block = ring_.table(slot);
    ASSERT_TRUE(block.has_value());
    EXPECT_EQ(block->incarnation, 77U);
    EXPECT_THAT(letters(block->inline_frames), ElementsAre('a'));
    EXPECT_EQ(count(counter::frames_written), 1U);
    EXPECT_EQ(observer_.written_end, 1U);
}

TEST_F(flusher_test, keeps_inline_frames_until_a_batch_takes_them_over) {
    start();
    submit(100, 'a');
    run(5 * ms);
    submit(100, 'b');
    run(5 * ms);
    EXPECT_THAT(letters(ring_.table(slot)->inline_frames), ElementsAre('a', 'b'));
    submit(5000, 'c');
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_EQ(block->inline_count, 0U);
    EXPECT_EQ(block->head_sequence, 3U);
    const auto& geometry = ring_.content().geometry;
    const auto batch = format::decode_batch(
        ring_.volume().bytes().subspan(geometry.log_offset(slot), geometry.log_bytes), geometry,
        {ring_.content().volume_uuid, slot, 77, 0});
    ASSERT_TRUE(batch.has_value()) << batch.error().message();
    EXPECT_EQ(batch->first_sequence, 0U);
    EXPECT_THAT(letters(batch->frames), ElementsAre('a', 'b', 'c'));
    EXPECT_EQ(count(counter::frames_written), 3U);
}

TEST_F(flusher_test, keeps_a_small_new_frame_out_of_the_batch) {
    start();
    submit(3000, 'a');
    run(5 * ms);
    submit(1000, 'b');
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_EQ(block->head, 4096U);
    EXPECT_EQ(block->head_sequence, 1U);
    EXPECT_THAT(letters(block->inline_frames), ElementsAre('b'));
    EXPECT_EQ(count(counter::frames_written), 2U);
}

class spare_flusher_test : public flusher_test {
  protected:
    spare_flusher_test() {
        ttl_ns_ = 500 * ms;
        observer_.has_spare_ring = true;
        make({true, 64 * 1024, 1 * ms, 100 * ms});
        start();
    }
    void submit_all(std::string_view letters) {
        for (const char letter : letters) {
            submit(1500, letter);
        }
    }
    std::string inline_after(std::uint64_t duration_ns) {
        run(duration_ns);
        const auto found = letters(ring_.table(slot)->inline_frames);
        return {found.begin(), found.end()};
    }
};

TEST_F(spare_flusher_test, shows_each_keepalive_of_a_burst_inline_for_a_poll) {
    submit_all("A");
    EXPECT_EQ(inline_after(30 * ms), "A");
    submit_all("BCD");
    EXPECT_EQ(inline_after(15 * ms), "A");
    EXPECT_EQ(inline_after(10 * ms), "BC");
    EXPECT_EQ(inline_after(40 * ms), "BC");
    EXPECT_EQ(inline_after(10 * ms), "D");
    EXPECT_EQ(count(counter::frames_written), 4U);
}

TEST_F(spare_flusher_test, leaves_keepalives_to_the_beats_if_polls_are_as_rare) {
    make({true, 64 * 1024, 1 * ms, 40 * ms});
    start();
    more(counter::table_writes);
    const std::uint64_t written = count(counter::frames_written);
    for (int ping = 0; ping < 20; ++ping) {
        submit(50, 'A');
        run(20 * ms);
    }
    EXPECT_LE(more(counter::table_writes), 10U);
    EXPECT_GE(count(counter::frames_written) - written, 18U);
    submit(50, 'A');
    submit(50, 'a');
    run(5 * ms);
    EXPECT_EQ(count(counter::frames_written) - written, 22U);
}

TEST_F(spare_flusher_test, makes_room_only_with_frames_that_were_polled) {
    submit_all("A");
    run(60 * ms);
    submit_all("B");
    run(5 * ms);
    submit_all("C");
    EXPECT_EQ(inline_after(5 * ms), "BC");
}

TEST_F(spare_flusher_test, writes_only_a_long_keepalive_to_the_log_and_announces_it_at_once) {
    submit(5000, 'A');
    submit_all("B");
    EXPECT_EQ(inline_after(5 * ms), "B");
    submit(5000, 'C');
    EXPECT_EQ(inline_after(40 * ms), "B");
    EXPECT_EQ(inline_after(15 * ms), "");
    EXPECT_EQ(ring_.table(slot)->head_sequence, 3U);
}

TEST_F(spare_flusher_test, lets_no_work_wait_behind_keepalives) {
    submit_all("ABCD");
    run(5 * ms);
    const int wakes = waker_->wakes;
    submit(10, '~');
    EXPECT_EQ(waker_->wakes, wakes + 1);
    run(5 * ms);
    EXPECT_EQ(count(counter::frames_written), 5U);
}

TEST_F(spare_flusher_test, lets_keepalives_wait_for_a_quarter_of_the_ttl_at_most) {
    submit_all("ABCDEFGHIJKLMNOPQRSTUVWXYZ");
    run(130 * ms);
    EXPECT_EQ(count(counter::frames_written), 26U);
}

TEST_F(flusher_test, writes_a_stream_to_one_node_from_the_queue_without_harm_to_later_frames) {
    start();
    const auto& geometry = ring_.content().geometry;
    std::vector<char> sent;
    for (char letter = 'a'; letter <= 'z'; ++letter) {
        submit(log::longest_batch_bytes(geometry) / 16, letter);
        sent.push_back(letter);
    }
    run(20 * ms);
    std::vector<char> written;
    for (std::uint64_t position = 0; position < ring_.table(slot)->head;) {
        const auto batch = format::decode_batch(
            ring_.volume().bytes().subspan(geometry.log_offset(slot, position)), geometry,
            {ring_.content().volume_uuid, slot, 77, position});
        ASSERT_TRUE(batch.has_value()) << batch.error().message();
        EXPECT_EQ(batch->first_sequence, written.size());
        std::ranges::copy(letters(batch->frames), std::back_inserter(written));
        position += batch->advance_bytes;
    }
    EXPECT_EQ(written, sent);
    EXPECT_EQ(count(counter::ring_writes), 2U);
    EXPECT_EQ(count(counter::frames_written), sent.size());
}

TEST_F(flusher_test, moves_all_inline_frames_while_the_ring_is_at_work) {
    start();
    submit(2000, 'A');
    run(60 * ms);
    submit(1000, 'b');
    run(5 * ms);
    submit(1000, 'C');
    run(5 * ms);
    EXPECT_THAT(letters(ring_.table(slot)->inline_frames), ElementsAre('C'));
}

TEST_F(flusher_test, tells_the_readers_which_keepalives_they_may_skip) {
    start();
    submit(5000, 'A');
    run(5 * ms);
    EXPECT_EQ(ring_.table(slot)->skippable[0], 0);
    EXPECT_EQ(ring_.table(slot)->skippable[2], 1);
}

TEST_F(flusher_test, writes_a_leading_frame_with_the_next_one_or_soon) {
    start();
    more(counter::table_writes);
    submit(100, '~');
    run(leading_wait_ns / 2);
    const int wakes = waker_->wakes;
    submit(100, '~');
    EXPECT_EQ(waker_->wakes, wakes);
    submit(100);
    EXPECT_EQ(waker_->wakes, wakes + 1);
    run(5 * ms);
    EXPECT_EQ(more(counter::table_writes), 1U);
    submit(100, '~');
    run(leading_wait_ns + us);
    EXPECT_EQ(more(counter::table_writes), 1U);
}

TEST_F(flusher_test, gathers_frames_while_its_budget_is_used_up) {
    io_price_ns_ = 20 * ms;
    make({true, 64 * 1024, 1 * ms, 100 * ms});
    start();
    for (int frame = 0; frame < 1000; ++frame) {
        submit(8);
        run(ms);
    }
    EXPECT_NEAR(static_cast<double>(count(counter::table_writes) + count(counter::ring_writes)), 52,
                2);
    run(50 * ms);
    EXPECT_EQ(count(counter::frames_written), 1000U);
}

TEST_F(flusher_test, beats_though_its_budget_is_used_up) {
    io_price_ns_ = 10'000 * ms;
    make({true, 64 * 1024, 1 * ms, 100 * ms});
    start();
    run(1000 * ms);
    EXPECT_GE(count(counter::table_writes), 10U);
}

TEST_F(flusher_test, writes_a_table_block_between_two_batches) {
    start();
    submit(3000);
    run(5 * ms);
    more(counter::table_writes);
    submit(1000);
    flusher_->step(ring_.now_ns());
    ASSERT_TRUE(flusher_->busy());
    submit(5000);
    run(5 * ms);
    EXPECT_EQ(count(counter::ring_writes), 2U);
    EXPECT_EQ(more(counter::table_writes), 2U);
}

TEST_F(flusher_test, announces_a_batch_only_when_its_write_has_completed) {
    start();
    port_->set_hanging(true);
    submit(5000);
    run(50 * ms);
    EXPECT_EQ(count(counter::ring_writes), 1U);
    EXPECT_EQ(ring_.table(slot)->head, 0U);
    EXPECT_GT(flusher_->pending_ns(ring_.now_ns()), 40 * ms);
    port_->set_hanging(false);
    run(5 * ms);
    EXPECT_EQ(ring_.table(slot)->head, 8192U);
    EXPECT_EQ(flusher_->pending_ns(ring_.now_ns()), 0U);
}

TEST_F(flusher_test, gathers_while_a_write_is_in_flight_and_counts_why_it_woke) {
    start();
    more(counter::wakes_idle_device);
    more(counter::wakes_write_done);
    more(counter::table_writes);
    submit(10, 'a');
    flusher_->step(ring_.now_ns());
    ASSERT_TRUE(flusher_->busy());
    submit(10, 'b');
    submit(10, 'c');
    run(5 * ms);
    EXPECT_EQ(more(counter::wakes_idle_device), 1U);
    EXPECT_EQ(more(counter::wakes_write_done), 1U);
    EXPECT_EQ(more(counter::table_writes), 2U);
}

TEST_F(flusher_test, wakes_by_fill_and_by_deadline_when_it_gathers) {
    make({false, 3000, 1 * ms, 100 * ms});
    start();
    more(counter::flusher_sleeps);
    submit(10);
    run(1 * ms - 10);
    EXPECT_EQ(count(counter::wakes_deadline), 0U);
    run(5 * ms);
    EXPECT_EQ(count(counter::wakes_deadline), 1U);
    for (int number = 0; number < 10; ++number) {
        submit(300);
    }
    const int wakes = waker_->wakes;
    EXPECT_GE(wakes, 1);
    run(10 * us);
    EXPECT_EQ(count(counter::wakes_fill), 1U);
    run(5 * ms);
    EXPECT_EQ(count(counter::wakes_fill), 1U);
    EXPECT_EQ(count(counter::wakes_idle_device), 0U);
    EXPECT_EQ(count(counter::wakes_write_done), 0U);
    EXPECT_GE(more(counter::flusher_sleeps), 2U);
}

TEST_F(flusher_test, beats_at_the_beat_interval_when_there_is_nothing_to_do) {
    start();
    more(counter::wakes_beat);
    more(counter::flusher_sleeps);
    const auto beat = ring_.table(slot)->sequence;
    run(1000 * ms);
    const auto beats = more(counter::wakes_beat);
    EXPECT_GE(beats, 9U);
    EXPECT_LE(beats, 10U);
    EXPECT_EQ(ring_.table(slot)->sequence, beat + beats);
    // The flusher goes to sleep once after each write, and once when run() starts.
    EXPECT_EQ(more(counter::flusher_sleeps), beats + 1);
}

TEST_F(flusher_test, acknowledges_when_a_peer_waits) {
    start();
    board_.set(0, {5, 6, 7, 8});
    board_.set_flusher(waker_);
    board_.want_by(ring_.now_ns() + 2 * ms);
    EXPECT_EQ(waker_->wakes, 1);
    board_.want_by(ring_.now_ns() + 3 * ms);  // later than the first deadline, so no second wake
    EXPECT_EQ(waker_->wakes, 1);
    run(10 * ms);
    EXPECT_EQ(count(counter::wakes_acknowledge), 1U);
    EXPECT_EQ(format::acknowledgement_of(*ring_.table(slot), 0),
              (format::acknowledgement{5, 6, 7, 8}));
}

TEST_F(flusher_test, reports_destinations_and_records_the_encoding_time) {
    start();
    EXPECT_TRUE(observer_.destinations.none());  // beats have no destination
    const std::uint64_t begun_ns = ring_.now_ns();
    submit(10);
    run(2 * ms);
    EXPECT_EQ(observer_.announced_end, 1U);
    EXPECT_EQ(observer_.destinations, slot_set(1));
    EXPECT_EQ(observer_.announced_ns, begun_ns);
    const auto block = ring_.table(slot);
    ASSERT_TRUE(block.has_value());
    EXPECT_EQ(beats_.encoded_ns(77, block->sequence), begun_ns);
    EXPECT_EQ(block->clock_ns, begun_ns);

    // For frames in a batch, the flusher reports when the write of the batch began, not when the
    // write of the table block began. It reports these frames only once.
    const std::uint64_t batch_ns = ring_.now_ns();
    submit(9000);
    run(5 * ms);
    EXPECT_EQ(observer_.announced_end, 2U);
    EXPECT_EQ(observer_.announced_ns, batch_ns);
    EXPECT_GT(beats_.encoded_ns(77, ring_.table(slot)->sequence), batch_ns);
    observer_.destinations.reset();
    run(250 * ms);
    EXPECT_TRUE(observer_.destinations.none());
    flusher_->follow(0);
    flusher_->follow(78);
    run(5 * ms);
    EXPECT_FALSE(beats_.encoded_ns(77, 1));
    EXPECT_TRUE(beats_.encoded_ns(78, 1));
}

TEST_F(flusher_test, drops_what_waited_longer_than_the_ttl_behind_a_stalled_write) {
    start();
    port_->set_hanging(true);
    submit(10, 'a');
    run(10 * ms);
    submit(10, 'b', format::frame_kind::message);
    run(10'000 * ms);
    submit(10, 'c');
    port_->set_hanging(false);
    run(5 * ms);
    EXPECT_EQ(count(counter::dropped_expired_send), 1U);
    EXPECT_EQ(observer_.messages_left, 1);
    EXPECT_THAT(letters(ring_.table(slot)->inline_frames), ElementsAre('a', 'c'));
}

// After our clock has stopped for a while, frames in the queue, inline frames and frames in the log
// all look young. They would look young to peers, too, because the next block echoes a recent beat.
TEST_F(flusher_test, writes_nothing_from_before_its_clock_stood_still) {
    start();
    submit(3000, 'r');
    submit(3000, 's');
    submit(3000, 't');
    run(5 * ms);  // writes the frames to the log
    submit(10, 'i');
    run(5 * ms);  // writes the frame inline, into the table block
    ASSERT_EQ(letters(ring_.table(slot)->inline_frames).back(), 'i');
    const auto written = flusher_->next_sequence();
    submit(10, 'q');
    watch_.on_testimony(0, ring_.now_ns() + 1);
    ring_.clock().advance_to(ring_.now_ns() + 1);
    submit(10, 'n');
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_THAT(letters(block->inline_frames), ElementsAre('n'));
    EXPECT_EQ(block->tail, block->head);
    EXPECT_EQ(block->head_sequence, written);
    EXPECT_EQ(count(counter::dropped_expired_send), 1U);
}

TEST_F(flusher_test, does_not_announce_a_batch_from_before_its_clock_stood_still) {
    start();
    submit(3000, 'a');
    submit(3000, 'b');
    flusher_->step(ring_.now_ns());
    ASSERT_TRUE(flusher_->busy());  // the batch is in flight
    watch_.on_testimony(0, ring_.now_ns() + 1);
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_EQ(block->tail, block->head);
    EXPECT_EQ(block->head_sequence, 2U);
    EXPECT_TRUE(letters(block->inline_frames).empty());
    EXPECT_EQ(count(counter::dropped_expired_send), 2U);
    EXPECT_EQ(count(counter::frames_written), 0U);
}

TEST_F(flusher_test, stamps_its_block_no_earlier_than_any_frame_in_it) {
    start();
    // The flusher's thread reads the clock. Then a client submits a frame, before the thread
    // continues.
    const std::uint64_t taken_ns = ring_.now_ns();
    ring_.clock().advance_to(taken_ns + 3 * ms);
    submit(10);
    flusher_->step(taken_ns);
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_GE(block->clock_ns, format::frame_reader(block->inline_frames).next()->submitted_ns);
}

TEST_F(flusher_test, stamps_its_block_no_earlier_than_a_beat_that_it_echoes) {
    start();
    // The flusher's thread reads the clock and is then delayed. Meanwhile a peer's beat arrives,
    // which the next block echoes. A reader concludes from the echo that the block was encoded
    // after that beat.
    submit(10);
    const std::uint64_t taken_ns = ring_.now_ns();
    ring_.clock().advance_to(taken_ns + 2000 * ms);
    board_.set(0, {5, 6, 7, 8});
    flusher_->step(taken_ns);
    run(5 * ms);
    const auto block = ring_.table(slot);
    ASSERT_EQ(format::acknowledgement_of(*block, 0).beat, 8U);
    EXPECT_GE(block->clock_ns, taken_ns + 2000 * ms);
}

TEST_F(flusher_test, writes_its_farewell_after_the_write_in_flight) {
    start();
    for (const std::size_t size : {10, 5000}) {
        submit(size);
        flusher_->step(ring_.now_ns());
        ASSERT_TRUE(flusher_->busy());
        flusher_->request_farewell();
        run(5 * ms);
        ASSERT_TRUE(flusher_->has_written_farewell());
        EXPECT_EQ(ring_.table(slot)->state, format::node_state::stopped);
        const auto writes = queue_->writes;
        run(500 * ms);
        EXPECT_EQ(queue_->writes, writes);
        make({true, 64 * 1024, 1 * ms, 100 * ms});
        flusher_->follow(78);
        run(10 * ms);
    }
}

TEST_F(flusher_test, counts_the_frames_of_a_failed_write_and_continues_after_them) {
    start();
    submit(5000, 'a');
    run(5 * ms);
    port_->set_rate(test::sim_fault::write_error, 1);
    submit(5000, 'b');
    submit(10, 'c');
    run(5 * ms);
    EXPECT_TRUE(flusher_->lost());
    EXPECT_FALSE(flusher_->busy());
    EXPECT_EQ(count(counter::write_errors), 1U);
    EXPECT_EQ(count(counter::dropped_io_error), 2U);
    EXPECT_EQ(observer_.written_end, 3U);
    flusher_->detach();
    EXPECT_EQ(flusher_->step(ring_.now_ns()), never_ns);
    port_->set_all_rates(0);
    attach();
    submit(10, 'd');
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_EQ(block->tail, block->head);  // the log is empty: readers get no earlier frames
    EXPECT_EQ(block->head_sequence, 3U);
    EXPECT_THAT(letters(block->inline_frames), ElementsAre('d'));
}

TEST_F(flusher_test, ends_an_incarnation_at_once_and_starts_the_next_after_the_write) {
    start();
    submit(5000);
    flusher_->step(ring_.now_ns());
    ASSERT_TRUE(flusher_->busy());
    flusher_->follow(0);
    run(300 * ms);
    EXPECT_FALSE(flusher_->busy());
    EXPECT_EQ(ring_.table(slot)->head, 0U);  // readers never learned of the batch
    EXPECT_EQ(count(counter::dropped_not_joined), 1U);
    submit(10, 'q');
    const auto writes = queue_->writes;
    run(50 * ms);
    EXPECT_EQ(queue_->writes, writes);
    flusher_->follow(78);
    run(5 * ms);
    const auto block = ring_.table(slot);
    EXPECT_EQ(block->incarnation, 78U);
    EXPECT_EQ(block->sequence, 1U);
    EXPECT_EQ(block->head_sequence, 0U);
    EXPECT_THAT(letters(block->inline_frames), ElementsAre('q'));
}

TEST_F(flusher_test, writes_only_its_own_table_block_and_log_however_often_it_laps) {
    const auto geometry = ring_.content().geometry;
    const std::uint64_t last_lap = UINT64_MAX - geometry.log_bytes + 1;
    make({true, 64 * 1024, 1 * ms, 100 * ms}, {last_lap, UINT64_MAX - 100});
    const std::vector<std::byte> before(ring_.volume().bytes().begin(),
                                        ring_.volume().bytes().end());
    start();
    test::sim_random random(3);
    for (int round = 0; round < 600; ++round) {
        for (std::uint64_t frames = random.between(1, 4); frames > 0; --frames) {
            submit(random.chance(0.1) ? 65536 : random.between(1, 9000));
        }
        run(random.between(1, 2000) * us);
    }
    run(100 * ms);
    EXPECT_EQ(queue_->strays, 0U);
    EXPECT_GT(queue_->writes, 600U);
    EXPECT_GT(ring_.table(slot)->head, geometry.log_bytes);  // wrapped to 0, then more than a lap
    EXPECT_LT(ring_.table(slot)->head, 1000 * geometry.log_bytes);
    EXPECT_EQ(port_->misuses(), 0U);
    // The volume is unchanged outside the node's table block and log.
    const std::span<const std::byte> after = ring_.volume().bytes();
    const auto is_same = [&](std::uint64_t begin, std::uint64_t end) {
        return std::equal(after.begin() + static_cast<std::ptrdiff_t>(begin),
                          after.begin() + static_cast<std::ptrdiff_t>(end),
                          before.begin() + static_cast<std::ptrdiff_t>(begin));
    };
    EXPECT_TRUE(is_same(0, geometry.table_offset(slot)));
    EXPECT_TRUE(is_same(geometry.table_offset(slot + 1), geometry.log_offset(slot)));
    EXPECT_TRUE(is_same(geometry.log_offset(slot + 1), after.size()));
}

}  // namespace
}  // namespace diskhb::engine::flusher_tests
