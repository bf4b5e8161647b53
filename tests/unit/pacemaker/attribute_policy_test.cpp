// SPDX-License-Identifier: BSD-3-Clause
// When diskhb-attributes writes node attributes.
#include "plugin/pacemaker/policy/attribute_policy.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <utility>

#include "plugin/pacemaker/policy/pause_watch.hpp"

namespace diskhb::pacemaker::attribute_policy_tests {
namespace {

using namespace std::chrono_literals;
using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr const char* sound_ring =
    "verdict=ok\nstorage=1\nnetwork=1\non-ring=0\nspare=1\npeers=1\nlate=0\nlatency-us=500\n"
    "health=green\ndegraded=0\nreason=\n";

// A node whose Pacemaker is idle, and has the attributes of a sound ring.
class node_attributes : public testing::Test {
  protected:
    node_attributes() {
        live(1s);
        first_writes = std::exchange(writes, {});
    }

    void change(const std::string& lines) {
        for (const auto& [name, value] : values_in(lines)) {
            values[name] = value;
        }
        policy.watch_closely(now);
    }

    void live(std::chrono::milliseconds duration) {
        for (const auto end = now + duration; now < end; now += 100ms) {
            const auto decision = policy.step(agent, situation, now);
            for (const attribute_write& each : decision.writes) {
                writes.push_back(fmt::format("{}={} after {} ms", each.attribute, each.value,
                                             each.delay.count()));
                in_attrd[each.attribute] = {each.value, now + each.delay};
            }
            for (const auto& [name, attribute] : attribute_names(agent.kind, agent.prefix)) {
                if (in_attrd.contains(attribute) && now >= in_attrd[attribute].second &&
                    attrd_works) {
                    agent.written[name] = in_attrd[attribute].first;
                    in_attrd.erase(attribute);
                }
            }
            std::erase_if(agent.written, [](const auto& each) { return each.second.empty(); });
            if (decision.needs_reading) {
                ++readings;
                for (const agent_event& each : policy.take(values, agent, now)) {
                    events.push_back(each.text);
                }
            }
        }
    }

