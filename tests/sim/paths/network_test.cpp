// SPDX-License-Identifier: BSD-3-Clause
// network_judge on simulated networks: it finds each fault in time, and nothing else.
#include <gtest/gtest.h>

#include <vector>

#include "plugin/sensor/flow_judge.hpp"
#include "support/sim_random.hpp"

namespace diskhb::paths_sim {
namespace {

using namespace std::chrono_literals;
using sensor::network_fault;
using sensor::network_judge;

class judged_network : public testing::Test {
  protected:
    void SetUp() override { ASSERT_EQ(run(5s), network_fault::none); }

    // Returns at once when a fault is found.
    network_fault run(std::chrono::milliseconds duration) {
        const network_fault before = fault();
        for (; duration > 0ms; duration -= network_judge::probe_interval) {
            const std::uint64_t round = judge_.begin_round({is_down_for_knet_, mtu_});
            const sensor::size_test test = judge_.size_test_due();
            for (const bool is_large : {false, true}) {
                const bool is_sent = !is_large || test == sensor::size_test::separate;
                const bool fits =
                    mtu_ <= limit_ || (!is_large && test != sensor::size_test::padded);
                if (is_sent && !random_.chance(loss_) && fits) {
                    waiting_.push_back({round, is_large, round_trip_, life_});
                }
            }
            for (const auto& reply :
                 is_stalled_ ? decltype(waiting_)() : std::exchange(waiting_, {})) {
                judge_.take(reply);
            }
            if (before == network_fault::none && fault() != before) {
                break;
            }
        }
        return fault();
    }
    network_fault outage(std::chrono::milliseconds duration, bool does_knet_notice) {
        loss_ = 1;
        is_down_for_knet_ = does_knet_notice;
        const network_fault found = run(duration);
        loss_ = 0;
        is_down_for_knet_ = false;
        return found;
    }
    network_fault fault() const {
        if (judge_.verdict().flaps) {
            return network_fault::flapping;
        }
        return judge_.verdict().dropped_bytes != 0 ? network_fault::size : network_fault::none;
    }

    network_judge judge_;
    test::sim_random random_{1};
    std::vector<sensor::probe_reply> waiting_;
    double loss_ = 0;
    std::uint32_t mtu_ = 1472;
    std::uint32_t limit_ = 1472;
    std::chrono::nanoseconds round_trip_ = 1ms;
    std::uint32_t life_ = 1;
    bool is_stalled_ = false;
    bool is_down_for_knet_ = false;
};

TEST_F(judged_network, loses_probes) {
    for (const double loss : {0.05, 0.1, 0.3}) {
        loss_ = loss;
        run(20s);
        for (int second = 0; second < 600; ++second) {
            ASSERT_EQ(run(1s), network_fault::none) << loss;
            ASSERT_NEAR(judge_.verdict().loss_share, loss, 0.13);
        }
        loss_ = 0;
        run(21s);
        EXPECT_EQ(judge_.verdict().loss_share, 0);
    }
}

TEST_F(judged_network, may_lose_a_probe_now_and_then) {
    loss_ = 0.001;
    EXPECT_EQ(run(24h), network_fault::none);
}

TEST_F(judged_network, drops_large_packets) {
    limit_ = 1000;
    EXPECT_EQ(run(2200ms), network_fault::size);
    EXPECT_EQ(run(1h), network_fault::size);
}

TEST_F(judged_network, tells_a_size_limit_from_random_loss_that_came_first) {
    loss_ = 0.3;
    run(4s);
    loss_ = 0.1;
    for (int round = 0; round < 360'000; ++round) {
        run(100ms);
        ASSERT_EQ(judge_.verdict().dropped_bytes, 0U);
    }
    loss_ = 0;
    limit_ = 1000;
    EXPECT_EQ(run(3s), network_fault::size);
    EXPECT_EQ(judge_.verdict().dropped_bytes, mtu_);
    limit_ = mtu_;
    run(200ms);
    EXPECT_EQ(judge_.verdict().dropped_bytes, 0U);
}

TEST_F(judged_network, may_drop_a_size_that_never_passed) {
    mtu_ = 8972;
    EXPECT_EQ(run(1h), network_fault::none);
}

TEST_F(judged_network, may_deliver_the_probes_of_an_outage_late) {
    round_trip_ = 2s;
    is_stalled_ = true;
    run(3s);
    is_stalled_ = false;
    EXPECT_EQ(run(100ms), network_fault::none);
}

TEST_F(judged_network, flaps) {
    EXPECT_EQ(outage(5s, true), network_fault::none);
    EXPECT_EQ(run(3s), network_fault::none);
    EXPECT_EQ(outage(800ms, false), network_fault::flapping);
}

TEST_F(judged_network, flaps_also_after_a_time_of_loss) {
    loss_ = 0.3;
    run(10s);
    EXPECT_EQ(outage(5s, true), network_fault::none);
    run(3s);
    EXPECT_EQ(outage(800ms, false), network_fault::flapping);
}

TEST_F(judged_network, may_fail_cleanly_now_and_then) {
    for (int round = 0; round < 5; ++round) {
        EXPECT_EQ(outage(20s, true), network_fault::none);
        EXPECT_TRUE(judge_.verdict().is_lost());
        EXPECT_EQ(run(31s), network_fault::none);
    }
}

TEST_F(judged_network, may_have_a_firewall_that_drops_the_probes) {
    for (int round = 0; round < 2; ++round) {
        EXPECT_EQ(outage(10s, false), network_fault::none);
        EXPECT_EQ(run(1s), network_fault::none);
    }
}

// At the start of each silence, diskhbd's own block takes the link down for a moment.
TEST_F(judged_network, has_no_outage_if_knet_regains_the_link_during_the_silence) {
    for (int round = 0; round < 2; ++round) {
        EXPECT_EQ(outage(2s, true), network_fault::none);
        EXPECT_EQ(outage(10s, false), network_fault::none);
        EXPECT_EQ(run(1s), network_fault::none);
    }
}

TEST_F(judged_network, may_lead_to_a_node_that_stalls_or_restarts) {
    for (int round = 0; round < 20; ++round) {
        is_stalled_ = true;
        EXPECT_EQ(run(2s), network_fault::none);
        is_stalled_ = false;
        EXPECT_EQ(run(500ms), network_fault::none);
        EXPECT_EQ(outage(2s, true), network_fault::none);
        ++life_;
        EXPECT_EQ(run(500ms), network_fault::none);
    }
}

TEST_F(judged_network, must_be_steady_for_longer_each_time) {
    for (const auto steady : {30s, 60s, 120s}) {
        outage(5s, true);
        run(1s);
        ASSERT_EQ(outage(1s, true), network_fault::flapping);
        EXPECT_EQ(run(steady - 1s), network_fault::flapping);
        EXPECT_EQ(run(2s), network_fault::none);
    }
}

TEST_F(judged_network, ignores_replies_to_probes_that_it_has_not_sent) {
    is_stalled_ = true;
    run(1s);
    judge_.take({1, false, 1ms, life_});
    judge_.take({1000, false, 1ms, life_});
    EXPECT_TRUE(judge_.verdict().is_lost());
}

}  // namespace
}  // namespace diskhb::paths_sim
