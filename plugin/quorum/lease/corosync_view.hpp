// SPDX-License-Identifier: BSD-3-Clause
// Rule: a daemon speaks only for a Corosync that answers (doc/design/quorum.md, "A Corosync that
// hangs"). Holds the membership that Corosync has reported. No I/O; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/clock.hpp"
#include "plugin/quorum/lease/lease_context.hpp"

namespace diskhb::quorumd {

class corosync_view {
  public:
    explicit corosync_view(const lease_context& context) : context_(context) {}

    // The membership that Corosync has reported last, also while it hangs.
    const membership_id& reported() const noexcept { return reported_; }
    const slot_set& reported_members() const noexcept { return members_; }
    // The membership for which this node speaks: none while Corosync hangs.
    membership_id ring() const noexcept { return hangs_ ? membership_id{} : reported_; }
    slot_set members() const noexcept { return hangs_ ? slot_set{} : members_; }
    const membership_id& last_ring() const noexcept { return last_ring_; }
    std::uint64_t since_ns() const noexcept { return since_ns_; }
    bool hangs() const noexcept { return hangs_; }
    // Whether the reported membership is quorate by its nodes alone.
    bool is_full() const noexcept { return is_full_; }
    bool is_quorate() const noexcept { return is_quorate_ && !hangs_; }
    // Call before change_ring(): when the nodes that have left may have begun their sync phase.
    std::uint64_t end_ns() const noexcept { return std::min(context_.now_ns, due_ns_); }

    void change_ring(const membership_id& ring, const slot_set& members) noexcept {
        members_ = members;
        if (ring != reported_) {
            last_ring_ = reported_;
            reported_ = ring;
            since_ns_ = context_.now_ns;
            due_ns_ = never_ns;
            is_full_ = false;
            is_quorate_ = false;
            hangs_ = false;
            hear_answer();
        }
    }
    void count_votes(const votes_were_counted& votes) noexcept {
        if (votes.ring == reported_ && reported_.known()) {
            is_full_ = votes.nodes_suffice;
            is_quorate_ = votes.is_quorate;
        }
    }
    void begin_gather(const gather_has_begun& gather) noexcept {
        due_ns_ = std::min(due_ns_, gather.due_ns);
    }
    void hear_answer() noexcept { answered_ns_ = context_.now_ns; }
    // Corosync hangs when votequorum would have dropped our vote anyway, so a shorter stall costs
    // nothing. A poll is due after half of that time.
    void check(const corosync_was_checked& checked) noexcept {
        const std::uint64_t timeout_ns = context_.times.device_timeout_ns;
        hangs_ = reported_.known() && checked.in_call_since_ns != 0 &&
                 context_.now_ns >= checked.in_call_since_ns + timeout_ns / 2 &&
                 context_.now_ns >= answered_ns_ + timeout_ns;
    }

  private:
    const lease_context& context_;
    membership_id reported_;
    slot_set members_;
    membership_id last_ring_;
    std::uint64_t since_ns_ = 0;
    std::uint64_t due_ns_ = never_ns;
    std::uint64_t answered_ns_ = 0;  // when Corosync last accepted a poll or reported a membership
    bool hangs_ = false;
    bool is_full_ = false;
    bool is_quorate_ = false;
};

}  // namespace diskhb::quorumd
