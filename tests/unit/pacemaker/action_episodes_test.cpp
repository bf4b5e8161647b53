// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/action_episodes.hpp"

#include <gtest/gtest.h>

#include "plugin/pacemaker/cib/pacemaker_fencing.hpp"

namespace diskhb::pacemaker::action_episodes_tests {
namespace {

using control::episode;
using control::episode_end;
using control::episode_reason;
using control::fencing_event;
using enum action_event;
using events = std::vector<action_event>;

constexpr const char* admin = "(null).tag.77";
constexpr const char* controller = "pacemaker-controld.9";

// Node 2 runs it, and has read an empty history a minute ago.
class action_story : public testing::Test {
  protected:
    action_story() {
        read({});
        now_ms += 60'000;
    }

    events step(const action_episodes::history* fresh = nullptr) {
        events found;
        for (const action_news& each : machine.step(facts, fresh, now_ms)) {
            found.push_back(each.event);
            text = each.text;
        }
        return found;
    }
    events read(const action_episodes::history& fresh) { return step(&fresh); }
    static fencing_event pending(const char* client, const char* state = "executing") {
        return {"n1", "reboot", state, "", "n2", client, "", {}};
    }
    fencing_event done(const char* client, std::int64_t ago_s = 0) const {
        return {"n1", "reboot", "completed", "n3", "n2", client, "", now_ms / 1000 - ago_s};
    }
    fencing_event failed(const char* client, const char* why = "Timer expired") const {
        return {"n1", "reboot", "failed", "", "n2", client, why, now_ms / 1000};
    }
    void restart() {
        action_memory memory;
        control::read_json(control::as_json(machine.memory()), memory);
        machine = action_episodes(memory, now_ms);
    }
    const std::vector<episode>& all() const { return machine.memory().episodes; }
    const episode& last() const { return all().at(all().size() - 1); }

