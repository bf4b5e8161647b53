// SPDX-License-Identifier: BSD-3-Clause
// A complete fire drill in one process: three participants, the script that directs them, a group
// that delivers every message to all members in the same order, a manual clock, and networks that
// can be cut.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "plugin/drill/drill_script.hpp"
#include "plugin/drill/drill_text.hpp"
#include "plugin/drill/facts/last_drill.hpp"
#include "plugin/drill/watch/drill_participant.hpp"
#include "plugin/drill/watch/network_cut.hpp"

namespace diskhb::drill::drill_tests {
namespace {

using namespace std::chrono_literals;
using watch::interconnect_event;
using kind = watch::interconnect_event_kind;
using testing::Contains;
using testing::HasSubstr;

const watch::node_names names{{1, "n1"}, {2, "n2"}, {3, "n3"}};

class drill_test : public testing::Test {
  protected:
    struct node {
        explicit node(std::uint32_t id) : participant(100 + id, names) {
            state.corosync = watch::corosync_state::running;
            state.runs_on = watch::carrier::network;
            state.is_quorate = true;
            state.local_node_id = id;
            state.members = {1, 2, 3};
            for (std::uint32_t other = 1; other <= 3; ++other) {
                if (other != id) {
                    state.others.push_back({other, true, true, true});
                }
            }
        }
        drill_participant participant;
        watch::interconnect_state state;
        bool is_cut = false;
        unsigned cuts = 0;
        std::uint32_t held_for = 0;
        watch::steady_time held_until{};
        bool gets_messages = true;
    };

    corosync::group_member member(std::uint32_t id) const { return {id, 100 + id}; }

    void begin(drill_plan plan) {
        plan.drill = 42;
        plan.names = names;
        plan.before = plan.after = 2s;
        plan.during = 3s;
        plan.silence = 2s;
        plan.latency_max = 1s;
        for (std::uint32_t id = 1; id <= 3; ++id) {
            nodes_.emplace_back(id);
            plan.participants.push_back(member(id));
        }
        script_.emplace(plan);
        act(1, script_->start(now_));
    }

    void act(std::uint32_t id, const drill_actions& actions) {
        auto& self = nodes_[id - 1];
        for (const auto& action : actions) {
            if (const auto* const message = std::get_if<send_to_group>(&action)) {
                group_.emplace_back(member(id), encode(message->message));
            } else if (std::holds_alternative<cut_network>(action)) {
                self.is_cut = true;
                ++self.cuts;
                act(id, self.participant.on_cut("", now_));
            } else if (const auto* const hold = std::get_if<hold_agents>(&action)) {
                self.held_for = hold->node_id;
                self.held_until = now_ + hold->time;
            } else {
                self.is_cut = false;
                self.participant.on_given_back();
            }
        }
    }

    void deliver() {
        while (!group_.empty()) {
            const auto [from, bytes] = group_.front();
            group_.pop_front();
            const auto message = decode(bytes);
            ASSERT_TRUE(message.has_value());
            script_->on_message(from, *message);
            for (std::uint32_t id = 1; id <= 3; ++id) {
                auto& each = nodes_[id - 1];
                if (each.gets_messages) {
                    act(id, each.participant.on_message(from, *message, each.state, now_));
                }
            }
        }
    }

    void event(std::uint32_t id, kind what) {
        auto& each = nodes_[id - 1];
        const std::vector<interconnect_event> events{{what, {}}};
        act(id, each.participant.on_events(events, each.state, now_));
    }

    // Simulates Corosync: one second after the network of any node is cut, all nodes run on the
    // ring.
    void look_at_the_network() {
        const bool any =
            std::any_of(nodes_.begin(), nodes_.end(), [](auto& each) { return each.is_cut; });
        if (any && !cut_since_) {
            cut_since_ = now_;
        } else if (!any) {
            cut_since_.reset();
        }
        const bool is_down = cut_since_ && now_ - *cut_since_ > 1s;
        for (std::uint32_t id = 1; id <= 3; ++id) {
            auto& state = nodes_[id - 1].state;
            const auto carrier = is_down ? watch::carrier::ring : watch::carrier::network;
            if (state.runs_on != carrier) {
                state.runs_on = carrier;
                for (auto& other : state.others) {
                    other.on_network = !is_down;
                }
                event(id, is_down ? kind::network_lost : kind::network_back);
            }
        }
    }

