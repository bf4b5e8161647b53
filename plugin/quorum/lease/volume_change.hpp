// SPDX-License-Identifier: BSD-3-Clause
// Rule: a set of volumes is dropped only when no node can vote by that set alone
// (doc/design/quorum.md, "Changing the volumes"). In the joint phase, majorities of both sets are
// required; in the leaving phase, no node may start with the set being dropped; after that, only
// the other set counts. Each phase may last for any length of time. No I/O; not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "plugin/quorum/lease/neighbourhood.hpp"
#include "plugin/quorum/lease/volume_agreement.hpp"

namespace diskhb::quorumd {

class volume_change {
  public:
    volume_change(lease_context& context, const block_chain& chain, const neighbourhood& others,
                  volume_agreement& agreement)
        : context_(context), chain_(chain), others_(others), agreement_(agreement) {}

    volume_mask volumes_in_use() const noexcept { return context_.majority.volumes() | prepared_; }
    bool is_under_way() const noexcept;
    // The nodes for which a requested step is waiting.
    const slot_set& waits_for() const noexcept { return waits_for_; }
    // The volumes that are about to be dropped, and must not be written to.
    volume_mask volumes_at_rest() const noexcept { return at_rest_; }

    // The administrator's commands. begin() returns the indices of the added volumes.
    std::vector<unsigned> begin(volume_mask new_volumes);
    void finish();
    void take_back();
    // Call until we take part. Continues a change that our configuration names.
    void resume();
    // Call after each read, with what it has shown in our slot.
    void show(const volume_was_read& done, const block_chain::reading& own) noexcept;
    // Takes the next step, if the data read so far allows it. has_ballot: a ballot of ours is in
    // progress. read_back: the volumes from which we have read the last write that we began.
    void advance(bool takes_part, bool has_ballot, volume_mask read_back);

  private:
    void become_joint(bool has_ballot);
    void begin_leaving();
    void catch_up();
    void finish_leaving(volume_mask read_back);
    bool secure_notice(volume_mask read_back);
    void give_up_leaving();
    std::optional<volume_direction> followed_direction() const noexcept;
    bool is_beyond(slot_index slot, volume_direction towards) const noexcept;
    bool is_opposed() const noexcept;

    lease_context& context_;
    const block_chain& chain_;
    const neighbourhood& others_;
    volume_agreement& agreement_;
    volume_mask prepared_ = 0;  // the next set of volumes, until the joint phase begins; 0 if none
    bool is_to_finish_ = false;
    bool is_to_take_back_ = false;
    read_fence leaving_;  // behind our first block in the leaving phase
    // Per volume: 1 once a read behind that fence has completed.
    std::array<std::uint64_t, volumes_max> leaving_read_{};
    volume_mask at_rest_ = 0;
    slot_set waits_for_;
};

}  // namespace diskhb::quorumd
