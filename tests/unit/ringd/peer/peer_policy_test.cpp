// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/peer_policy.hpp"

#include <gtest/gtest.h>

#include <utility>

#include "plugin/ringd/path/peer_probe.hpp"

namespace diskhb::ringd {
namespace {

class peer_policy_test : public testing::Test {
  protected:
    probe_is_due due(bool is_on_ring) const {
        return {is_on_ring, link_, knet_delay_, depends_on_ring_};
    }
    // One interval: a probe, and the replies that the surroundings give. Returns use_ring.
    bool tick() {
        now_ += peer_policy::probe_interval;
        auto actions = policy_.step(due(is_on_ring_), now_);
        cut_off_reports_ += actions.is_cut_off ? 1 : 0;
        if (actions.probe_ring && ring_answers_ && !(actions.probe_firewalls && is_ring_blocked_)) {
            actions = policy_.step(ring_has_answered{.is_overtaken = is_ring_slower_}, now_);
        }
        if (!network_answers_) {
            ++skipped_;
            return actions.use_ring;
        }
        return policy_.step(network_has_answered{.skipped = std::exchange(skipped_, 0)}, now_)
            .use_ring;
    }
    // The number of intervals until the way is this one; 0 if that does not happen in 200 s.
    unsigned ticks_until(bool use_ring) {
        for (unsigned count = 1; count <= 1000; ++count) {
            if (tick() == use_ring) {
                return count;
            }
        }
        return 0;
    }
    unsigned cut() {
        network_answers_ = false;
        return ticks_until(true);
    }
    unsigned heal() {
        network_answers_ = true;
        return ticks_until(false);
    }

    peer_policy policy_;
    std::optional<std::chrono::milliseconds> knet_delay_{1200};
    bool depends_on_ring_ = false;
    std::chrono::nanoseconds now_{std::chrono::hours(1)};
    bool network_answers_ = true;
    unsigned skipped_ = 0;
    bool is_on_ring_ = true;
    bool ring_answers_ = true;
    bool is_ring_slower_ = false;
    bool is_ring_blocked_ = false;  // by a firewall
    link_view link_ = link_view::up;
    unsigned cut_off_reports_ = 0;
};

TEST_F(peer_policy_test, leaves_within_a_second_before_knet_notices_and_returns_after_two_replies) {
    EXPECT_EQ(ticks_until(true), 0U);
    EXPECT_EQ(cut(), 5U);
    EXPECT_EQ(heal(), 2U);
}

TEST_F(peer_policy_test, asks_neither_the_ring_nor_corosync_while_the_network_answers) {
    tick();
    const auto actions = policy_.step(due(true), now_);
    EXPECT_FALSE(actions.probe_ring || actions.ask_corosync);
}

TEST_F(peer_policy_test, does_not_use_a_ring_over_which_the_node_does_not_answer) {
    tick();
    link_ = link_view::unknown;
    ring_answers_ = false;
    EXPECT_EQ(cut(), 0U);
    ring_answers_ = true;
    EXPECT_EQ(ticks_until(true), 1U);
    ring_answers_ = false;
    EXPECT_EQ(ticks_until(false), 15U);
}

TEST_F(peer_policy_test, reports_once_per_outage_that_neither_network_nor_ring_answers) {
    tick();
    link_ = link_view::unknown;
    cut();
    ticks_until(false);
    EXPECT_EQ(cut_off_reports_, 0U);
    ring_answers_ = false;
    ticks_until(false);
    ticks_until(true);
    EXPECT_EQ(cut_off_reports_, 1U);
    network_answers_ = true;
    ticks_until(true);
    cut();
    EXPECT_EQ(cut_off_reports_, 2U);
}

TEST_F(peer_policy_test, uses_a_ring_behind_a_firewall_only_if_corosync_confirms_the_loss) {
    knet_delay_.reset();
    tick();
    is_ring_blocked_ = true;
    EXPECT_EQ(cut(), 0U);
    link_ = link_view::unknown;
    EXPECT_EQ(ticks_until(true), 0U);
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 1U);
}

TEST_F(peer_policy_test, follows_corosync_if_the_probes_have_never_worked) {
    EXPECT_EQ(cut(), 0U);
    link_ = link_view::unknown;
    EXPECT_EQ(ticks_until(true), 0U);
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 1U);
    link_ = link_view::up;
    EXPECT_EQ(ticks_until(false), 1U);
    EXPECT_FALSE(policy_.network_answers());
}

