// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/history/topics.hpp"

#include <algorithm>
#include <map>

#include "plugin/history/grouping.hpp"

namespace diskhb::history {
namespace {

constexpr std::size_t topics_max = 1000;
constexpr std::int64_t together_ms = 5000;
constexpr std::int64_t found_within_ms = 15'000;  // diskhbd sees a symptom before its cause

void take_end(topic& to, const fact& from) {
    if (!to.is_in_force() && (from.is_in_force() || from.until_ms > to.until_ms)) {
        to.until_ms = from.until_ms;
        to.ended_ms = from.ended_ms;
        to.end = from.end;
    }
    to.at_most_ms = std::max(to.at_most_ms, from.at_most_ms);
    add_nodes(to.others, from.others);
    add_nodes(to.tellers, from.tellers);
}

// Without an end that was seen, nobody knows whether it went on or began again. But a node has been
// a member before it is lost, and has had quorum.
bool can_repeat(const topic& earlier) {
    if (earlier.kind == kind::node_lost || earlier.kind == kind::quorum_lost ||
        earlier.kind == kind::fencing) {
        return true;
    }
    return role_of(earlier.kind) == role::fault ? earlier.has_ended(control::episode_end::over)
                                                : !earlier.has_ended(control::episode_end::unknown);
}

// Whether it was out of sight only while one of its nodes was fenced, and back before that node had
// rejoined.
bool outlasts_fencing(const topic& earlier, const fact& next, std::span<const fact> facts) {
    const auto is_across_gap = [&](const fact& fencing) {
        const auto spans_gap = [&](const fact& lost) {
            return lost.kind == kind::node_lost && lost.node == fencing.node &&
                   lost.began_ms <= earlier.until_ms + together_ms &&
                   lost.until_ms >= next.began_ms;
        };
        return fencing.is_fenced() && has(earlier.involved(), fencing.node) &&
               std::abs(fencing.until_ms - earlier.until_ms) <= together_ms &&
               std::ranges::any_of(facts, spans_gap);
    };
    return earlier.has_ended(control::episode_end::unknown) &&
           std::ranges::any_of(facts, is_across_gap);
}

std::vector<topic> fold_times(std::span<const fact> facts) {
    std::vector<topic> all;
    using outcome = std::tuple<std::optional<control::episode_end>, std::string, node_list>;
    std::map<std::tuple<kind, reason, std::uint32_t, std::string, outcome>, std::size_t> places;
    for (const auto& each : facts) {
        const bool is_relay = each.kind == kind::relay;
        const outcome result{each.kind == kind::fencing ? each.end : std::nullopt,
                             is_relay || names_resources(each.kind) ? each.detail : "",
                             is_relay ? each.others : node_list()};
        const auto [place, is_new] = places.try_emplace(
            {each.kind, each.reason, each.node, each.network, result}, all.size());
        const bool repeats = !is_new && can_repeat(all[place->second]);
        if (is_new || !(repeats || outlasts_fencing(all[place->second], each, facts))) {
            place->second = all.size();
            all.push_back({each, {each.node}});
            continue;
        }
        auto& known = all[place->second];
        known.times = std::min(known.times + each.times - (repeats ? 0 : 1), 1U << 30U);
        known.last_began_ms = known.times == 1 ? known.began_ms : each.last_began_ms;
        take_end(known, each);
    }
    all.resize(std::min(all.size(), topics_max));
    return all;
}

bool explains(const topic& cause, const topic& symptom) {
    if (!cause.meets(symptom) || cause.began_ms > symptom.began_ms + found_within_ms) {
        return false;
    }
    if (symptom.kind == kind::daemon_silent) {
        return cause.node == symptom.node && (cause.kind == kind::volume_lost || cause.is_fenced());
    }
    const bool is_of_network =
        symptom.kind == kind::network_split || symptom.kind == kind::network_faulty;
    const bool is_worse = cause.kind == kind::nic_failed ||
                          (cause.kind == kind::network_split && symptom.kind != cause.kind &&
                           cause.began_ms <= symptom.began_ms);
    // A port that has its carrier again may still be blocked.
    const bool outlasts = symptom.kind == kind::network_split &&
                          cause.has_ended(control::episode_end::over) &&
                          symptom.until_ms > cause.until_ms + together_ms;
    return is_of_network && is_worse && !outlasts &&
           (cause.node == symptom.node || has(symptom.others, cause.node));
}

// To a node that is cut off, it is the others that drop out.
bool is_mirror_image(const topic& lost, const std::vector<topic>& all) {
    const auto is_blamed = [&](std::uint32_t node_id) {
        return std::ranges::any_of(all, [&](const topic& each) {
            return each.node == node_id && each.meets(lost, found_within_ms) &&
                   (each.kind == kind::nic_failed || each.kind == kind::ring_closed ||
                    each.is_fenced());
        });
    };
    const auto is_lost_too = [&](std::uint32_t teller) {
        return std::ranges::any_of(all, [&](const topic& each) {
            return each.kind == kind::node_lost && each.node == teller && each.meets(lost);
        });
    };
    const auto is_fenced = [&](std::uint32_t node_id) {
        return std::ranges::any_of(all, [&](const topic& each) {
            return each.node == node_id && each.is_fenced() && each.meets(lost, together_ms);
        });
    };
    if (lost.kind != kind::node_lost) {
        return false;
    }
    // The winner of a race to fence has not dropped out, even if the fault was its own.
    node_list rest = lost.others;
    add_nodes(rest, lost.tellers);
    std::erase(rest, lost.node);
    if (!is_fenced(lost.node) && !rest.empty() && std::ranges::all_of(rest, is_fenced)) {
        return true;
    }
    return !is_blamed(lost.node) && std::ranges::all_of(lost.tellers, [&](auto teller) {
        return is_lost_too(teller) && is_blamed(teller);
    });
}

// The others cannot tell such a node from a dead one.
bool has_lost_both(const topic& lost, std::span<const topic> all) {
    return std::ranges::all_of(std::array{kind::nic_failed, kind::volume_lost}, [&](kind what) {
        return std::ranges::any_of(all, [&](const topic& each) {
            return each.kind == what && has(each.nodes, lost.node) && each.meets(lost);
        });
    });
}

bool goes_with(const topic& known, const topic& next) {
    using enum control::episode_kind;
    constexpr std::array shared = {nic_failed, volume_lost, daemon_silent,
                                   node_lost,  quorum_lost, ring_closed};
    // The two halves of a split are not lost together.
    const bool is_other_half = next.kind == node_lost && has(known.tellers, next.node);
    return known.kind == next.kind && std::ranges::contains(shared, next.kind) &&
           known.reason == next.reason && known.network == next.network && !is_other_half &&
           next.began_ms <= known.began_ms + together_ms && known.times == next.times &&
           std::max(known.last_began_ms, next.last_began_ms) <=
               std::min(known.until_ms, next.until_ms);
}

std::vector<topic> fold_nodes(const std::vector<topic>& single) {
    std::vector<topic> all;
    for (const auto& each : single) {
        const auto known =
            std::ranges::find_if(all, [&](const topic& other) { return goes_with(other, each); });
        if (known == all.end()) {
            all.push_back(each);
            continue;
        }
        const auto last_node = known->nodes.size() == 1 ? known->node : known->last_node;
        const auto later_ms = each.until_ms - known->until_ms;
        known->last_node = std::abs(later_ms) < together_ms / 2 ? 0
                           : later_ms > 0                       ? each.node
                                                                : last_node;
        known->last_began_ms = std::max(known->last_began_ms, each.last_began_ms);
        add_nodes(known->nodes, each.nodes);
        take_end(*known, each);
    }
    return all;
}

}  // namespace

std::vector<topic> topics_of(std::span<const fact> facts) {
    const auto all = fold_times(facts);
    std::vector<topic> told;
    std::ranges::copy_if(all, std::back_inserter(told), [&](const topic& each) {
        return !is_mirror_image(each, all) &&
               std::ranges::none_of(all, [&](const topic& cause) { return explains(cause, each); });
    });
    return fold_nodes(told);
}

bool is_effect(const topic& lost, std::span<const topic> all) {
    return std::ranges::any_of(all, [&](const topic& each) {
        if (each.kind == kind::fencing) {
            return each.may_fence() && each.node == lost.node && each.began_ms < lost.began_ms;
        }
        return !lost.is_death() && each.kind != kind::node_lost &&
               role_of(each.kind) == role::fault && each.began_ms <= lost.began_ms;
    });
}

std::vector<topic> first_faults(std::span<const topic> all) {
    std::vector<topic> first;
    for (const auto& each : all) {
        if (role_of(each.kind) == role::fault &&
            (first.empty() || each.began_ms <= first.front().began_ms + together_ms) &&
            (each.kind != kind::node_lost || !(is_effect(each, all) || has_lost_both(each, all)))) {
            first.push_back(each);
        }
    }
    return first;
}

}  // namespace diskhb::history
