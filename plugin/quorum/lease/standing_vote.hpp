// SPDX-License-Identifier: BSD-3-Clause
// Rule: a vote stands until votequorum has counted without it, or cannot count it any longer
// (doc/design/quorum.md, "When a vote ends"). Holds the order for votequorum, and what Corosync has
// made of it. No I/O; not thread-safe.
#pragma once

#include <cstdint>

#include "plugin/quorum/lease/lease_context.hpp"

namespace diskhb::quorumd {

class standing_vote {
  public:
    explicit standing_vote(lease_context& context) : context_(context) {}

    const vote_order& order() const noexcept { return order_; }
    // Whether votequorum may still be counting a vote of ours, or of our previous incarnation, in a
    // membership other than `ring`; if `ring` is unknown, in any membership.
    bool may_count_outside(const membership_id& ring) const noexcept;
    std::uint64_t end_ns() const noexcept { return end_ns_; }

    // A vote of our previous incarnation may count, in any membership.
    void inherit() noexcept { end_ns_ = context_.now_ns + context_.times.poll_ns; }
    // Corosync's clients keep their old quorum while its sync phase waits for us. That is as good
    // as a vote, until our "no" is in force.
    void hold_up_sync() noexcept { end_ns_ = context_.now_ns + context_.times.poll_ns; }
    // Our previous incarnation has left no vote.
    void clear() noexcept { end_ns_ = 0; }
    void prolong(std::uint64_t by_ns) noexcept { end_ns_ += end_ns_ == 0 ? 0 : by_ns; }
    // Call with each membership that Corosync reports.
    void confine_to(const membership_id& ring) noexcept;
    // Sets the order. valid_until_ns is for a "yes".
    void give(format::vote_state wanted, const membership_id& ring, std::uint64_t valid_until_ns);
    // Orders a last "no", without a word to the other nodes.
    void give_up() noexcept;
    void poll_was_accepted(std::uint64_t generation) noexcept;
    void withdrawal_took_effect(const quorumd::withdrawal_took_effect& proof) noexcept;

  private:
    lease_context& context_;
    vote_order order_;
    membership_id ring_;        // the membership in which our vote may still count; any, if unknown
    std::uint64_t end_ns_ = 0;  // our vote may count in ring_ until this time; 0: no vote
    // When votequorum first and last accepted a poll with our current "yes" vote.
    std::uint64_t yes_since_ns_ = 0;
    std::uint64_t yes_accepted_ns_ = 0;
    std::uint64_t withdrawn_ = 0;  // generation of the last "no" votequorum accepted; 0 if none
};

}  // namespace diskhb::quorumd
