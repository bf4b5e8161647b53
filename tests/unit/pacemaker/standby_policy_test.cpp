// SPDX-License-Identifier: BSD-3-Clause
// The deadline of a standby, as one node runs it. tests/sim/paths has the standby of whole
// clusters.
#include "plugin/pacemaker/policy/standby_policy.hpp"

#include <gtest/gtest.h>

#include <functional>

#include "plugin/pacemaker/policy/pause_watch.hpp"
#include "plugin/paths/policy/silence.hpp"

namespace diskhb::rules::standby_policy_tests {
namespace {

using namespace std::chrono_literals;
using enum node_role;

// Node 1 has gone into standby, and its services do not stop. Node 2 runs the policy.
class standby_deadline : public testing::Test {
  protected:
    standby_deadline() { cut().is_standby = cut().has_our_standby = true; }

    void live(std::chrono::milliseconds duration) {
        for (const auto end = now + duration; now < end; now += 100ms) {
            const auto decision = policy.step(seen, cluster, now);
            own = decision.own;
            for (const auto& [action, node_id] : decision.orders) {
                ASSERT_EQ(node_id, 1U);
                if (action == standby_action::fence) {
                    ++fencings;
                } else {
                    cut().is_standby = cut().has_our_standby = action == standby_action::begin;
                }
            }
        }
    }
    managed_node& cut() { return cluster.nodes.at(0); }
    managed_node& other() { return cluster.nodes.at(1); }

    // As node 1 sees it when it has withdrawn the ring.
    void withdraw() {
        seen.own_id = 1;
        cluster.can_fence = false;
        live(10s);
        other() = {.node_id = 2, .is_lost = true};
    }

