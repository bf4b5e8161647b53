// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/episode_list.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/printable.hpp"

namespace diskhb::paths {
namespace {

// A smaller change of a time is only the jitter of reading two clocks.
constexpr std::int64_t jitter_ms = 900;
constexpr std::int64_t unseen_most_ms = 5000;  // for a fault that is said to go on

void shift_times(control::episode& one, std::int64_t by_ms) {
    constexpr std::int64_t far_ms = std::int64_t{1} << 50;
    const auto shift = [&](std::int64_t& time) {
        time = std::clamp(time, -far_ms, far_ms) + by_ms;
    };
    shift(one.began_ms);
    shift(one.last_began_ms);
    for (auto* const time : {&one.ended_ms, &one.ends_at_ms}) {
        if (*time) {
            shift(**time);
        }
    }
}

void end_at(control::episode& one, std::int64_t time_ms, episode_end how) {
    one.ended_ms = std::max(time_ms, one.last_began_ms);
    one.end = how;
    one.longest_ms = std::max(one.longest_ms, *one.ended_ms - one.last_began_ms);
    one.ends_at_ms = std::nullopt;
}

// A countdown that is read anew in each step is no change.
void follow_countdown(control::episode& one, std::optional<episode_time> ends_at) {
    constexpr std::int64_t rounding_ms = 1500;
    const auto fresh = ends_at ? std::optional(ends_at->count()) : std::nullopt;
    if (!fresh || !one.ends_at_ms || std::abs(*fresh - *one.ends_at_ms) > rounding_ms) {
        one.ends_at_ms = fresh;
    }
}

// A network that has not worked in between has not failed again.
bool may_go_on(const control::episode& ended) {
    return ended.end == episode_end::superseded && ended.kind <= episode_kind::network_split &&
           ended.reason != episode_reason::no_carrier;
}

std::string bounded(const std::string& text) {
    return printable(std::string_view(text).substr(0, episode_list::text_bytes_most));
}

}  // namespace

void episode_list::step(std::span<const sighting> all, const clock_reading& now) {
    follow_clock(now);
    for (const sighting& each : all) {
        take(each);
    }
    for (entry& each : entries_) {
        if (each.told_at && each.is_in_force() && now.steady - *each.told_at >= untold_most) {
            end_at(each, each.told_at->count(), episode_end::unknown);
            ++changes_;
        }
    }
}

void episode_list::follow_clock(const clock_reading& now) {
    const std::int64_t offset_ms = now.unix_ms - now.steady.count();
    if (!unix_less_steady_ms_ || std::abs(offset_ms - *unix_less_steady_ms_) > jitter_ms) {
        changes_ += unix_less_steady_ms_ && !entries_.empty() ? 1 : 0;
        unix_less_steady_ms_ = offset_ms;
    }
}

// A fault that other nodes had too, or an action with another cause or outcome, was another event.
bool episode_list::is_repeat(const entry& last, const sighting& seen) const {
    // Each loss of a node is a change of the membership, and may cost a fencing. Nobody knows what
    // has happened out of sight.
    if (seen.kind == episode_kind::node_lost || last.end == episode_end::unknown ||
        seen.since.count() - last.ended_ms.value_or(0) >
            (may_go_on(last) ? unseen_most_ms : control::relapse_ms)) {
        return false;
    }
    const auto any = [&](const auto& passes) { return std::ranges::any_of(entries_, passes); };
    // What follows from a new fault belongs to another outage.
    if (seen.kind > episode_kind::node_lost && !any([&](const entry& each) {
            return each.kind < episode_kind::node_lost && each.is_in_force() &&
                   each.began_ms <= last.ended_ms;
        })) {
        return false;
    }
    if (seen.kind == episode_kind::ring_closed) {
        return last.reason == seen.reason;
    }
    const bool is_of_node =
        seen.kind == episode_kind::nic_failed || seen.kind == episode_kind::volume_lost;
    return !is_of_node || !any([&](const entry& each) {
        return each.kind == last.kind && each.node != last.node &&
               each.last_began_ms < last.ended_ms &&
               each.ended_ms.value_or(INT64_MAX) > last.last_began_ms;
    });
}

episode_list::entry& episode_list::entry_for(const sighting& seen) {
    const auto last = std::find_if(entries_.rbegin(), entries_.rend(), [&](const entry& each) {
        return !each.told_at && is_same_matter(each, seen);
    });
    if (last != entries_.rend() && last->is_in_force()) {
        return *last;
    }
    ++changes_;
    const std::int64_t since_ms = seen.since.count();
    if (last == entries_.rend() || !is_repeat(*last, seen)) {
        return append({{.id = fmt::format("{}-{}", incarnation_, ++ids_),
                        .kind = seen.kind,
                        .node = seen.node,
                        .began_ms = since_ms,
                        .last_began_ms = since_ms}});
    }
    last->times += may_go_on(*last) ? 0 : 1;
    last->last_began_ms = std::max(since_ms, last->ended_ms.value_or(0));
    last->ended_ms.reset();
    last->end.reset();
    return *last;
}

void episode_list::take(const sighting& seen) {
    control::episode& known = entry_for(seen);
    const control::episode before = known;
    known.reason = seen.reason;
    known.network = seen.network.empty() ? known.network : seen.network;
    known.detail = bounded(seen.detail);
    known.limit_ms = seen.limit.count();
    auto others = seen.others;
    others.insert(known.others.begin(), known.others.end());
    known.others.assign(others.begin(), others.end());
    follow_countdown(known, seen.ends_at);
    if (seen.end) {
        end_at(known, seen.seen_at.count(), *seen.end);
    }
    changes_ += known == before ? 0 : 1;
}

episode_list::entry& episode_list::append(entry fresh) {
    if (entries_.size() >= episodes_most) {
        // The number of nodes and networks bounds those in force.
        const auto oldest = std::ranges::min_element(
            entries_, {}, [](const entry& each) { return each.ended_ms.value_or(INT64_MAX); });
        if (!oldest->is_in_force()) {
            entries_.erase(oldest);
        }
    }
    return entries_.emplace_back(std::move(fresh));
}

void episode_list::take_request(const control::json& request, const clock_reading& now) {
    follow_clock(now);
    std::vector<control::episode> told;
    control::read_member(request, "episodes", told);
    for (control::episode& each : told) {
        take_told(std::move(each), now.steady);
    }
}

// Planned stops would crowd the outages out of the record.
bool episode_list::follows_fault(const control::episode& stop) const {
    constexpr std::int64_t notices_within_ms = 15'000;
    return std::ranges::any_of(entries_, [&](const entry& each) {
        return each.kind <= episode_kind::node_lost && each.began_ms <= stop.ended_ms &&
               each.ended_ms.value_or(INT64_MAX) >= stop.began_ms - notices_within_ms;
    });
}

void episode_list::take_told(control::episode told, episode_time now) {
    const bool is_stop = told.kind == episode_kind::resources_stopped;
    const bool is_action =
        told.kind == episode_kind::fencing || told.kind == episode_kind::failures_cleaned;
    if ((!is_action && !is_stop) || told.id.empty() || told.id.size() > id_bytes_most ||
        printable(told.id) != told.id || told.id.starts_with(incarnation_)) {
        return;
    }
    told.network = bounded(told.network);
    told.detail = bounded(told.detail);
    told.others.resize(std::min(told.others.size(), others_most));
    told.last_began_ms = std::max(told.last_began_ms, told.began_ms);
    shift_times(told, -unix_less_steady_ms_.value_or(0));
    if (is_stop && !follows_fault(told)) {
        return;
    }
    const auto known = std::ranges::find(entries_, told.id, &control::episode::id);
    const auto others_in_force = std::ranges::count_if(entries_, [&](const entry& each) {
        return each.told_at && each.is_in_force() && each.id != told.id;
    });
    if (told.is_in_force() && std::cmp_greater_equal(others_in_force, told_most)) {
        return;
    }
    if (known == entries_.end()) {
        append({std::move(told), now});
        ++changes_;
        return;
    }
    changes_ += static_cast<const control::episode&>(*known) == told ? 0 : 1;
    *known = {std::move(told), now};
}

std::string episode_list::generation() const {
    return fmt::format("{}-{}", incarnation_, changes_);
}

control::episodes_reply episode_list::reply(const clock_reading& now) {
    follow_clock(now);
    control::episodes_reply all{
        true, generation(), now.unix_ms, {entries_.begin(), entries_.end()}};
    for (control::episode& each : all.episodes) {
        shift_times(each, unix_less_steady_ms_.value_or(0));
    }
    return all;
}

}  // namespace diskhb::paths
