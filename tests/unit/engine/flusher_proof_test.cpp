// SPDX-License-Identifier: BSD-3-Clause
// The flusher does not write to a volume that may have been replaced.
#include "unit/engine/flusher_fixture.hpp"

namespace diskhb::engine::flusher_proof_tests {
namespace {

class flusher_proof_test : public flusher_test {
  protected:
    // The same limits as in the engine: after each read of the superblock, the flusher may write
    // for 10 ms, but no more than two flushes.
    flusher_proof_test() {
        const auto& geometry = ring_.content().geometry;
        flush_blocks_ = log::longest_batch_bytes(geometry) / geometry.block_bytes + 2;
        make({true, 64 * 1024, 1 * ms, 100 * ms}, {}, {10 * ms, 2 * flush_blocks_});
    }
    void format_again() {
        auto other = ring_.content();
        other.volume_uuid[0] ^= 0xff;
        std::vector<std::byte> block(other.geometry.block_bytes);
        format::encode_superblock(block, other, 0);
        ring_.replace(block);
    }
    std::uint64_t flush_blocks_ = 0;
};

TEST_F(flusher_proof_test, reads_the_superblock_before_writing_to_an_unverified_volume) {
    start();
    run(1000 * ms);
    const auto writes = more(counter::table_writes);
    EXPECT_GE(writes, 10U);
    EXPECT_EQ(more(counter::identity_reads), writes);
    EXPECT_FALSE(flusher_->lost());
}

TEST_F(flusher_proof_test, reads_nothing_while_the_receiver_reads) {
    start();
    more(counter::identity_reads);
    for (int poll = 0; poll < 100; ++poll) {
        confirm();
        submit(10);
        run(5 * ms);
    }
    EXPECT_EQ(more(counter::identity_reads), 0U);
    EXPECT_GE(more(counter::table_writes), 100U);
}

TEST_F(flusher_proof_test, writes_nothing_to_a_volume_reformatted_while_it_was_idle) {
    start();
    run(50 * ms);
    format_again();
    submit(10);
    run(500 * ms);
    EXPECT_TRUE(flusher_->lost());
    EXPECT_EQ(flusher_->loss().error, errc::volume_changed);
    EXPECT_TRUE(flusher_->loss().detail.contains("expected the volume with uuid 01020304"))
        << flusher_->loss().detail;
    EXPECT_TRUE(flusher_->loss().detail.contains("found uuid fe020304"));
    EXPECT_EQ(tally_.foreign_blocks, 0U);
    EXPECT_EQ(count(counter::volume_changes), 1U);
    EXPECT_EQ(count(counter::write_errors), 0U);
}

TEST_F(flusher_proof_test, flushes_at_most_twice_to_a_reformatted_volume_under_load) {
    for (const std::uint64_t stands_still : {0U, 1U}) {
        make({true, 64 * 1024, 1 * ms, 100 * ms}, {}, {10 * ms, 2 * flush_blocks_});
        tally_ = {};
        start();
        for (int flood = 0; flood < 20; ++flood) {
            submit(60'000);
            run(1 * ms);
        }
        ASSERT_FALSE(flusher_->lost());
        format_again();
        if (stands_still == 0) {
            for (int flood = 0; flood < 100 && !flusher_->lost(); ++flood) {
                submit(60'000);
                run(200 * us);
            }
        } else {
            // While the clock is stopped, the permission to write does not expire: only the number
            // of blocks limits the writes.
            const std::uint64_t now_ns = ring_.now_ns();
            for (int step = 0; step < 10'000 && !flusher_->lost(); ++step) {
                if (step % 10 == 0) {
                    const std::string text(60'000, 'x');
                    (void)outgoing_->submit(
                        packet_type::cluster,
                        {0, format::frame_kind::datagram, now_ns, std::as_bytes(std::span(text))});
                }
                ring_.run_until(ring_.now_ns() + 100 * us, [&](std::uint64_t) {
                    const auto next_ns = flusher_->step(now_ns);
                    return next_ns <= now_ns ? ring_.now_ns() : never_ns;
                });
            }
        }
        EXPECT_TRUE(flusher_->lost());
        EXPECT_EQ(flusher_->loss().error, errc::volume_changed);
        EXPECT_LE(tally_.foreign_blocks, 2 * flush_blocks_);
        ring_.put_back();
    }
}

TEST_F(flusher_proof_test, does_not_accept_reads_of_another_device_as_proof) {
    start();
    run(50 * ms);
    format_again();
    proof_->confirm(write_proof::reader::receiver, {4711, 1}, proof_->blocks_begun(),
                    ring_.now_ns());
    submit(10);
    run(5 * ms);
    EXPECT_TRUE(flusher_->lost());
    EXPECT_EQ(tally_.foreign_blocks, 0U);
}

TEST_F(flusher_proof_test, writes_nothing_to_a_volume_reformatted_during_a_pause) {
    start();
    run(50 * ms);
    confirm();
    format_again();
    ring_.clock().advance_to(ring_.now_ns() + 20 * ms);  // a pause, as after SIGSTOP
    submit(9000);
    run(5 * ms);
    EXPECT_TRUE(flusher_->lost());
    EXPECT_EQ(tally_.foreign_blocks, 0U);
}

TEST_F(flusher_proof_test, reports_the_device_error) {
    start();
    for (const bool on_write : {true, false}) {
        confirm();
        port_->set_rate(on_write ? test::sim_fault::write_error : test::sim_fault::read_error, 1);
        if (!on_write) {
            proof_->revoke();
        }
        submit(10);
        run(5 * ms);
        ASSERT_TRUE(flusher_->lost());
        EXPECT_EQ(flusher_->loss().error.value(), EIO);
        EXPECT_EQ(flusher_->loss().what,
                  on_write ? device::operation::write : device::operation::read);
        flusher_->detach();
        port_->set_all_rates(0);
        attach();
    }
    EXPECT_EQ(count(counter::write_errors), 1U);
    EXPECT_EQ(count(counter::read_errors), 1U);
}

class flusher_retry_test : public flusher_proof_test {
  protected:
    flusher_retry_test() { port_->set_io_error(EAGAIN); }
    // Submits a frame, and returns when its first write has begun. That write will fail.
    void fail_a_write(std::size_t size) {
        port_->set_rate(test::sim_fault::write_error, 1);
        const auto failed = port_->count(test::sim_fault::write_error);
        submit(size);
        while (port_->count(test::sim_fault::write_error) == failed) {
            run(10 * us);
        }
        port_->set_all_rates(0);
    }
};

TEST_F(flusher_retry_test, repeats_a_write_after_eagain) {
    start();
    for (std::uint64_t frames = 1; frames <= 3 * std::uint64_t{io_retries::retries_most};
         ++frames) {
        fail_a_write(frames % 2 == 0 ? 10 : 9000);
        run(5 * ms);
        ASSERT_FALSE(flusher_->lost());
        ASSERT_EQ(count(counter::frames_written), frames);
        const auto block = ring_.table(slot);
        ASSERT_EQ(block->head_sequence + block->inline_count, frames);
    }
    const auto& geometry = ring_.content().geometry;
    EXPECT_TRUE(format::decode_batch(
        ring_.volume().bytes().subspan(geometry.log_offset(slot), geometry.log_bytes), geometry,
        {ring_.content().volume_uuid, slot, 77, 0}));
}

TEST_F(flusher_retry_test, repeats_no_write_on_a_volume_that_was_reformatted_meanwhile) {
    start();
    confirm();  // this proof would still permit the repetition
    fail_a_write(10);
    format_again();
    const auto writes = queue_->writes;
    run(5 * ms);
    EXPECT_EQ(flusher_->loss().error, errc::volume_changed);
    EXPECT_EQ(queue_->writes, writes);
}

TEST_F(flusher_retry_test, gives_up_if_eagain_persists) {
    start();
    port_->set_rate(test::sim_fault::write_error, 1);
    submit(10);
    run(50 * ms);
    EXPECT_EQ(flusher_->loss().error.value(), EAGAIN);
    EXPECT_EQ(port_->count(test::sim_fault::write_error), 1 + io_retries::retries_most);
}

TEST_F(flusher_proof_test, writes_nothing_to_a_slot_reassigned_while_it_was_stopped) {
    start();
    run(50 * ms);
    ring_.clock().advance_to(ring_.now_ns() + 2100 * ms);
    format::encode_reservation(ring_.block(1), format::block_kind::table, ring_.content().geometry,
                               ring_.content().volume_uuid, 1, 100);
    run(500 * ms);
    EXPECT_EQ(flusher_->loss().error, errc::slot_reassigned);
    EXPECT_EQ(format::peek_stamp(ring_.block(1)).incarnation, format::reservation_incarnation);
}

}  // namespace
}  // namespace diskhb::engine::flusher_proof_tests
