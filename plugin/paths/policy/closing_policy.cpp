// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/closing_policy.hpp"

#include <algorithm>

namespace diskhb::ringd {

namespace {

using rules::manager_state;
using rules::ring_gate;

bool is_proxmox(manager_state manager) noexcept {
    return manager == manager_state::proxmox || manager == manager_state::proxmox_idle;
}

// max_on_ring_s alone is about a node without any network. A side has several nodes.
bool is_joined(const path_rules& settings, const closing_input& input) {
    const cluster_map& map = input.quorum.map;
    return input.has_network &&
           (!settings.moves_services() || settings.is_majority(settings.votes_of(map.own_side())) ||
            (map.sides().size() == 1 && input.hears_others));
}

// After a boot, only the others know yet whether a manager runs.
bool would_have_to_go(const path_rules& settings, const closing_input& input) {
    const cluster_map& map = input.quorum.map;
    const bool is_managed =
        has_manager(input.manager) || std::ranges::any_of(map.sides(), [&](const auto& side) {
            return map.count(side, &path_view::takes_over) != 0;
        });
    return settings.on_ring_most || (input.quorum.blamed.gives_up && is_managed);
}

bool must_give_up_now(const path_rules& settings, const blame& blamed) {
    const auto own = blamed.roles.find(settings.node_id);
    return own != blamed.roles.end() && own->second == rules::node_role::cut_off;
}

closing_policy::time undo_time(const path_rules& settings) noexcept {
    return settings.token * 3 / 4;
}

// A port may take token + consensus, but each second of that delays a failover if it never returns.
// So the end of a long wait passes in the time in which the port would still undo the close.
closing_policy::time patience_for_port(const path_rules& settings) noexcept {
    constexpr std::chrono::seconds without_pause{8};
    const closing_policy::time all = settings.token + settings.consensus;
    return std::min(all, std::max<closing_policy::time>(without_pause, all - undo_time(settings)));
}

closing_reason reason_of(split_verdict verdict) noexcept {
    switch (verdict) {
        case split_verdict::unserved:
            return closing_reason::unserved;
        case split_verdict::no_evidence:
            return closing_reason::no_evidence;
        case split_verdict::uncarried_subnet:
            return closing_reason::uncarried_subnet;
        case split_verdict::whole:
        case split_verdict::all_are_served:
        case split_verdict::none_could_serve:
            break;
    }
    return closing_reason::none;
}

bool admits_newcomer(split_verdict verdict) noexcept {
    return verdict == split_verdict::all_are_served || verdict == split_verdict::none_could_serve;
}

// Why a node need not wait at all; unset if it may have to.
std::optional<arrival_reason> why_admitted(const path_rules& settings, const closing_input& input,
                                           bool needs_evidence) {
    if (!settings.may_leave()) {
        return arrival_reason::never_closes;
    }
    if (needs_evidence ? !input.reached.empty() : is_joined(settings, input)) {
        return arrival_reason::has_network;
    }
    // With quorum, only diskhbd is new, or the others need this node.
    if (input.has_corosync && input.quorum.votes.is_quorate) {
        return arrival_reason::quorate;
    }
    return input.is_drill ? std::optional(arrival_reason::drill) : std::nullopt;
}

// Why no limit runs; unset if one does.
std::optional<limit_reason> why_unlimited(const path_rules& settings, const closing_input& input,
                                          bool is_arriving) {
    if (!settings.may_leave()) {
        return limit_reason::no_limit;
    }
    if (is_joined(settings, input)) {
        return limit_reason::has_network;
    }
    if (is_arriving) {
        return limit_reason::arriving;
    }
    return input.is_drill ? std::optional(limit_reason::drill) : std::nullopt;
}

evidence_reason why_no_harm(split_verdict verdict) noexcept {
    if (verdict == split_verdict::whole) {
        return evidence_reason::no_split;
    }
    return is_harmless(verdict) ? evidence_reason::split_is_harmless : evidence_reason::not_needed;
}

}  // namespace

bool has_manager(manager_state manager) noexcept {
    return manager != manager_state::none && manager != manager_state::proxmox_idle;
}

bool needs_evidence(const path_rules& settings, manager_state manager,
                    const blame& blamed) noexcept {
    if (settings.services == service_rule::close) {
        return manager != manager_state::proxmox_idle;
    }
    if (!settings.moves_services()) {
        return false;
    }
    if (manager == manager_state::pacemaker_silent) {
        return blamed.node_id != settings.node_id;  // or else a better node gives the orders
    }
    return manager == manager_state::pacemaker_alone ||
           (manager == manager_state::proxmox && !settings.on_ring_most);
}

bool needs_all_subnets(const path_rules& settings, manager_state manager) noexcept {
    return settings.services != service_rule::stay && !is_proxmox(manager) &&
           (settings.services == service_rule::close || has_manager(manager));
}

void closing_policy::resume(const memory& former, time now) {
    alone_since_ = former.alone_since;
    is_arriving_ = !former.alone_since;
    close(former.closed, former.cause, former.is_lasting);
    // The grace spares a member a pause. A node that has just booted needs its evidence first.
    unproven_for_ = former.had_network ? time{0} : grace;
    had_corosync_at_ = others_would_win_at_ = now;
}

closing_policy::memory closing_policy::remembered(bool had_network) const {
    memory kept{alone_since_, had_network, closed_.empty() ? closing_cause() : cause_};
    for (const auto& [node_id, sound_for] : closed_) {
        kept.closed.insert(node_id);
    }
    kept.is_lasting = is_lasting_;
    return kept;
}

ring_gate closing_policy::gate() const noexcept {
    if (!closed_.empty()) {
        return ring_gate::closed;
    }
    if (is_arriving_) {
        return ring_gate::arriving;
    }
    return suspended_.empty() ? ring_gate::open : ring_gate::suspended;
}

ring_gate closing_policy::gate_to(std::uint32_t node_id) const noexcept {
    if (closed_.contains(node_id)) {
        return ring_gate::closed;
    }
    if (is_arriving_) {
        return ring_gate::arriving;
    }
    return suspended_.contains(node_id) ? ring_gate::suspended : ring_gate::open;
}

std::optional<closing_policy::time> closing_policy::opens_in(std::uint32_t node_id) const {
    const auto found = closed_.find(node_id);
    if (found == closed_.end() || found->second == time{0} || !is_lasting_) {
        return std::nullopt;
    }
    return sound_after - found->second;
}

gate_reasons closing_policy::step(const path_rules& settings, const closing_input& input, time now,
                                  time passed) {
    const bool is_corosync_new = !input.has_corosync || now - had_corosync_at_ > passed;
    if (input.has_corosync) {
        had_corosync_at_ = now;
    } else if (now - had_corosync_at_ < first_answer) {
        return {};
    }
    const moment at{settings, input, now, passed,
                    needs_evidence(settings, input.manager, input.quorum.blamed)};
    follow_others(at);
    gate_reasons reasons;
    reasons.repair = follow_repairs(at);
    reasons.arrival = follow_arrival(at, is_corosync_new);
    reasons.evidence = follow_evidence(at);
    reasons.limit = follow_limits(at);
    return reasons;
}

void closing_policy::follow_others(const moment& at) {
    const manager_state manager = at.input.manager;
    // A node that has left is not let in again just because its stops have ended.
    is_unfenced_ =
        manager == manager_state::pacemaker_unfenced || (is_unfenced_ && !closed_.empty());
    const bool is_busy = manager == manager_state::pacemaker_busy ||
                         manager == manager_state::pacemaker_unfenced ||
                         manager == manager_state::pacemaker_silent;
    const bool is_late = is_busy && must_give_up_now(at.settings, at.input.quorum.blamed);
    busy_for_ = is_late ? busy_for_ + at.passed : time{0};

    bool is_any_quorate = false;
    for (const network_side& side : at.input.quorum.map.sides()) {
        is_any_quorate |= side != network_side{at.settings.node_id} &&
                          is_quorate(side, at.settings, at.input.quorum);
        if (would_go_on(side, at.settings, at.input.quorum, is_unfenced_)) {
            others_would_win_at_ = at.now;
        }
    }
    if (!is_any_quorate) {
        others_inquorate_at_ = at.now;
    }
}

repair_reason closing_policy::follow_repairs(const moment& at) {
    if (is_lasting_) {
        for (auto& [node_id, sound_for] : closed_) {
            sound_for = at.input.reached.contains(node_id) ? sound_for + at.passed : time{0};
        }
        std::erase_if(closed_, [&](const auto& each) {
            return each.second >= sound_after || !at.settings.votes.contains(each.first);
        });
    }
    const repair_reason reason = judge_repair(at);
    if (!stays_closed(reason)) {
        open();
    }
    return reason;
}

repair_reason closing_policy::judge_repair(const moment& at) const {
    if (closed_.empty()) {
        return is_lasting_ ? repair_reason::network_is_sound : repair_reason::not_closed;
    }
    if (at.input.is_drill) {
        return repair_reason::drill;
    }
    if (at.settings.services == service_rule::stay && !at.settings.on_ring_most) {
        return repair_reason::services_stay;
    }
    if (is_lasting_) {
        return at.input.manager == manager_state::proxmox_idle ? repair_reason::no_guests
                                                               : repair_reason::network_not_sound;
    }
    if (!at.settings.may_leave()) {
        return repair_reason::services_stay;
    }
    if (is_joined(at.settings, at.input)) {
        return repair_reason::network_is_back;
    }
    if (at.now - others_would_win_at_ >= at.settings.token) {
        return repair_reason::others_need_node;
    }
    return repair_reason::others_go_on;
}

// A cluster manager sends services to each node that joins, and may lose track of them if that
// node leaves seconds later. So a node without network begins with a closed ring.
arrival_reason closing_policy::follow_arrival(const moment& at, bool is_corosync_new) {
    const closing_input& input = at.input;
    has_arrived_ = !is_corosync_new && (has_arrived_ || !is_arriving_);
    if (const auto reason = why_admitted(at.settings, input, at.needs_evidence)) {
        is_arriving_ = false;
        return *reason;
    }
    if (is_corosync_new || !input.hears_others) {
        is_arriving_ = true;
        waited_ = {};
        unproven_for_ = std::max<time>(unproven_for_, grace);
        if (!is_lasting_) {
            open();
        }
        return is_corosync_new ? arrival_reason::corosync_is_new : arrival_reason::hears_nobody;
    }
    if (!is_arriving_) {
        return arrival_reason::has_arrived;
    }
    waited_ += at.passed;
    const arrival_reason reason = judge_wait(at);
    is_arriving_ = is_waiting(reason);
    if (!is_arriving_ || at.needs_evidence || waited_ < forming_tokens * at.settings.token) {
        return reason;
    }
    is_arriving_ = false;
    if (would_have_to_go(at.settings, input) && at.now - others_would_win_at_ < at.settings.token) {
        leave(at, at.settings.on_ring_most ? closing_reason::time_limit : closing_reason::deadline);
        return arrival_reason::must_stay_out;
    }
    return arrival_reason::has_waited;
}

// The wait lets the others start, connect, and weigh their evidence.
arrival_reason closing_policy::judge_wait(const moment& at) const {
    if (waited_ < first_evidence) {
        return arrival_reason::awaits_views;
    }
    if (at.needs_evidence) {
        return admits_newcomer(at.input.evidence.verdict) ? arrival_reason::split_is_harmless
                                                          : arrival_reason::awaits_evidence;
    }
    // After a stall of the volume nobody starts, and a watchdog may be running out.
    const bool is_awaited = has_arrived_ && at.now - others_would_win_at_ >= at.settings.token;
    if (is_awaited) {
        return arrival_reason::awaited;
    }
    if (!at.settings.on_ring_most && !at.input.quorum.blamed.is_affected) {
        return arrival_reason::clients_not_affected;
    }
    return arrival_reason::awaits_membership;
}

evidence_reason closing_policy::follow_evidence(const moment& at) {
    const closing_input& input = at.input;
    const split_evidence& evidence = input.evidence;
    // A stall of this process must not use up the time in which evidence can undo a close.
    const time passed = std::min<time>(at.passed, grace / 2);
    const bool waits = ports_.step(evidence, patience_for_port(at.settings), passed);
    const bool may_harm = evidence.verdict == split_verdict::uncarried_subnet ||
                          (at.needs_evidence && !is_harmless(evidence.verdict));
    const bool follows = at.needs_evidence || needs_all_subnets(at.settings, input.manager);
    const closing_cause cause{reason_of(evidence.verdict), evidence.node_id};
    suspended_.clear();
    if (input.is_drill) {
        return evidence_reason::drill;
    }
    const auto is_open = [&](std::uint32_t node_id) { return !closed_.contains(node_id); };
    if (const auto other = std::ranges::find_if(input.closed_by, is_open);
        follows && other != input.closed_by.end()) {
        close(input.apart, may_harm ? cause : closing_cause{closing_reason::by_other, *other},
              true);
        return evidence_reason::closed_by_other;
    }
    if (is_arriving_) {
        return evidence_reason::arriving;
    }
    const time within_grace =
        std::max(unproven_for_, std::min<time>(unproven_for_ + passed, grace));
    if (!may_harm) {
        // Beside a standby, a silent split counts only once knet has found it too. The grace must
        // not come on top of that wait.
        const bool awaits_knet = input.lacks_subnet && !at.needs_evidence;
        unproven_for_ = awaits_knet
                            ? within_grace
                            : unproven_for_ - std::min(unproven_for_, passed / forgiven_part);
        return why_no_harm(evidence.verdict);
    }
    // The disk would give its vote to either half, and so perhaps to the one without clients.
    const bool is_toss =
        at.settings.arbiter == quorum_arbiter::disk && evidence.rank == tie_rank::unranked;
    if ((waits || is_toss) && evidence.verdict != split_verdict::uncarried_subnet) {
        unproven_for_ = within_grace;
        return waits ? evidence_reason::awaits_port : evidence_reason::halves_are_unranked;
    }
    return follow_harm(at, cause, passed);
}

evidence_reason closing_policy::follow_harm(const moment& at, closing_cause cause, time passed) {
    unproven_for_ += passed;
    if (unproven_for_ >= grace + undo_time(at.settings)) {
        close(at.input.apart, cause, true);
        return evidence_reason::closes;
    }
    if (unproven_for_ >= grace) {
        suspended_ = at.input.apart;
        cause_ = closed_.empty() ? cause : cause_;
        return evidence_reason::suspends;
    }
    return evidence_reason::within_grace;
}

limit_reason closing_policy::follow_limits(const moment& at) {
    if (const auto reason = why_unlimited(at.settings, at.input, is_arriving_)) {
        alone_since_.reset();
        closes_at_deadline_ = false;
        return *reason;
    }
    alone_since_ = alone_since_.value_or(at.now);
    const bool would_others_go_on = others_would_win_at_ == at.now;
    // Not sooner: if this node left while another joins, it would stay quorate beside them.
    const bool have_formed = at.now - others_inquorate_at_ >= forming_tokens * at.settings.token;
    closes_at_deadline_ =
        !closed_.empty() || (would_others_go_on && have_formed && !at.settings.on_ring_most);
    if (!closed_.empty()) {
        return limit_reason::already_closed;
    }
    const closing_reason overdue = overdue_by(at);
    if (overdue == closing_reason::none) {
        return limit_reason::within_limit;
    }
    if (!would_others_go_on) {
        return limit_reason::others_would_not_go_on;
    }
    if (!have_formed) {
        return limit_reason::others_are_forming;
    }
    leave(at, overdue);
    return limit_reason::closes;
}

closing_reason closing_policy::overdue_by(const moment& at) const {
    if (const auto& most = at.settings.on_ring_most) {
        return at.now - alone_since_.value_or(at.now) >= *most ? closing_reason::time_limit
                                                               : closing_reason::none;
    }
    return busy_for_ >= at.settings.stop_deadline ? closing_reason::deadline : closing_reason::none;
}

// Proxmox VE would send guests to a host that is let in again, and must then leave once more.
void closing_policy::leave(const moment& at, closing_reason reason) {
    std::set<std::uint32_t> others;
    for (const auto& [node_id, votes] : at.settings.votes) {
        if (node_id != at.settings.node_id) {
            others.insert(node_id);
        }
    }
    close(others, {reason, at.settings.node_id},
          at.needs_evidence || at.input.manager == manager_state::proxmox);
}

void closing_policy::close(const std::set<std::uint32_t>& nodes, closing_cause cause,
                           bool is_lasting) {
    for (const std::uint32_t node_id : nodes) {
        closed_[node_id] = {};
    }
    if (!nodes.empty()) {
        cause_ = cause;
        is_lasting_ |= is_lasting;
        unproven_for_ = std::min<time>(unproven_for_, grace);
    }
}

void closing_policy::open() noexcept {
    closed_.clear();
    is_lasting_ = false;
}

}  // namespace diskhb::ringd