    void run_until_done() {
        for (int step = 0; step < 20'000 && script_->stage() != drill_stage::done; ++step) {
            run_a_step();
        }
        ASSERT_EQ(script_->stage(), drill_stage::done);
    }
    void run_a_step() {
        now_ += 5ms;
        for (std::uint32_t id = 1; id <= 3; ++id) {
            act(id, nodes_[id - 1].participant.tick(nodes_[id - 1].state, now_));
        }
        act(1, script_->tick(nodes_[0].state, nodes_[0].participant, now_));
        look_at_the_network();
        deliver();
    }
    void run_to(drill_stage stage) {
        for (int step = 0; step < 20'000 && script_->stage() != stage; ++step) {
            run_a_step();
        }
        ASSERT_EQ(script_->stage(), stage);
    }

    // Messages that are sent in this stage arrive late.
    void run_with_delay(drill_stage slow, std::chrono::milliseconds late_by) {
        std::deque<std::pair<watch::steady_time, decltype(group_)::value_type>> late;
        for (int step = 0; step < 20'000 && script_->stage() != drill_stage::done; ++step) {
            now_ += 5ms;
            for (std::uint32_t id = 1; id <= 3; ++id) {
                act(id, nodes_[id - 1].participant.tick(nodes_[id - 1].state, now_));
            }
            act(1, script_->tick(nodes_[0].state, nodes_[0].participant, now_));
            look_at_the_network();
            const auto delay = script_->stage() == slow ? late_by : 0ms;
            for (; !group_.empty(); group_.pop_front()) {
                late.emplace_back(now_ + delay, group_.front());
            }
            for (; !late.empty() && late.front().first <= now_; late.pop_front()) {
                group_.push_back(late.front().second);
            }
            deliver();
        }
    }