    attribute_policy policy;
    agent_in_cib agent{agent_kind::ring, "diskhb", 5s, true, {}, 10s};
    agent_situation situation{.is_active = true, .is_idle = true};
    value_map values = values_in(sound_ring);
    std::map<std::string, std::pair<std::string, std::chrono::milliseconds>> in_attrd;
    bool attrd_works = true;
    std::chrono::milliseconds now{100s};
    std::vector<std::string> first_writes, writes, events;
    unsigned readings = 0;
};

TEST_F(node_attributes, are_written_once) {
    EXPECT_THAT(first_writes, SizeIs(10));
    EXPECT_THAT(first_writes, Contains("#health-diskhb=green after 0 ms"));
    live(1h);
    EXPECT_THAT(writes, IsEmpty());
    EXPECT_THAT(events, IsEmpty());
    EXPECT_EQ(readings, 361U);
    policy = {};
    live(1min);
    EXPECT_THAT(writes, IsEmpty());
}

TEST_F(node_attributes, wait_until_pacemaker_is_idle) {
    situation.is_idle = false;
    change("network=0\ndegraded=1\nreason=no cable");
    live(10min);
    EXPECT_THAT(writes, IsEmpty());
    EXPECT_THAT(events, ElementsAre("network lost: no cable"));
    situation.is_idle = true;
    live(300ms);
    EXPECT_THAT(writes, ElementsAre("diskhb-network=0 after 0 ms"));
}

TEST_F(node_attributes, tell_the_journal_of_a_fault_and_its_end) {
    change("spare=0\ndegraded=1\nreason=no ring");
    live(6s);
    situation.is_idle = false;
    change(sound_ring);
    live(1min);
    EXPECT_THAT(events, ElementsAre("spare ring lost: no ring", "the spare ring is back"));
}

TEST_F(node_attributes, outlast_short_failures_of_diskhb) {
    for (int round = 0; round < 3; ++round) {
        values.clear();
        live(attribute_policy::failure_patience);
        change(sound_ring);
        live(2s);
    }
    EXPECT_THAT(writes, IsEmpty());
}

TEST_F(node_attributes, go_while_diskhb_keeps_failing) {
    const auto sound = agent.written;
    values.clear();
    situation.is_idle = false;
    live(1min);
    EXPECT_THAT(writes, IsEmpty());
    situation.is_idle = true;
    live(1s);
    EXPECT_EQ(agent.written, (value_map{{"cut-off", "0"}}));
    values = values_in(sound_ring);
    live(15s);
    EXPECT_EQ(agent.written, sound);
    EXPECT_THAT(events, IsEmpty());
}

TEST_F(node_attributes, ignore_a_change_that_is_shorter_than_the_dampening) {
    change("network=0\ndegraded=1\nreason=no cable");
    live(4s);
    change(sound_ring);
    live(1min);
    EXPECT_THAT(writes, IsEmpty());
    EXPECT_THAT(events, IsEmpty());
}

TEST_F(node_attributes, follow_a_loss_that_is_proven_a_moment_after_its_hint) {
    change("");
    live(2s);
    values["network"] = "0";
    live(7s);
    EXPECT_THAT(writes, ElementsAre("diskhb-network=0 after 0 ms"));
}

TEST_F(node_attributes, are_read_again_before_they_are_written) {
    situation.is_idle = false;
    change("peers=0");
    live(9s);
    values["peers"] = "1";
    situation.is_idle = true;
    live(1min);
    EXPECT_THAT(writes, IsEmpty());
}

TEST_F(node_attributes, tell_of_lost_storage_and_red_health_at_once) {
    situation.is_idle = false;
    change("storage=0\nhealth=red\nverdict=isolated\ndegraded=1");
    live(200ms);
    EXPECT_THAT(writes,
                ElementsAre("#health-diskhb=red after 5000 ms", "diskhb-storage=0 after 5000 ms"));
    live(1min);
    EXPECT_THAT(writes, SizeIs(2));
    EXPECT_THAT(events, ElementsAre("isolated"));
}

TEST_F(node_attributes, take_an_alarm_back_that_attrd_still_dampens) {
    situation.is_idle = false;
    change("storage=0\ndegraded=1");
    live(1s);
    values = values_in(sound_ring);
    for (int tenth = 0; tenth < 200; ++tenth) {
        live(100ms);
        ASSERT_EQ(agent.written["storage"], "1");
    }
    EXPECT_THAT(writes, SizeIs(2));
}

TEST_F(node_attributes, go_only_when_pacemaker_is_idle) {
    situation = {};
    live(1min);
    EXPECT_THAT(writes, IsEmpty());
    situation.is_idle = true;
    live(1s);
    EXPECT_THAT(agent.written, IsEmpty());
    EXPECT_EQ(readings, 1U);
}

TEST_F(node_attributes, keep_the_mark_of_a_node_that_is_cut_off) {
    situation = {.is_cut_off = true, .is_idle = true};
    live(1s);
    EXPECT_EQ(agent.written, (value_map{{"cut-off", "1"}}));
}

TEST_F(node_attributes, mark_a_node_at_once_only_for_a_rule) {
    situation = {.is_active = true, .is_cut_off = true};
    live(1s);
    EXPECT_THAT(writes, IsEmpty());
    agent.in_rules = {"cut-off"};
    live(100ms);
    EXPECT_THAT(writes, ElementsAre("diskhb-cut-off=1 after 0 ms"));
}

TEST_F(node_attributes, of_all_nodes_arrive_together_for_a_rule) {
    agent.in_rules = {"network"};
    values["network"] = values["peers"] = "0";
    live(2500ms);
    EXPECT_THAT(writes, ElementsAre("diskhb-network=0 after 5000 ms"));
    live(20s);
    EXPECT_EQ(writes.back(), "diskhb-peers=0 after 0 ms");
}

TEST_F(node_attributes, tell_the_return_of_storage_at_once_only_for_a_rule) {
    situation.is_idle = false;
    agent.written["storage"] = "0";
    live(1min);
    EXPECT_THAT(writes, IsEmpty());
    agent.in_rules = {"storage"};
    live(100ms);
    EXPECT_THAT(writes, ElementsAre("diskhb-storage=1 after 5000 ms"));
}

TEST_F(node_attributes, follow_a_shorter_dampening) {
    agent.dampen = 1h;
    change("storage=0");
    live(1min);
    agent.dampen = 1s;
    live(2s);
    EXPECT_EQ(agent.written["storage"], "0");
}

TEST_F(node_attributes, lose_their_health_with_the_parameter) {
    agent.has_health = false;
    live(1s);
    EXPECT_THAT(writes, ElementsAre("#health-diskhb= after 0 ms"));
}

TEST_F(node_attributes, raise_no_alarm_in_maintenance) {
    change("verdict=maintenance\nstorage=0\nspare=0\nmaintenance=1");
    live(1min);
    EXPECT_THAT(writes, ElementsAre("diskhb-verdict=maintenance after 0 ms"));
    agent.written.clear();
    live(1min);
    EXPECT_FALSE(agent.written.contains("storage") || agent.written.contains("spare"));
    EXPECT_THAT(events, IsEmpty());
}

TEST_F(node_attributes, follow_the_latency_by_two_steps_and_not_in_a_drill) {
    for (const char* noise : {"latency-us=1000", "latency-us=200", "latency-us=5000\ndrill=1"}) {
        change(noise);
        live(1min);
    }
    change("latency-us=2000\ndrill=");
    live(1min);
    EXPECT_THAT(writes, ElementsAre("diskhb-latency-us=2000 after 0 ms"));
}

TEST_F(node_attributes, follow_a_lag_that_keeps_changing) {
    agent = {agent_kind::copy, "c"};
    agent.written = values = values_in("state=copying\nready=1\nbehind-ms=9000\ndegraded=0");
    policy = {};
    for (int second = 1; second < 8; ++second) {
        change(fmt::format("behind-ms={}", second));
        live(1s);
    }
    EXPECT_THAT(writes, ElementsAre("c-behind-ms=6 after 0 ms"));
}

TEST_F(node_attributes, are_sent_again_if_they_do_not_arrive) {
    attrd_works = false;
    change("peers=0");
    live(20s);
    EXPECT_THAT(writes, SizeIs(2));
}

TEST_F(node_attributes, tell_the_end_of_a_fault_to_which_the_last_process_was_witness) {
    agent = {agent_kind::quorum, "q"};
    agent.written = {{"ready", "0"}};
    values = values_in("ready=1\ndegraded=0");
    policy = {};
    live(1min);
    EXPECT_THAT(events, ElementsAre("the quorum device is working again"));
}

TEST_F(node_attributes, let_maintenance_neither_begin_nor_end_a_fault_of_the_quorum_disk) {
    agent = {agent_kind::quorum, "q"};
    values = values_in("ready=0\ndegraded=1\nreason=away\nmaintenance=1");
    policy = {};
    live(1min);
    EXPECT_THAT(events, IsEmpty());
    for (const char* step : {"maintenance=0", "maintenance=1"}) {
        change(step);
        live(1min);
        EXPECT_THAT(events, ElementsAre("quorum device degraded: away")) << step;
    }
}

TEST(pause_watch, waits_after_a_change_of_the_network) {
    pause_watch watch;
    paths::network_outlook outlook;
    EXPECT_TRUE(watch.step(0, outlook, 100s));
    outlook.phase = paths::outage_phase::elsewhere;
    EXPECT_FALSE(watch.step(0, outlook, 110s));
    EXPECT_TRUE(watch.step(0, outlook, 112s));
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
}  // namespace diskhb::pacemaker::attribute_policy_tests