    std::int64_t now_ms = 1'800'000'000'400;
    pacemaker_facts facts{2, {{1, "n1"}, {2, "n2"}, {3, "n3"}}, {1, 2, 3}};
    action_episodes machine{{}, now_ms};
    std::string text;
};

TEST_F(action_story, tells_merged_requests_as_one_fencing) {
    EXPECT_TRUE(machine.is_at_rest(now_ms));
    EXPECT_EQ(read({pending(controller, "duplicate"), pending(admin)}), events{fencing_requested});
    EXPECT_FALSE(machine.is_at_rest(now_ms));
    now_ms += 2000;
    EXPECT_EQ(read({done(admin), done(controller)}), events{node_fenced});
    EXPECT_EQ(text, "n1 was fenced by n3 at the request of (null).tag.77 on n2");
    ASSERT_EQ(all().size(), 1U);
    EXPECT_EQ(last().detail, "stonith_admin");
    EXPECT_EQ(last().reason, episode_reason::not_ours);
    EXPECT_EQ(last().others, std::vector<std::uint32_t>{3});
    EXPECT_EQ(last().ended_ms, last().began_ms + 2000);
    EXPECT_EQ(last().end, episode_end::over);
}

TEST_F(action_story, keeps_a_slow_fencing_in_force) {
    read({pending(controller)});
    now_ms += 90'000;
    EXPECT_EQ(step(), events{});
    EXPECT_TRUE(last().is_in_force());
    EXPECT_EQ(read({done(controller)}), events{node_fenced});
}

TEST_F(action_story, tells_a_quick_fencing_of_another_client_once) {
    const action_episodes::history history{done(controller)};
    EXPECT_EQ(read(history), (events{fencing_requested, node_fenced}));
    EXPECT_EQ(text, "n1 was fenced by n3 at the request of pacemaker-controld.9 on n2");
    EXPECT_EQ(last().reason, episode_reason::not_ours);
    EXPECT_EQ(last().detail, "Pacemaker");
    EXPECT_EQ(read(history), events{});
    restart();
    EXPECT_EQ(read(history), events{});
    now_ms += 5000;
    EXPECT_EQ(read({pending(controller), history[0]}), events{fencing_requested});
    EXPECT_EQ(all().size(), 2U);
}

TEST_F(action_story, joins_the_failures_but_not_the_success) {
    action_episodes::history results;
    for (int attempt = 0; attempt < 3; ++attempt) {
        auto history = results;
        history.push_back(pending(admin));
        EXPECT_EQ(read(history), events{fencing_requested});
        now_ms += 3000;
        results.push_back(attempt < 2 ? failed(admin) : done(admin));
        EXPECT_EQ(read(results), events{attempt < 2 ? fencing_failed : node_fenced});
    }
    ASSERT_EQ(all().size(), 2U);
    EXPECT_EQ(std::tuple(all()[0].end, all()[0].times, all()[0].detail),
              std::tuple(episode_end::failed, 2U, "Timer expired"));
    EXPECT_EQ(std::tuple(last().end, last().times, last().reason),
              std::tuple(episode_end::over, 1U, episode_reason::not_ours));
}

TEST_F(action_story, goes_on_after_a_restart) {
    read({pending(admin)});
    const auto before = all();
    now_ms += 100'000;
    restart();
    EXPECT_EQ(step(), events{});
    EXPECT_EQ(all(), before);
    EXPECT_EQ(read({done(admin, 80)}), events{node_fenced});
    EXPECT_EQ(last().id, before.back().id);
    EXPECT_LT(last().ended_ms, now_ms - 79'000);
}

TEST_F(action_story, tells_no_old_fencing_as_new) {
    machine = action_episodes({}, now_ms);
    EXPECT_EQ(read({done(controller, 5)}), events{});
    // A node joins, and brings its history. Its clock may differ by an hour.
    now_ms += 7'200'000;
    const action_episodes::history joined{
        done(controller, 3600), done(controller, -3600),
        failed(controller, "Initiated by earlier fencer process")};
    EXPECT_EQ(read(joined), events{});
    EXPECT_TRUE(all().empty());
    read({pending(controller)});
    EXPECT_EQ(read({pending(controller), done(controller, 30)}), events{});
    EXPECT_TRUE(last().is_in_force());
}

TEST_F(action_story, lets_a_node_learn_of_its_own_fencing) {
    facts.own_id = 1;
    const action_episodes::history history{done(admin, 90), done(controller, 900)};
    std::set<std::string> ids;
    for (int start = 0; start < 2; ++start, now_ms += 60'000) {
        machine = action_episodes({}, now_ms);
        EXPECT_EQ(read(history), events{was_fenced});
        EXPECT_EQ(read(history), events{});
        ASSERT_EQ(all().size(), 1U);
        EXPECT_EQ(last().began_ms / 1000, history[0].completed_at_s);
        EXPECT_EQ(last().reason, episode_reason::not_ours);
        ids.insert(last().id);
    }
    EXPECT_EQ(ids.size(), 1U);
    now_ms += action_episodes::boot_ms;
    machine = action_episodes({}, now_ms);
    EXPECT_EQ(read(history), events{});
}

TEST_F(action_story, ignores_unfencing_and_remote_nodes) {
    action_episodes::history history{pending(controller), done(controller), done(controller)};
    history[0].action = history[1].action = "on";
    history[2].target = "guest";
    EXPECT_EQ(read(history), events{});
    EXPECT_TRUE(all().empty());
}

TEST_F(action_story, gives_up_the_request_of_a_node_that_has_left) {
    auto request = pending(controller);
    request.origin = "n3";
    read({request});
    facts.members.erase(3);
    EXPECT_EQ(step(), events{});
    EXPECT_EQ(last().end, episode_end::unknown);
    EXPECT_EQ(read({request}), events{});
    facts.members.insert(3);
    EXPECT_EQ(step(), events{});
    EXPECT_TRUE(machine.is_at_rest(now_ms));
}

TEST_F(action_story, stays_small) {
    for (int count = 0; count < 100; ++count, now_ms += 10'000) {
        read({done(controller)});
    }
    EXPECT_EQ(all().size(), action_episodes::ended_max);
    read({failed(controller, ("long\x1b-" + std::string(500, 'x')).c_str())});
    EXPECT_LE(last().detail.size(), action_episodes::detail_bytes_max);
    EXPECT_TRUE(last().detail.starts_with("long?-x"));
    now_ms += action_episodes::kept_ms + 1;
    step();
    EXPECT_TRUE(all().empty());
}

TEST(fencing_history, is_read_from_both_releases) {
    const auto status = fencing_status_in(xml_node(R"(<pacemaker-result><list>
      <fence_event status="success" target="a" completed="2027-01-15 08:00:00Z"/>
      <fence_event status="failed" completed="2027-01-15 08:00:01.250000Z" exit-reason="why"/>
      <fence_event status="pending" extended-status="3"/></list><status code="0"/>
      </pacemaker-result>)"));
    ASSERT_EQ(status.history.size(), 3U);
    EXPECT_EQ(status.history[0].state, "duplicate");
    EXPECT_EQ(status.history[1].completed_at_s, 1'800'000'001);
    EXPECT_EQ(status.history[2].state, "completed");
    EXPECT_FALSE(fencing_status_in(xml_node("<cut")).connected);
}

}  // namespace
}  // namespace diskhb::pacemaker::action_episodes_tests
