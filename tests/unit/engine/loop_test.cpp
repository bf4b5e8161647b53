// SPDX-License-Identifier: BSD-3-Clause
// The receiver loop and the flusher loop of a node on a simulated volume: how they open, lose and
// reopen the volume, and how they end.
#include <gtest/gtest.h>

#include "engine/flusher_loop.hpp"
#include "engine/receiver_loop.hpp"
#include "support/sim_opener.hpp"
#include "unit/engine/engine_fixture.hpp"

namespace diskhb::engine::loop_tests {
namespace {

constexpr std::uint64_t ms = 1'000'000;

struct noting_waker final : loop_waker {
    void wake() noexcept override {}
    void use(device::queue* queue) noexcept override {
        used = queue;
        queues += queue != nullptr ? 1 : 0;
    }
    unsigned queues = 0;
    device::queue* used = nullptr;
};

class loop_test : public test::engine_fixture {
  protected:
    loop_test() {
        options_.node_id = 1;
        options_.peers = {2};
        engine_ = std::make_unique<engine_holder>(context());
        receiver_ = std::make_unique<receiver_loop>(context_of(receiver_waker_), 0, [] {});
        flusher_ = std::make_unique<flusher_loop>(context_of(flusher_waker_));
    }
    loop_resources context_of(const std::shared_ptr<noting_waker>& waker) {
        return {engine_.get(), &opener_, waker, &clock_, &counts_};
    }
    // Runs both loops as their threads would: whenever a step is due or I/O has completed.
    void run(std::uint64_t duration_ns) {
        ring_.run_until(ring_.now_ns() + duration_ns, [this](std::uint64_t) {
            std::uint64_t next_ns = never_ns;
            if (!receiver_ended_) {
                const turn next = receiver_->step(stopping_);
                receiver_ended_ = next.has_ended;
                next_ns = std::min(next_ns, next.next_ns);
            }
            if (!flusher_ended_) {
                const turn next = flusher_->step(stopping_);
                flusher_ended_ = next.has_ended;
                next_ns = std::min(next_ns, next.next_ns);
            }
            return next_ns;
        });
    }
    std::uint64_t count(counter which) const { return counts_.get(which); }

