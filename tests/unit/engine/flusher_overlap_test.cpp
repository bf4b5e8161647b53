// SPDX-License-Identifier: BSD-3-Clause
// The flusher writes a batch beside the table block that announces the one before.
#include <gtest/gtest.h>

#include "flusher_fixture.hpp"

namespace diskhb::engine::flusher_overlap_tests {
namespace {

class flusher_overlap_test : public flusher_test {
  protected:
    static constexpr std::size_t frame_bytes = 60'000;  // two fill a batch
    static constexpr int stream_frames = 16;

    explicit flusher_overlap_test(std::uint64_t log_bytes = 1 << 20) : flusher_test(log_bytes) {
        port_->set_latency({ms, ms, ms, ms, ms});
    }
    void submit_stream() {
        for (int frame = 0; frame < stream_frames; ++frame) {
            submit(frame_bytes);
        }
    }
    // Returns how many writes one after another a stream takes.
    std::uint64_t turns_of_stream() {
        const std::uint64_t began_ns = ring_.now_ns();
        const std::uint64_t end = observer_.written_end + stream_frames;
        submit_stream();
        while (observer_.written_end != end && ring_.now_ns() < began_ns + 150 * ms) {
            run(ms / 4);
        }
        return (ring_.now_ns() - began_ns) / ms;
    }
    // Makes each write of a batch check the rules 3 and 4 for writers.
    void guard_the_published_log() {
        tally_.on_write = [this](std::span<const std::byte> bytes) {
            const auto batch = format::unseal(bytes, format::block_kind::batch);
            if (const auto table = ring_.table(slot);
                batch && table && table->tail != table->head) {
                ++guarded_writes_;
                EXPECT_GE(batch->place, table->head);
                EXPECT_LE(batch->place + bytes.size(),
                          table->tail + ring_.content().geometry.log_bytes);
            }
        };
    }

    int guarded_writes_ = 0;
};

struct small_log_overlap_test : flusher_overlap_test {
    small_log_overlap_test() : flusher_overlap_test(512 << 10) {}
};

TEST_F(flusher_overlap_test, takes_one_turn_for_each_batch_of_a_stream) {
    start();
    EXPECT_EQ(turns_of_stream(), stream_frames / 2 + 1);
    EXPECT_EQ(count(counter::frames_written), stream_frames);
    EXPECT_EQ(port_->misuses(), 0U);
}

TEST_F(small_log_overlap_test, takes_two_turns_for_each_batch) {
    start();
    EXPECT_EQ(turns_of_stream(), stream_frames);
}

TEST_F(flusher_overlap_test, keeps_to_its_budget) {
    io_price_ns_ = 5 * ms;
    make({true, 64 << 10, ms, 100 * ms});
    start();
    EXPECT_GE(turns_of_stream(), (5 * ms * (stream_frames - 2) - allowance::burst_ns) / ms);
}

TEST_F(flusher_overlap_test, announces_and_counts_only_the_batch_that_is_written) {
    start();
    submit_stream();
    run(2 * ms + ms / 2);
    EXPECT_EQ(count(counter::ring_writes), 3U);
    EXPECT_EQ(ring_.table(slot)->head_sequence, 2U);
    EXPECT_EQ(observer_.written_end, 2U);
    EXPECT_EQ(count(counter::frames_written), 2U);
}

TEST_F(flusher_overlap_test, never_overwrites_what_the_published_block_calls_valid) {
    start();
    guard_the_published_log();
    test::sim_random random(5);
    for (int round = 0; round < 50; ++round) {
        for (int frame = 0; frame < stream_frames; ++frame) {
            submit(random.between(45'000, 64'000));
        }
        run(30 * ms);
    }
    EXPECT_GT(guarded_writes_, 300);
    EXPECT_EQ(count(counter::frames_written), 50 * stream_frames);
}

// The block from before the failure is still the published one.
TEST_F(flusher_overlap_test, counts_both_batches_of_a_failed_turn_and_then_writes_a_block_alone) {
    start();
    submit_stream();
    run(ms / 2);
    port_->set_rate(test::sim_fault::write_error, 1);
    run(100 * ms);
    ASSERT_TRUE(flusher_->lost());
    EXPECT_EQ(count(counter::dropped_io_error), 4U);
    flusher_->detach();
    port_->set_all_rates(0);
    attach();
    more(counter::ring_writes);
    run(ms + ms / 2);
    EXPECT_EQ(more(counter::ring_writes), 1U);
}

}  // namespace
}  // namespace diskhb::engine::flusher_overlap_tests
