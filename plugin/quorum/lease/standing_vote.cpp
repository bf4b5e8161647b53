// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/standing_vote.hpp"

#include <algorithm>

namespace diskhb::quorumd {

using format::vote_state;

bool standing_vote::may_count_outside(const membership_id& ring) const noexcept {
    return context_.now_ns < end_ns_ && (ring_ != ring || !ring.known());
}

// votequorum rejects polls for an earlier membership, and counts no earlier vote until the sync
// phase is over. In the first membership that we see after a crash, a vote of our previous
// incarnation may still count.
void standing_vote::confine_to(const membership_id& ring) noexcept {
    if (ring_.known() && ring_ != ring) {
        end_ns_ = 0;
    }
    ring_ = ring;
}

void standing_vote::give(vote_state wanted, const membership_id& ring,
                         std::uint64_t valid_until_ns) {
    const std::uint64_t now_ns = context_.now_ns;
    const lease_times& times = context_.times;
    const bool is_yes = wanted == vote_state::yes;
    // No poll with the vote begins after the order has expired or was replaced.
    end_ns_ = is_yes ? std::max(end_ns_, valid_until_ns + times.poll_ns)
                     : std::min(end_ns_, now_ns + times.poll_ns);
    if (wanted != order_.vote || ring != order_.ring) {
        if (is_yes) {
            context_.events.push_back(lease_event::vote_cast);
            yes_since_ns_ = 0;
        } else if (order_.vote == vote_state::yes) {
            context_.events.push_back(lease_event::vote_withdrawn);
        }
        if (!is_yes && yes_since_ns_ == 0) {
            // A poll with a "yes" may still be in progress.
            yes_since_ns_ = now_ns + times.margin_ns;
        }
        ++order_.generation;
        order_.ring = ring;
        order_.vote = wanted;
        context_.has_news = true;
    }
    order_.valid_until_ns = is_yes ? valid_until_ns : 0;
}

void standing_vote::give_up() noexcept {
    order_.vote = vote_state::no;
    ++order_.generation;
}

void standing_vote::poll_was_accepted(std::uint64_t generation) noexcept {
    const std::uint64_t now_ns = context_.now_ns;
    if (generation != order_.generation) {
        return;
    }
    if (order_.vote == vote_state::yes) {
        // votequorum sends a message about a "yes" only if it has no vote from us, or if our last
        // vote has timed out.
        const bool is_first =
            yes_since_ns_ == 0 || now_ns >= yes_accepted_ns_ + context_.times.device_timeout_ns;
        yes_since_ns_ = is_first ? now_ns : yes_since_ns_;
        yes_accepted_ns_ = now_ns;
    } else if (order_.vote == vote_state::no) {
        withdrawn_ = generation;
        // Our vote stops counting within message_ns, even if nothing proves that the votes were
        // recounted: by then, the message about the "no" has gone around the token ring, or the
        // membership has changed.
        end_ns_ = std::min(end_ns_, now_ns + context_.times.message_ns);
    }
}

void standing_vote::withdrawal_took_effect(const quorumd::withdrawal_took_effect& proof) noexcept {
    const bool is_withdrawn = proof.generation == withdrawn_ && withdrawn_ == order_.generation;
    // votequorum also updates the device's flags from this node's own messages. The message for a
    // recent "yes" may arrive late and set the flags again.
    const bool is_yes_old = context_.now_ns >= yes_since_ns_ + context_.times.message_ns;
    if (is_withdrawn && (proof.by_own_message || is_yes_old)) {
        end_ns_ = 0;
    }
}

}  // namespace diskhb::quorumd
