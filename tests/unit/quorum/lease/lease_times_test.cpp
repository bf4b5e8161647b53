// SPDX-License-Identifier: BSD-3-Clause
// Runs the timelines of doc/design/timeouts.md with the leases of a few nodes on an in-memory
// volume, in virtual time. These tests check how long each step takes; tests/sim/quorum checks
// safety.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <vector>

#include "unit/quorum/lease/lease_cluster.hpp"

namespace diskhb::quorumd::lease_times_tests {
namespace {

milliseconds sum(std::initializer_list<milliseconds> parts) {
    milliseconds all(0);
    for (const auto each : parts) {
        all += each;
    }
    return all;
}

// All nodes are in one ring and vote.
class lease_times : public testing::TestWithParam<unsigned> {
  protected:
    void SetUp() override {
        cluster_ = std::make_unique<small_cluster>(GetParam());
        for (unsigned index = 0; index < GetParam(); ++index) {
            all_.push_back(index);
        }
        cluster_->form_ring(all_, false);
        ASSERT_TRUE(cluster_->run_until(milliseconds(30000), [this] { return all_vote(); }));
        cluster_->run(milliseconds(5000));
    }
    bool all_vote() const {
        for (const unsigned index : all_) {
            if (!cluster_->votes(index)) {
                return false;
            }
        }
        return true;
    }
    milliseconds decision() const {
        return cluster_->times().margin + 2 * cluster_->times().interval;
    }
    unsigned holder() { return *cluster_->at(all_.front()).holder(now_ns()); }
    std::uint64_t now_ns() const {
        return static_cast<std::uint64_t>(cluster_->now().count()) * ms;
    }
    // Lets time pass, and returns how long the node was without a vote.
    milliseconds voteless(unsigned index, milliseconds duration) {
        milliseconds without(0);
        const auto step = milliseconds(5);
        for (milliseconds passed(0); passed < duration; passed += step) {
            cluster_->run(step);
            without += cluster_->votes(index) ? milliseconds(0) : step;
        }
        return without;
    }

    std::unique_ptr<small_cluster> cluster_;
    std::vector<unsigned> all_;
};
INSTANTIATE_TEST_SUITE_P(of_two_and_four, lease_times, testing::Values(2U, 4U));

std::vector<unsigned> without(std::vector<unsigned> nodes, unsigned one) {
    std::erase(nodes, one);
    return nodes;
}

TEST_P(lease_times, transfer_the_vote_of_a_dead_node_within_the_bound) {
    const timings& times = cluster_->times();
    const unsigned dead = holder();
    const auto alive = without(all_, dead);
    cluster_->kill(dead);
    cluster_->run(times.detection);
    cluster_->form_ring(alive, true);
    const auto took = cluster_->run_until(times.sync_timeout, [&] {
        return cluster_->votes(alive.front()) && cluster_->votes(alive.back());
    });
    ASSERT_TRUE(took);
    EXPECT_GE(times.detection + *took, times.take);
    EXPECT_LE(times.detection + *took, recovery_max(times));
}

// The dead node has already been silent for `take`, so only the steps of the ballot take time.
TEST_P(lease_times, keep_the_bound_when_corosync_is_slower_than_take) {
    const timings& times = cluster_->times();
    const unsigned dead = holder();
    const auto alive = without(all_, dead);
    cluster_->kill(dead);
    cluster_->run(times.take + 2 * times.interval);
    cluster_->form_ring(alive, true);
    const auto took = cluster_->run_until(times.sync_timeout, [&] {
        return cluster_->votes(alive.front()) && cluster_->votes(alive.back());
    });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, sum({2 * times.settle, decision(), times.interval}));
}

TEST_P(lease_times, show_no_gap_when_the_daemon_of_the_holder_dies) {
    const timings& times = cluster_->times();
    const unsigned dead = holder();
    const auto alive = without(all_, dead);
    cluster_->kill(dead);
    const milliseconds gap = voteless(alive.back(), times.detection);
    EXPECT_EQ(gap.count(), 0);
    EXPECT_NE(*cluster_->at(alive.front()).holder(now_ns()), dead);
}

TEST_P(lease_times, let_a_started_daemon_vote_after_the_slot_watch) {
    const timings& times = cluster_->times();
    const unsigned dead = without(all_, holder()).front();
    cluster_->kill(dead);
    cluster_->run(milliseconds(1000));
    cluster_->start(dead);
    const auto took =
        cluster_->run_until(milliseconds(30000), [&] { return cluster_->votes(dead); });
    ASSERT_TRUE(took);
    EXPECT_GE(*took, times.drop);
    EXPECT_LE(*took, sum({times.drop, 4 * times.interval}));
}

TEST_P(lease_times, keep_the_vote_during_a_short_disk_hang) {
    const timings& times = cluster_->times();
    for (const unsigned index : {holder(), without(all_, holder()).front()}) {
        for (milliseconds phase(0); phase < times.interval; phase += milliseconds(50)) {
            cluster_->run(milliseconds(2000) + phase);
            cluster_->hang_disk(index, true);
            cluster_->run(times.drop - 4 * times.interval);
            cluster_->hang_disk(index, false);
            EXPECT_EQ(voteless(index, 2 * times.drop).count(), 0) << index << " " << phase.count();
        }
    }
}

TEST_P(lease_times, end_the_vote_of_a_node_whose_disk_hangs) {
    const timings& times = cluster_->times();
    const unsigned index = holder();
    cluster_->hang_disk(index, true);
    const auto took =
        cluster_->run_until(milliseconds(10000), [&] { return cluster_->says_no(index); });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, times.drop);
}

