// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/peer_policy.hpp"

#include <gtest/gtest.h>

#include "plugin/sensor/peer_probe.hpp"

namespace diskhb::ringd::peer_policy_tests {
namespace {

// The policy gets its verdicts from a real judge.
class peer_policy_test : public testing::Test {
  protected:
    // One interval: a probe, a step, and the replies that the surroundings give. Returns use_ring.
    bool tick() {
        now_ += peer_policy::step_interval;
        round_ = judge_.begin_round({link_ == link_view::down, 0});
        actions_ = policy_.step({judge_.verdict(), is_avoided_, ring_, link_, knet_delay_,
                                 depends_on_ring_, are_others_blocked_, ban_},
                                now_);
        cut_off_reports_ += actions_.is_cut_off ? 1 : 0;
        ring_probe_ = actions_.probe_ring.value_or(ring_probe_);
        if (actions_.probe_ring && ring_answers_ &&
            !(actions_.probe_firewalls && is_ring_blocked_)) {
            policy_.take_ring_reply(ring_probe_, now_);
        }
        if (network_answers_) {
            judge_.take({round_ - lag_});
        }
        return actions_.use_ring;
    }
    // The number of intervals until the way is this one; 0 if that does not happen in 100 s.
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

    sensor::network_judge judge_;
    peer_policy policy_;
    peer_actions actions_;
    std::uint64_t round_ = 0;
    std::uint64_t ring_probe_ = 0;
    std::optional<std::chrono::milliseconds> knet_delay_{1200};
    bool depends_on_ring_ = false;
    std::chrono::nanoseconds now_{std::chrono::hours(1)};
    bool network_answers_ = true;
    unsigned lag_ = 0;
    bool is_avoided_ = false;
    bool are_others_blocked_ = false;
    ring_view ring_ = ring_view::beating;
    ring_ban ban_ = ring_ban::none;
    bool ring_answers_ = true;
    bool is_ring_blocked_ = false;  // by a firewall
    link_view link_ = link_view::up;
    unsigned cut_off_reports_ = 0;
};

TEST_F(peer_policy_test,
       leaves_within_a_second_before_knet_notices_and_returns_after_three_replies) {
    EXPECT_EQ(ticks_until(true), 0U);
    EXPECT_EQ(cut(), 7U);
    EXPECT_EQ(heal(), 4U);
}

TEST_F(peer_policy_test, does_not_ask_the_ring_while_the_network_answers) {
    ticks_until(true);
    EXPECT_EQ(ring_probe_, 0U);
}

TEST_F(peer_policy_test, does_not_use_a_ring_over_which_the_node_does_not_answer) {
    tick();
    link_ = link_view::unknown;
    ring_answers_ = false;
    EXPECT_EQ(cut(), 0U);
    ring_answers_ = true;
    EXPECT_EQ(ticks_until(true), 4U);
    ring_answers_ = false;
    EXPECT_EQ(ticks_until(false), 29U);
}

TEST_F(peer_policy_test, obeys_a_ban_at_once_unless_the_traffic_is_on_the_ring) {
    tick();
    link_ = link_view::unknown;
    ban_ = ring_ban::failover;
    EXPECT_EQ(cut(), 0U);
    EXPECT_EQ(cut_off_reports_, 1U);
    ban_ = ring_ban::none;
    EXPECT_EQ(ticks_until(true), 1U);
    ban_ = ring_ban::network_works;
    EXPECT_EQ(ticks_until(false), 15U);
}

TEST_F(peer_policy_test, takes_no_reply_to_a_probe_that_it_has_not_sent) {
    tick();
    link_ = link_view::down;
    ring_answers_ = false;
    cut();
    policy_.take_ring_reply(ring_probe_ + 1, now_);
    EXPECT_EQ(ticks_until(true), 0U);
}

TEST_F(peer_policy_test, leaves_a_network_whose_silence_is_no_longer_counted) {
    link_ = link_view::down;
    ring_answers_ = false;
    while (judge_.verdict().missed < sensor::network_judge::forget_after) {
        cut();
    }
    ring_answers_ = true;
    EXPECT_NE(ticks_until(true), 0U);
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
    EXPECT_EQ(ticks_until(true), 4U);
}

TEST_F(peer_policy_test, follows_corosync_if_the_probes_have_never_worked) {
    EXPECT_EQ(cut(), 0U);
    link_ = link_view::unknown;
    EXPECT_EQ(ticks_until(true), 0U);
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 4U);
    link_ = link_view::up;
    EXPECT_EQ(ticks_until(false), 1U);
    EXPECT_FALSE(policy_.network_answers());
}

TEST_F(peer_policy_test, stops_trusting_probes_that_knet_keeps_contradicting) {
    tick();
    cut();
    EXPECT_EQ(ticks_until(false), 104U) << "knet may need 10 s to notice a real loss";
    EXPECT_EQ(ticks_until(true), 0U);
    EXPECT_TRUE(policy_.are_probes_blocked());
    network_answers_ = true;
    ticks_until(true);
    EXPECT_EQ(cut(), 7U);
}

TEST_F(peer_policy_test, waits_for_knet_as_long_as_its_present_timers_need) {
    tick();
    knet_delay_ = std::chrono::seconds(30);
    cut();
    EXPECT_EQ(ticks_until(false), 304U);
}

TEST_F(peer_policy_test, leaves_a_network_that_only_the_probes_pass) {
    tick();
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 0U) << "Corosync has another network";
    depends_on_ring_ = true;
    EXPECT_EQ(ticks_until(true), 112U);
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
    EXPECT_EQ(ticks_until(false), 100U) << "Corosync has stopped";
}

