// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/choice/leave_policy.hpp"

#include <algorithm>

namespace diskhb::ringd {

namespace {

using rules::manager_state;

// For sides of which neither is quorate by the votes of its nodes.
bool would_win_ballot(const network_side& side, const path_rules& settings,
                      const leave_input& input) {
    const network_side& own = input.map.own_side();
    const bool is_larger = side.size() > own.size();
    const bool is_tie = side.size() == own.size() && input.blamed.is_cut_off;
    const bool is_preferred = is_tie && std::ranges::binary_search(side, settings.tie_winner);
    const bool has_lost_device = input.has_lost_qnetd || !input.map.has_device_vote(own);
    switch (settings.arbiter) {
        case quorum_arbiter::disk:
            return is_larger ||
                   (is_tie && input.map.count(side, &path_view::takes_over) == side.size());
        case quorum_arbiter::qdevice:
            return is_larger || is_preferred || (is_tie && has_lost_device);
        case quorum_arbiter::qdevice_by_heuristics:
            return (is_larger || is_tie) && has_lost_device;
        case quorum_arbiter::none:
            break;
    }
    return is_preferred;
}

// Whether that side would have quorum, and ours none, if the ring did not join them.
bool would_go_on(const network_side& side, const path_rules& settings, const leave_input& input,
                 bool is_unfenced) {
    const network_side& own = input.map.own_side();
    if (side == own || input.blamed.is_better || !is_quorate(side, settings, input)) {
        return false;
    }
    // With two_node, both would go on, and race to fence. But a new Corosync waits for the other,
    // and without STONITH there is no race.
    if (settings.votes_of(own) >= input.votes.needed) {
        return (!input.votes.is_quorate || is_unfenced) &&
               input.map.count(side, &path_view::takes_over) != 0;
    }
    return settings.votes_of(side) >= input.votes.needed || would_win_ballot(side, settings, input);
}

// max_on_ring_s alone is about a node without any network. A side has several nodes.
bool is_joined(const path_rules& settings, const leave_input& input) {
    return input.has_network && (!settings.moves_services() ||
                                 settings.is_majority(settings.votes_of(input.map.own_side())) ||
                                 (input.map.sides().size() == 1 && input.hears_others));
}

// After a boot, only the others know yet whether a manager runs.
bool would_have_to_go(const path_rules& settings, const leave_input& input) {
    const bool has_manager = input.manager != manager_state::none ||
                             std::ranges::any_of(input.map.sides(), [&](const auto& side) {
                                 return input.map.count(side, &path_view::takes_over) != 0;
                             });
    return settings.on_ring_most || (input.blamed.gives_up && has_manager);
}

bool must_give_up_now(const path_rules& settings, const leave_input& input) {
    const auto own = input.blamed.roles.find(settings.node_id);
    return own != input.blamed.roles.end() && own->second == rules::node_role::cut_off;
}

}  // namespace

bool is_quorate(const network_side& side, const path_rules& settings, const leave_input& input) {
    unsigned votes = settings.votes_of(side);
    if (input.map.has_device_vote(side)) {
        votes += input.votes.of_device;
    } else if (settings.arbiter == quorum_arbiter::none && 2 * votes == settings.all_votes() &&
               std::ranges::binary_search(side, settings.tie_winner)) {
        ++votes;  // auto_tie_breaker
    }
    return input.votes.needed != 0 && votes >= input.votes.needed;
}

void leave_policy::resume(std::optional<time> alone_since, bool has_left, time now) noexcept {
    alone_since_ = alone_since;
    if (alone_since) {
        stay_ = has_left ? stay::left : stay::admitted;
    }
    had_corosync_at_ = others_would_win_at_ = now;
}

void leave_policy::step(const path_rules& settings, const leave_input& input, time now,
                        time passed) {
    const bool is_corosync_new = !input.has_corosync || now - had_corosync_at_ > passed;
    if (input.has_corosync) {
        had_corosync_at_ = now;
    } else if (now - had_corosync_at_ < first_answer) {
        return;
    }
    // A node that has left is not let in again just because its stops have ended.
    is_unfenced_ =
        input.manager == manager_state::pacemaker_unfenced || (is_unfenced_ && stay_ == stay::left);
    follow_others(settings, input, now);
    const bool is_busy = input.manager == manager_state::pacemaker_busy ||
                         input.manager == manager_state::pacemaker_unfenced ||
                         input.manager == manager_state::pacemaker_silent;
    busy_for_ = is_busy && must_give_up_now(settings, input) ? busy_for_ + passed : time{0};
    if (is_joined(settings, input) || input.is_drill || !settings.may_leave()) {
        alone_since_.reset();
        stay_ = stay::admitted;
        return;
    }
    follow_arrival(settings, input, is_corosync_new, passed);
    if (stay_ == stay::arriving) {
        alone_since_.reset();
        return;
    }
    alone_since_ = alone_since_.value_or(now);
    if (now - others_would_win_at_ >= settings.token) {
        stay_ = stay::admitted;
    } else if (others_would_win_at_ == now && is_overdue(settings, input, now) &&
               now - others_inquorate_at_ >= forming_tokens * settings.token) {
        // Not sooner: if this node left while another joins, it would stay quorate beside them.
        stay_ = stay::left;
    }
}

void leave_policy::follow_others(const path_rules& settings, const leave_input& input, time now) {
    bool is_any_quorate = false;
    for (const network_side& side : input.map.sides()) {
        is_any_quorate |=
            side != network_side{settings.node_id} && is_quorate(side, settings, input);
        if (would_go_on(side, settings, input, is_unfenced_)) {
            others_would_win_at_ = now;
        }
    }
    if (!is_any_quorate) {
        others_inquorate_at_ = now;
    }
}

// A cluster manager sends services to each node that joins, and may lose track of them if that
// node leaves seconds later. So a node without network begins as one that has left. The wait lets
// the others start, connect and weigh the evidence, before it is asked whether they need it.
void leave_policy::follow_arrival(const path_rules& settings, const leave_input& input,
                                  bool is_corosync_new, time passed) {
    if (input.has_corosync && input.votes.is_quorate) {
        if (stay_ == stay::arriving) {
            stay_ = stay::admitted;  // only diskhbd is new, or the others need this node's quorum
        }
    } else if (is_corosync_new || !input.hears_others) {
        stay_ = stay::arriving;
        waited_ = {};
    } else if (stay_ == stay::arriving) {
        waited_ += passed;
        const bool is_exempt =
            !settings.on_ring_most && !input.blamed.is_affected && waited_ >= first_evidence;
        if (is_exempt || waited_ >= forming_tokens * settings.token) {
            stay_ = would_have_to_go(settings, input) ? stay::left : stay::admitted;
        }
    }
}

bool leave_policy::is_overdue(const path_rules& settings, const leave_input& input,
                              time now) const {
    if (settings.on_ring_most) {
        return now - alone_since_.value_or(now) >= *settings.on_ring_most;
    }
    if (input.manager == manager_state::proxmox) {
        return must_give_up_now(settings, input);
    }
    // The better side fences first, if it can.
    return busy_for_ >= settings.stop_deadline + (is_unfenced_ ? time{0} : settings.token);
}

}  // namespace diskhb::ringd
