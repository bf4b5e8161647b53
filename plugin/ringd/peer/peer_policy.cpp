// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/peer/peer_policy.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::ringd {

peer_actions peer_policy::step(const peer_input& input, time now) {
    const bool were_proven = are_probes_proven_;
    std::visit([&](const auto& what) { take(what, now); }, input);
    const auto* const due = std::get_if<probe_is_due>(&input);
    const bool is_lost = phase_ != phase::network;
    peer_actions actions;
    actions.use_ring = is_lost && !is_overruled() && now < ring_until_;
    if (actions.use_ring && phase_ == phase::lost) {
        switch_to_ring(now);
    }
    const bool is_suspect = due != nullptr && (is_lost || missed_ >= suspect_after);
    actions.ask_corosync = misled_since_ || (is_suspect && (due->is_on_ring || actions.use_ring));
    actions.probe_ring = is_suspect && due->is_on_ring && !is_overruled();
    actions.probe_firewalls =
        actions.probe_ring && (link_ != link_view::down || are_probes_misleading());
    if (is_in_nodelist_ && are_probes_proven_ != were_proven) {
        actions.are_probes_blocked = were_proven;
    }
    if (due != nullptr) {
        const bool is_missed = actions.probe_ring && !actions.use_ring && !network_answers();
        ring_missed_ = is_missed ? ring_missed_ + 1 : 0;
        actions.is_cut_off = ring_missed_ == ring_timeout / probe_interval;
    }
    return actions;
}

// Counts probes instead of time, so that a stall of this process does not look like a loss.
void peer_policy::take(const probe_is_due& due, time now) {
    link_ = due.link;
    if (!std::exchange(is_answered_, false)) {
        missed_ = std::min(missed_ + 1, lost_after);
        answers_ = 0;
    }
    if (phase_ == phase::network && missed_ == lost_after) {
        phase_ = phase::lost;
    }
    if (!due.is_on_ring && (missed_ == 0 || link_ == link_view::up)) {
        ring_until_ = {};  // the node has left the ring, and the network may work
        if (missed_ == 0) {
            return_to_network(now);
        }
    }
    compare_with_knet(due, now);
}

// knet notices a loss, and a return, later than the probes do. So it overrules them only if the two
// have disagreed for longer than that.
void peer_policy::compare_with_knet(const probe_is_due& due, time now) {
    is_in_nodelist_ = due.knet_delay.has_value();
    if (!due.knet_delay) {
        return;
    }
    const auto timeout = std::max(*due.knet_delay, knet_backoff_time) + report_time;
    if (missed_ == 0 || link_ != link_view::up) {
        agreed_at_ = now;
    } else if (now - agreed_at_ >= timeout) {
        are_probes_proven_ = false;
    }
    const bool is_misled = due.depends_on_ring && missed_ < lost_after;
    misled_since_ = is_misled ? std::optional(misled_since_.value_or(now)) : std::nullopt;
    // One failed query of Corosync, or a link that is up for a moment, must not restart the wait.
    if ((due.depends_on_ring && now < veto_until_) ||
        (is_misled && now - *misled_since_ >= timeout)) {
        veto_until_ = now + stable_time;
    }
    is_vetoed_by_knet_ = now < veto_until_ && link_ != link_view::up;
}

// A loss that moves no traffic does not count as flapping.
void peer_policy::switch_to_ring(time now) {
    phase_ = phase::switched;
    const bool is_flapping = back_at_ && now - *back_at_ < stable_time;
    answers_needed_ =
        is_flapping ? std::min(answers_needed_ * back_after_factor, back_after_max) : back_after;
}

void peer_policy::take(const network_has_answered& reply, time now) {
    if (phase_ == phase::switched && reply.is_late) {
        return;
    }
    is_answered_ = true;
    missed_ = 0;
    are_probes_proven_ = true;
    is_blocked_ = false;
    count_losses(reply.skipped);
    if (phase_ != phase::switched || now >= ring_until_ ||
        (++answers_ >= answers_needed_ && !is_unfit())) {
        return_to_network(now);
    }
}

void peer_policy::return_to_network(time now) {
    if (phase_ == phase::switched) {
        back_at_ = now;
    }
    phase_ = is_unfit() ? phase::lost : phase::network;
    if (!is_unfit()) {
        ring_until_ = {};
    }
}

void peer_policy::count_losses(unsigned skipped) {
    const unsigned raised = loss_score_ + 2 * std::min(skipped, lost_after);
    loss_score_ = std::clamp(raised, 1U, lossy_score + 1) - 1;
    is_lossy_ = loss_score_ == lossy_score || (is_lossy_ && loss_score_ != 0);
}

void peer_policy::take(const ring_has_answered& reply, time now) {
    ring_missed_ = 0;
    if (phase_ == phase::switched || !reply.is_overtaken || is_vetoed_by_knet_) {
        ring_until_ = now + ring_timeout;
    }
}

}  // namespace diskhb::ringd
