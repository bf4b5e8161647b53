// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/grouping.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace diskhb::history {
namespace {

constexpr std::int64_t effect_ms = 15'000;  // by which an effect may miss its cause
constexpr std::int64_t boot_ms = 900'000;
// Corosync misses a fenced node only after `token` + `consensus`.
constexpr std::int64_t missed_within_ms = 120'000;

void extend(outage& to, const fact& by) {
    // A fenced node is away for some time, so a fencing is no end.
    const bool is_known = !by.has_ended(control::episode_end::unknown) && !by.is_fenced();
    if (to.facts.empty() || by.until_ms > to.until_ms) {
        to.until_ms = by.until_ms;
        to.is_end_known = is_known;
    }
    to.began_ms = to.facts.empty() ? by.began_ms : to.began_ms;
    to.is_in_force = to.is_in_force || by.is_in_force();
    to.facts.push_back(by);
}

// Follows the faults and actions of the latest outage, and says whether the next is part of it.
class outage_scope {
  public:
    bool includes(const fact& next) const {
        if (next.kind == kind::node_lost) {
            return includes_loss(next);
        }
        // The record of a node that is reset breaks off, and goes on after its boot.
        const bool goes_on =
            has(broken_off_, next.node) &&
            next.began_ms <= until_ms_ + (has_reset_ ? boot_ms : control::relapse_ms);
        if (role_of(next.kind) == role::fault) {
            return next.began_ms <= until_ms_ ||
                   ((goes_on || is_relapse(next)) && faults_.contains({next.kind, next.node}));
        }
        // What Pacemaker fences after the end has a cause of its own.
        const bool is_foreign = next.kind == kind::fencing && next.reason != reason::deadline;
        return goes_on || next.began_ms <= until_ms_ + (is_foreign ? 0 : effect_ms);
    }

    void add(const fact& next) {
        if (next.until_ms >= until_ms_ && next.has_ended(control::episode_end::unknown)) {
            add_nodes(broken_off_, next.involved());
        } else if (next.until_ms > until_ms_ && next.kind != kind::fencing &&
                   next.kind != kind::failures_cleaned) {
            broken_off_.clear();
        }
        until_ms_ = std::max(until_ms_, next.until_ms);
        has_reset_ |= next.kind == kind::node_lost || next.kind == kind::fencing;
        if (next.kind == kind::node_lost) {
            lost_until_ms_[next.node] = next.until_ms;
            missed_by_ms_.erase(next.node);
        } else if (next.may_fence() && lost_until_ms_[next.node] < next.began_ms) {
            missed_by_ms_[next.node] = next.until_ms + missed_within_ms;
        }
        if (role_of(next.kind) == role::fault) {
            faults_.insert({next.kind, next.node});
            // A network counts as faulty for minutes after its last loss.
            if (next.kind != kind::network_faulty) {
                broken_until_ms_ = std::max(broken_until_ms_, next.until_ms);
            }
        }
    }

  private:
    // After a fault of several nodes, the next one is another outage.
    bool is_relapse(const fact& next) const {
        const auto is_of_other = [&](const auto& each) {
            return each.first == next.kind && each.second != next.node;
        };
        return next.began_ms <= until_ms_ + control::relapse_ms &&
               std::ranges::none_of(faults_, is_of_other);
    }

    // A death is an outage of its own, also while the last one is only being wound up.
    bool includes_loss(const fact& lost) const {
        const auto missed = missed_by_ms_.find(lost.node);
        if (missed != missed_by_ms_.end() && lost.began_ms <= missed->second) {
            return true;
        }
        return lost.began_ms <= (lost.is_death() ? broken_until_ms_ : until_ms_ + effect_ms);
    }

