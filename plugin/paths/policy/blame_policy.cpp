// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/blame_policy.hpp"

#include <algorithm>

namespace diskhb::ringd {

namespace {

using rules::node_role;

node_role role_of(bool gives_up, bool is_worse, bool is_proven) noexcept {
    if (gives_up) {
        return is_worse && is_proven ? node_role::cut_off : node_role::recovering;
    }
    return is_worse ? node_role::apart : node_role::sound;
}

// A node can be fenced for its role, so its own word is not enough.
std::map<std::uint32_t, node_role> roles_of_others(const path_view& own, const blame_input& input,
                                                   const side_ranking& ranking) {
    std::map<std::uint32_t, node_role> roles;
    for (const auto& [node_id, view] : input.views) {
        if (const path_entry* const entry = own.find(node_id)) {
            roles[node_id] = role_of(view->gives_up, ranking.above(ranking.of(node_id)) != nullptr,
                                     !entry->is_reached);
        }
    }
    return roles;
}

}  // namespace

void blame_policy::resume(const blame& former) noexcept {
    gives_up_ = former.gives_up;
    if (former.is_cut_off) {
        term_.take_sign(steps_);
    }
}

blame blame_policy::step(const path_rules& settings, const blame_input& input) {
    ++steps_;
    const path_view& view = *input.views.at(settings.node_id);
    const side_ranking ranking(settings, input.views, input.is_drill);
    const side_evidence& own = ranking.of(settings.node_id);
    const side_evidence* const better = ranking.above(own);
    const side_evidence* const worse = better == nullptr ? ranking.below(own) : nullptr;

    blame found{.is_apart = ranking.sides().size() > 1};
    unsigned lost_for = 0;
    if (better != nullptr) {
        found.node_id = settings.node_id;
        found.cause = ranking.shortfall_of(own, *better);
        lost_for = input.lost_for.at(better->heard.front());
    } else if (worse != nullptr) {
        found.node_id = worse->heard.front();
        found.cause = ranking.shortfall_of(*worse, own);
    }
    better_for_ = worse != nullptr ? std::min(better_for_ + 1, hold) : 0;
    found.is_better = better_for_ == hold;

    const bool is_due = has_waited(better != nullptr, lost_for, input.wait);
    if (is_due || (found.is_apart && worse == nullptr && !term_.is_over(steps_))) {
        term_.take_sign(steps_);
    } else if (found.is_better && (own.gives_up || !gives_up_)) {
        term_ = {};  // otherwise the services would have nowhere to go
    }
    found.is_cut_off = !term_.is_over(steps_);

    found.is_affected = settings.services == service_rule::move ||
                        ranking.has_clients_to_lose(own).value_or(input.is_affected);
    if (!found.is_affected) {
        affected_from_ = steps_ + 1 + input.wait / 2;
    }
    follow_relay(input.is_relayed && settings.services == service_rule::by_host, better != nullptr,
                 found.cause);
    found.reason = judge_services(settings, better, is_due);
    gives_up_ = gives_up(found.reason);
    found.gives_up = gives_up_;
    found.roles = roles_of_others(view, input, ranking);
    found.roles[settings.node_id] = role_of(gives_up_, better != nullptr, is_due);
    for (const auto& [node_id, each] : input.views) {
        if (node_id != settings.node_id && each->report && each->report->returns_in_s != 0) {
            found.returns_in_s[node_id] = each->report->returns_in_s;
        }
    }
    if (gives_up_ && !found.is_apart) {
        found.returns_in_s[settings.node_id] =
            static_cast<std::uint16_t>((term_.left(steps_) + 9) / 10);
    }
    return found;
}

service_reason blame_policy::judge_services(const path_rules& settings, const side_evidence* better,
                                            bool is_due) const noexcept {
    if (!settings.moves_services()) {
        return service_reason::no_standby;
    }
    // The standby lasts, since the evidence changes once the services have gone.
    if (gives_up_ && !term_.is_over(steps_)) {
        return service_reason::network_not_steady;
    }
    if (better == nullptr) {
        return service_reason::no_better_side;
    }
    if (!is_due) {
        return service_reason::still_waiting;
    }
    if (better->gives_up) {
        return service_reason::better_side_gives_up;
    }
    if (const bool is_affected = steps_ >= affected_from_; !is_affected) {
        return service_reason::clients_not_affected;
    }
    if (relay_.keeps_services()) {
        return service_reason::clients_are_relayed;
    }
    return service_reason::cut_off;
}

void blame_policy::follow_relay(bool is_relayed, bool is_worse, shortfall cause) noexcept {
    using enum relay_grace::clients;
    if (is_relayed) {
        relay_.step(relayed);
    } else if (is_worse) {
        // The questions from before a repair make a network look lossy.
        relay_.step(cause == shortfall::none || cause == shortfall::lossy ? on_own_nic : unserved);
    } else if (steps_ - worse_at_ > blink) {
        relay_ = {};
    }
}

bool blame_policy::has_waited(bool is_worse, unsigned lost_for, unsigned wait) noexcept {
    if (!is_worse) {
        return false;
    }
    if (worse_for_ == 0 || steps_ - worse_at_ > blink) {
        worse_for_ = 0;
        head_start_ = lost_for;
    }
    worse_at_ = steps_;
    ++worse_for_;
    return worse_for_ >= hold && head_start_ + worse_for_ >= wait;
}

}  // namespace diskhb::ringd
