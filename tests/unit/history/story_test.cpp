// SPDX-License-Identifier: BSD-3-Clause
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "base/printable.hpp"
#include "plugin/history/history_text.hpp"
#include "plugin/history/outages.hpp"
#include "plugin/history/present.hpp"
#include "plugin/history/words.hpp"

namespace diskhb::history::story_tests {
namespace {

using control::episode_end;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

constexpr std::int64_t zero_ms = 1'800'000'000'000;
constexpr double lasts = -1;

std::int64_t ms(double seconds) { return zero_ms + std::llround(seconds * 1000); }
std::string clock_at(double seconds) { return clock_text(ms(seconds), ms(seconds)); }

// Times are seconds since the first fault.
class story_test : public testing::Test {
  protected:
    story_test() { with_nodes(2); }

    void with_nodes(std::uint32_t count) {
        for (std::uint32_t id = 1; id <= count; ++id) {
            names_[id] = fmt::format("n{}", id);
            records_[id].node = id;
        }
    }

    control::episode& tell(std::uint32_t teller, kind what, reason why, std::uint32_t node,
                           double began, double ended, node_list others = {}) {
        auto& list = records_[teller].episodes;
        auto& told = list.emplace_back();
        told.id = std::to_string(list.size());
        told.kind = what;
        told.reason = why;
        told.node = node;
        told.others = std::move(others);
        told.began_ms = told.last_began_ms = ms(began);
        if (ended != lasts) {
            told.ended_ms = ms(ended);
            told.end = episode_end::over;
            told.longest_ms = ms(ended) - ms(began);
        }
        const bool has_network = what == kind::nic_failed || what == kind::network_split ||
                                 what == kind::network_faulty || what == kind::relay;
        told.network = has_network ? "eth0" : "";
        told.limit_ms = what == kind::links_down ? 6600 : 10'000;
        return told;
    }
    control::episode& unplug(std::uint32_t teller, double began, double ended) {
        return tell(teller, kind::nic_failed, reason::no_carrier, 1, began, ended);
    }

    // As the records are at `now`, on nodes whose clocks are ahead by `skews_ms_`.
    std::vector<control::node_record> records_at(double now, const node_list& tellers) {
        std::vector<control::node_record> all;
        for (auto [id, record] : records_) {
            std::erase_if(record.episodes,
                          [&](const auto& each) { return each.began_ms > ms(now); });
            record.now_ms = ms(now) + skews_ms_[id];
            for (auto& each : record.episodes) {
                if (each.ended_ms > ms(now)) {
                    each.ended_ms.reset();
                    each.end.reset();
                    each.longest_ms = 0;
                } else if (each.ended_ms) {
                    *each.ended_ms += skews_ms_[id];
                }
                each.began_ms += skews_ms_[id];
                each.last_began_ms += skews_ms_[id];
            }
            if (tellers.empty() || has(tellers, id)) {
                all.push_back(std::move(record));
            }
        }
        return all;
    }
    control::history_output history(double now = 1000, const node_list& tellers = {}) {
        return history_of(records_at(now, tellers), names_, ms(now));
    }
    control::outage_output only_outage(double now = 1000, const node_list& tellers = {}) {
        const auto all = history(now, tellers);
        EXPECT_EQ(all.outages.size(), 1U) << history_text(all);
        return all.outages.at(0);
    }
    std::vector<std::string> steps() {
        std::vector<std::string> texts;
        std::ranges::transform(only_outage().steps, std::back_inserter(texts),
                               &control::outage_step::text);
        return texts;
    }
    present_story present(double now, const node_list& tellers = {}) {
        node_list unheard;
        for (const auto& [id, name] : names_) {
            if (!tellers.empty() && !has(tellers, id)) {
                unheard.push_back(id);
            }
        }
        return present_of(records_at(now, tellers), names_, unheard, ms(now));
    }
    std::string line(double now, const node_list& tellers = {}) {
        return present(now, tellers).line;
    }