TEST_F(peer_policy_test, stays_off_a_lossy_network_that_knet_has_lost_despite_a_firewall) {
    link_ = link_view::down;
    depends_on_ring_ = is_ring_blocked_ = true;
    cut();
    for (int turn = 0; turn < 400; ++turn) {
        network_answers_ = !network_answers_;
        ASSERT_TRUE(tick()) << turn;
    }
}

TEST_F(peer_policy_test, stays_on_a_network_that_probes_pass_if_a_firewall_blocks_the_ring) {
    link_ = link_view::down;
    depends_on_ring_ = is_ring_blocked_ = true;
    EXPECT_EQ(ticks_until(true), 0U);
    EXPECT_EQ(cut_off_reports_, 1U);
    EXPECT_EQ(cut(), 10U);
}

TEST_F(peer_policy_test, returns_from_a_long_outage_before_knet_does) {
    link_ = link_view::down;
    depends_on_ring_ = true;
    cut();
    ticks_until(false);
    EXPECT_EQ(heal(), 4U);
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
    are_others_blocked_ = true;
    EXPECT_FALSE(tick());
    EXPECT_EQ(ticks_until(true), 0U);
    are_others_blocked_ = false;
    EXPECT_EQ(ticks_until(true), 2U);
}

TEST_F(peer_policy_test,
       trusts_probes_that_have_passed_while_those_of_another_network_are_blocked) {
    knet_delay_.reset();
    are_others_blocked_ = true;
    ticks_until(true);
    EXPECT_EQ(cut(), 7U);
}

TEST_F(peer_policy_test, waits_longer_for_a_network_that_flaps) {
    link_ = link_view::down;
    for (const unsigned ticks : {4U, 33U, 33U}) {
        cut();
        EXPECT_EQ(heal(), ticks);
    }
    ticks_until(true);
    cut();
    EXPECT_EQ(heal(), 4U);
}

TEST_F(peer_policy_test, leaves_a_network_that_loses_many_probes_but_never_four_in_a_row) {
    for (const unsigned lost : {3U, 2U, 1U}) {
        unsigned ticks_on_ring = 0;
        for (unsigned probe = 0; probe < 200; ++probe) {
            network_answers_ = probe % (lost + 1) == 0;
            ticks_on_ring = tick() ? ticks_on_ring + 1 : 0;
        }
        EXPECT_GE(ticks_on_ring, 120U) << lost;
        EXPECT_LE(heal(), 36U);
        EXPECT_EQ(ticks_until(true), 0U);
    }
}

TEST_F(peer_policy_test, stays_on_a_network_that_loses_one_probe_in_four) {
    for (unsigned probe = 0; probe < 1000; ++probe) {
        network_answers_ = probe % 4 != 3;
        ASSERT_FALSE(tick());
    }
    EXPECT_NEAR(judge_.verdict().loss_share, 0.25, 0.02);
}

TEST_F(peer_policy_test, follows_corosync_off_an_avoided_network_and_back) {
    tick();
    is_avoided_ = depends_on_ring_ = true;
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 2U);
    EXPECT_EQ(ticks_until(false), 0U);
    is_avoided_ = false;
    EXPECT_FALSE(tick()) << "the link is down only because it was avoided";
}

TEST_F(peer_policy_test, stays_on_an_avoided_network_if_a_firewall_blocks_the_ring) {
    is_avoided_ = depends_on_ring_ = is_ring_blocked_ = true;
    link_ = link_view::down;
    EXPECT_EQ(ticks_until(true), 0U);
}

TEST_F(peer_policy_test, leaves_a_faltering_ring_only_for_a_network_that_corosync_has) {
    link_ = link_view::down;
    tick();
    cut();
    ring_ = ring_view::faltering;
    EXPECT_EQ(ticks_until(false), 0U);
    link_ = link_view::up;
    EXPECT_FALSE(tick());
    ring_ = ring_view::beating;
    EXPECT_EQ(ticks_until(true), 20U);
}

TEST_F(peer_policy_test, does_not_wait_for_a_node_that_has_left_the_ring_if_the_network_may_work) {
    link_ = link_view::down;
    cut();
    ring_ = ring_view::absent;
    EXPECT_TRUE(tick());
    link_ = link_view::up;
    EXPECT_FALSE(tick());
    network_answers_ = true;
    tick();
    tick();
    EXPECT_TRUE(policy_.network_answers());
}

TEST_F(peer_policy_test, ends_the_damping_if_the_node_leaves_the_ring) {
    link_ = link_view::down;
    cut();
    network_answers_ = true;
    ASSERT_TRUE(tick());
    ring_ = ring_view::absent;
    EXPECT_FALSE(tick());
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
        const std::uint64_t first = round_ + 1;
        const std::uint64_t old_probe = ring_probe_;
        for (unsigned probe = 0; probe < 16; ++probe) {
            ASSERT_FALSE(tick());
            // The reply from the end of the previous stall, however long the ring has delayed it.
            policy_.take_ring_reply(old_probe, now_);
        }
        // The node wakes up. Its reply over the ring is seen before the verdict has changed.
        policy_.take_ring_reply(ring_probe_, now_);
        ASSERT_FALSE(tick() || tick());
        for (std::uint64_t round = first; round <= round_; ++round) {
            judge_.take({round});
        }
    }
    ring_answers_ = true;
    EXPECT_EQ(cut(), 7U);
    EXPECT_EQ(heal(), 4U);
}

TEST_F(peer_policy_test, does_not_return_to_a_network_whose_replies_are_late) {
    link_ = link_view::down;
    cut();
    lag_ = sensor::network_judge::lost_after;
    EXPECT_EQ(heal(), 0U);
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
}  // namespace diskhb::ringd::peer_policy_tests
