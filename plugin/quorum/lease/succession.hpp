// SPDX-License-Identifier: BSD-3-Clause
// Rule: a grant goes only to a partition with a node of the last one that had quorum
// (doc/design/quorum.md, "Succession"). Holds the newest record of those nodes, the heirs. No I/O;
// not thread-safe.
#pragma once

#include <cstdint>
#include <span>

#include "plugin/quorum/lease/neighbourhood.hpp"

namespace diskhb::quorumd {

class succession {
  public:
    succession(lease_context& context, const neighbourhood& others)
        : context_(context), others_(others) {}

    const format::quorum_record& record() const noexcept { return record_; }
    // The nodes that may have run after all of `members`; empty if these may have a grant.
    slot_set awaited_by(const slot_set& members) const noexcept;

    void show(std::span<const sighting> table);
    // Call when our ballot is accepted. Nobody can tell later whether its partition became quorate,
    // so the heirs are those who would be heirs either way.
    void note_acceptance(const format::grant& value);
    // Call while Corosync reports quorum for this membership.
    void note_quorum(const membership_id& ring, const slot_set& members);

  private:
    bool is_kept() const noexcept;
    void adopt(const format::quorum_record& record);

    lease_context& context_;
    const neighbourhood& others_;
    format::quorum_record record_;
    std::uint64_t suspended_until_ns_ = 0;  // a node's version keeps no record
};

}  // namespace diskhb::quorumd