    // The cable of n1 is out for 25 s. It is fenced, and boots at 18 s.
    void play_cable() {
        unplug(1, 0, 8).end = episode_end::unknown;
        tell(1, kind::ring_closed, reason::unserved, 1, 2, 8, {2}).end = episode_end::unknown;
        tell(1, kind::node_lost, reason::kept_out, 2, 6.6, 8).end = episode_end::unknown;
        unplug(1, 19, 25);
        tell(1, kind::ring_closed, reason::by_other, 2, 19, 55, {1});
        for (std::uint32_t id = 2; id <= names_.size(); ++id) {
            unplug(id, 0.2, 8).end = episode_end::unknown;
            tell(id, kind::links_down, reason::unknown, id, 1, 8, {1});
            tell(id, kind::ring_closed, reason::unserved, 1, 2.1, 55, {id});
            tell(id, kind::node_lost, reason::kept_out, 1, 6.6, 28);
            tell(id, kind::fencing, reason::not_ours, 1, 7, 8.2, {2}).detail = "Pacemaker";
            unplug(id, 19.3, 25.2);
        }
    }
    void play_death(std::uint32_t teller, std::uint32_t node, double at) {
        tell(teller, kind::node_lost, reason::fell_silent, node, at, lasts);
        tell(teller, kind::fencing, reason::not_ours, node, at + 7, at + 8, {teller});
    }
    // The resource db does not stop, and n1 stays off.
    void play_deadline(double repaired) {
        unplug(2, 0, std::min(repaired, 17.5)).end =
            repaired < 17.5 ? episode_end::over : episode_end::unknown;
        tell(2, kind::on_ring, reason::unknown, 2, 1, 17.5, {1});
        auto& standby = tell(2, kind::standby, reason::unserved, 1, 7, 18);
        standby.detail = "db";
        standby.deadline_at_ms = ms(17);
        standby.end = episode_end::superseded;
        tell(2, kind::fencing, reason::deadline, 1, 17, 18, {2}).detail = "db";
    }
    void play_split(double seconds) {
        for (const std::uint32_t id : {1U, 2U}) {
            for (const auto what : {kind::network_split, kind::links_down, kind::on_ring}) {
                tell(id, what, reason::unknown, id, id * 0.1, seconds + id * 0.1, {3 - id});
            }
        }
    }

