// SPDX-License-Identifier: BSD-3-Clause
// What a node keeps of its episodes, what it reports of them, and how they reach another node.
#include "plugin/history/episode_book.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "plugin/status/group/record_exchange.hpp"
#include "plugin/status/watch/action_event.hpp"

namespace diskhb::history::episode_book_tests {
namespace {

using control::episode;
using control::episode_end;
using control::episode_kind;
using testing::ElementsAre;
using testing::IsEmpty;
using change = episode_book::change;

constexpr std::int64_t minute = 60'000;
constexpr std::int64_t hour = 60 * minute;
constexpr std::int64_t day = 24 * hour;
constexpr std::int64_t noon = 1'800'000'000'000;

episode open(const std::string& id, std::int64_t at, episode_kind kind = episode_kind::nic_failed) {
    return {.id = id, .kind = kind, .node = 1, .began_ms = at, .last_began_ms = at};
}

episode ended(episode each, std::int64_t at = 0) {
    each.ended_ms = at == 0 ? each.began_ms + 1000 : at;
    each.end = episode_end::over;
    return each;
}

episode_book new_book(const std::string& boot = "a", std::int64_t step = 0) {
    return episode_book({boot, noon - day + step});
}

std::vector<std::string> ids_of(const std::vector<episode>& all) {
    std::vector<std::string> ids;
    std::ranges::transform(all, std::back_inserter(ids), &episode::id);
    return ids;
}

std::vector<std::string> events(episode_book& book, std::int64_t now) {
    std::vector<std::string> texts;
    for (const auto& news : book.take_news(now)) {
        const auto event = status::event_of(news, {{1, "n1"}});
        texts.push_back(watch::name_of(event.kind) +
                        (event.result.empty() ? "" : " " + event.result));
    }
    return texts;
}

// Each of `count` outages has ten episodes.
void add_outages(episode_book& book, std::int64_t first, std::int64_t apart, int count) {
    for (std::int64_t at = first; at < first + count * apart; at += apart) {
        std::vector<episode> told;
        told.reserve(10);
        for (int part = 0; part < 10; ++part) {
            told.push_back(ended(open(fmt::format("{}-{}", at, part), at + part)));
        }
        book.take(told, at + 2000);
    }
}

auto count_between(const episode_book& book, std::int64_t from, std::int64_t to) {
    return std::ranges::count_if(book.episodes(), [&](const auto& each) {
        return each.began_ms >= from && each.began_ms < to;
    });
}

TEST(episode_book, has_nothing_to_save_after_a_calm_start) {
    auto first = new_book();
    first.take({ended(open("a", noon))}, noon + minute);
    EXPECT_EQ(first.take_change(), change::episodes);
    for (const auto* const boot : {"a", "b"}) {
        auto book = new_book(boot, 3);
        book.restore(first.record(), noon + hour);
        book.take({ended(open("a", noon + 2))}, noon + hour);
        book.lose_sight(noon + 2 * hour);
        EXPECT_THAT(events(book, noon + day), IsEmpty());
        EXPECT_EQ(book.take_change(), change::none);
    }
}

TEST(episode_book, ends_what_was_in_force_at_its_last_sight) {
    auto book = new_book();
    book.take({open("a", noon)}, noon);
    book.see(noon + minute);
    auto rebooted = new_book("b");
    rebooted.restore(book.record(), noon + hour);
    book.lose_sight(noon + 2 * minute);
    for (const auto& each : {book.episodes().at(0), rebooted.episodes().at(0)}) {
        EXPECT_EQ(each.ended_ms, noon + minute);
        EXPECT_EQ(each.end, episode_end::unknown);
    }
    book.take({open("a", noon)}, noon + 3 * minute);
    EXPECT_TRUE(book.episodes().at(0).is_in_force());
}

TEST(episode_book, moves_only_the_times_of_this_boot_with_the_clock) {
    auto earlier = new_book("a");
    earlier.take({ended(open("old", noon - 2 * day))}, noon - day);
    auto book = new_book("b");
    book.restore(earlier.record(), noon);
    book.take({ended(open("new", noon))}, noon + minute);
    auto restarted = new_book("b", hour);
    restarted.restore(book.record(), noon + 2 * hour);
    book.take_change();
    book.follow_clock(noon - day + hour);
    for (auto* const each : {&book, &restarted}) {
        EXPECT_EQ(each->episodes().at(0).began_ms, noon - 2 * day);
        EXPECT_EQ(each->episodes().at(1), ended(open("new", noon + hour)));
        EXPECT_EQ(each->take_change(), change::episodes);
    }
}

TEST(episode_book, keeps_earlier_outages_through_a_storm) {
    // One outage without a pause, and a storm of many.
    for (const auto apart : {minute, 20 * minute}) {
        auto book = new_book();
        add_outages(book, noon - 100 * day, 3 * day, 20);
        add_outages(book, noon, apart, 150);
        EXPECT_LE(book.episodes().size(), episodes_max);
        EXPECT_EQ(count_between(book, 0, noon), 200);
        EXPECT_EQ(count_between(book, noon, noon + apart), 10);
        EXPECT_EQ(count_between(book, noon + 149 * apart, noon + 150 * apart), 10);
        EXPECT_GT(book.record().dropped_until_ms, noon);
    }
}

TEST(episode_book, otherwise_drops_the_oldest_outages_whole_and_for_good) {
    auto book = new_book();
    add_outages(book, noon, 2 * day, 65);
    book.take({open("lasting", noon - day)}, noon + 200 * day);
    EXPECT_EQ(count_between(book, noon, noon + 12 * day), 0);
    EXPECT_EQ(book.episodes().size(), 591U);
    book.take_change();
    book.take({open("lasting", noon - day), ended(open("dropped", noon))}, noon + 200 * day);
    EXPECT_EQ(book.take_change(), change::none);
}

TEST(episode_book, reports_each_begin_and_end_once_across_a_restart) {
    const auto closing = open("s", noon, episode_kind::ring_closed);
    const auto fencing = ended(open("f", noon + 10, episode_kind::fencing));
    auto first = new_book();
    first.take({open("n", noon), closing}, noon);
    EXPECT_THAT(events(first, noon), ElementsAre("ring-closed"));
    EXPECT_EQ(first.take_change(), change::reports);
    auto book = new_book();
    book.restore(first.record(), noon + 1000);
    EXPECT_THAT(events(book, noon + 1000), IsEmpty());
    book.take({closing}, noon + 2000);
    EXPECT_THAT(events(book, noon + minute), IsEmpty());
    book.take({ended(closing, noon + 5000), fencing}, noon + minute);
    EXPECT_THAT(events(book, noon + minute),
                ElementsAre("fencing", "fencing-end over", "ring-closed-end over"));
    book.take({ended(closing, noon + 5000), fencing}, noon + minute);
    EXPECT_THAT(events(book, noon + hour), IsEmpty());
}

TEST(episode_book, keeps_a_stored_standby_as_past_and_reports_nothing_of_it) {
    auto first = new_book();
    first.take({open("s", noon, episode_kind::standby)}, noon);
    auto book = new_book();
    book.restore(first.record(), noon + 1000);
    ASSERT_EQ(book.episodes().size(), 1U);
    EXPECT_FALSE(book.episodes().front().is_in_force());
    EXPECT_THAT(events(book, noon + hour), IsEmpty());
}

TEST(episode_book, reports_a_lost_sight_late_and_an_old_action_never) {
    auto book = new_book();
    const auto closed = open("c", noon, episode_kind::ring_closed);
    book.take({closed, ended(open("f", noon - day, episode_kind::fencing))}, noon);
    EXPECT_THAT(events(book, noon), ElementsAre("ring-closed"));
    book.lose_sight(noon);
    EXPECT_THAT(events(book, noon + episode_book::doubt_ms - 1), IsEmpty());
    EXPECT_THAT(events(book, noon + episode_book::doubt_ms),
                ElementsAre("ring-closed-end unknown"));
    book.take({closed}, noon + minute);
    EXPECT_THAT(events(book, noon + minute), ElementsAre("ring-closed"));
}

TEST(episode_book, takes_no_repeated_fencing_for_a_success) {
    auto book = new_book();
    auto fencing = open("f", noon, episode_kind::fencing);
    book.take({fencing}, noon);
    EXPECT_THAT(events(book, noon), ElementsAre("fencing"));
    fencing.times = 2;
    book.take({fencing}, noon + minute);
    EXPECT_THAT(events(book, noon + minute), ElementsAre("fencing-end failed", "fencing"));
}

TEST(episodes_in, returns_whole_outages) {
    const std::vector<episode> all{ended(open("old", noon - day)),
                                   ended(open("cause", noon - 2 * hour), noon - hour),
                                   ended(open("early", noon - 2 * hour + 1)),
                                   ended(open("late", noon - hour), noon - 30 * minute)};
    EXPECT_THAT(ids_of(episodes_in({}, all, noon)), ElementsAre("late", "early", "cause"));
    EXPECT_THAT(ids_of(episodes_in({40 * minute}, all, noon)),
                ElementsAre("late", "early", "cause"));
    EXPECT_THAT(episodes_in({10 * minute}, all, noon), IsEmpty());
    EXPECT_EQ(episodes_in({2 * day}, all, noon).size(), 4U);
}

TEST(record_collector, fetches_long_records_with_one_page_under_way) {
    auto book = new_book();
    add_outages(book, noon, 2 * day, 60);
    const control::node_record record{
        0, noon, episodes_in({999 * day}, book.episodes(), noon), {"full"}};
    const std::vector<corosync::group_member> members{{2, 20}, {3, 30}};
    const auto first = status::first_record_request(7, {999 * day});
    status::record_collector collector(first);
    collector.take({4, 40}, status::page_of(record, status::first_record_request(8, {})), {});
    for (const auto& member : members) {
        collector.take(member, status::page_of(record, first), {});
    }
    EXPECT_THAT(collector.records({}).at(0).problems,
                ElementsAre("full", testing::HasSubstr("--since")));
    while (const auto request = collector.next_request(members)) {
        EXPECT_FALSE(collector.next_request(members));
        const auto page = status::page_of(record, *request);
        EXPECT_LT(drill::encode(page).size(), status::record_page_bytes + 1000);
        collector.take({request->node_id, request->node_id * 10}, page, {});
    }
    const auto found = collector.records(watch::steady_time(std::chrono::seconds(2)));
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[1].node, 3U);
    EXPECT_EQ(found[1].now_ms, noon + 2000);
    EXPECT_EQ(found[1].episodes, record.episodes);
    EXPECT_THAT(found[1].problems, ElementsAre("full"));
}

TEST(read_node_record, bounds_what_comes_from_outside) {
    const auto record = status::read_node_record(control::json::parse(R"({"problems": ["\u001b[2J"],
        "episodes": [{"id": "a", "kind": "of_tomorrow", "detail": "\n", "times": 0,
                      "began_ms": -5, "ended_ms": 9223372036854775807}, {}, 7]})"));
    ASSERT_TRUE(record);
    const episode expected{.id = "a", .detail = "?", .ended_ms = sound_time(INT64_MAX)};
    EXPECT_THAT(record.value_or(control::node_record()).episodes, ElementsAre(expected));
    EXPECT_THAT(record.value_or(control::node_record()).problems, ElementsAre("?[2J"));
    EXPECT_FALSE(status::read_node_record({{"ok", false}}));
}

}  // namespace
}  // namespace diskhb::history::episode_book_tests
