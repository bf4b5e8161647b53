// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/episode_book.hpp"

#include <algorithm>
#include <span>
#include <tuple>

#include "base/printable.hpp"

namespace diskhb::history {
namespace {

using control::episode;
using control::episode_end;

// Episodes that are closer than this may belong to one outage, and outages to one storm.
constexpr std::int64_t outage_gap_ms = 5 * 60'000L;
constexpr std::int64_t storm_gap_ms = 24 * 3'600'000L;
// What one of them may fill of a full book.
constexpr std::size_t outage_share = 64;
constexpr std::size_t storm_share = episodes_max / 2;
// Two readings of the clocks differ by less.
constexpr std::int64_t clock_step_least_ms = 1000;

bool is_reported_action(const episode& each) noexcept {
    using enum control::episode_kind;
    return each.kind == ring_closed || each.kind == fencing;
}

// A stored history can have past standbys.
bool is_action(const episode& each) noexcept {
    return is_reported_action(each) || each.kind == control::episode_kind::standby;
}

// Counts the begins and ends so far. It is odd while the episode is in force.
std::uint64_t phase_of(const episode& each) noexcept {
    return 2 * std::uint64_t{each.times} - (each.is_in_force() ? 1 : 0);
}

template <class Visit>
void for_each_time(episode& each, Visit visit) {
    visit(each.began_ms);
    for (auto* const time : {&each.ended_ms, &each.ends_at_ms, &each.deadline_at_ms}) {
        if (*time) {
            visit(**time);
        }
    }
    if (each.last_began_ms != 0) {
        visit(each.last_began_ms);
    }
}

// Whether saving the second would add nothing to the first.
bool tells_the_same(const episode& known, episode told) {
    const auto round = [](std::int64_t& time_ms, std::int64_t known_ms) {
        time_ms = std::abs(time_ms - known_ms) < clock_step_least_ms ? known_ms : time_ms;
    };
    round(told.began_ms, known.began_ms);
    round(told.last_began_ms, known.last_began_ms);
    for (const auto time : {&episode::ended_ms, &episode::deadline_at_ms}) {
        if (auto& time_ms = told.*time; time_ms) {
            round(*time_ms, (known.*time).value_or(0));
        }
    }
    told.ends_at_ms = known.ends_at_ms;  // a forecast, which is of no use after a reset
    return told == known;
}

// Returns whether anything has moved.
bool move_with_clock(kept_record& record, std::int64_t boot_began_ms) {
    const auto step_ms = boot_began_ms - record.boot.began_ms;
    if (std::abs(step_ms) < clock_step_least_ms) {
        return false;
    }
    const auto move = [&](std::int64_t& time_ms) { time_ms = sound_time(time_ms + step_ms); };
    if (record.dropped_until_ms >= record.boot.began_ms) {
        move(record.dropped_until_ms);
    }
    move(record.seen_ms);
    record.boot.began_ms = boot_began_ms;
    for (auto& kept : record.episodes) {
        if (kept.is_of_this_boot) {
            move_times(kept.episode, step_ms);
        }
    }
    return std::ranges::any_of(record.episodes, &kept_episode::is_of_this_boot);
}

using episode_run = std::span<const episode* const>;

std::vector<const episode*> by_begin(std::vector<const episode*> all) {
    std::sort(all.begin(), all.end(), [](const episode* one, const episode* other) {
        return std::tie(one->began_ms, one->id) < std::tie(other->began_ms, other->id);
    });
    return all;
}

// Splits episodes in the order of their begins wherever nothing has lasted for `gap_ms`.
std::vector<episode_run> runs_of(episode_run sorted, std::int64_t gap_ms, std::int64_t now_ms) {
    std::vector<episode_run> runs;
    std::int64_t end_ms = 0;
    for (std::size_t at = 0; at < sorted.size(); ++at) {
        if (runs.empty() || sorted[at]->began_ms - end_ms > gap_ms) {
            runs.push_back(sorted.subspan(at, 1));
        } else {
            runs.back() = {runs.back().data(), runs.back().size() + 1};
        }
        end_ms = std::max({end_ms, sorted[at]->began_ms, sorted[at]->ended_ms.value_or(now_ms)});
    }
    return runs;
}

// The begin of an outage tells its cause and the end its result, so the middle goes first; and
// there, what is no action.
const episode* least_needed(episode_run outage) {
    const auto middle = outage.subspan(outage.size() / 4, outage.size() / 2);
    const auto plain = std::find_if(middle.begin(), middle.end(),
                                    [](const episode* each) { return !is_action(*each); });
    return plain == middle.end() ? middle.front() : *plain;
}

episode_run longest(const std::vector<episode_run>& runs) {
    return *std::ranges::max_element(runs, {}, [](episode_run run) { return run.size(); });
}

// What goes next from a full book: part of a huge outage, an outage from the middle of a long
// storm, or else the oldest outage. REQUIRES: `sorted` is not empty.
std::vector<const episode*> next_to_drop(episode_run sorted) {
    const auto outages = runs_of(sorted, outage_gap_ms, 0);
    if (longest(outages).size() > outage_share) {
        return {least_needed(longest(outages))};
    }
    auto dropped = outages.front();
    if (const auto storm = longest(runs_of(sorted, storm_gap_ms, 0)); storm.size() > storm_share) {
        const auto* const needless = least_needed(storm);
        dropped = *std::ranges::find_if(
            outages, [&](episode_run outage) { return std::ranges::contains(outage, needless); });
    }
    return {dropped.begin(), dropped.end()};
}

}  // namespace

std::int64_t sound_time(std::int64_t time_ms) noexcept {
    constexpr std::int64_t year_2200_ms = 7'258'118'400'000;
    return std::clamp<std::int64_t>(time_ms, 0, year_2200_ms);
}

episode sound_episode(episode each) {
    constexpr std::size_t name_bytes_max = 200;
    constexpr std::size_t detail_bytes_max = 500;
    constexpr std::size_t others_max = 128;
    each.id = printable(each.id.substr(0, name_bytes_max));
    each.network = printable(each.network.substr(0, name_bytes_max));
    each.detail = printable(each.detail.substr(0, detail_bytes_max));
    each.others.resize(std::min(each.others.size(), others_max));
    each.times = std::max(each.times, 1U);
    each.limit_ms = sound_time(each.limit_ms);
    each.longest_ms = sound_time(each.longest_ms);
    for_each_time(each, [](std::int64_t& time_ms) { time_ms = sound_time(time_ms); });
    return each;
}

void move_times(episode& each, std::int64_t step_ms) {
    for_each_time(each, [&](std::int64_t& time_ms) { time_ms = sound_time(time_ms + step_ms); });
}

std::vector<episode> episodes_in(const record_span& span, const std::vector<episode>& all,
                                 std::int64_t now_ms) {
    std::vector<const episode*> sorted;
    std::ranges::transform(all, std::back_inserter(sorted), [](const auto& each) { return &each; });
    sorted = by_begin(std::move(sorted));
    const auto outages = runs_of(sorted, outage_gap_ms, now_ms);
    std::vector<const episode*> ended;
    std::vector<const episode*> chosen;
    for (const auto& outage : outages) {
        const auto is_recent = [&](const episode* each) {
            return each->is_in_force() ||
                   (span.age_ms && now_ms - *each->ended_ms - outage_gap_ms <= *span.age_ms);
        };
        if (std::ranges::any_of(outage, is_recent) ||
            (!span.age_ms && &outage == &outages.back())) {
            for (const auto* const each : outage) {
                (each->is_in_force() ? chosen : ended).push_back(each);
            }
        }
    }
    while (!span.age_ms && ended.size() > outage_share) {
        std::erase(ended, least_needed(ended));
    }
    chosen.append_range(ended);
    chosen = by_begin(std::move(chosen));
    std::vector<episode> found;
    std::for_each(chosen.rbegin(), chosen.rend(), [&](auto* each) { found.push_back(*each); });
    return found;
}

void episode_book::restore(kept_record saved, std::int64_t now_ms) {
    const bool is_same_boot = !saved.boot.id.empty() && saved.boot.id == record_.boot.id;
    if (is_same_boot && move_with_clock(saved, record_.boot.began_ms)) {
        mark(change::episodes);
    }
    record_.dropped_until_ms = std::max(record_.dropped_until_ms, saved.dropped_until_ms);
    for (auto& kept : saved.episodes) {
        if (auto* const known = find(kept.episode.id)) {
            known->reported = std::max(known->reported, kept.reported);
            continue;
        }
        kept.is_of_this_boot = kept.is_of_this_boot && is_same_boot;
        if (kept.episode.is_in_force()) {
            end_unseen(kept, saved.seen_ms, now_ms);
        }
        record_.episodes.push_back(std::move(kept));
    }
    may_have_news_ = true;
    make_room();
}

void episode_book::take(const std::vector<episode>& told, std::int64_t now_ms) {
    for (auto& kept : record_.episodes) {
        if (kept.episode.is_in_force() &&
            !std::ranges::contains(told, kept.episode.id, &episode::id)) {
            end_unseen(kept, record_.seen_ms, now_ms);
            mark(change::episodes);
        }
    }
    for (const auto& each : told) {
        if (auto* const known = find(each.id)) {
            if (each.is_in_force() && known->reported > phase_of(each)) {
                known->reported = phase_of(each) - 1;  // it was given up, and is in sight again
            }
            mark(tells_the_same(known->episode, each) ? change::none : change::episodes);
            known->episode = each;
            known->is_of_this_boot = known->is_of_this_boot || each.is_in_force();
        } else if (each.is_in_force() || *each.ended_ms > record_.dropped_until_ms ||
                   record_.dropped_until_ms > now_ms) {
            const bool is_stale = now_ms - each.ended_ms.value_or(now_ms) > stale_ms;
            record_.episodes.push_back({each, is_stale ? phase_of(each) : 0, true});
            mark(change::episodes);
        }
    }
    see(now_ms);
    may_have_news_ = true;
    make_room();
}

void episode_book::lose_sight(std::int64_t now_ms) { take({}, now_ms); }

void episode_book::follow_clock(std::int64_t boot_began_ms) {
    const auto before_ms = record_.boot.began_ms;
    if (move_with_clock(record_, boot_began_ms)) {
        mark(change::episodes);
    }
    doubt_until_ms_ += record_.boot.began_ms - before_ms;
}

std::vector<action_news> episode_book::take_news(std::int64_t now_ms) {
    std::vector<action_news> news;
    if (!std::exchange(may_have_news_, false)) {
        return news;
    }
    for (auto& [each, reported, is_of_this_boot] : record_.episodes) {
        const bool is_in_doubt = each.end == episode_end::unknown && now_ms < doubt_until_ms_;
        const auto phase = phase_of(each) - (is_in_doubt && !each.is_in_force() ? 1 : 0);
        if (!is_reported_action(each) || reported >= phase_of(each)) {
            continue;
        }
        may_have_news_ = may_have_news_ || is_in_doubt;
        const auto begin_ms = std::max(each.began_ms, each.last_began_ms);
        const auto last_begin = 2 * std::uint64_t{each.times} - 1;
        if (reported < last_begin && reported % 2 == 1) {
            // It has ended and returned meanwhile. Only a fencing that has failed is repeated.
            const bool is_fencing = each.kind == control::episode_kind::fencing;
            news.push_back({each, is_fencing ? episode_end::failed : episode_end::over, begin_ms});
        }
        if (reported < last_begin) {
            news.push_back({each, std::nullopt, begin_ms});
        }
        if (phase > last_begin) {
            news.push_back({each, each.end.value_or(episode_end::unknown),
                            std::max(begin_ms, each.ended_ms.value_or(0))});
        }
        mark(std::exchange(reported, phase) == phase ? change::none : change::reports);
    }
    std::stable_sort(news.begin(), news.end(),
                     [](const auto& one, const auto& other) { return one.at_ms < other.at_ms; });
    return news;
}

void episode_book::skip_ended_news() {
    for (auto& kept : record_.episodes) {
        kept.reported = phase_of(kept.episode) - (kept.episode.is_in_force() ? 1 : 0);
    }
}

std::vector<episode> episode_book::episodes() const {
    std::vector<episode> all;
    std::ranges::transform(record_.episodes, std::back_inserter(all), &kept_episode::episode);
    return all;
}

kept_episode* episode_book::find(const std::string& id) {
    const auto found = std::ranges::find_if(
        record_.episodes, [&](const kept_episode& kept) { return kept.episode.id == id; });
    return found == record_.episodes.end() ? nullptr : &*found;
}

void episode_book::end_unseen(kept_episode& kept, std::int64_t seen_ms, std::int64_t now_ms) {
    auto& each = kept.episode;
    each.ended_ms = std::max({seen_ms, each.began_ms, each.last_began_ms});
    each.end = episode_end::unknown;
    each.ends_at_ms.reset();
    doubt_until_ms_ = now_ms + doubt_ms;
}

// Episodes in force stay; diskhbd bounds their number.
void episode_book::make_room() {
    while (record_.episodes.size() > episodes_max) {
        std::vector<const episode*> ended;
        for (const auto& kept : record_.episodes) {
            if (!kept.episode.is_in_force()) {
                ended.push_back(&kept.episode);
            }
        }
        if (ended.empty()) {
            return;
        }
        std::vector<std::string> ids;
        for (const auto* const each : next_to_drop(by_begin(std::move(ended)))) {
            record_.dropped_until_ms =
                std::max(record_.dropped_until_ms, each->ended_ms.value_or(0));
            ids.push_back(each->id);
        }
        std::erase_if(record_.episodes, [&](const kept_episode& kept) {
            return std::ranges::contains(ids, kept.episode.id);
        });
    }
}

}  // namespace diskhb::history