TEST_P(lease_times, decide_between_two_halves_without_waiting_for_take) {
    if (GetParam() != 4) {
        return;
    }
    const timings& times = cluster_->times();
    cluster_->form_ring({0, 1}, true);
    cluster_->run(milliseconds(150));
    cluster_->form_ring({2, 3}, true);
    const auto won = cluster_->run_until(times.sync_timeout, [&] {
        return cluster_->votes(0) && cluster_->votes(1) && cluster_->says_no(2) &&
               cluster_->says_no(3);
    });
    ASSERT_TRUE(won);
    EXPECT_LE(*won, sum({2 * times.settle, decision(), times.interval}));
}

TEST_P(lease_times, transfer_the_vote_of_a_stopped_node) {
    const timings& times = cluster_->times();
    const unsigned gone = holder();
    const auto left = without(all_, gone);
    cluster_->stop(gone);
    EXPECT_LE(voteless(left.back(), 2 * times.drop), times.margin);
    cluster_->form_ring(left, true);
    const auto took = cluster_->run_until(times.sync_timeout, [&] {
        return cluster_->votes(left.front()) && cluster_->votes(left.back());
    });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, sum({times.settle, decision(), times.interval}));
}

TEST_P(lease_times, do_not_wait_for_a_daemon_that_starts_after_a_clean_stop) {
    const timings& times = cluster_->times();
    const unsigned back = all_.back();
    const auto others = without(all_, back);
    cluster_->stop(back);
    cluster_->run(times.drop);
    cluster_->start_unconnected(back);
    cluster_->run(2 * times.margin);
    ASSERT_NE(cluster_->at(back).block().sequence, 0U);
    cluster_->form_ring(others, true);
    const auto took =
        cluster_->run_until(times.sync_timeout, [&] { return cluster_->votes(others.front()); });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, sum({times.settle, decision(), times.interval}));
}

TEST_P(lease_times, do_not_wait_for_a_rebooted_node_that_cannot_register) {
    const timings& times = cluster_->times();
    for (const unsigned back : {holder(), without(all_, holder()).front()}) {
        const unsigned other = without(all_, back).front();
        cluster_->kill(back);
        cluster_->form_ring(all_, true);
        cluster_->start_unconnected(back);
        cluster_->run(times.drop + times.interval);
        ASSERT_FALSE(cluster_->votes(other)) << "the vote before the reboot may still count";
        cluster_->report_early_ring(back, cluster_->at(other).vote().ring);
        const auto took =
            cluster_->run_until(times.sync_timeout, [&] { return cluster_->votes(other); });
        ASSERT_TRUE(took);
        EXPECT_LE(*took, sum({times.settle, decision(), 2 * times.interval})) << back;
        cluster_->repeat_ring(all_);
        cluster_->run(times.take);
    }
}

TEST_P(lease_times, do_not_wait_for_a_crashed_daemon_when_the_membership_changes) {
    const timings& times = cluster_->times();
    const unsigned back = without(all_, holder()).front();
    cluster_->kill(back);
    cluster_->restart(back);
    ASSERT_TRUE(cluster_->run_until(times.take, [&] { return cluster_->votes(back); }));
    cluster_->form_ring(all_, true);
    const auto took =
        cluster_->run_until(times.sync_timeout, [&] { return cluster_->votes(back); });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, sum({times.settle, decision(), times.interval}));
}

TEST_P(lease_times, do_not_trust_a_stale_farewell) {
    const timings& times = cluster_->times();
    const unsigned index = all_.back();
    cluster_->stop(index);
    cluster_->run(times.drop);
    const auto farewell = cluster_->slot_bytes(index);
    cluster_->start(index);
    ASSERT_TRUE(cluster_->run_until(times.take, [&] { return cluster_->votes(index); }));
    cluster_->kill(index);
    const auto newest = cluster_->slot_bytes(index);
    cluster_->overwrite(index, farewell);
    cluster_->start(index);
    cluster_->run(times.margin);
    cluster_->overwrite(index, newest);
    cluster_->run(2 * times.drop);
    EXPECT_EQ(cluster_->at(index).block().state, format::quorum_state::starting);
}

TEST_P(lease_times, get_the_vote_back_when_the_volume_is_back) {
    const timings& times = cluster_->times();
    for (const unsigned index : all_) {
        cluster_->hang_disk(index, true);
    }
    cluster_->run(milliseconds(8000));
    for (const unsigned index : all_) {
        EXPECT_TRUE(cluster_->says_no(index));
        cluster_->hang_disk(index, false);
    }
    const auto took = cluster_->run_until(milliseconds(60000), [this] { return all_vote(); });
    ASSERT_TRUE(took);
    EXPECT_LE(*took, sum({times.settle, decision(), times.interval}));
}

}  // namespace
}  // namespace diskhb::quorumd::lease_times_tests