    std::int64_t until_ms_ = 0;
    std::int64_t broken_until_ms_ = 0;
    bool has_reset_ = false;
    node_list broken_off_;  // the last that is known of them has no end
    std::set<std::pair<kind, std::uint32_t>> faults_;
    std::map<std::uint32_t, std::int64_t> lost_until_ms_;
    std::map<std::uint32_t, std::int64_t> missed_by_ms_;  // fenced, and still a member
};

// The latest outage that something at this time can be an effect of; null if there is none.
outage* outage_at(std::vector<outage>& all, std::int64_t time_ms, std::int64_t until_ms) {
    const auto later = std::ranges::upper_bound(all, time_ms, {}, &outage::began_ms);
    outage* const before = later == all.begin() ? nullptr : &*std::prev(later);
    if (before != nullptr && time_ms <= before->until_ms) {
        return before;
    }
    if (later != all.end() && later->began_ms <= std::max(until_ms, time_ms + effect_ms)) {
        return &*later;
    }
    return before != nullptr && time_ms <= before->until_ms + effect_ms ? before : nullptr;
}

// Takes the last time out of an episode that has been continued.
fact take_last_time(fact& all) {
    fact last = all;
    last.times = 1;
    last.began_ms = last.last_began_ms;
    last.at_most_ms = last.until_ms - last.began_ms;
    last.longest_ms = last.is_in_force() ? 0 : last.at_most_ms;
    // If the last time was the longest, nothing is known about the length of the others.
    const bool is_known = last.is_in_force() || all.longest_ms > last.at_most_ms;
    all.at_most_ms = all.longest_ms = is_known ? all.longest_ms : 0;
    all.ended_ms = all.until_ms = std::min(all.began_ms + all.longest_ms, last.began_ms);
    all.end = is_known ? control::episode_end::over : control::episode_end::unknown;
    all.last_began_ms = all.began_ms;
    --all.times;
    return last;
}

// An effect never joins two outages, although diskhbd may have continued it. Returns false if it
// belongs to none.
bool attach(std::vector<outage>& all, fact& effect) {
    outage* const first = outage_at(all, effect.began_ms, effect.began_ms + effect.at_most_ms);
    outage* const last = outage_at(all, effect.last_began_ms, effect.until_ms);
    if (effect.times > 1 && last != nullptr && last != first) {
        last->facts.push_back(take_last_time(effect));
    }
    if (first == nullptr) {
        return false;
    }
    first->facts.push_back(effect);
    // What the next outage adds to it would change this one.
    if (first != &all.back() && effect.until_ms > std::next(first)->began_ms) {
        fact& part = first->facts.back();
        part.ended_ms = part.until_ms = std::max(std::next(first)->began_ms, part.last_began_ms);
        part.end = control::episode_end::superseded;
        part.at_most_ms = part.longest_ms =
            std::min(part.at_most_ms, part.until_ms - part.began_ms);
    }
    return true;
}

// Corosync needs some seconds to return to a network that works again.
void end_with_effects(outage& whole) {
    const auto repaired_ms = whole.until_ms;
    for (const auto& effect : whole.facts) {
        if (!effect.is_in_force() && effect.until_ms <= repaired_ms + effect_ms) {
            whole.until_ms = std::max(whole.until_ms, effect.until_ms);
        }
    }
}

}  // namespace

role role_of(kind what) {
    switch (what) {
        case kind::nic_failed:
        case kind::network_split:
        case kind::network_faulty:
        case kind::volume_lost:
        case kind::daemon_silent:
        case kind::node_lost:
            return role::fault;
        case kind::on_ring:
        case kind::duplicates:
        case kind::peers_on_ring:
            return role::carrier;
        case kind::relay:
        case kind::ring_closed:
        case kind::ring_stands_back:
        case kind::standby:
        case kind::fencing:
        case kind::failures_cleaned:
            return role::action;
        case kind::links_down:
        case kind::quorum_lost:
        case kind::node_left:
        case kind::resources_stopped:
        case kind::unknown:
            break;
    }
    return role::consequence;
}

std::vector<outage> outages_of(std::vector<fact> facts) {
    std::vector<outage> all;
    outage_scope scope;
    for (const auto& each : facts) {
        if (role_of(each.kind) == role::fault || role_of(each.kind) == role::action) {
            if (all.empty() || !scope.includes(each)) {
                all.emplace_back();
                scope = {};
            }
            scope.add(each);
            extend(all.back(), each);
        }
    }
    // That the ring carried the cluster is an outage even if no node has found the fault.
    std::vector<outage> unexplained;
    for (auto& each : facts) {
        if (role_of(each.kind) == role::carrier && !attach(all, each)) {
            if (unexplained.empty() || each.began_ms > unexplained.back().until_ms) {
                unexplained.emplace_back();
            }
            extend(unexplained.back(), each);
        }
    }
    std::ranges::move(unexplained, std::back_inserter(all));
    std::ranges::stable_sort(all, {}, &outage::began_ms);
    std::vector<const fact*> leaves;
    for (auto& each : facts) {
        if (role_of(each.kind) == role::consequence) {
            attach(all, each);
        }
        if (each.kind == kind::node_lost || each.kind == kind::node_left) {
            leaves.push_back(&each);
        }
    }
    for (auto& each : all) {
        std::ranges::stable_sort(each.facts, {}, &fact::began_ms);
        each.began_ms = each.facts.front().began_ms;
        end_with_effects(each);
        each.has_leaver = std::ranges::any_of(leaves, [&](const fact* leave) {
            return leave->began_ms <= each.until_ms && each.began_ms <= leave->until_ms;
        });
    }
    return all;
}

}  // namespace diskhb::history