TEST_F(peer_policy_test, stops_trusting_probes_that_knet_keeps_contradicting) {
    tick();
    cut();
    EXPECT_EQ(ticks_until(false), 51U) << "knet may need 10 s to notice a real loss";
    EXPECT_EQ(ticks_until(true), 0U);
}

TEST_F(peer_policy_test, waits_for_knet_as_long_as_its_present_timers_need) {
    tick();
    knet_delay_ = std::chrono::seconds(30);
    cut();
    EXPECT_EQ(ticks_until(false), 151U);
}

TEST_F(peer_policy_test, leaves_a_network_that_only_the_probes_pass) {
    is_ring_slower_ = true;
    tick();
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 0U) << "Corosync has another network";
    depends_on_ring_ = true;
    EXPECT_EQ(ticks_until(true), 57U);
    EXPECT_EQ(ticks_until(false), 0U);
    link_ = link_view::up;
    depends_on_ring_ = false;
    EXPECT_EQ(ticks_until(false), 1U);
    EXPECT_EQ(ticks_until(true), 0U);
}

TEST_F(peer_policy_test, does_not_wait_for_knet_again_after_a_short_gap_in_its_reports) {
    const auto report = [&](link_view link) {
        link_ = link;
        depends_on_ring_ = link == link_view::down;
    };
    report(link_view::down);
    ticks_until(true);
    report(link_view::unknown);
    EXPECT_TRUE(tick());
    report(link_view::up);
    EXPECT_FALSE(tick());
    report(link_view::down);
    EXPECT_EQ(ticks_until(true), 2U);
    report(link_view::unknown);
    EXPECT_EQ(ticks_until(false), 50U) << "Corosync has stopped";
}

TEST_F(peer_policy_test, stays_off_a_lossy_network_that_knet_has_lost_despite_a_firewall) {
    link_ = link_view::down;
    depends_on_ring_ = is_ring_blocked_ = true;
    cut();
    for (int turn = 0; turn < 200; ++turn) {
        network_answers_ = !network_answers_;
        ASSERT_TRUE(tick()) << turn;
    }
}

TEST_F(peer_policy_test, stays_on_a_network_that_probes_pass_if_a_firewall_blocks_the_ring) {
    link_ = link_view::down;
    depends_on_ring_ = is_ring_blocked_ = true;
    EXPECT_EQ(ticks_until(true), 0U);
    EXPECT_EQ(cut_off_reports_, 1U);
    EXPECT_EQ(cut(), 5U);
}

TEST_F(peer_policy_test, returns_from_a_long_outage_before_knet_does) {
    link_ = link_view::down;
    depends_on_ring_ = true;
    cut();
    ticks_until(false);
    EXPECT_EQ(heal(), 2U);
}

TEST_F(peer_policy_test, does_not_move_a_network_that_knet_does_not_use_while_probes_pass_it) {
    knet_delay_.reset();
    link_ = link_view::down;
    depends_on_ring_ = true;
    EXPECT_EQ(ticks_until(true), 0U);
}

TEST_F(peer_policy_test, trusts_the_probes_of_a_network_that_knet_does_not_use) {
    knet_delay_.reset();
    tick();
    cut();
    EXPECT_EQ(ticks_until(false), 0U);
    EXPECT_FALSE(policy_.step(probes_are_blocked{}, now_).use_ring);
    EXPECT_EQ(ticks_until(true), 0U);
    policy_.step(probes_are_blocked{false}, now_);
    EXPECT_EQ(ticks_until(true), 1U);
}

TEST_F(peer_policy_test, waits_longer_for_a_network_that_flaps) {
    link_ = link_view::down;
    for (const unsigned replies : {2U, 8U, 16U, 16U}) {
        cut();
        EXPECT_EQ(heal(), replies);
    }
    ticks_until(true);
    cut();
    EXPECT_EQ(heal(), 2U);
}

