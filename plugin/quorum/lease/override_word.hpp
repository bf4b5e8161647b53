// SPDX-License-Identifier: BSD-3-Clause
// Rule: the administrator's word that all other nodes are off holds only until a member leaves, or
// one of those nodes writes (doc/design/quorum.md, "The override"). No I/O; not thread-safe.
#pragma once

#include "plugin/quorum/lease/neighbourhood.hpp"

namespace diskhb::quorumd {

class override_word {
  public:
    override_word(lease_context& context, const neighbourhood& others)
        : context_(context), others_(others) {}

    bool holds() const noexcept { return !members_.empty(); }
    // Whether the word also stands in for a grant, because the volumes were lost when it was given.
    bool replaces_grant() const noexcept { return holds() && replaces_grant_; }
    // The nodes outside `members` that are seen to write.
    slot_set writers_outside(const slot_set& members) const noexcept {
        slot_set writers;
        for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
            const neighbour& other = others_[slot];
            if (!members.test(slot) && other.newest_base_ns() != 0 && !other.has_left() &&
                context_.now_ns < other.written_ns() + context_.times.drop_ns) {
                writers.set(slot);
            }
        }
        return writers;
    }

    void give(const slot_set& members, bool has_volumes) noexcept {
        members_ = members;
        replaces_grant_ = !has_volumes;
    }
    // Call when the members have got other slots.
    void rename(const slot_set& members) noexcept { members_ = holds() ? members : slot_set{}; }
    // Call in every step.
    void follow(const slot_set& members, bool has_grant) {
        if (!holds()) {
            return;
        }
        const slot_set& listed = context_.voters.listed;
        const bool is_needless = has_grant ? !context_.voters.loses_by_count(members)
                                           : members != members_ && (members & listed) == listed;
        const bool has_split = (members & members_) != members_;
        if (is_needless || has_split || !writers_outside(members).empty()) {
            members_ = {};
            context_.announce(lease_event::override_ended);
        } else {
            members_ = members;
            replaces_grant_ = replaces_grant_ && !has_grant;
        }
    }

  private:
    lease_context& context_;
    const neighbourhood& others_;
    slot_set members_;
    bool replaces_grant_ = false;
};

}  // namespace diskhb::quorumd
