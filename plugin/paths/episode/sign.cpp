// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/sign.hpp"

#include <algorithm>

namespace diskhb::paths {
namespace {

constexpr episode_time cause_shows{3000};

}  // namespace

void sign_filter::add(sign seen) {
    auto known = std::ranges::find_if(
        tracks_, [&](const track& each) { return is_same_matter(each, seen); });
    if (known == tracks_.end()) {
        known = tracks_.insert(known, track{{seen}});
        known->since = std::min(seen.since, now_);
    }
    if (!known->is_in_force && known->seen_at != now_) {
        known->others.clear();
    }
    known->seen_at = now_;
    known->others.merge(seen.others);
    known->ends_at = seen.ends_at;
    known->limit = seen.limit;
    // The first reason that this node knows itself has caused it, unless that comes much later.
    const bool is_late =
        known->kind == episode_kind::ring_closed && now_ - known->since > cause_shows;
    if (!is_late &&
        (known->reason == episode_reason::unknown || known->reason == episode_reason::by_other)) {
        known->reason = seen.reason == episode_reason::unknown ? known->reason : seen.reason;
    }
    if (known->network.empty()) {
        known->network = seen.network;
    }
    follow_detail(*known, seen.detail);
    known->proven_since =
        seen.is_proven ? std::optional(known->proven_since.value_or(now_)) : std::nullopt;
    known->is_in_force |= seen.is_proven && now_ - known->proven_since.value_or(now_) >= seen.hold;
}

// Each change of an episode is written to a disk, and a figure changes all the time.
void sign_filter::follow_detail(track& known, const std::string& detail) const {
    if (known.next_detail != detail) {
        known.next_detail = detail;
        known.next_detail_since = now_;
    }
    const bool is_kept = known.kind == episode_kind::network_faulty && !known.detail.empty();
    if (!known.is_in_force || (!is_kept && now_ - known.next_detail_since >= steady)) {
        known.detail = detail;
    }
}

std::vector<sighting> sign_filter::end_step(
    const std::function<std::optional<episode_end>(const sighting&)>& end_of) {
    std::erase_if(tracks_,
                  [&](const track& each) { return !each.is_in_force && each.seen_at != now_; });
    std::vector<sighting> all;
    for (track& each : tracks_) {
        if (each.is_in_force) {
            each.end = now_ - each.seen_at >= linger ? end_of(each) : std::nullopt;
            all.push_back(each);
        }
    }
    std::erase_if(tracks_, [](const track& each) { return each.end.has_value(); });
    std::erase_if(ended_, [&](const sighting& each) {
        return now_ - each.seen_at > memory || std::ranges::any_of(all, [&](const sighting& newer) {
                   return is_same_matter(each, newer);
               });
    });
    std::ranges::copy_if(all, std::back_inserter(ended_),
                         [](const sighting& each) { return each.end.has_value(); });
    return all;
}

bool sign_filter::was_in_force(episode_time ago, const test& passes) const {
    return std::ranges::any_of(
               tracks_, [&](const track& each) { return each.is_in_force && passes(each); }) ||
           std::ranges::any_of(ended_, [&](const sighting& each) {
               return now_ - each.seen_at <= ago && passes(each);
           });
}

}  // namespace diskhb::paths
