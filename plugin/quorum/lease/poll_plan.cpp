// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/poll_plan.hpp"

#include <algorithm>

#include "base/clock.hpp"

namespace diskhb::quorumd {

using format::vote_state;

poll_actions poll_plan::step(const poll_input& input, std::uint64_t now_ns) {
    // After its timeout, as in a pause of the machine, votequorum drops the vote: that is a "no".
    if (last_ && last_->was_accepted && last_->request.cast_vote && last_->request.ring == ring_ &&
        now_ns > last_->answered_ns + 2 * options_.interval_ns) {
        standing_no_ = poll_request{ring_, false, std::nullopt};
        last_.reset();
    }
    std::visit([&](const auto& what) { take(what, now_ns); }, input);
    poll_actions actions;
    actions.wake_ns = next_change_ns(now_ns);
    const bool waits = waits_for_token(now_ns);
    if (const std::optional<poll_request> request = waits ? standing_no_ : wanted(now_ns)) {
        const std::uint64_t due = due_ns(*request);
        if (due <= now_ns) {
            actions.poll = request;
        } else {
            actions.wake_ns = std::min(actions.wake_ns, due);
        }
    }
    if (waits) {
        waits_for_orders_ = is_announced_;  // a lease that says "yes" knows of the announcement
        actions.needs_token = marker_due_ns_ <= now_ns;
        actions.wake_ns = std::min(actions.wake_ns, marker_due_ns_);
    }
    return actions;
}

void poll_plan::take(const ring_was_seen& seen, std::uint64_t now_ns) {
    if (!ring_.known()) {
        is_announced_ = seen.is_device_alive;
        waits_for_orders_ = seen.is_device_alive;
    }
    if (seen.ring != ring_) {
        ring_ = seen.ring;
        standing_no_.reset();
        // Corosync's clients keep their old quorum until a sync phase ends. If each membership had
        // its own deadline, a series of short ones would let that quorum last without limit.
        ring_since_ns_ = seen.interrupts_sync ? ring_since_ns_ : now_ns;
    }
}

void poll_plan::take(const poll_was_answered& answer, std::uint64_t now_ns) {
    last_ = {answer.request, answer.issued_ns, answer.was_accepted, now_ns};
    if (answer.was_accepted) {
        standing_no_ = answer.request.cast_vote ? std::nullopt : std::optional(answer.request);
    }
    // Corosync delivers no marker while its sync phase waits, so the plan must not wait for the
    // lease while the lease is waiting for the announcement.
    if (answer.was_accepted && answer.request.generation) {
        is_announced_ = is_announced_ || answer.request.cast_vote;
        waits_for_orders_ = is_announced_;
    }
}

// A sign of the token is worth nothing to a later "yes".
void poll_plan::take(const token_was_seen&, std::uint64_t now_ns) {
    if (waits_for_token(now_ns)) {
        standing_no_.reset();
        marker_due_ns_ = 0;
    }
}

bool poll_plan::waits_for_token(std::uint64_t now_ns) const {
    const std::optional<poll_request> request = wanted(now_ns);
    return standing_no_ && request && request->cast_vote;
}

// The poll to send in the current state; nullopt if votequorum should not be polled yet.
std::optional<poll_request> poll_plan::wanted(std::uint64_t now_ns) const {
    if (!ring_.known()) {
        return std::nullopt;
    }
    if (order_.ring == ring_) {
        if (order_.vote == vote_state::no) {
            return poll_request{ring_, false, order_.generation};
        }
        if (order_.vote == vote_state::yes) {
            return now_ns < order_.valid_until_ns ? poll_request{ring_, true, order_.generation}
                                                  : poll_request{ring_, false, std::nullopt};
        }
    }
    // The lease has not decided yet. Its order for a previous membership no longer matters:
    // votequorum does not count that vote in the new membership.
    if (!waits_for_orders_ || now_ns >= patience_end_ns()) {
        return poll_request{ring_, false, std::nullopt};
    }
    return std::nullopt;
}

// The lease replaces its order as soon as it hears of a new membership. If it lets a "yes" expire
// instead, it hangs: the other nodes take this node for dead, so Corosync must not keep its quorum.
std::uint64_t poll_plan::patience_end_ns() const {
    const std::uint64_t end_ns = ring_since_ns_ + options_.answer_ns;
    return order_.vote == vote_state::yes ? std::min(end_ns, order_.valid_until_ns) : end_ns;
}

// When to send this poll: immediately if it differs from the last one.
std::uint64_t poll_plan::due_ns(const poll_request& request) const {
    if (!last_ || last_->request != request) {
        return 0;
    }
    return last_->was_accepted ? last_->issued_ns + options_.interval_ns
                               : last_->answered_ns + options_.retry_ns;
}

// When the result of wanted() next changes without new input; never_ns if it does not.
std::uint64_t poll_plan::next_change_ns(std::uint64_t now_ns) const {
    if (!ring_.known()) {
        return never_ns;
    }
    if (order_.ring == ring_ && order_.vote != vote_state::undecided) {
        const bool ends = order_.vote == vote_state::yes && now_ns < order_.valid_until_ns;
        return ends ? order_.valid_until_ns : never_ns;
    }
    const std::uint64_t end_ns = patience_end_ns();
    return now_ns < end_ns ? end_ns : never_ns;
}

}  // namespace diskhb::quorumd
