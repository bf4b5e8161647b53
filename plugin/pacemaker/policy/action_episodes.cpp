// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/action_episodes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/printable.hpp"

namespace diskhb::pacemaker {
namespace {

using control::episode;
using control::episode_end;
using control::episode_kind;
using control::episode_reason;
using control::fencing_event;

// The history has whole seconds.
constexpr std::int64_t rest_of_second_ms = 999;
// A request can end while the history that shows it as pending is on its way.
constexpr std::int64_t reading_ms = 10'000;

std::uint32_t id_of(const pacemaker_facts& facts, const std::string& name) {
    const auto found =
        std::ranges::find_if(facts.names, [&](const auto& each) { return each.second == name; });
    return found == facts.names.end() ? 0 : found->first;
}

// 0 for an unfencing, and for a remote node.
std::uint32_t victim_of(const pacemaker_facts& facts, const fencing_event& event) {
    return event.action == "on" ? 0 : id_of(facts, event.target);
}

bool has_succeeded(const fencing_event& event) { return event.state == "completed"; }

std::int64_t completed_ms(const fencing_event& event) {
    return event.completed_at_s.value_or(0) * 1000;
}

std::string key_of(const fencing_event& result) {
    return printable(fmt::format("{} {} {} {} {}", result.target, result.origin, result.client,
                                 result.state, completed_ms(result)));
}

const std::string& executor_of(const fencing_event& event) {
    return has_succeeded(event) && !event.by.empty() ? event.by : event.origin;
}

// A node that asks for its own fencing is no other node.
std::vector<std::uint32_t> others_of(const pacemaker_facts& facts, const fencing_event& event) {
    const auto node_id = id_of(facts, executor_of(event));
    if (node_id == 0 || executor_of(event) == event.target) {
        return {};
    }
    return {node_id};
}

std::string as_detail(const std::string& text) {
    return printable(text.substr(0, action_episodes::detail_bytes_max));
}

// Without the process id. Pacemaker 2.1.5 loses the name of a stonith_admin that has a tag.
std::string client_text(const fencing_event& event) {
    const auto name = event.client.substr(0, event.client.find('.'));
    if (name == "pacemaker-controld") {
        return "Pacemaker";
    }
    return name == "(null)" ? "stonith_admin" : as_detail(name);
}

std::string request_text(const fencing_event& event) {
    return fmt::format("at the request of {} on {}", event.client, event.origin);
}

void note_client(episode& fencing, const fencing_event& event) {
    fencing.reason = episode_reason::not_ours;
    fencing.detail = client_text(event);
}

void finish(episode& ending, episode_end end, std::int64_t at_ms) {
    ending.ended_ms = std::max(at_ms, ending.last_began_ms);
    ending.end = end;
    ending.longest_ms = std::max(ending.longest_ms, *ending.ended_ms - ending.last_began_ms);
}

bool has_just_ended(const episode* former, std::int64_t now_ms) {
    return former != nullptr && former->ended_ms && *former->ended_ms <= now_ms &&
           now_ms - *former->ended_ms < action_episodes::continues_ms;
}

bool is_outdated(const episode& each, std::int64_t now_ms) {
    return each.ended_ms && *each.ended_ms < now_ms - action_episodes::kept_ms;
}

}  // namespace

action_episodes::action_episodes(action_memory former, std::int64_t now_ms)
    : memory_(std::move(former)) {
    if (memory_.since_ms <= 0 || memory_.since_ms > now_ms) {
        memory_.since_ms = now_ms;
    }
}

std::vector<action_news> action_episodes::step(const pacemaker_facts& facts, const history* fresh,
                                               std::int64_t now_ms) {
    turn now{facts, now_ms};
    if (fresh != nullptr) {
        take_results(now, *fresh);
    }
    follow_requests(now);
    forget(now_ms);
    return std::move(now.news);
}

bool action_episodes::is_at_rest(std::int64_t now_ms) const {
    return std::ranges::none_of(memory_.episodes, [&](const episode& each) {
        return each.is_in_force() || is_outdated(each, now_ms);
    });
}

void action_episodes::take_results(turn& now, const history& fresh) {
    history results;
    auto& requests = requests_.emplace();
    for (const fencing_event& each : fresh) {
        (each.completed_at_s ? results : requests).push_back(each);
    }
    // Of the requests that the fencer has merged, the first tells who has asked.
    std::ranges::stable_sort(requests, {},
                             [](const auto& each) { return each.state == "duplicate"; });
    std::ranges::stable_sort(results, {}, [](const auto& each) {
        return std::tuple(completed_ms(each), has_succeeded(each));
    });
    const auto known = std::exchange(memory_.results, {});
    const fencing_event* own = nullptr;
    for (const fencing_event& each : results) {
        memory_.results.push_back(key_of(each));
        const std::uint32_t node_id = victim_of(now.facts, each);
        if (node_id == 0 || std::ranges::contains(known, memory_.results.back())) {
            continue;
        }
        if (node_id != now.facts.own_id || !has_succeeded(each) ||
            completed_ms(each) > memory_.since_ms) {
            take_result(now, each, node_id);
        } else if (own == nullptr || completed_ms(*own) < completed_ms(each)) {
            own = &each;
        }
    }
    if (own != nullptr) {
        learn_own_fencing(now, *own);
    }
}

// When a node joins, the fencers exchange their histories, with the times of their own clocks. So
// only its time tells whether an entry is new.
void action_episodes::take_result(turn& now, const fencing_event& result, std::uint32_t node_id) {
    episode* fencing = latest(node_id);
    const bool is_awaited = fencing != nullptr && fencing->is_in_force();
    const std::int64_t earliest_ms = completed_ms(result);
    const std::int64_t at_ms = std::min(now.now_ms, earliest_ms + rest_of_second_ms);
    const std::int64_t new_from_ms = is_awaited ? fencing->last_began_ms - reading_ms
                                                : std::max(memory_.since_ms, now.now_ms - fresh_ms);
    // A fencer that starts marks the requests of its predecessor as failed.
    if (at_ms < new_from_ms || earliest_ms > now.now_ms ||
        result.reason.starts_with("Initiated by earlier fencer")) {
        return;
    }
    const episode_end end = has_succeeded(result) ? episode_end::over : episode_end::failed;
    if (!is_awaited) {
        // Merged requests have an entry each.
        if (fencing != nullptr && fencing->end == end &&
            fencing->ended_ms >= earliest_ms - rest_of_second_ms) {
            return;
        }
        fencing = &begin_fencing(now, result, node_id, at_ms);
        now.news.push_back(
            {action_event::fencing_requested,
             fmt::format("{} is to be fenced {}", result.target, request_text(result))});
    }
    if (end == episode_end::over) {
        fencing = &part_from_failures(*fencing);
    }
    fencing->others = others_of(now.facts, result);
    finish(*fencing, end, at_ms);
    if (end == episode_end::over) {
        now.news.push_back(
            {action_event::node_fenced, fmt::format("{} was fenced by {} {}", result.target,
                                                    executor_of(result), request_text(result))});
        return;
    }
    now.news.push_back(
        {action_event::fencing_failed,
         fmt::format("{} could not be fenced {}: {}; check its fence device", result.target,
                     request_text(result),
                     result.reason.empty() ? "Pacemaker gives no reason" : result.reason)});
    fencing->detail = as_detail(result.reason);
}

// The id is the same after each start of Pacemaker, so that nobody counts the fencing twice.
void action_episodes::learn_own_fencing(turn& now, const fencing_event& result) {
    const std::int64_t at_ms = completed_ms(result);
    const auto id = fmt::format("fencing-heard-{}", at_ms);
    if (at_ms < memory_.since_ms - boot_ms ||
        std::ranges::contains(memory_.episodes, id, &episode::id)) {
        return;
    }
    episode heard{.id = id,
                  .kind = episode_kind::fencing,
                  .node = now.facts.own_id,
                  .others = others_of(now.facts, result),
                  .began_ms = at_ms,
                  .ended_ms = at_ms + rest_of_second_ms,
                  .end = episode_end::over,
                  .last_began_ms = at_ms};
    note_client(heard, result);
    memory_.episodes.insert(memory_.episodes.begin(), heard);
    now.news.push_back(
        {action_event::was_fenced,
         fmt::format("this node was fenced {} s ago by {} {}", (now.now_ms - at_ms) / 1000,
                     executor_of(result), request_text(result))});
}

// The request of a node that has left stays pending in the history until that node returns.
void action_episodes::follow_requests(turn& now) {
    if (!requests_) {
        return;
    }
    std::erase_if(*requests_, [&](const fencing_event& each) {
        return !now.facts.members.contains(id_of(now.facts, each.origin));
    });
    std::set<std::uint32_t> victims;
    for (const fencing_event& each : *requests_) {
        const std::uint32_t node_id = victim_of(now.facts, each);
        victims.insert(node_id);
        const episode* const former = latest(node_id);
        if (node_id != 0 && (former == nullptr || !former->is_in_force())) {
            begin_fencing(now, each, node_id, now.now_ms);
            now.news.push_back(
                {action_event::fencing_requested,
                 fmt::format("{} is to be fenced {}", each.target, request_text(each))});
        }
    }
    for (episode& each : memory_.episodes) {
        if (each.is_in_force() && !victims.contains(each.node)) {
            finish(each, episode_end::unknown, now.now_ms);
        }
    }
}

episode& action_episodes::begin_fencing(const turn& now, const fencing_event& request,
                                        std::uint32_t node_id, std::int64_t at_ms) {
    episode* const former = latest(node_id);
    const bool is_retry = has_just_ended(former, now.now_ms) && former->end == episode_end::failed;
    if (is_retry) {
        before_retry_[node_id] = *former;
    }
    episode& fencing = begin(node_id, at_ms, is_retry ? former : nullptr);
    note_client(fencing, request);
    fencing.others = others_of(now.facts, request);
    return fencing;
}

// Attempts that fail are one episode, and the one that succeeds is another.
episode& action_episodes::part_from_failures(episode& fencing) {
    const auto failures = before_retry_.find(fencing.node);
    if (failures == before_retry_.end() || failures->second.id != fencing.id) {
        return fencing;
    }
    const episode attempt = std::exchange(fencing, failures->second);
    episode& success = begin(attempt.node, attempt.last_began_ms, nullptr);
    success.reason = attempt.reason;
    success.detail = attempt.detail;
    return success;
}

episode* action_episodes::latest(std::uint32_t node_id) {
    const auto found = std::find_if(memory_.episodes.rbegin(), memory_.episodes.rend(),
                                    [&](const episode& each) { return each.node == node_id; });
    return found == memory_.episodes.rend() ? nullptr : &*found;
}

episode& action_episodes::begin(std::uint32_t node_id, std::int64_t at_ms, episode* continued) {
    if (continued != nullptr) {
        ++continued->times;
        continued->last_began_ms = at_ms;
        continued->ended_ms.reset();
        continued->end.reset();
        return *continued;
    }
    auto id = fmt::format("fencing-{}-{}", node_id, at_ms);
    while (std::ranges::contains(memory_.episodes, id, &episode::id)) {
        id += '+';
    }
    return memory_.episodes.emplace_back(episode{.id = id,
                                                 .kind = episode_kind::fencing,
                                                 .node = node_id,
                                                 .began_ms = at_ms,
                                                 .last_began_ms = at_ms});
}

// The oldest come first.
void action_episodes::forget(std::int64_t now_ms) {
    auto& all = memory_.episodes;
    std::erase_if(all, [&](const episode& each) { return is_outdated(each, now_ms); });
    const auto has_ended = [](const episode& each) { return !each.is_in_force(); };
    while (std::ranges::count_if(all, has_ended) > std::ptrdiff_t{ended_max}) {
        all.erase(std::ranges::find_if(all, has_ended));
    }
}

}  // namespace diskhb::pacemaker
