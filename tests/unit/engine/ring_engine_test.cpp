// SPDX-License-Identifier: BSD-3-Clause
// A node's engine without threads, on a simulated volume: what one incarnation leaves to the next.
#include "engine/ring_engine.hpp"

#include <gtest/gtest.h>

#include "unit/engine/engine_fixture.hpp"
#include "unit/log/peer_log.hpp"

namespace diskhb::engine::ring_engine_tests {
namespace {

struct silent_waker final : waker {
    void wake() noexcept override {}
};

class ring_engine_test : public test::engine_fixture {
  protected:
    ring_engine_test() {
        options_.node_id = 2;
        options_.peers = {1, 3};
        options_.receive_from = {{"/copy", {3}}};
        engine_ = std::make_unique<ring_engine>(context(), ring_.content());
        queue_ = ring_.open(port_, own_slot, receiver::queue_depth);
        engine_->receiver(0)->attach(*queue_, ring_.identity());
    }
    ~ring_engine_test() override { engine_->receiver(0)->detach(); }

    ring_engine::slot_change watch() {
        ring_.run_until(ring_.now_ns() + 50'000'000, [this](std::uint64_t now_ns) {
            return engine_->receiver(0)->step(now_ns);
        });
        return engine_->watch_slot();
    }
    void write_own_slot(std::uint64_t incarnation, std::uint64_t sequence) {
        format::table_header header;
        header.node_id = options_.node_id;
        header.incarnation = incarnation;
        header.sequence = sequence;
        const std::vector<format::acknowledgement> none(ring_.content().geometry.slots);
        format::encode_table(ring_.block(own_slot), ring_.content().geometry,
                             ring_.content().volume_uuid, header, none, {}, 0);
    }
    format::acknowledgement board_of(format::slot_index peer) {
        std::vector<format::acknowledgement> all(ring_.content().geometry.slots);
        engine_->board().take(all);
        return all[peer];
    }

    static constexpr format::slot_index own_slot = 1;
    std::unique_ptr<test::guarded_queue> queue_;
    std::unique_ptr<ring_engine> engine_;
};

TEST_F(ring_engine_test, a_new_incarnation_does_not_acknowledge_reads_of_a_previous_one) {
    ASSERT_EQ(watch(), ring_engine::slot_change::joined);
    // The receiver that reads the replica has read messages from node 3. That receiver no longer
    // runs, as if the replica hung.
    engine_->board().set(2, {7, 8, 9, 10});
    write_own_slot(55, 1);
    (void)watch();
    write_own_slot(55, 2);
    ASSERT_EQ(watch(), ring_engine::slot_change::stolen);
    EXPECT_EQ(board_of(2), format::acknowledgement());
}

TEST_F(ring_engine_test, stops_writing_when_its_slot_belongs_to_another_node) {
    ASSERT_EQ(watch(), ring_engine::slot_change::joined);
    format::encode_reservation(ring_.block(own_slot), format::block_kind::table,
                               ring_.content().geometry, ring_.content().volume_uuid, own_slot,
                               100);
    EXPECT_EQ(watch(), ring_engine::slot_change::stolen);
    EXPECT_NE(watch(), ring_engine::slot_change::joined);
    EXPECT_EQ(engine_->incarnation(), 0U);
}

TEST_F(ring_engine_test, reads_no_other_node_in_the_slot_of_a_peer) {
    const std::vector<format::acknowledgement> none(ring_.content().geometry.slots);
    for (std::uint64_t beat = 1; beat <= 3; ++beat) {
        format::encode_table(ring_.block(0), ring_.content().geometry, ring_.content().volume_uuid,
                             {100, format::node_state::running, 55, beat}, none, {}, 0, {}, 0);
        (void)watch();
    }
    EXPECT_EQ(board_of(0), format::acknowledgement());
    EXPECT_EQ(engine_->peers(ring_.now_ns()).front().state, peer_state::unknown);
}

// A node that has joined and written, and a peer that acknowledges what it has read.
class restored_engine_test : public ring_engine_test {
  protected:
    restored_engine_test() {
        EXPECT_EQ(watch(), ring_engine::slot_change::joined);
        ours_ = engine_->incarnation();
        auto& own = engine_->flusher();
        own.follow(ours_);
        own.attach(*writes_, std::make_shared<silent_waker>(), ring_.identity());
        ring_.run_until(ring_.now_ns() + 50'000'000,
                        [&own](std::uint64_t now_ns) { return own.step(now_ns); });
        peer_.acknowledged_slot = own_slot;
    }
    ~restored_engine_test() override { engine_->flusher().detach(); }
    ring_engine::slot_change acknowledge(std::uint64_t incarnation, std::uint64_t beat) {
        peer_.acknowledged = {incarnation, 0, 0, beat};
        (void)peer_.publish();
        peer_.store(ring_.volume().bytes());
        return watch();
    }

    std::unique_ptr<test::guarded_queue> writes_ =
        ring_.open(port_, own_slot, flusher::queue_depth);
    test::peer_log peer_{ring_.content(), 0, 300};
    std::uint64_t ours_ = 0;
};

// Peers have read blocks that this machine no longer knows of. They would ignore every block up to
// those.
TEST_F(restored_engine_test, ends_its_incarnation_if_a_peer_is_ahead) {
    EXPECT_EQ(acknowledge(ours_, 1), ring_engine::slot_change::none);
    EXPECT_EQ(acknowledge(ours_, 5000), ring_engine::slot_change::restored);
    EXPECT_EQ(engine_->incarnation(), 0U);
    ring_.run_until(ring_.now_ns() + 5'000'000'000,
                    [this](std::uint64_t now_ns) { return engine_->receiver(0)->step(now_ns); });
    EXPECT_EQ(engine_->watch_slot(), ring_engine::slot_change::joined);
    EXPECT_NE(engine_->incarnation(), ours_);
    EXPECT_EQ(acknowledge(ours_, 5000), ring_engine::slot_change::none);  // not read again yet
    EXPECT_EQ(acknowledge(engine_->incarnation(), 0), ring_engine::slot_change::none);
}

// diskhbd restarted after the snapshot. The peers would ignore the former incarnation permanently.
TEST_F(restored_engine_test, ends_its_incarnation_if_a_peer_follows_a_later_one) {
    EXPECT_EQ(acknowledge(ours_, 1), ring_engine::slot_change::none);
    EXPECT_EQ(acknowledge(ours_ + 1000, 1), ring_engine::slot_change::restored);
}

TEST_F(ring_engine_test, excludes_failed_writes_from_the_volume_latency) {
    ASSERT_EQ(watch(), ring_engine::slot_change::joined);
    const auto writes = ring_.open(port_, own_slot, flusher::queue_depth);
    auto& own = engine_->flusher();
    own.follow(engine_->incarnation());
    own.attach(*writes, std::make_shared<silent_waker>(), ring_.identity());
    port_->set_rate(test::sim_fault::write_error, 1);
    ring_.run_until(ring_.now_ns() + 50'000'000,
                    [&own](std::uint64_t now_ns) { return own.step(now_ns); });
    ASSERT_TRUE(own.lost());
    EXPECT_EQ(own.write_latency().most_ns(), 0U);
    own.detach();
}

}  // namespace
}  // namespace diskhb::engine::ring_engine_tests
