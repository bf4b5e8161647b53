// SPDX-License-Identifier: BSD-3-Clause
// Rule: a grant comes into force when every other node is out, and the block that says so is
// confirmed (doc/design/quorum.md, "A ballot"). Holds this node's ballot or grant. No I/O; not
// thread-safe.
#pragma once

#include <cstdint>

#include "plugin/quorum/lease/neighbourhood.hpp"
#include "plugin/quorum/lease/vote_right.hpp"

namespace diskhb::quorumd {

class own_grant {
  public:
    // Our ballots and grants that have ended: how many, when the last one did, and the state after.
    struct history {
        std::uint64_t count = 0;
        std::uint64_t ended_ns = 0;
        format::grant_state left = format::grant_state::none;
    };

    own_grant(lease_context& context, const block_chain& chain, const neighbourhood& others,
              const vote_right& vote)
        : context_(context), chain_(chain), others_(others), vote_(vote) {}

    format::grant_state state() const noexcept { return state_; }
    bool is_in_force() const noexcept { return state_ == format::grant_state::granted; }
    bool is_ballot() const noexcept {
        return state_ == format::grant_state::claimed || state_ == format::grant_state::accepted;
    }
    const format::grant& value() const noexcept { return value_; }
    const membership_id& successor() const noexcept { return successor_; }
    std::uint64_t granted_at_ns() const noexcept { return granted_at_ns_; }
    const history& endings() const noexcept { return endings_; }
    // Our last ballot that was accepted. For `take` after our start, it may be that of a previous
    // incarnation, or ballot_number_max if that one is unknown.
    std::uint64_t accepted() const noexcept { return accepted_; }
    bool is_acceptance_confirmed() const noexcept;
    read_fence& fence() noexcept { return fence_; }

    // takes_over: we vote in the same membership under the last ballot that we joined.
    void claim(const format::grant& value, bool takes_over);
    // Accepts our ballot if every other node is out.
    void try_to_accept();
    // Accepts `value` without a ballot.
    void accept(const format::grant& value) noexcept;
    void put_in_force(std::uint64_t since_ns, lease_event how);
    void end(format::grant_state left, lease_event why);
    void name_successor(const membership_id& successor) noexcept { successor_ = successor; }
    void set_members(const slot_set& members) noexcept { value_.members = members; }
    void set_accepted(std::uint64_t number) noexcept { accepted_ = number; }
    // Writes the ballot or grant into our next block, which renews a grant.
    void publish(format::quorum_block& block) noexcept;

  private:
    bool has_joined(slot_index slot) const noexcept;
    bool is_gone(slot_index slot) const noexcept;
    bool is_silent(slot_index slot) const noexcept;
    bool needs_no_leave_of(slot_index slot) const noexcept;

    lease_context& context_;
    const block_chain& chain_;
    const neighbourhood& others_;
    const vote_right& vote_;
    format::grant_state state_ = format::grant_state::none;
    format::grant value_;
    std::uint64_t accepted_ = 0;
    std::uint64_t renewal_ = 0;
    std::uint64_t granted_at_ns_ = 0;
    read_fence fence_;                       // behind our first block with the ballot
    std::uint64_t acceptance_sequence_ = 0;  // our first block with the state `accepted`
    std::uint64_t exempting_epoch_ = 0;      // of our vote, if the ballot takes over; else 0
    membership_id successor_;
    history endings_;
};

}  // namespace diskhb::quorumd