    std::deque<node> nodes_;
    std::optional<drill_script> script_;
    std::deque<std::pair<corosync::group_member, std::vector<std::byte>>> group_;
    watch::steady_time now_{1h};
    std::optional<watch::steady_time> cut_since_;
};

TEST_F(drill_test, passes_when_the_ring_carries_the_traffic) {
    begin({});
    run_until_done();
    const auto result = script_->result();
    EXPECT_TRUE(result.has_passed) << testing::PrintToString(result.failures);
    EXPECT_EQ(result.lost, 0U);
    // 100 messages a second from each of three nodes for 7 s, received by three nodes.
    EXPECT_NEAR(static_cast<double>(result.expected), 6300, 100);
    EXPECT_EQ(result.delivered, result.expected);
    EXPECT_NEAR(result.detected_ms.value_or(0), 1000, 20);
    EXPECT_EQ(nodes_[0].cuts, 1U);
    EXPECT_EQ(nodes_[1].cuts, 0U);
    EXPECT_FALSE(nodes_[0].is_cut);
    EXPECT_EQ(result.reports.at(2).latency.size(), latency_parts);
    EXPECT_GT(result.reports.at(2).latency[2].messages, 100U);
    const auto text = cli::result_text(result, names);
    EXPECT_THAT(text, HasSubstr("passed"));
    EXPECT_EQ(cli::output_of(result, {}).nodes.size(), 3U);
}

TEST_F(drill_test, cuts_and_restores_the_network_of_every_node) {
    drill_plan plan;
    plan.for_all = true;
    begin(plan);
    run_to(drill_stage::during);
    run_a_step();
    for (const auto& each : nodes_) {
        EXPECT_TRUE(each.is_cut);
    }
    run_until_done();
    EXPECT_TRUE(script_->result().has_passed);
    for (const auto& each : nodes_) {
        EXPECT_FALSE(each.is_cut);
    }
}

TEST_F(drill_test, every_node_restores_its_own_network_when_no_message_arrives) {
    drill_plan plan;
    plan.for_all = true;
    begin(plan);
    run_to(drill_stage::during);
    run_a_step();
    // The ring fails: no node receives messages any more.
    for (auto& each : nodes_) {
        each.gets_messages = false;
    }
    for (int step = 0; step < 450; ++step) {
        run_a_step();
    }
    for (const auto& each : nodes_) {
        EXPECT_FALSE(each.is_cut);
        EXPECT_THAT(each.participant.problem(), HasSubstr("no message from n1"));
    }
    EXPECT_GE(script_->stage(), drill_stage::after);
}

TEST_F(drill_test, fails_and_restores_the_network_at_once_when_quorum_is_lost) {
    begin({});
    run_to(drill_stage::during);
    run_a_step();
    ASSERT_TRUE(nodes_[0].is_cut);
    nodes_[0].state.is_quorate = false;
    event(1, kind::inquorate);
    EXPECT_FALSE(nodes_[0].is_cut);
    nodes_[0].state.is_quorate = true;
    run_until_done();
    const auto result = script_->result();
    EXPECT_FALSE(result.has_passed);
    EXPECT_THAT(result.failures, Contains(HasSubstr("quorum was lost")));
}

TEST_F(drill_test, an_isolated_node_restores_its_network) {
    drill_plan plan;
    plan.for_all = true;
    begin(plan);
    run_to(drill_stage::during);
    run_a_step();
    ASSERT_TRUE(nodes_[1].is_cut);
    // The process that started the drill is gone.
    act(2, nodes_[1].participant.on_group({member(2), member(3)}));
    EXPECT_FALSE(nodes_[1].is_cut);
    EXPECT_FALSE(nodes_[1].participant.is_active());
}

TEST_F(drill_test, fails_when_the_cut_ends_early) {
    begin({});
    while (nodes_[0].state.runs_on != watch::carrier::ring) {
        run_a_step();
    }
    nodes_[0].is_cut = false;  // another program removes the firewall rules
    run_until_done();
    EXPECT_FALSE(script_->result().has_passed);
    EXPECT_THAT(script_->result().failures, Contains(HasSubstr("came back during the cut")));
}

TEST_F(drill_test, detects_a_lost_message) {
    begin({});
    run_a_step();
    run_a_step();
    now_ += 10ms;
    for (std::uint32_t id = 1; id <= 3; ++id) {
        act(id, nodes_[id - 1].participant.tick(nodes_[id - 1].state, now_));
    }
    ASSERT_FALSE(group_.empty());
    group_.pop_front();
    run_until_done();
    const auto result = script_->result();
    EXPECT_FALSE(result.has_passed);
    EXPECT_EQ(result.lost, 3U);
    EXPECT_THAT(result.failures, Contains(HasSubstr("1 were lost")));
}

TEST_F(drill_test, fails_for_a_node_that_does_not_report) {
    begin({});
    run_to(drill_stage::after);
    nodes_[2].gets_messages = false;
    run_until_done();
    EXPECT_THAT(script_->result().failures, Contains(HasSubstr("n3 did not report its results")));
}

TEST_F(drill_test, fails_when_the_ring_is_too_slow) {
    begin({});
    run_to(drill_stage::during);
    // Messages sent while the network is cut arrive 1.2 s late, which the cluster survives.
    run_with_delay(drill_stage::during, 1200ms);
    const auto result = script_->result();
    EXPECT_FALSE(result.has_passed);
    EXPECT_EQ(result.lost, 0U);
    EXPECT_THAT(result.failures, Contains(HasSubstr("too slow on the ring")));
}

TEST_F(drill_test, does_not_cut_a_cluster_that_is_slow_on_its_network) {
    begin({});
    deliver();
    run_with_delay(drill_stage::before, 1200ms);
    EXPECT_EQ(nodes_[0].cuts, 0U);
    EXPECT_EQ(nodes_[0].held_until, watch::steady_time{});
    const auto result = script_->result();
    EXPECT_THAT(result.failures, Contains(HasSubstr("too slow even on its network")));
    const auto text = cli::result_text(result, names);
    EXPECT_THAT(text, HasSubstr("\nFAILED"));
    EXPECT_THAT(text, testing::ContainsRegex("n1 +- +- +[0-9.]+ ms +[0-9.]+ ms +- +-\n"));
}

TEST_F(drill_test, does_not_cut_after_the_network_has_failed) {
    begin({});
    run_a_step();
    nodes_[0].state.runs_on = watch::carrier::both;
    run_until_done();
    EXPECT_EQ(nodes_[0].cuts, 0U);
    EXPECT_THAT(script_->result().failures, Contains(HasSubstr("failed before the cut")));
}

TEST_F(drill_test, a_node_that_has_given_up_does_not_cut) {
    drill_plan plan;
    plan.for_all = true;
    begin(plan);
    run_a_step();
    event(2, kind::ring_lost);
    run_until_done();
    EXPECT_EQ(nodes_[1].cuts, 0U);
    EXPECT_THAT(script_->result().failures, Contains(HasSubstr("n2: the ring lost")));
}

TEST_F(drill_test, holds_the_agents_of_all_nodes_until_the_network_is_back) {
    begin({});
    run_to(drill_stage::during);
    while (script_->stage() == drill_stage::during) {
        run_a_step();
        for (const auto& each : nodes_) {
            ASSERT_GT(each.held_until, now_ + 4s);
            ASSERT_EQ(each.held_for, 1U);
        }
    }
    event(2, kind::network_back);
    EXPECT_EQ(nodes_[1].held_until, now_ + 5s);
}

TEST_F(drill_test, the_hold_ends_by_itself_if_the_drill_hangs) {
    begin({});
    run_to(drill_stage::during);
    const auto cut_at = now_;
    for (; now_ < cut_at + 60s; now_ += 100ms) {
        act(2, nodes_[1].participant.tick(nodes_[1].state, now_));
    }
    EXPECT_GT(nodes_[1].held_until, cut_at + script_->hold());
    EXPECT_LE(nodes_[1].held_until, cut_at + script_->hold() + 14s);
}

TEST_F(drill_test, an_interrupted_drill_restores_the_network_first) {
    begin({});
    run_to(drill_stage::during);
    run_a_step();
    script_->stop("interrupted");
    run_a_step();
    EXPECT_FALSE(nodes_[0].is_cut);
    run_until_done();
    EXPECT_THAT(script_->result().failures, Contains("drill aborted: interrupted"));
}

TEST_F(drill_test, no_node_joins_a_drill_that_exceeds_the_limits) {
    begin({});
    deliver();
    drill_participant other(102, names);
    drill_begin greedy{1, 100'000, 1024, 60'000, 2'000, {member(2)}};
    other.on_message(member(1), greedy, nodes_[1].state, now_);
    EXPECT_FALSE(other.is_active());
    greedy.messages_per_s = 100;
    greedy.time_limit_ms = 3'600'000;
    other.on_message(member(1), greedy, nodes_[1].state, now_);
    EXPECT_FALSE(other.is_active());
    greedy.time_limit_ms = 60'000;
    greedy.participants = {member(3)};
    other.on_message(member(1), greedy, nodes_[1].state, now_);
    EXPECT_FALSE(other.is_active());
    other.on_message(member(1), drill_end{1}, nodes_[1].state, now_);
    greedy.participants = {member(2)};
    other.on_message(member(1), greedy, nodes_[1].state, now_);
    EXPECT_TRUE(other.is_active());
    // Only the process that started the drill may move it to the next phase.
    const auto actions = other.on_message(member(3), drill_phase{1, drill_part::during, true, 1000},
                                          nodes_[1].state, now_);
    EXPECT_TRUE(actions.empty());
    EXPECT_FALSE(other.tick(nodes_[1].state, now_ + 59s).empty());
    other.tick(nodes_[1].state, now_ + 61s);
    EXPECT_FALSE(other.is_active());
}

TEST_F(drill_test, only_the_first_of_two_concurrent_drills_continues) {
    begin({});
    deliver();
    // Node 1 starts a drill in which another process on n2 takes part. `watching`, also on n2,
    // takes no part in the drill but knows about it.
    drill_participant watching(102, names);
    const drill_begin first{7, 100, 1024, 60'000, 2'000, {member(1), {2, 999}}};
    const drill_begin second{8, 100, 1024, 60'000, 2'000, {member(1), member(2)}};
    watching.on_message(member(1), first, nodes_[1].state, now_);
    EXPECT_THAT(watching.refusal(now_), HasSubstr("another drill in progress, started on n1"));
    EXPECT_EQ(watching.running_on(now_), "n1");
    EXPECT_EQ(watching.running_on(now_ + 61s), "");
    watching.on_message(member(3), second, nodes_[1].state, now_);
    EXPECT_FALSE(watching.is_active());
    EXPECT_EQ(watching.problem(), "");
    // The process that starts the second drill learns from its own participant that another drill
    // is in progress, and cuts no network.
    drill_participant beginner(102, names);
    beginner.on_message(member(1), first, nodes_[1].state, now_);
    beginner.on_message(member(2), second, nodes_[1].state, now_);
    EXPECT_FALSE(beginner.is_active());
    EXPECT_TRUE(beginner.has_yielded());
    EXPECT_FALSE(watching.has_yielded());
    EXPECT_THAT(beginner.problem(), HasSubstr("another drill in progress, started on n1"));
    // A drill ends with its end message, with the exit of the process that started it, or when its
    // time is up.
    auto until_end = watching;
    until_end.on_message(member(3), drill_end{7}, nodes_[1].state, now_);
    EXPECT_NE(until_end.refusal(now_), "");
    until_end.on_message(member(1), drill_end{7}, nodes_[1].state, now_);
    EXPECT_EQ(until_end.refusal(now_), "");
    auto until_gone = watching;
    until_gone.on_group({member(2), member(3)});
    EXPECT_EQ(until_gone.refusal(now_), "");
    EXPECT_EQ(watching.refusal(now_ + 61s), "");
    watching.on_message(member(3), second, nodes_[1].state, now_ + 61s);
    EXPECT_TRUE(watching.is_active());
}

TEST_F(drill_test, a_node_confirms_only_the_drill_that_it_has_finished) {
    begin({});
    const auto& second = nodes_[1].participant;
    EXPECT_FALSE(second.confirms({}, {}));
    run_to(drill_stage::during);
    EXPECT_FALSE(second.confirms(member(1), {42}));
    event(3, kind::inquorate);
    run_until_done();
    EXPECT_TRUE(second.confirms(member(1), {42}));
    EXPECT_FALSE(second.confirms(member(3), {42}));
    EXPECT_FALSE(second.confirms(member(1), {43}));
    EXPECT_FALSE(nodes_[2].participant.confirms(member(1), {42}));
}

TEST(last_drill, counts_only_if_it_is_known_recent_and_in_the_past) {
    constexpr std::time_t now = 1'800'000'000;
    constexpr std::time_t limit = now - 15 * 86400;
    EXPECT_FALSE(cli::is_drill_due(now - 3599, now));
    EXPECT_TRUE(cli::is_drill_due(now - 3600, now));
    EXPECT_EQ(cli::last_drill_finding(limit, now).how_bad, finding::severity::note);
    for (const auto& last : std::vector<cli::last_drill>{std::nullopt, 0, now + 1, limit - 1}) {
        EXPECT_TRUE(cli::is_drill_due(last, now));
        EXPECT_EQ(cli::last_drill_finding(last, now).how_bad,
                  last == 0 ? finding::severity::note : finding::severity::advice);
    }
}

TEST(cut_script, contains_addresses_ports_and_the_kernel_timeout) {
    const auto script =
        cut_script({{"10.0.0.1", "10.0.0.2", 5405}, {"fd00::1", "fd00::2", 5405}}, 9s);
    EXPECT_THAT(script, HasSubstr("10.0.0.2 . 10.0.0.1 . 5405 timeout 9000ms"));
    EXPECT_THAT(script, HasSubstr("fd00::2 . fd00::1 . 5405 timeout 9000ms"));
    EXPECT_THAT(script, HasSubstr("add table inet diskhb_drill\ndelete table inet diskhb_drill\n"));
}

TEST(network_paths, omit_rings_and_zones_and_are_cut_only_if_all_are_valid) {
    corosync::link_report report;
    report.others.resize(1);
    auto& links = report.others[0].links;
    links[0] = {true, true, "10.0.0.1", "10.0.0.2"};
    links[1] = {true, true, "10.1.0.1", "10.1.0.2"};
    links[2] = {true, true, "10.2.0.1", "x; flush ruleset"};
    links[3] = {false, false, "10.3.0.1", "10.3.0.2"};
    links[4] = {true, true, "2001:db8::1%2", "2001:db8::2%2"};
    corosync::corosync_conf conf;
    for (auto& link : conf.links) {
        link.port = 5405;
    }
    EXPECT_THAT(why_not_able_to_cut(network_paths(report, conf, {1})),
                HasSubstr("'x; flush ruleset'"));
    EXPECT_THAT(why_not_able_to_cut({}), HasSubstr("no addresses"));
    const auto paths = network_paths(report, conf, {1, 2});
    EXPECT_THAT(why_not_able_to_cut(paths), testing::Not(HasSubstr("cannot be cut")));
    ASSERT_EQ(paths.size(), 2U);
    EXPECT_EQ(paths[1].local_address + " " + paths[1].peer_address, "2001:db8::1 2001:db8::2");
    EXPECT_EQ(paths[0].peer_address, "10.0.0.2");
    EXPECT_EQ(paths[0].port, 5405);
}

}  // namespace
}  // namespace diskhb::drill::drill_tests