    watch::node_names names_;
    std::map<std::uint32_t, control::node_record> records_;
    std::map<std::uint32_t, std::int64_t> skews_ms_;
};

TEST_F(story_test, tells_a_pulled_cable_with_its_fencing_as_one_outage) {
    for (const std::uint32_t count : {2U, 3U}) {
        records_.clear();
        with_nodes(count);
        play_cable();
        const auto told = only_outage();
        EXPECT_EQ(
            told.summary,
            "n1 had no carrier on eth0 for 25 s; diskhb closed the ring to n1; n1 was fenced");
        EXPECT_THAT(told.nodes, ElementsAre("n1"));
        EXPECT_THAT(told.networks, ElementsAre("eth0"));
        EXPECT_THAT(told.fenced, ElementsAre("n1"));
        EXPECT_EQ(told.began_ms, ms(0));
        EXPECT_EQ(told.ended_ms.value_or(0), ms(55));
        EXPECT_FALSE(told.would_have_split);
        EXPECT_THAT(
            steps(),
            ElementsAre("n1 had no carrier on eth0", StartsWith("Corosync lost its own network"),
                        "diskhb closed the ring to n1, because its clients could not reach it",
                        StartsWith("n1 dropped out of the cluster"),
                        "Pacemaker asked to have n1 fenced", "n2 fenced n1",
                        "eth0 had a carrier again on n1", "n1 rejoined the cluster",
                        "diskhb opened the ring to n1 again", "the outage was over"));
    }
}

TEST_F(story_test, has_each_change_of_the_membership_in_the_summary) {
    unplug(2, 0, 26);
    tell(2, kind::on_ring, reason::unknown, 1, 1, 5, {2});
    tell(2, kind::node_lost, reason::unknown, 1, 7, 28).detail = "its diskhbd had been stopped";
    EXPECT_EQ(only_outage().summary,
              "n1 had no carrier on eth0; the ring carried the cluster's traffic for a time; n1 "
              "dropped out of the cluster, as seen from n2");
    EXPECT_THAT(steps(), testing::Contains(HasSubstr("(its diskhbd had been stopped)")));

    records_[2].episodes.pop_back();
    tell(2, kind::node_left, reason::unknown, 1, 5, 5);
    EXPECT_THAT(only_outage().summary, testing::EndsWith("; n1 left the cluster by a clean stop"));
    EXPECT_THAT(present(10).parted, IsEmpty());
}

TEST_F(story_test, counts_no_time_in_which_a_node_could_not_see_the_links) {
    unplug(2, 0, 203);
    auto& links = tell(2, kind::links_down, reason::unknown, 1, 0, 203, {2});
    links.last_began_ms = ms(200);
    links.longest_ms = 3000;
    tell(2, kind::on_ring, reason::unknown, 1, 1, 3, {2});
    EXPECT_FALSE(only_outage().would_have_split);
}

TEST_F(story_test, keeps_the_nodes_of_an_earlier_split_while_a_later_one_lasts) {
    with_nodes(4);
    for (const std::uint32_t id : {1U, 2U}) {
        auto& split = tell(1, kind::network_split, reason::unknown, id, 0, 30, {3, 4});
        split.times = 2;
        split.last_began_ms = ms(20);
    }
    tell(1, kind::network_split, reason::unknown, 4, 31.2, lasts, {1, 2, 3});
    EXPECT_THAT(only_outage(40).summary,
                StartsWith("n1, n2, n3 and n4 could not all reach each other on eth0, 3 times"));
    EXPECT_THAT(line(40), StartsWith("n4 cannot reach the other nodes on eth0"));
}

TEST_F(story_test, says_the_same_on_both_sides_of_a_closed_ring) {
    play_cable();
    const auto closed = "n1 has no carrier on eth0; the ring to n1 was closed at " + clock_at(2) +
                        ", because its clients cannot reach it";
    for (const double now : {3.0, 6.8}) {
        EXPECT_EQ(line(now, {1}), closed);
        EXPECT_EQ(line(now, {2}), closed);
    }
    EXPECT_EQ(line(7.5, {2}), closed + "; n1 is being fenced");
}

TEST_F(story_test, names_the_latest_fault_for_a_node_that_is_away) {
    unplug(2, 0, 8).end = episode_end::unknown;
    unplug(2, 36, 44).end = episode_end::unknown;
    records_[2].episodes.front().node = 2;
    tell(2, kind::ring_closed, reason::by_other, 1, 2, lasts, {2});
    play_death(2, 1, 36);
    EXPECT_THAT(line(50, {2}), StartsWith("n1 had no carrier on eth0; "));
}

TEST_F(story_test, names_the_fault_only_while_it_lasts_or_the_fenced_node_is_away) {
    play_cable();
    EXPECT_THAT(line(12, {2}), AllOf(StartsWith("n1 had no carrier on eth0; the ring to n1 was"),
                                     testing::EndsWith("; n1 was fenced at " + clock_at(8))));
    EXPECT_THAT(line(21, {1}), StartsWith("n1 has no carrier on eth0; the ring"));
    records_[2].episodes[2].ends_at_ms = ms(55);
    EXPECT_EQ(line(43), "the ring to n1 was closed at " + clock_at(2) +
                            ", because its clients could not reach it; the network works again, "
                            "so the ring opens in 12 s");
    EXPECT_EQ(present(43).last_outage, "");
    EXPECT_EQ(line(56), "");
    EXPECT_THAT(present(56).last_outage,
                HasSubstr(", for 55 s: n1 had no carrier on eth0 for 25 s; "));
}

TEST_F(story_test, takes_a_later_death_for_another_outage) {
    for (const auto& [dead, at] : {std::pair(2U, 58.0), std::pair(1U, 58.0), std::pair(2U, 50.0)}) {
        records_.clear();
        with_nodes(2);
        play_cable();
        play_death(3 - dead, dead, at);
        const auto all = history(100, {3 - dead});
        ASSERT_EQ(all.outages.size(), 2U) << history_text(all);
        const auto name = names_[dead];
        EXPECT_THAT(all.outages[0].nodes, ElementsAre(name));
        EXPECT_THAT(all.outages[0].networks, IsEmpty());
        EXPECT_THAT(all.outages[0].fenced, ElementsAre(name));
        EXPECT_FALSE(all.outages[0].ended_ms.has_value());
        EXPECT_THAT(all.silent, ElementsAre(name));
        EXPECT_EQ(line(100, {3 - dead}),
                  fmt::format("{0} fell silent on the network and the shared volume at {1}; {0} "
                              "was fenced at {2}",
                              name, clock_at(at), clock_at(at + 8)));
    }
}

TEST_F(story_test, lets_no_continued_consequence_join_two_outages) {
    play_cable();
    auto& quorum = tell(2, kind::quorum_lost, reason::unknown, 2, 6.6, lasts);
    quorum.times = 2;
    quorum.longest_ms = 3000;
    quorum.last_began_ms = ms(70);
    play_death(2, 1, 63);
    const auto all = history(100, {2});
    ASSERT_EQ(all.outages.size(), 2U);
    for (const auto& each : all.outages) {
        EXPECT_EQ(std::ranges::count(each.episodes, kind::quorum_lost, &control::episode::kind), 1);
    }
    EXPECT_EQ(all.outages[1].ended_ms.value_or(0), ms(55));
}

TEST_F(story_test, follows_a_standby_to_its_fencing) {
    play_deadline(1000);
    tell(2, kind::node_lost, reason::fell_silent, 1, 16.8, lasts);
    EXPECT_EQ(line(3),
              "n1 has no carrier on eth0; the ring carries the cluster; repair the network");
    EXPECT_EQ(line(900, {2}), "n1 had no carrier on eth0; diskhb had n1 fenced at " + clock_at(18) +
                                  ", because db did not stop within 10 s (stop_deadline_s)");
    EXPECT_EQ(only_outage().summary,
              "n1 had no carrier on eth0; the ring carried the cluster's traffic; diskhb put n1 "
              "into standby; diskhb had n1 fenced");
}

TEST_F(story_test, knows_that_a_fenced_node_is_away_before_corosync_does) {
    play_deadline(1000);
    EXPECT_THAT(line(20, {2}), StartsWith("n1 had no carrier on eth0; diskhb had n1 fenced at"));
    EXPECT_EQ(line(20), "");
    EXPECT_EQ(line(900, {2}), "");
}

TEST_F(story_test, names_the_fault_of_a_node_that_is_off_before_its_fencing_has_a_result) {
    play_deadline(1000);
    EXPECT_THAT(line(17.8, {2}), StartsWith("n1 had no carrier on eth0; n1 is being fenced"));
}

TEST_F(story_test, joins_what_a_node_has_recorded_before_and_after_its_reset) {
    unplug(1, 0, 18).end = episode_end::unknown;
    tell(1, kind::fencing, reason::deadline, 1, 17, 18, {2}).end = episode_end::unknown;
    tell(1, kind::fencing, reason::unknown, 1, 25, 26, {2});
    EXPECT_THAT(steps(), ElementsAre("n1 had no carrier on eth0",
                                     StartsWith("diskhb asked to have n1 fenced"), "n2 fenced n1",
                                     "nothing later is on record"));
    tell(1, kind::ring_closed, reason::unserved, 1, 400, 440, {2});
    EXPECT_THAT(only_outage().fenced, ElementsAre("n1"));
    EXPECT_EQ(steps().back(), "the outage was over");
    tell(1, kind::fencing, reason::not_ours, 2, 450, 451, {1});
    EXPECT_EQ(history().outages.size(), 2U);
}

TEST_F(story_test, lets_no_request_without_a_result_explain_a_later_death) {
    play_cable();
    tell(1, kind::fencing, reason::not_ours, 2, 7, 8, {1}).end = episode_end::unknown;
    EXPECT_THAT(
        steps(),
        testing::Contains(HasSubstr("to have n2 fenced; that was on n1, which was fenced first")));
    play_death(1, 2, 70);
    const auto all = history(100, {1});
    ASSERT_EQ(all.outages.size(), 2U) << history_text(all);
    EXPECT_THAT(all.outages[0].summary, StartsWith("n2 fell silent"));
}

TEST_F(story_test, takes_the_loss_of_cable_and_volume_for_no_death) {
    unplug(1, 0, 6).end = episode_end::unknown;
    tell(1, kind::volume_lost, reason::unknown, 1, 0.1, 6).end = episode_end::unknown;
    EXPECT_EQ(line(20, {1}),
              "n1 had no carrier on eth0, and n1 had no access to the shared volume");
    tell(1, kind::fencing, reason::not_ours, 1, 8, 9, {2});
    unplug(1, 22, 25);
    tell(2, kind::node_lost, reason::fell_silent, 1, 0.1, 28);
    EXPECT_THAT(only_outage(100, {1}).fenced, ElementsAre("n1"));
    EXPECT_THAT(only_outage().summary, Not(HasSubstr("fell silent")));
}

TEST_F(story_test, names_all_nodes_that_lose_the_volume_and_a_later_fault) {
    tell(1, kind::volume_lost, reason::unknown, 1, 0, 20);
    EXPECT_EQ(line(5), "");
    tell(2, kind::volume_lost, reason::unknown, 2, 0, 20);
    EXPECT_EQ(line(5), "all nodes have no access to the shared volume; check the storage");
    EXPECT_FALSE(present(5).is_of_network);
    unplug(1, 19, 30);
    EXPECT_THAT(only_outage().summary,
                HasSubstr("volume for 20 s; then n1 had no carrier on eth0;"));
}

TEST_F(story_test, keeps_each_interface_that_a_neighbour_in_a_mesh_knows) {
    with_nodes(3);
    unplug(2, 0, 20).network = "to2";
    unplug(3, 0, 20).network = "to3";
    tell(2, kind::peers_on_ring, reason::unknown, 1, 1, 20, {2});
    EXPECT_THAT(only_outage().summary,
                StartsWith("n1 had no carrier on to2 and to3; Corosync kept a network link"));
}

TEST_F(story_test, explains_a_close_without_a_fault) {
    tell(1, kind::ring_closed, reason::no_evidence, 1, 0, 40, {2});
    EXPECT_THAT(steps(), testing::Contains(HasSubstr("probes (UDP port 5404)")));
}

TEST_F(story_test, lasts_until_corosync_is_back_on_the_network) {
    unplug(1, 0, 25);
    tell(1, kind::on_ring, reason::unknown, 1, 1, 28, {2});
    EXPECT_EQ(line(26),
              "the network works again, but for now the ring carries Corosync's traffic between n1 "
              "and n2");
    EXPECT_EQ(only_outage().ended_ms.value_or(0), ms(28));
}

TEST_F(story_test, takes_a_fencing_after_the_repair_for_no_death) {
    play_deadline(15);
    tell(2, kind::node_lost, reason::fell_silent, 1, 16.8, 60);
    EXPECT_THAT(steps(), Not(testing::Contains(HasSubstr("crash"))));
    EXPECT_THAT(only_outage().fenced, ElementsAre("n1"));
}

TEST_F(story_test, counts_only_the_fencings_that_succeed_and_each_once) {
    with_nodes(3);
    skews_ms_[1] = -3'600'000;
    for (const std::uint32_t id : {2U, 3U}) {
        tell(id, kind::node_lost, reason::fell_silent, 1, 0, 60);
        auto& failed = tell(id, kind::fencing, reason::not_ours, 1, 7, 20, {2});
        failed.end = episode_end::failed;
        failed.detail = "No route to host";
        tell(id, kind::fencing, reason::not_ours, 1, 20, 21, {3});
    }
    tell(1, kind::fencing, reason::not_ours, 1, 3620, 3621, {3});  // by the clock of n3
    EXPECT_THAT(only_outage(5000).fenced, ElementsAre("n1"));
    EXPECT_THAT(
        history_text(history(5000)),
        AllOf(HasSubstr("the fencing of n1 failed (No route to host)"), HasSubstr("n3 fenced n1")));
}

TEST_F(story_test, says_who_relays) {
    for (const std::uint32_t id : {1U, 2U}) {
        unplug(id, 0, 25);
        tell(id, kind::relay, reason::unknown, 1, 0.3, 26, {2});
        tell(id, kind::on_ring, reason::unknown, id, 1, 26, {3 - id});
    }
    EXPECT_EQ(line(10), "n1 has no carrier on eth0; n2 relays its clients");
    EXPECT_THAT(only_outage().summary,
                HasSubstr("n2 relayed the clients of n1; no node left the cluster"));
    records_[1].episodes[1].detail = "it does not carry guests";
    EXPECT_EQ(
        line(10),
        "n1 has no carrier on eth0; n2 tries to relay its clients, but it does not carry guests");
}

TEST_F(story_test, claims_a_split_only_for_links_that_were_down_long_enough_in_one_piece) {
    play_split(6.5);
    EXPECT_FALSE(only_outage().would_have_split);
    auto& links = records_[1].episodes[1];
    links.times = 5;
    links.last_began_ms = ms(20);
    links.ended_ms = ms(24);
    EXPECT_FALSE(only_outage().would_have_split);
    EXPECT_THAT(history_text(history()), Not(HasSubstr("would have split")));
    links.longest_ms = 6600;
    EXPECT_TRUE(only_outage().would_have_split);
    EXPECT_THAT(only_outage().summary, HasSubstr("which would have split without it"));
    tell(2, kind::node_lost, reason::kept_out, 1, 7, 30);
    EXPECT_FALSE(only_outage().would_have_split);
}

TEST_F(story_test, blames_neither_end_of_a_split) {
    play_split(25);
    EXPECT_THAT(only_outage().nodes, ElementsAre("n1", "n2"));
    for (const node_list& tellers : {node_list{1}, node_list{2}, node_list{1, 2}}) {
        EXPECT_THAT(line(10, tellers), StartsWith("n1 and n2 cannot reach each other on eth0, and "
                                                  "diskhb cannot tell whose network has failed"));
    }
}

TEST_F(story_test, finds_the_node_that_all_others_miss) {
    with_nodes(3);
    tell(1, kind::network_faulty, reason::loss, 1, 0, 40, {2}).network = "ens3";
    tell(3, kind::network_faulty, reason::loss, 3, 0, 40, {2});
    tell(2, kind::network_faulty, reason::loss, 2, 1, 40, {1, 3});
    tell(2, kind::duplicates, reason::unknown, 2, 0, 40, {1, 3});
    EXPECT_THAT(only_outage().nodes, ElementsAre("n2"));
    EXPECT_EQ(line(10),
              "the network on eth0 loses packets between n2 and the other nodes; the ring "
              "makes up for it; repair the network");
}

TEST_F(story_test, blames_no_single_node_for_the_switch) {
    with_nodes(3);
    for (std::uint32_t teller = 1; teller <= 3; ++teller) {
        for (std::uint32_t id = 1; id <= 3; ++id) {
            tell(teller, kind::nic_failed, reason::no_carrier, id, 0.1 * id, 45 - 5 * id);
            if (id != teller) {
                tell(teller, kind::on_ring, reason::unknown, teller, 1, 41, {id});
            }
        }
    }
    EXPECT_THAT(line(10),
                StartsWith("all nodes have no carrier on eth0, as when the switch fails"));
    EXPECT_THAT(line(37), StartsWith("n1 has no carrier on eth0; the ring carries"));
    EXPECT_THAT(only_outage().nodes, ElementsAre("n1", "n2", "n3"));
    EXPECT_THAT(steps(),
                testing::Contains("eth0 had a carrier again on all nodes, last of all n1"));
}

TEST_F(story_test, believes_a_node_about_its_own_interfaces) {
    tell(2, kind::nic_failed, reason::no_answers, 1, 0, lasts).network = "ens3";
    tell(2, kind::network_split, reason::unknown, 2, 0, 20, {1});
    unplug(1, 0.5, 20);
    unplug(1, 0.5, 20).network = "eth1";
    const auto told = only_outage();
    EXPECT_THAT(told.summary,
                StartsWith("n1 had no carrier on eth0 and eth1; diskhb took no action"));
    EXPECT_THAT(told.networks, ElementsAre("eth0", "eth1"));
    EXPECT_THAT(told.nodes, ElementsAre("n1"));
    EXPECT_EQ(told.ended_ms.value_or(0), ms(20));
}

TEST_F(story_test, ends_what_a_node_has_left_in_force_at_its_reset) {
    play_cable();
    tell(1, kind::on_ring, reason::unknown, 1, 1, lasts, {2});
    tell(1, kind::volume_lost, reason::unknown, 1, 5, lasts);
    EXPECT_EQ(only_outage().ended_ms.value_or(0), ms(55));
    EXPECT_EQ(line(100), "");
}

TEST_F(story_test, does_not_invent_an_end) {
    unplug(2, 0, 8).end = episode_end::unknown;
    EXPECT_THAT(steps(),
                ElementsAre("n1 had no carrier on eth0", StartsWith("diskhb took no action"),
                            HasSubstr("may have lasted longer")));
    unplug(1, 0, 7.5);
    EXPECT_EQ(steps().back(), "the outage was over");
}

TEST_F(story_test, takes_consequences_alone_for_no_outage) {
    tell(1, kind::links_down, reason::unknown, 1, 0, 20, {2});
    tell(1, kind::quorum_lost, reason::unknown, 1, 7, lasts);
    EXPECT_EQ(history_text(history()), "No outage is on record.\n");
    EXPECT_EQ(line(10), "");
    tell(1, kind::on_ring, reason::unknown, 1, 0, 20, {2});
    EXPECT_TRUE(only_outage().would_have_split);
}

TEST_F(story_test, keeps_each_outage_that_has_ended_and_prints_equal_ones_once) {
    for (int round = 0; round < 100; ++round) {
        unplug(1, round * 216.0, round * 216.0 + 20);
    }
    const auto first = history(100).outages.at(0);
    unplug(1, 30'000, 30'020);
    tell(2, kind::fencing, reason::not_ours, 1, 30'007, 30'008, {2});
    const auto all = history(90'000);
    ASSERT_EQ(all.outages.size(), 101U);
    EXPECT_EQ(outage_line(all.outages.back()), outage_line(first));
    const auto text = history_text(all);
    EXPECT_THAT(text,
                AllOf(HasSubstr("n1 was fenced"), HasSubstr("The same happened 99 times before")));
    EXPECT_LE(std::ranges::count(text, '\n'), 20);
}

TEST_F(story_test, names_a_lost_quorum_and_the_resources_that_were_stopped) {
    unplug(1, 0, 25);
    tell(1, kind::quorum_lost, reason::unknown, 1, 7, 27);
    tell(1, kind::resources_stopped, reason::unknown, 1, 8, 9).detail = "vip, db";
    EXPECT_THAT(only_outage().summary,
                HasSubstr("; n1 lost quorum; Pacemaker stopped vip, db on n1"));
    EXPECT_THAT(steps(), testing::Contains("Pacemaker stopped vip, db on n1"));
}

TEST_F(story_test, names_a_cleanup) {
    unplug(1, 0, 25);
    tell(1, kind::failures_cleaned, reason::unknown, 1, 27, 27).detail = "vip";
    EXPECT_THAT(only_outage().summary, HasSubstr("; diskhb cleaned up the failures of vip on n1"));
}

TEST_F(story_test, names_a_cleanup_long_after_its_outage) {
    tell(1, kind::failures_cleaned, reason::unknown, 1, 900, 900).detail = "vip";
    EXPECT_THAT(only_outage().summary, HasSubstr("diskhb cleaned up the failures of vip on n1"));
}

TEST_F(story_test, tells_hours_of_flapping_in_one_short_entry) {
    for (int round = 0; round < 400; ++round) {
        const double at = round * 70.0;
        for (const std::uint32_t id : {1U, 2U}) {
            unplug(id, at, at + 20);
            tell(id, kind::ring_closed, reason::unserved, 1, at + 2, at + 50, {2});
        }
        tell(2, kind::node_lost, reason::kept_out, 1, at + 6.6, at + 30);
        tell(2, kind::fencing, reason::not_ours, 1, at + 7, at + 8, {2});
    }
    const auto told = only_outage(90'000);
    EXPECT_EQ(told.summary,
              "n1 had no carrier on eth0, 400 times; diskhb closed the ring to n1; n1 "
              "was fenced 400 times");
    EXPECT_EQ(told.fenced.size(), 400U);
    EXPECT_LE(told.steps.size(), 10U);
}

TEST_F(story_test, corrects_a_clock_and_says_so) {
    play_cable();
    const auto right = history_text(history());
    skews_ms_[1] = 3'600'000;
    EXPECT_EQ(history_text(history()),
              right +
                  "n1: its clock is 60 min ahead of that of this node, and its times are "
                  "corrected by that; check NTP on both\n");
    skews_ms_[1] = -3000;
    EXPECT_EQ(history_text(history()), right);
}

TEST_F(story_test, takes_the_later_copy_of_an_episode) {
    unplug(1, 0, 20);
    const auto earlier = records_at(10, {1}).at(0);
    auto all = records_at(30, {1});
    all.insert(all.begin(), earlier)->now_ms = ms(30);
    EXPECT_EQ(history_of(all, names_, ms(30)).outages.at(0).ended_ms.value_or(0), ms(20));
}

TEST_F(story_test, survives_absurd_records) {
    using limits = std::numeric_limits<std::int64_t>;
    const std::array times = {
        limits::min(), std::int64_t{-1}, std::int64_t{0}, std::int64_t{1}, ms(0),
        ms(3),         ms(20),           ms(400),         ms(1e9),         limits::max()};
    const std::array ids = {0U, 1U, 2U, 3U, UINT32_MAX};
    for (unsigned seed = 0; seed < 300; ++seed) {
        std::mt19937 draw(seed);
        const auto any = [&](const auto& values) { return values.at(draw() % values.size()); };
        std::vector<control::node_record> all(3);
        for (auto& record : all) {
            record = {any(ids), seed % 2 == 0 ? ms(100) : any(times), {}, {"\x1b[2J"}};
            record.episodes.resize(draw() % 30);
            for (auto& each : record.episodes) {
                each = {std::to_string(draw() % 40),
                        static_cast<kind>(draw() % 19),
                        static_cast<reason>(draw() % 23),
                        any(ids),
                        {any(ids), any(ids)},
                        "e\n\x1b",
                        std::string(5000, '\xff'),
                        any(times),
                        any(times),
                        static_cast<episode_end>(draw() % 4),
                        any(times),
                        any(times),
                        any(times),
                        any(ids),
                        any(times),
                        any(times)};
                each.ended_ms = draw() % 3 == 0 ? std::nullopt : each.ended_ms;
            }
        }
        const auto told = history_of(all, names_, ms(100));
        auto text = history_text(told) + present_of(all, names_, {2}, ms(100)).line;
        std::erase(text, '\n');
        ASSERT_EQ(text, printable(text)) << seed;
        for (const auto& each : told.outages) {
            ASSERT_LE(each.began_ms, each.ended_ms.value_or(ms(100))) << seed;
            ASSERT_LE(each.ended_ms.value_or(0), ms(100)) << seed;
            ASSERT_LE(each.fenced.size(), 1000U) << seed;
            ASSERT_LE(each.steps.size(), 42U) << seed;
        }
    }
}

TEST_F(story_test, merges_the_full_records_of_32_nodes) {
    with_nodes(32);
    for (std::uint32_t teller = 1; teller <= 32; ++teller) {
        for (std::uint32_t round = 0; round < 150; ++round) {
            const auto node = round % 32 + 1;
            const double at = round * 400.0;
            tell(teller, kind::nic_failed, reason::no_carrier, node, at, at + 20);
            tell(teller, kind::on_ring, reason::unknown, node, at + 1, at + 20, {teller});
        }
    }
    const auto all = history(90'000);
    ASSERT_EQ(all.outages.size(), 150U);
    EXPECT_EQ(all.outages.back().episodes.size(), 2U);
    EXPECT_THAT(all.outages.back().steps.at(1).text, HasSubstr("between n1 and the other nodes"));
}

TEST_F(story_test, keeps_a_failed_switch_apart_from_a_later_cable) {
    for (const std::uint32_t node : {1U, 2U}) {
        tell(1, kind::nic_failed, reason::no_carrier, node, 0, 10);
    }
    const auto before = history(30).outages.front().summary;
    tell(1, kind::nic_failed, reason::no_carrier, 2, 40, 50);
    const auto all = history(60).outages;
    ASSERT_EQ(all.size(), 2U);
    EXPECT_EQ(all.back().summary, before);
    EXPECT_THAT(all.front().summary, StartsWith("n2 had no carrier on eth0;"));
}

TEST_F(story_test, blames_no_switch_for_cables_that_were_never_out_together) {
    unplug(1, 0, 1);
    tell(1, kind::nic_failed, reason::no_carrier, 2, 2, 3);
    tell(1, kind::network_faulty, reason::flapping, 1, 0, 20, {2});
    const auto all = history(30);
    for (const auto& each : all.outages) {
        EXPECT_THAT(each.summary, Not(HasSubstr("switch")));
    }
}

TEST_F(story_test, tells_a_port_that_stays_blocked_after_its_carrier_has_returned) {
    unplug(1, 0, 2);
    tell(1, kind::network_split, reason::unknown, 1, 0.1, 32, {2});
    EXPECT_THAT(history(60).outages.front().summary, HasSubstr("could not reach each other"));
}

TEST_F(story_test, keeps_a_relay_that_failed_beside_one_that_worked) {
    unplug(1, 0, 35);
    tell(1, kind::relay, reason::unknown, 1, 0, 35, {2}).detail = "nothing shows it";
    unplug(1, 50, 60);
    tell(1, kind::relay, reason::unknown, 1, 50, 60, {2});
    EXPECT_THAT(history(200).outages.front().summary, HasSubstr("n2 tried to relay"));
}

}  // namespace
}  // namespace diskhb::history::story_tests
