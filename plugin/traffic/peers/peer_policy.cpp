// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/peers/peer_policy.hpp"

#include <algorithm>

namespace diskhb::ringd {

peer_actions peer_policy::step(const peer_facts& facts, time now) {
    // A verdict is taken right after a probe was sent, and a step may miss one.
    const sensor::network_verdict& network = facts.network;
    const bool has_reply =
        network.is_proven && (network.missed <= 1 || network.missed < facts_.network.missed);
    // A block that is older than the last reply does not explain a new silence.
    is_blocked_ =
        facts.are_others_blocked && !has_reply && (is_blocked_ || !facts_.are_others_blocked);
    facts_ = facts;
    is_lossy_ = is_lossy_ ? network.is_lossy(lossy_until) : network.is_lossy();
    compare_with_knet(has_reply, now);
    follow_ring(has_reply, now);
    follow_network(has_reply, now);

    peer_actions actions;
    actions.use_ring = obey_ban(phase_ != phase::network && !is_overruled() && is_confirmed(now));
    if (actions.use_ring && phase_ == phase::lost) {
        phase_ = phase::switched;
        answers_needed_ = back_at_ && now - *back_at_ < stable_time ? steady : back_after;
    }
    ask_ring(actions);
    return actions;
}

void peer_policy::take_ring_reply(std::uint64_t number, time now) {
    if (facts_.ban == ring_ban::none) {
        ring_missed_ = 0;
    }
    if (number <= overtaken_ || number > probes_) {
        return;
    }
    if (now >= confirmed_until_) {
        missed_at_confirmation_ = facts_.network.missed;
    }
    confirmed_until_ = now + ring_timeout;
}

unfitness peer_policy::why_unfit() const noexcept {
    if (is_lossy_) {
        return unfitness::lossy;
    }
    if (facts_.is_avoided) {
        return unfitness::avoided;
    }
    return is_vetoed_by_knet_ && !facts_.network.is_lost() ? unfitness::misleading
                                                           : unfitness::none;
}

// knet notices a loss, and a return, later than the probes do. So it overrules them only if the two
// have disagreed for longer than that.
void peer_policy::compare_with_knet(bool has_reply, time now) {
    if (!facts_.knet_delay) {
        return;
    }
    const auto timeout = std::max(*facts_.knet_delay, knet_backoff_time) + report_time;
    if (has_reply || facts_.link != link_view::up || !facts_.network.is_proven) {
        agreed_at_ = now;
    }
    is_contradicted_ = !has_reply && (is_contradicted_ || now - agreed_at_ >= timeout);

    const bool depends_on_ring = facts_.depends_on_ring && !facts_.is_avoided;
    const bool is_misled = depends_on_ring && !facts_.network.is_lost();
    misled_since_ = is_misled ? std::optional(misled_since_.value_or(now)) : std::nullopt;
    // One failed query of Corosync, or a link that is up for a moment, must not restart the wait.
    if ((depends_on_ring && now < veto_until_) || (is_misled && now - *misled_since_ >= timeout)) {
        veto_until_ = now + stable_time;
    }
    is_vetoed_by_knet_ = now < veto_until_ && facts_.link != link_view::up;
}

// A confirmation outlives a short stall of the ring only if the network is no better.
void peer_policy::follow_ring(bool has_reply, time now) {
    if (facts_.ring == ring_view::faltering && (phase_ == phase::switched || now < rest_until_)) {
        rest_until_ = now + ring_rest;
    }
    const bool is_up = facts_.link == link_view::up;
    const bool is_usable = (is_up && facts_.knet_delay) || (has_reply && !is_unfit());
    if ((facts_.ring == ring_view::absent && (has_reply || is_up)) ||
        (now < rest_until_ && is_usable)) {
        confirmed_until_ = {};
    }
}

void peer_policy::follow_network(bool has_reply, time now) {
    const sensor::network_verdict& network = facts_.network;
    const bool is_bad = network.is_lost() || is_unfit();
    if (phase_ == phase::switched) {
        const bool has_recovered =
            network.answered >= answers_needed_ && network.lag < sensor::network_judge::lost_after;
        if (is_bad || !has_reply || (!has_recovered && now < confirmed_until_)) {
            return;
        }
        back_at_ = now;
    }
    phase_ = is_bad ? phase::lost : phase::network;
    if (!is_bad && has_reply) {
        confirmed_until_ = {};
        overtaken_ = probes_;
    }
}

bool peer_policy::is_confirmed(time now) const noexcept {
    const unsigned missed_least =
        std::min(missed_at_confirmation_ + outlast, sensor::network_judge::forget_after);
    return now < confirmed_until_ &&
           (phase_ == phase::switched || is_unfit() || facts_.network.missed >= missed_least);
}

bool peer_policy::obey_ban(bool wants_ring) noexcept {
    if (!wants_ring) {
        hold_left_ = 0;
    } else if (facts_.ban == ring_ban::none) {
        hold_left_ = ban_hold;
    } else if (hold_left_ != 0) {
        --hold_left_;
    }
    return hold_left_ != 0;
}

void peer_policy::ask_ring(peer_actions& actions) {
    const bool is_suspect = phase_ != phase::network || facts_.network.missed >= suspect_after;
    if (!is_suspect || facts_.ring == ring_view::absent || is_overruled()) {
        suspect_steps_ = ring_missed_ = 0;
        return;
    }
    if (suspect_steps_++ % ring_probe_every != 0) {
        return;
    }
    actions.probe_ring = ++probes_;
    // In these two cases, knet's link is down although the network may carry other traffic.
    actions.probe_firewalls =
        facts_.link != link_view::down || facts_.is_avoided || why_unfit() == unfitness::misleading;
    ring_missed_ = !actions.use_ring && !network_answers() ? ring_missed_ + 1 : 0;
    actions.is_cut_off = ring_missed_ == ring_timeout / (ring_probe_every * step_interval);
}

}  // namespace diskhb::ringd