    test::write_tally tally_;
    test::sim_opener opener_{ring_, port_, 0, tally_};
    std::shared_ptr<noting_waker> receiver_waker_ = std::make_shared<noting_waker>();
    std::shared_ptr<noting_waker> flusher_waker_ = std::make_shared<noting_waker>();
    std::unique_ptr<engine_holder> engine_;
    std::unique_ptr<receiver_loop> receiver_;
    std::unique_ptr<flusher_loop> flusher_;
    bool stopping_ = false;
    bool receiver_ended_ = false;
    bool flusher_ended_ = false;
};

TEST_F(loop_test, ends_after_the_farewell_with_nothing_in_flight) {
    run(1000 * ms);
    ASSERT_EQ(receiver_->state().state, ring_state::running);
    EXPECT_EQ(ring_.table(0)->state, format::node_state::running);
    stopping_ = true;
    run(100 * ms);
    EXPECT_TRUE(receiver_ended_);
    EXPECT_TRUE(flusher_ended_);
    EXPECT_EQ(ring_.table(0)->state, format::node_state::stopped);
    EXPECT_EQ(receiver_waker_->used, nullptr);
    EXPECT_EQ(flusher_waker_->used, nullptr);
    EXPECT_EQ(port_->misuses(), 0U);
}

// The device accesses the buffers until the I/O completes, so they must exist until then.
TEST_F(loop_test, does_not_stop_while_the_device_holds_its_buffers) {
    run(1000 * ms);
    port_->set_hanging(true);
    run(200 * ms);  // now a read and the write of a beat hang
    stopping_ = true;
    run(10'000 * ms);
    EXPECT_FALSE(receiver_ended_);
    EXPECT_FALSE(flusher_ended_);
    port_->set_hanging(false);
    run(100 * ms);
    EXPECT_TRUE(receiver_ended_);
    EXPECT_TRUE(flusher_ended_);
    receiver_.reset();
    flusher_.reset();
    EXPECT_EQ(port_->misuses(), 0U);
}

TEST_F(loop_test, abandons_a_foreign_volume_and_resumes_when_its_own_is_back) {
    run(1000 * ms);
    const std::uint64_t life = engine_->incarnation();
    auto other = ring_.content();
    other.volume_uuid[0] ^= 0xff;
    std::vector<std::byte> block(other.geometry.block_bytes);
    format::encode_superblock(block, other, 0);
    ring_.replace(block);
    run(5000 * ms);
    EXPECT_EQ(receiver_->state().state, ring_state::refused);
    EXPECT_TRUE(receiver_->state().error.contains("uuid 01020304"));
    EXPECT_TRUE(receiver_->state().error.contains("found uuid fe020304"))
        << receiver_->state().error;
    EXPECT_LE(tally_.foreign_blocks, 1U);  // at most one beat before the flusher notices
    const std::uint64_t tries = opener_.tries();
    run(10'000 * ms);
    EXPECT_LE(opener_.tries() - tries, 2U * 6);  // the receiver and the flusher each try every 2 s
    ring_.put_back();
    run(3000 * ms);
    EXPECT_EQ(receiver_->state().state, ring_state::running);
    EXPECT_FALSE(flusher_->is_lost());
    EXPECT_EQ(engine_->incarnation(), life);
}

TEST_F(loop_test, does_not_trust_the_copy_of_an_overwritten_superblock) {
    run(1000 * ms);
    const std::vector<std::byte> file_system(64 * 1024, std::byte{0x42});
    ring_.replace(file_system);  // the copy of the superblock remains intact
    run(10'000 * ms);
    EXPECT_EQ(receiver_->state().state, ring_state::refused);
    EXPECT_LE(tally_.foreign_blocks, 1U);
}

TEST_F(loop_test, uses_a_volume_with_unknown_compatible_features_and_counts_them) {
    auto newer = ring_.content();
    newer.compatible_features = 0b101;
    std::vector<std::byte> block(newer.geometry.block_bytes);
    format::encode_superblock(block, newer, 0);
    ring_.replace(block);
    run(1000 * ms);
    EXPECT_EQ(receiver_->state().state, ring_state::running);
    EXPECT_EQ(count(counter::skipped_unknown_features), 2U);
}

TEST_F(loop_test, reports_the_device_error) {
    run(1000 * ms);
    port_->set_rate(test::sim_fault::write_error, 1);
    run(300 * ms);
    EXPECT_TRUE(flusher_->is_lost());
    EXPECT_EQ(flusher_->state().error, "simulated volume: writing failed: Input/output error");
    EXPECT_EQ(flusher_->state().io_errno, EIO);
    for (int look = 0; look < 6000; ++look) {
        run(ms / 20);  // meanwhile, the receiver reopens the volume
        ASSERT_TRUE(flusher_->is_lost());
    }
    port_->set_open_error(EROFS);
    run(600 * ms);
    EXPECT_TRUE(flusher_->state().error.contains("write-protected"));
    EXPECT_EQ(flusher_->state().io_errno, EROFS);
    port_->set_open_error(0);
    port_->set_all_rates(0);
    run(1000 * ms);
    EXPECT_FALSE(flusher_->is_lost());
    port_->set_rate(test::sim_fault::read_error, 1);
    run(100 * ms);
    EXPECT_EQ(receiver_->state().error, "simulated volume: reading failed: Input/output error");
}

TEST_F(loop_test, seldom_reopens_a_volume_that_keeps_refusing_writes) {
    run(1000 * ms);
    port_->set_rate(test::sim_fault::write_error, 1);
    run(5000 * ms);
    const unsigned before = flusher_waker_->queues;
    run(20'000 * ms);
    EXPECT_LE(flusher_waker_->queues - before, 10U);
    port_->set_all_rates(0);
    run(2500 * ms);
    EXPECT_FALSE(flusher_->is_lost());

    port_->set_rate(test::sim_fault::write_error, 1);
    run(600 * ms);
    port_->set_all_rates(0);
    run(600 * ms);
    EXPECT_FALSE(flusher_->is_lost());
}

}  // namespace
}  // namespace diskhb::engine::loop_tests