    standby_policy policy;
    node_roles seen{2, 10s, {{1, cut_off}, {2, sound}}};
    managed_cluster cluster{
        true,
        {{.node_id = 1, .is_online = true, .runs_services = true, .is_stopping = true},
         {.node_id = 2, .is_online = true}}};
    standby_policy::time now = 100s;
    unsigned fencings = 0;
    manager_state own = manager_state::none;
};

TEST_F(standby_deadline, runs_on_when_the_network_returns_or_flaps) {
    for (const node_role role : {cut_off, recovering, cut_off, unknown, recovering}) {
        seen.roles[1] = role;
        live(2s);
    }
    EXPECT_EQ(fencings, 0U);
    live(100ms);
    EXPECT_EQ(fencings, 1U);
}

TEST_F(standby_deadline, tells_why_it_does_not_fence) {
    const auto reasons = [&] { return standby_policy(policy).step(seen, cluster, now).reasons; };
    live(9s);
    EXPECT_EQ(reasons().at(0),
              (standby_reasons{1, empty_reason::cut_off, order_reason::still_emptying,
                               deadline_reason::runs, fence_reason::still_waiting}));
    EXPECT_EQ(reasons().at(1),
              (standby_reasons{2, empty_reason::not_affected, order_reason::no_standby_of_ours,
                               deadline_reason::no_services, fence_reason::own_node}));
    live(1s);
    EXPECT_EQ(reasons().at(0).fence, fence_reason::overdue);
    cluster.has_quorum = false;
    EXPECT_EQ(reasons().at(0).fence, fence_reason::no_quorum);
    cluster.can_fence = false;
    EXPECT_EQ(reasons().at(0).fence, fence_reason::stonith_disabled);
    other().is_standby = cut().is_moving = true;
    EXPECT_EQ(reasons().at(0),
              (standby_reasons{1, empty_reason::no_successor, order_reason::successor_gone,
                               deadline_reason::planned, fence_reason::no_deadline}));
}

TEST_F(standby_deadline, outlasts_the_role_while_a_stop_runs) {
    seen.deadline = 120s;
    live(5s);
    seen.roles[1] = sound;
    live(116s);
    EXPECT_EQ(fencings, 1U);
    cut().is_stopping = false;
    live(3s);
    EXPECT_FALSE(cut().has_our_standby);
}

TEST_F(standby_deadline, outlasts_a_fault_of_the_successor) {
    live(4s);
    seen.roles = {{1, sound}, {2, apart}};
    live(20s);
    EXPECT_FALSE(cut().has_our_standby);
    EXPECT_EQ(fencings, 0U);
    seen.roles[2] = sound;
    live(100ms);
    EXPECT_EQ(fencings, 1U);
}

TEST_F(standby_deadline, does_not_apply_to_a_stop_after_the_standby) {
    live(4s);
    seen.roles = {{1, sound}, {2, apart}};
    live(3s);
    seen.roles[2] = sound;
    const auto before = std::tuple(policy, now);
    const std::vector<std::function<void()>> gaps{
        [&] { policy = standby_policy(policy.deadlines()); },
        [&] { now += standby_policy::stop_lasts; },
        [&] {
            cut().is_stopping = false;
            live(100ms);
            cut().is_stopping = true;
        }};
    for (std::size_t index = 0; index < gaps.size(); ++index) {
        std::tie(policy, now) = before;
        gaps[index]();
        live(30s);
        EXPECT_EQ(std::exchange(fencings, 0), 0U) << "gap " << index;
    }
}

TEST_F(standby_deadline, outlasts_the_ring_if_the_node_stays_a_member) {
    seen.lost_after = 10s;
    live(4s);
    const auto before = std::tuple(policy, seen, now);
    for (const bool is_own_daemon : {false, true}) {
        std::tie(policy, seen, now) = before;
        const network_outlook last{seen};
        seen.roles.erase(1);
        for (auto silent_for = 0s; silent_for <= 10s; ++silent_for) {
            EXPECT_EQ(fencings, 0U) << silent_for.count();
            seen = is_own_daemon ? without_daemon(last, silent_for).roles.value_or(seen) : seen;
            live(1s);
        }
        EXPECT_EQ(std::exchange(fencings, 0), 1U) << is_own_daemon;
    }
}

TEST_F(standby_deadline, does_not_begin_on_the_word_of_the_node) {
    seen.roles[1] = recovering;
    live(60s);
    EXPECT_EQ(fencings, 0U);
}

TEST_F(standby_deadline, begins_after_the_repair_if_this_node_has_just_seen_the_loss) {
    for (const auto& [nodes_on_ring, ago, expected] :
         {std::tuple(1U, 2s, 1U), {0U, 2s, 0U}, {1U, standby_policy::loss_lasts, 0U}}) {
        policy = {};
        seen.roles[1] = apart;
        policy.note_losses({seen, false, nodes_on_ring}, now - ago);
        policy.rest();
        seen.roles[1] = recovering;
        live(10100ms);
        EXPECT_EQ(std::exchange(fencings, 0), expected) << nodes_on_ring << ", " << ago.count();
    }
}

TEST_F(standby_deadline, ends_when_the_node_is_empty) {
    live(9900ms);
    cut().runs_services = false;
    live(60s);
    EXPECT_EQ(fencings, 0U);
    EXPECT_TRUE(policy.deadlines().empty());
}

TEST_F(standby_deadline, ends_when_the_administrator_takes_the_standby_over) {
    live(5s);
    seen.roles[1] = recovering;
    cut().has_our_standby = false;
    live(60s);
    EXPECT_EQ(fencings, 0U);
}

TEST_F(standby_deadline, does_not_apply_to_what_the_administrator_has_planned) {
    const auto before = cluster;
    for (const bool is_move : {false, true}) {
        policy = {};
        cluster = before;
        cut().has_our_standby = false;
        cut().is_standby = !is_move;
        cut().is_moving = is_move;
        live(60s);
        EXPECT_EQ(fencings, 0U) << is_move;
        EXPECT_TRUE(policy.deadlines().empty()) << is_move;
    }
    // Other services have their whole time after the move.
    cut().is_moving = false;
    live(10s);
    EXPECT_EQ(fencings, 0U);
    live(100ms);
    EXPECT_EQ(fencings, 1U);
}

TEST_F(standby_deadline, tells_diskhbd_that_nobody_will_fence_a_planned_stop) {
    seen.own_id = 1;
    cut().has_our_standby = false;
    live(1s);
    EXPECT_EQ(own, manager_state::pacemaker_unfenced);
    seen.roles[1] = recovering;
    live(1s);
    EXPECT_EQ(own, manager_state::pacemaker_settled);
}

// Node 1 runs the policy. It is empty, its network is back, and its service runs nowhere.
class homeless_service : public standby_deadline {
  protected:
    homeless_service() {
        seen = {1, 10s, {{1, recovering}, {2, sound}}};
        cut().runs_services = cut().is_stopping = false;
        cluster.has_homeless_service = true;
    }
};

TEST_F(homeless_service, ends_the_standby_for_good) {
    live(standby_policy::homeless_after);
    EXPECT_TRUE(cut().has_our_standby);
    live(100ms);
    EXPECT_FALSE(cut().has_our_standby);
    cut().runs_services = true;
    cluster.has_homeless_service = false;
    live(60s);
    EXPECT_FALSE(cut().has_our_standby);
    EXPECT_EQ(own, manager_state::pacemaker_settled);
}

TEST_F(homeless_service, ends_no_standby_that_could_begin_again) {
    const auto before = std::tuple(policy, seen, cluster);
    const std::vector<std::function<void()>> changes{
        [&] { cluster.has_homeless_service = false; },
        [&] { cut().runs_services = true; },
        [&] { seen.roles[1] = cut_off; },
        [&] { seen.roles.erase(2); },  // diskhbd is silent
        [&] { seen.own_id = 2; },
        [&] {
            policy.note_losses({seen, true, 1}, now);
        }};
    for (std::size_t index = 0; index < changes.size(); ++index) {
        std::tie(policy, seen, cluster) = before;
        changes[index]();
        for (unsigned step = 0; step < 50; ++step) {
            live(100ms);
            ASSERT_TRUE(cut().has_our_standby) << "change " << index;
        }
    }
}

TEST_F(standby_deadline, outlasts_the_process) {
    live(6s);
    policy = standby_policy(policy.deadlines());
    seen.roles[1] = recovering;
    live(4100ms);
    EXPECT_EQ(fencings, 1U);
}

TEST_F(standby_deadline, checks_each_guard_at_the_last_moment) {
    live(9900ms);
    const auto before = std::tuple(policy, seen, cluster, now);
    const std::vector<std::function<void()>> changes{
        [&] { other().is_standby = true; },  [&] { other().is_in_maintenance = true; },
        [&] { other().is_joining = true; },  [&] { cut().is_in_maintenance = true; },
        [&] { seen.roles[2] = apart; },      [&] { seen.roles[1] = unknown; },
        [&] { cluster.has_quorum = false; }, [&] { cluster.can_fence = false; }};
    for (std::size_t index = 0; index < changes.size(); ++index) {
        std::tie(policy, seen, cluster, now) = before;
        changes[index]();
        live(30s);
        EXPECT_EQ(std::exchange(fencings, 0), 0U) << "change " << index;
    }
}

TEST_F(standby_deadline, begins_anew_after_maintenance) {
    live(9s);
    cut().is_in_maintenance = true;
    live(60s);
    cut().is_in_maintenance = false;
    live(10s);
    EXPECT_EQ(fencings, 0U);
    live(100ms);
    EXPECT_EQ(fencings, 1U);
}

TEST_F(standby_deadline, asks_for_one_fencing_at_a_time_and_only_so_often) {
    cluster.fence_attempts = 3;
    live(60s);
    EXPECT_EQ(fencings, 1U);
    for (const unsigned expected : {2U, 3U, 3U}) {
        policy.end_fencing(1, false, now);
        live(standby_policy::fence_again_after + 100ms);
        EXPECT_EQ(fencings, expected);
    }
}

TEST_F(standby_deadline, tells_diskhbd_whether_anybody_will_fence) {
    seen.own_id = 1;
    live(1s);
    EXPECT_EQ(own, manager_state::pacemaker_busy);
    cluster.can_fence = false;
    live(1s);
    EXPECT_EQ(own, manager_state::pacemaker_unfenced);
    cut().runs_services = false;
    live(1s);
    EXPECT_EQ(own, manager_state::pacemaker_settled);
}

TEST_F(standby_deadline, keeps_the_standby_of_a_withdrawn_node_while_the_other_lives) {
    withdraw();
    for (const auto& [role, duration] : {std::pair(sound, 60s), {unknown, 3s}, {sound, 1s}}) {
        seen.roles[2] = role;
        live(duration);
        ASSERT_TRUE(cut().has_our_standby);
    }
    EXPECT_EQ(own, manager_state::pacemaker_unfenced);
    seen.roles[2] = unknown;
    live(standby_policy::role_lasts + 100ms);
    EXPECT_FALSE(cut().has_our_standby);
}

TEST_F(standby_deadline, ends_that_standby_when_the_other_has_shut_down) {
    withdraw();
    other().is_lost = false;
    live(100ms);
    EXPECT_FALSE(cut().has_our_standby);
}

TEST(silence, of_diskhbd_fences_nobody_and_keeps_the_standby_for_a_minute) {
    const network_outlook better{node_roles{2, 10s, {{1, cut_off}, {2, sound}}}, false, 1};
    EXPECT_EQ(without_daemon(better, 0s),
              (network_outlook{node_roles{2, 10s, {{2, apart}}}, false, 1}));
    const network_outlook worse{node_roles{1, 10s, {{1, cut_off}, {2, sound}}}, true, 1};
    EXPECT_EQ(without_daemon(worse, 59s),
              (network_outlook{node_roles{1, 10s, {{1, recovering}}}, true, 1}));
    EXPECT_EQ(without_daemon(worse, 60s), (network_outlook{node_roles{1, 10s, {{1, apart}}}}));
    EXPECT_EQ(without_daemon({}, 1s), network_outlook());
}

TEST(silence, of_the_unit_differs_from_its_stop) {
    using enum manager_state;
    EXPECT_EQ(without_unit(pacemaker_settled, 19s, true), pacemaker_settled);
    EXPECT_EQ(without_unit(pacemaker_settled, 20s, true), pacemaker_silent);
    EXPECT_EQ(without_unit(pacemaker_unfenced, 1h, true), pacemaker_unfenced);
    EXPECT_EQ(without_unit(none, 1h, true), none);
    EXPECT_EQ(without_unit(pacemaker_busy, 1s, false), pacemaker_busy);
    EXPECT_EQ(without_unit(pacemaker_unfenced, 2s, false), none);
}

network_outlook with_role(node_role role) {
    return {node_roles{2, 10s, {{1, role}, {2, sound}}}, false, 1};
}

TEST(pause_watch, waits_until_a_standby_that_is_near_has_had_its_time) {
    pause_watch watch;
    auto outlook = with_role(apart);
    outlook.roles.value().lost_after = 7s;
    EXPECT_FALSE(watch.step(0, outlook, 100s));
    EXPECT_FALSE(watch.step(0, outlook, 108s));
    EXPECT_TRUE(watch.step(0, outlook, 109s));
    EXPECT_FALSE(watch.step(0, with_role(sound), 110s));
    EXPECT_TRUE(watch.step(0, with_role(sound), 112s));
}

TEST(pause_watch, waits_for_the_next_command_but_not_for_ever) {
    pause_watch watch;
    EXPECT_FALSE(watch.step(1, {}, 100s));
    EXPECT_FALSE(watch.step(1, {}, 101s));
    EXPECT_TRUE(watch.step(1, {}, 102s));
    for (unsigned second = 0; second <= 60; ++second) {
        EXPECT_EQ(watch.step(2 + second, {}, 200s + second * 1s), second == 60) << second;
    }
}

}  // namespace
}  // namespace diskhb::rules::standby_policy_tests
