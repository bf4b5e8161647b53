// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/episode_list.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace diskhb::paths::episode_list_tests {
namespace {

using namespace std::chrono_literals;
using control::json;
using testing::SizeIs;

class episode_list_test : public testing::Test {
  protected:
    clock_reading clocks() const { return {now, now.count() + offset_ms}; }
    std::vector<control::episode> all() { return list.reply(clocks()).episodes; }
    void pass(episode_time time) {
        now += time;
        list.step({}, clocks());
    }
    void have(episode_kind kind, episode_time length, episode_end end = episode_end::over,
              std::uint32_t node = 1) {
        sighting seen{{.kind = kind, .node = node, .since = now}, now};
        list.step({&seen, 1}, clocks());
        seen.seen_at = now += length;
        seen.end = end;
        list.step({&seen, 1}, clocks());
    }
    void tell(const control::episode& one) {
        list.take_request({{"episodes", json::array({control::as_json(one)})}}, clocks());
    }
    control::episode fencing(const std::string& id = "fencing-1") const {
        const std::int64_t began_ms = clocks().unix_ms;
        return {.id = id,
                .kind = episode_kind::fencing,
                .node = 1,
                .began_ms = began_ms,
                .last_began_ms = began_ms};
    }

    episode_list list{"life"};
    episode_time now{5000};
    std::int64_t offset_ms = 1'800'000'000'000;
};

TEST_F(episode_list_test, continues_a_fault_that_returns_within_half_a_minute) {
    have(episode_kind::network_split, 2s);
    pass(29s);
    have(episode_kind::network_split, 7s, episode_end::superseded);
    have(episode_kind::network_split, 3s);
    ASSERT_THAT(all(), SizeIs(1));
    EXPECT_EQ(all()[0].times, 2U) << "a change of the fault is no repair";
    EXPECT_EQ(all()[0].longest_ms, 7000);
    EXPECT_EQ(all()[0].began_ms, offset_ms + 5000);
    EXPECT_EQ(all()[0].ended_ms, clocks().unix_ms);
    pass(31s);
    have(episode_kind::network_split, 2s);
    ASSERT_THAT(all(), SizeIs(2));
    EXPECT_NE(all()[0].id, all()[1].id);
}

TEST_F(episode_list_test, says_nothing_about_a_time_out_of_sight) {
    have(episode_kind::nic_failed, 7s, episode_end::unknown);
    pass(10s);
    have(episode_kind::nic_failed, 3s);
    ASSERT_THAT(all(), SizeIs(2));
    EXPECT_EQ(all()[0].times + all()[1].times, 2U);
}

TEST_F(episode_list_test, makes_one_of_a_day_of_flaps) {
    for (int flap = 0; flap < 24 * 360; ++flap) {
        have(episode_kind::nic_failed, 3s);
        pass(7s);
    }
    ASSERT_THAT(all(), SizeIs(1));
    EXPECT_EQ(all()[0].times, 24U * 360);
}

TEST_F(episode_list_test, never_continues_the_loss_of_a_node) {
    have(episode_kind::node_lost, 20s);
    have(episode_kind::node_lost, 20s);
    EXPECT_THAT(all(), SizeIs(2));
}

TEST_F(episode_list_test, drops_the_oldest_that_has_ended) {
    tell(fencing());
    for (std::uint32_t node = 1; node <= 1000; ++node) {
        have(episode_kind::node_lost, 1ms, episode_end::over, node);
    }
    ASSERT_THAT(all(), SizeIs(episode_list::episodes_most));
    EXPECT_EQ(all().front().id, "fencing-1");
    EXPECT_EQ(all().back().node, 1000U);
}

TEST_F(episode_list_test, follows_a_step_of_the_clock_but_not_its_jitter) {
    have(episode_kind::links_down, 2s);
    const auto before = list.reply(clocks());
    offset_ms += 3;
    EXPECT_EQ(all(), before.episodes);
    EXPECT_EQ(list.generation(), before.generation);
    offset_ms += 3'600'000 - 3;
    EXPECT_EQ(all()[0].began_ms, before.episodes[0].began_ms + 3'600'000);
    EXPECT_NE(list.generation(), before.generation);
}

TEST_F(episode_list_test, keeps_what_the_unit_repeats_and_ends_what_it_does_not) {
    const control::episode told = fencing();
    tell(told);
    EXPECT_THAT(all(), testing::ElementsAre(told));
    const std::string generation = list.generation();
    for (int round = 0; round < 10; ++round) {
        pass(2s);
        tell(told);
    }
    EXPECT_EQ(list.generation(), generation);
    pass(episode_list::untold_most);
    EXPECT_EQ(all()[0].end, episode_end::unknown);
    EXPECT_EQ(all()[0].ended_ms, told.began_ms + 20'000);
}

TEST_F(episode_list_test, keeps_a_stop_of_resources_only_beside_a_fault) {
    const auto stop = [&] {
        control::episode told = fencing(std::to_string(now.count()));
        told.kind = episode_kind::resources_stopped;
        told.ended_ms = told.began_ms;
        tell(told);
        return std::ranges::count(all(), told.kind, &control::episode::kind);
    };
    EXPECT_EQ(stop(), 0);
    have(episode_kind::nic_failed, 5s);
    pass(3s);
    EXPECT_EQ(stop(), 1);
    pass(60s);
    EXPECT_EQ(stop(), 1);
}

TEST_F(episode_list_test, keeps_a_cleanup_without_a_fault_too) {
    control::episode told = fencing();
    told.kind = episode_kind::failures_cleaned;
    told.ended_ms = told.began_ms;
    tell(told);
    EXPECT_EQ(std::ranges::count(all(), told.kind, &control::episode::kind), 1);
}

TEST_F(episode_list_test, bounds_what_it_is_told) {
    have(episode_kind::links_down, 2s);
    for (const std::string& id :
         {std::string(), std::string(65, 'x'), std::string("a\x1b"), all()[0].id}) {
        tell(fencing(id));
    }
    control::episode odd = fencing();
    odd.kind = episode_kind::nic_failed;
    tell(odd);
    for (const json& request : {json(), json::array({1}), json{{"episodes", 7}}}) {
        list.take_request(request, clocks());
    }
    ASSERT_THAT(all(), SizeIs(1));
    EXPECT_EQ(all()[0].kind, episode_kind::links_down);

    odd = fencing();
    odd.detail = "\x1b" + std::string(1000, 'x');
    odd.others.resize(500);
    odd.began_ms = odd.last_began_ms = INT64_MIN;
    odd.ends_at_ms = INT64_MAX;
    tell(odd);
    EXPECT_EQ(all()[1].detail, "?" + std::string(episode_list::text_bytes_most - 1, 'x'));
    EXPECT_THAT(all()[1].others, SizeIs(episode_list::others_most));
    for (int count = 0; count < 100; ++count) {
        tell(fencing("fencing-" + std::to_string(count)));
    }
    EXPECT_THAT(all(), SizeIs(1 + episode_list::told_most));
}

}  // namespace
}  // namespace diskhb::paths::episode_list_tests
