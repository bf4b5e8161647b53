// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/closing_policy.hpp"

#include <algorithm>

namespace diskhb::ringd {

namespace {

using rules::ring_gate;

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
std::optional<arrival_reason> why_admitted(const path_rules& settings, const closing_input& input) {
    if (!settings.may_close()) {
        return arrival_reason::never_closes;
    }
    if (!input.reached.empty()) {
        return arrival_reason::has_network;
    }
    // With quorum, only diskhbd is new, or the others need this node.
    if (input.has_corosync && input.is_quorate) {
        return arrival_reason::quorate;
    }
    return input.is_drill ? std::optional(arrival_reason::drill) : std::nullopt;
}

evidence_reason why_no_harm(split_verdict verdict) noexcept {
    if (verdict == split_verdict::whole) {
        return evidence_reason::no_split;
    }
    return is_harmless(verdict) ? evidence_reason::split_is_harmless : evidence_reason::not_needed;
}

}  // namespace

void closing_policy::resume(const memory& former, time now) {
    close(former.closed, former.cause);
    // The grace spares a member a pause. A node that has just booted needs its evidence first.
    unproven_for_ = former.had_network ? time{0} : grace;
    had_corosync_at_ = now;
}

closing_policy::memory closing_policy::remembered(bool had_network) const {
    memory kept{had_network, closed_.empty() ? closing_cause() : cause_};
    for (const auto& [node_id, sound_for] : closed_) {
        kept.closed.insert(node_id);
    }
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
    if (found == closed_.end() || found->second == time{0}) {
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
    const moment at{settings, input, now, passed, needs_evidence(settings, input.proxmox)};
    gate_reasons reasons;
    reasons.repair = follow_repairs(at);
    reasons.arrival = follow_arrival(at, is_corosync_new);
    reasons.evidence = follow_evidence(at);
    return reasons;
}

repair_reason closing_policy::follow_repairs(const moment& at) {
    if (closed_.empty()) {
        return repair_reason::not_closed;
    }
    for (auto& [node_id, sound_for] : closed_) {
        sound_for = at.input.reached.contains(node_id) ? sound_for + at.passed : time{0};
    }
    std::erase_if(closed_, [&](const auto& each) {
        return each.second >= sound_after || !at.settings.votes.contains(each.first);
    });
    const repair_reason reason = judge_repair(at);
    if (reason != repair_reason::network_not_sound) {
        closed_.clear();
    }
    return reason;
}

repair_reason closing_policy::judge_repair(const moment& at) const {
    if (closed_.empty()) {
        return repair_reason::network_is_sound;
    }
    if (at.input.is_drill) {
        return repair_reason::drill;
    }
    if (at.settings.services == service_rule::stay) {
        return repair_reason::services_stay;
    }
    return at.input.proxmox == proxmox_state::idle ? repair_reason::no_guests
                                                   : repair_reason::network_not_sound;
}

// A cluster manager sends services to each node that joins, and may lose track of them if that
// node leaves seconds later. So a node without network begins with a closed ring.
arrival_reason closing_policy::follow_arrival(const moment& at, bool is_corosync_new) {
    const closing_input& input = at.input;
    if (const auto reason = why_admitted(at.settings, input)) {
        is_arriving_ = false;
        return *reason;
    }
    if (is_corosync_new || !input.hears_others) {
        is_arriving_ = true;
        waited_ = {};
        unproven_for_ = std::max<time>(unproven_for_, grace);
        return is_corosync_new ? arrival_reason::corosync_is_new : arrival_reason::hears_nobody;
    }
    if (!is_arriving_) {
        return arrival_reason::has_arrived;
    }
    waited_ += at.passed;
    const arrival_reason reason = judge_wait(at);
    is_arriving_ = is_waiting(reason);
    return reason;
}

// The wait lets the others start, connect, and weigh their evidence.
arrival_reason closing_policy::judge_wait(const moment& at) const {
    if (waited_ < first_evidence) {
        return arrival_reason::awaits_views;
    }
    if (!at.needs_evidence) {
        return arrival_reason::no_guests;
    }
    return admits_newcomer(at.input.evidence.verdict) ? arrival_reason::split_is_harmless
                                                      : arrival_reason::awaits_evidence;
}

evidence_reason closing_policy::follow_evidence(const moment& at) {
    const closing_input& input = at.input;
    const split_evidence& evidence = input.evidence;
    // A stall of this process must not use up the time in which evidence can undo a close.
    const time passed = std::min<time>(at.passed, grace / 2);
    const bool waits = ports_.step(evidence, patience_for_port(at.settings), passed);
    const bool may_harm = at.needs_evidence && !is_harmless(evidence.verdict);
    const closing_cause cause{reason_of(evidence.verdict), evidence.node_id};
    suspended_.clear();
    if (input.is_drill) {
        return evidence_reason::drill;
    }
    const auto is_open = [&](std::uint32_t node_id) { return !closed_.contains(node_id); };
    if (const auto other = std::ranges::find_if(input.closed_by, is_open);
        at.needs_evidence && other != input.closed_by.end()) {
        close(input.apart, may_harm ? cause : closing_cause{closing_reason::by_other, *other});
        return evidence_reason::closed_by_other;
    }
    if (is_arriving_) {
        return evidence_reason::arriving;
    }
    if (!may_harm) {
        unproven_for_ -= std::min(unproven_for_, passed / forgiven_part);
        return why_no_harm(evidence.verdict);
    }
    // The disk would give its vote to either half, and so perhaps to the one without clients.
    const bool is_toss =
        at.settings.arbiter == quorum_arbiter::disk && evidence.rank == tie_rank::unranked;
    if ((waits || is_toss) && evidence.verdict != split_verdict::uncarried_subnet) {
        unproven_for_ = std::max(unproven_for_, std::min<time>(unproven_for_ + passed, grace));
        return waits ? evidence_reason::awaits_port : evidence_reason::halves_are_unranked;
    }
    return follow_harm(at, cause, passed);
}

evidence_reason closing_policy::follow_harm(const moment& at, closing_cause cause, time passed) {
    unproven_for_ += passed;
    if (unproven_for_ >= grace + undo_time(at.settings)) {
        close(at.input.apart, cause);
        return evidence_reason::closes;
    }
    if (unproven_for_ >= grace) {
        suspended_ = at.input.apart;
        cause_ = closed_.empty() ? cause : cause_;
        return evidence_reason::suspends;
    }
    return evidence_reason::within_grace;
}

void closing_policy::close(const std::set<std::uint32_t>& nodes, closing_cause cause) {
    for (const std::uint32_t node_id : nodes) {
        closed_[node_id] = {};
    }
    if (!nodes.empty()) {
        cause_ = cause;
        unproven_for_ = std::min<time>(unproven_for_, grace);
    }
}

}  // namespace diskhb::ringd
