// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/outage_cleanup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace diskhb::pacemaker {
namespace {

bool overlaps(const failure& one, const carried_spell& spell) {
    return one.ended_s >= spell.from_s && one.began_s <= spell.until_s.value_or(one.began_s);
}

std::string identity_of(const failure& one) {
    return fmt::format("{} {} {}", name_of(one), one.began_s, one.call);
}

}  // namespace

std::string name_of(const failure& one) {
    return fmt::format("{}#{}_{}", one.resource, one.operation, one.interval_ms);
}

cleanup_effect effect_of(const std::string& resource, const std::string& node,
                         std::span<const planned_action> anyway,
                         std::span<const planned_action> cleaned) {
    const auto is_among = [](auto all, const planned_action& one,
                             std::string planned_action::* end) {
        return (one.*end).empty() || std::ranges::any_of(all, [&](const planned_action& each) {
                   return each.resource == one.resource && each.*end == one.*end;
               });
    };
    // A recovery ends first. A start that is under way would have to be taken back.
    const auto is_in_the_way = [&](const planned_action& each) {
        const bool is_recovery =
            each.resource == resource && (each.from == node || each.to == node);
        return !each.is_blocked && (is_recovery || !is_among(cleaned, each, &planned_action::to));
    };
    if (std::ranges::any_of(anyway, is_in_the_way)) {
        return cleanup_effect::unsettled;
    }
    const bool is_harmless = std::ranges::all_of(cleaned, [&](const planned_action& each) {
        return is_among(anyway, each, &planned_action::from);
    });
    return is_harmless ? cleanup_effect::harmless : cleanup_effect::disturbs;
}

void outage_cleanup::note(paths::outage_phase phase, std::int64_t now_s) {
    using enum paths::outage_phase;
    const bool has_network = phase == none || phase == elsewhere;
    if (std::exchange(has_network_, has_network) != has_network) {
        changed_at_s_ = now_s;
    }
    auto& spells = memory_.spells;
    const bool was_carried = !spells.empty() && !spells.back().until_s;
    if (phase == carried && !was_carried) {
        spells.push_back({now_s - noticed_within_s});
    } else if (phase != carried && was_carried) {
        spells.back().until_s = now_s + (has_network ? settling_s : 0);
    }
}

bool outage_cleanup::is_caused(const failure& one) const {
    return std::ranges::any_of(memory_.spells,
                               [&](const carried_spell& spell) { return overlaps(one, spell); });
}

void outage_cleanup::see(std::span<const failure> found, bool can_fence, std::size_t revision,
                         std::int64_t now_s) {
    if (std::exchange(revision_, revision) != revision) {
        changed_at_s_ = now_s;
    }
    owed_.clear();
    owners_bans_.clear();
    const auto former = std::exchange(memory_.older, {});
    for (const failure& each : found) {
        const auto known = std::ranges::find(former, name_of(each), &older_count::name);
        older_count older = known != former.end() ? *known : older_count{name_of(each)};
        // With STONITH, a failed stop is a matter for the fencer.
        const bool is_ours = is_caused(each) && !(can_fence && each.operation == "stop");
        if (!is_ours && each.ended_s < now_s - noticed_within_s) {
            older = {older.name, each.count, each.ended_s};
        }
        older.count = std::min(older.count, each.count);
        if (older.count != 0) {
            memory_.older.push_back(older);
        }
        if (!is_ours || std::ranges::contains(memory_.cleaned, identity_of(each))) {
            continue;
        }
        if (each.has_own_on_fail) {
            if (each.bans) {
                owners_bans_.insert(each.resource);
            }
        } else if (each.has_result || each.count > older.count) {
            cleanup_order& order = owed_[each.resource];
            order.resource = each.resource;
            order.revision = revision;
            order.failures.push_back(each);
            order.kept.push_back(older);
        }
    }
    forget(found, now_s);
}

void outage_cleanup::forget(std::span<const failure> found, std::int64_t now_s) {
    std::erase_if(memory_.spells, [&](const carried_spell& spell) {
        const auto is_in_it = [&](const failure& each) { return overlaps(each, spell); };
        // After the clock was set back, a spell would cover failures that are yet to come.
        return spell.from_s > now_s ||
               (spell.until_s.value_or(now_s) < now_s - longest_operation_s &&
                std::ranges::none_of(found, is_in_it));
    });
    std::erase_if(memory_.cleaned, [&](const std::string& each) {
        return !std::ranges::contains(found, each, identity_of);
    });
    std::erase_if(memory_.left, [&](const std::string& each) { return !owed_.contains(each); });
    std::erase_if(looks_, [&](const auto& each) {
        return !owed_.contains(each.first) && each.second.again_at_s <= now_s;
    });
}

// The one that has waited longest goes first. A node that is not ahead judges on a later CIB, so
// that the resource does not start on one node and then move to the other.
std::optional<cleanup_order> outage_cleanup::next(std::int64_t now_s) const {
    std::optional<cleanup_order> first;
    std::int64_t first_at_s = now_s + 1;
    for (const auto& [resource, order] : owed_) {
        const look last = looks_.contains(resource) ? looks_.at(resource) : look();
        const bool has_turn =
            now_s >= changed_at_s_ + (order.failures.front().nodes_ahead * turn_s);
        if (has_network_ && has_turn && last.revision != revision_ &&
            last.again_at_s < first_at_s) {
            first = order;
            first_at_s = last.again_at_s;
        }
    }
    return first;
}

bool outage_cleanup::decide(const cleanup_order& order, cleanup_effect effect, std::int64_t now_s) {
    using enum cleanup_effect;
    const bool is_outdated = order.revision != revision_ || !has_network_;
    if (effect == unsettled || (effect == harmless && is_outdated)) {
        looks_[order.resource] = {
            effect == unsettled ? std::optional(order.revision) : std::nullopt, now_s};
        return false;
    }
    looks_[order.resource] = {effect == disturbs ? std::optional(order.revision) : std::nullopt,
                              now_s + (effect == unknown ? retry_s : pause_s)};
    std::erase(memory_.left, order.resource);
    if (effect == disturbs ||
        (effect == unknown && std::ranges::any_of(order.failures, &failure::bans))) {
        memory_.left.push_back(order.resource);
    }
    for (const failure& each : order.failures) {
        std::erase(memory_.cleaned, identity_of(each));
        if (effect == harmless) {
            memory_.cleaned.push_back(identity_of(each));
        }
    }
    return effect == harmless;
}

std::set<std::string> outage_cleanup::bans() const {
    auto all = owners_bans_;
    all.insert(memory_.left.begin(), memory_.left.end());
    return all;
}

}  // namespace diskhb::pacemaker