TEST_F(peer_policy_test, leaves_a_network_that_loses_many_probes_but_never_four_in_a_row) {
    for (const unsigned lost : {3U, 2U, 1U}) {
        unsigned ticks_on_ring = 0;
        for (unsigned probe = 0; probe < 100; ++probe) {
            network_answers_ = probe % (lost + 1) == 0;
            ticks_on_ring = tick() ? ticks_on_ring + 1 : 0;
        }
        EXPECT_GE(ticks_on_ring, 60U) << lost;
        EXPECT_LE(heal(), 18U);
        EXPECT_EQ(ticks_until(true), 0U);
    }
}

TEST_F(peer_policy_test, does_not_report_a_ring_as_silent_whose_replies_are_only_overtaken) {
    for (const unsigned skipped : {4U, 4U, 4U}) {
        policy_.step(network_has_answered{.skipped = skipped}, now_);
    }
    ring_answers_ = false;
    while (!policy_.network_answers()) {
        ASSERT_FALSE(tick());
        policy_.step(ring_has_answered{.is_overtaken = true}, now_);
    }
    EXPECT_EQ(cut_off_reports_, 0U);
}

TEST_F(peer_policy_test, stays_on_a_network_that_loses_one_probe_in_four) {
    for (unsigned probe = 0; probe < 1000; ++probe) {
        network_answers_ = probe % 4 != 3;
        ASSERT_FALSE(tick());
    }
}

TEST_F(peer_policy_test, does_not_wait_for_a_node_that_has_left_the_ring_if_the_network_may_work) {
    link_ = link_view::down;
    cut();
    is_on_ring_ = false;
    EXPECT_TRUE(tick());
    EXPECT_TRUE(policy_.step(due(false), now_).ask_corosync);
    link_ = link_view::up;
    EXPECT_FALSE(tick());
    network_answers_ = true;
    tick();
    EXPECT_TRUE(policy_.network_answers());
}

TEST_F(peer_policy_test, ends_the_damping_if_the_node_leaves_the_ring) {
    link_ = link_view::down;
    cut();
    network_answers_ = true;
    ASSERT_TRUE(tick());
    EXPECT_FALSE(policy_.step(due(false), now_).use_ring);
    EXPECT_TRUE(policy_.network_answers());
}

TEST_F(peer_policy_test, takes_a_stall_of_its_own_for_one_lost_probe) {
    tick();
    network_answers_ = false;
    now_ += std::chrono::minutes(1);
    EXPECT_FALSE(tick() || tick());
}

TEST_F(peer_policy_test, keeps_the_traffic_to_a_slow_node_on_the_network) {
    tick();
    link_ = link_view::unknown;
    network_answers_ = ring_answers_ = false;
    for (unsigned stall = 0; stall < 10; ++stall) {
        for (unsigned probe = 0; probe < 8; ++probe) {
            ASSERT_FALSE(tick());
            // The reply from the end of the previous stall, however long the ring has delayed it.
            ASSERT_FALSE(policy_.step(ring_has_answered{.is_overtaken = true}, now_).use_ring);
        }
        ASSERT_FALSE(policy_.step(network_has_answered{.is_late = true}, now_).use_ring);
    }
    ring_answers_ = true;
    EXPECT_EQ(cut(), 5U);
    EXPECT_EQ(heal(), 2U);
}

TEST_F(peer_policy_test, does_not_return_to_a_network_whose_replies_are_late) {
    link_ = link_view::down;
    cut();
    for (unsigned probe = 0; probe < 10; ++probe) {
        tick();
        ASSERT_TRUE(policy_.step(network_has_answered{.is_late = true}, now_).use_ring);
    }
}

TEST(peer_probe_test, is_parsed_only_if_it_is_complete) {
    for (const char* const text : {"192.0.2.1", "fd00::1"}) {
        const auto address = *net::parse_ip_address(text);
        const peer_probe probe{true, address, address, 0x0102030405060708};
        auto bytes = encode(probe);
        EXPECT_EQ(parse_peer_probe(bytes), probe);
        EXPECT_FALSE(parse_peer_probe(std::span(bytes).first(peer_probe_bytes - 1)));
        for (std::size_t index = 0; index < 6; ++index) {
            auto damaged = bytes;
            damaged[index] ^= std::byte{0x10};
            EXPECT_FALSE(parse_peer_probe(damaged)) << index;
        }
    }
}

}  // namespace
}  // namespace diskhb::ringd
