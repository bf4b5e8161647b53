// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/withdrawal.hpp"

#include <algorithm>

#include "base/clock.hpp"

namespace diskhb::quorumd {

withdrawal_actions withdrawal::step(const withdrawal_input& input, std::uint64_t now_ns) {
    actions_ = {};
    actions_.wake_ns = never_ns;
    std::visit([&](const auto& what) { take(what, now_ns); }, input);
    if (phase_ == phase::unproven) {
        if (due_ns_ <= now_ns) {
            actions_.send = ++number_;
            due_ns_ = now_ns + options_.retry_ns;
        }
        actions_.wake_ns = due_ns_;
    }
    return actions_;
}

void withdrawal::take(const poll_was_answered& answer, std::uint64_t now_ns) {
    if (!answer.was_accepted) {
        return;  // a rejected poll changes nothing in votequorum
    }
    generation_ = std::max(generation_, answer.request.generation.value_or(0));
    if (answer.request.cast_vote) {
        phase_ = phase::idle;
    } else if (phase_ == phase::idle || phase_ == phase::repolling) {
        begin_proof(now_ns);
    } else if (phase_ == phase::proven) {
        actions_.in_force = generation_;
    }
}

void withdrawal::begin_proof(std::uint64_t now_ns) {
    phase_ = phase::unproven;
    first_number_ = number_ + 1;
    due_ns_ = now_ns;
}

void withdrawal::take(const marker_was_sent& sent, std::uint64_t now_ns) {
    if (phase_ == phase::unproven && sent.number == number_) {
        due_ns_ = now_ns + options_.resend_ns;
    }
}

void withdrawal::take(const marker_has_returned& back, std::uint64_t) {
    if (phase_ != phase::unproven || back.number < first_number_ || back.number > number_) {
        return;
    }
    if (back.is_vote_set) {
        poll_again();
    } else {
        phase_ = phase::proven;
        actions_.in_force = generation_;
    }
}

void withdrawal::take(const vote_flag_was_seen& seen, std::uint64_t) {
    if (seen.is_vote_set && (phase_ == phase::unproven || phase_ == phase::proven)) {
        poll_again();
    }
}

// Called when an earlier "yes" has arrived after the "no" and has set votequorum's flag again.
void withdrawal::poll_again() {
    phase_ = phase::repolling;
    actions_.poll_again = true;
}

}  // namespace diskhb::quorumd
