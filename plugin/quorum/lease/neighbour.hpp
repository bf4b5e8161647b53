// SPDX-License-Identifier: BSD-3-Clause
// What this node knows about one slot of the quorum table, from all
// volumes. No I/O; not thread-safe.
//
// Two kinds of knowledge are kept separate. The contents of a block remain valid no matter what
// a device returns later, because the block was written. That a node is silent can only be
// inferred from reads that return nothing new, and is certain only after enough time and
// repeated reads (doc/design/quorum.md, "Silence").
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "plugin/quorum/lease/majority.hpp"
#include "plugin/quorum/lease/partition.hpp"
#include "plugin/quorum/lease/table_reader.hpp"

namespace diskhb::quorumd {

// What shows that a block on a sealed volume is no replay (doc/design/format.md, "Replays").
struct block_proof {
    std::uint64_t made_ns = 0;  // when we made the block that it acknowledges; 0: none of ours
    // After this silence of a proven incarnation, we follow another one without a proof. Otherwise
    // two nodes could wait for each other's acknowledgement for ever.
    std::uint64_t silence_ns = 0;
    bool is_known_farewell = false;  // our previous incarnation has proven that its writer stopped
};

class neighbour {
  public:
    // Call after each read of `volume`, with the content of this slot, and the times at which the
    // read was issued and completed. Returns whether the slot contained a block newer than any we
    // had read from it. Without `proof`, the block needs none.
    bool show(unsigned volume, const sighting& shown, std::uint64_t issued_ns,
              std::uint64_t completed_ns, const std::optional<block_proof>& proof = {});
    // Call when the index `volume` is reassigned to another volume.
    void forget_volume(unsigned volume) noexcept { displays_[volume] = {}; }
    // Call when another node reports having read this block from the slot. If the block is newer
    // than any known to us, that is also a sign of life.
    void hear_of(const format::quorum_echo& echo, std::uint64_t now_ns);

    // Time of the last sign of life: any change in the slot on any volume, or a newer block read by
    // another node. Periods in which we did not read the slot are added to this time. 0 if the slot
    // was never read.
    std::uint64_t sighted_ns() const noexcept { return sighted_ns_; }
    // Call if we did not read the slot for `missed_ns`. This period does not count as silence.
    void defer_silence(std::uint64_t missed_ns) noexcept {
        sighted_ns_ += sighted_ns_ == 0 ? 0 : missed_ns;
    }
    // The latest time at which the node was certainly alive: a block was written after it. 0 if
    // there is none. Policy goes by this time, safety by sighted_ns(): a volume that returns may
    // show blocks that a dead node wrote long ago.
    std::uint64_t alive_ns() const noexcept { return alive_ns_; }
    bool is_alive(std::uint64_t now_ns, std::uint64_t drop_ns) const noexcept {
        return alive_ns_ != 0 && now_ns < alive_ns_ + drop_ns;
    }
    // The newest block read from this slot; nullptr until one has been read.
    const format::quorum_block* newest() const noexcept { return newest_ ? &*newest_ : nullptr; }
    // When we last learned of a new block in this slot, by reading it or from another node's
    // acknowledgement. Unlike sighted_ns(), this is not affected by an empty slot on an added
    // volume.
    std::uint64_t written_ns() const noexcept { return written_ns_; }
    // Issue time of the last read that still returned a block older than newest(), so newest() was
    // written after that time. 0 if unknown, e.g. after the first read.
    std::uint64_t newest_base_ns() const noexcept { return newest_base_ns_; }
    format::quorum_echo heard() const noexcept {
        return newest_ ? format::quorum_echo{newest_->incarnation, newest_->sequence}
                       : format::quorum_echo{};
    }

    // Issue time of the last read of the volume, if enough consecutive reads have
    // shown no change; 0 otherwise.
    std::uint64_t unchanged_ns(unsigned volume) const noexcept;
    const sighting& shown(unsigned volume) const noexcept { return displays_[volume].last; }
    bool was_shown(unsigned volume) const noexcept { return displays_[volume].known; }
    // Whether the node may be running a different incarnation from the one that wrote newest(): we
    // or another node have read a block from another incarnation in this slot, and we have read no
    // later block since.
    bool may_start_again() const noexcept { return other_incarnation_ != 0; }
    // Whether the newest block has the state `stopped`, and is known to be no replay.
    bool has_said_farewell() const noexcept;
    // Whether a block with this echo of the slot was written after our first block.
    bool is_fresh(const format::quorum_echo& echo) const noexcept;
    // The longest linger that the node may have stated last.
    std::uint32_t linger_ms() const noexcept;
    // Whether the node has stopped or was never started: it has said farewell,
    // or its slot is empty on every volume. False if another incarnation may have started since.
    bool has_left() const noexcept;
    // Whether the node's last blocks say that `ring` was quorate by its nodes alone, and no block
    // that says otherwise can have been confirmed after them.
    bool ended_in_full(const membership_id& ring, const volume_majority& majority) const noexcept;
    // Whether the node's last block says that it rests, and is known to be no replay.
    bool is_resting(const volume_majority& majority) const noexcept;
    // Whether a majority of the volumes shows an intact block or an empty slot.
    bool is_readable(const volume_majority& majority) const noexcept;
    // When a read last returned an intact block; 0 if none has.
    std::uint64_t intact_ns() const noexcept;
    // Whether the slot has been read, and is empty on every volume read so far.
    bool is_empty() const noexcept;

  private:
    // Number of consecutive reads without a change that are needed to infer silence, since a
    // single read may return stale data.
    static constexpr unsigned repeats_min = 3;
    static constexpr std::size_t incarnations_max = 8;

    struct display {
        bool known = false;
        sighting last;  // what the last read found in the slot; its `block` is always null
        std::uint64_t unchanged_ns = 0;
        unsigned repeats = 0;
        std::uint64_t intact_ns = 0;  // issue time of the last read that returned an intact block
        membership_id full_ring;      // the membership in `last`, if it states a brief_take_ms
        std::uint32_t linger_ms = 0;  // in the last intact block, until a later one is proven
    };
    struct past_incarnation {
        std::uint64_t incarnation = 0;
        std::uint64_t shown = 0;  // the highest sequence that we have read
        std::uint64_t heard = 0;  // the highest sequence that other nodes report having read
    };

    bool is_news(const format::quorum_block& block, const std::optional<block_proof>& proof,
                 std::uint64_t now_ns);
    void take(const format::quorum_block& block, const std::optional<block_proof>& proof,
              std::uint64_t now_ns);
    bool may_have_later_block() const noexcept;
    void hint_at(std::uint64_t incarnation, std::uint64_t now_ns) noexcept;
    past_incarnation& past_of(std::uint64_t incarnation);

    std::array<display, volumes_max> displays_{};
    std::optional<format::quorum_block> newest_;
    std::uint64_t taken_ns_ = 0;     // when newest_ was read
    std::uint64_t floor_ns_ = 0;     // the same for the incarnation that we followed before
    std::uint64_t proven_from_ = 0;  // the first proven sequence of its incarnation; 0: none
    bool was_sealed_ = false;        // the slot has shown a block that needs a proof
    bool is_known_farewell_ = false;
    std::uint64_t written_ns_ = 0;
    std::uint64_t newest_base_ns_ = 0;
    std::uint64_t sighted_ns_ = 0;
    std::uint64_t alive_ns_ = 0;
    std::uint64_t other_incarnation_ = 0;  // may have replaced newest_'s incarnation; 0 if none
    std::uint64_t other_incarnation_ns_ = 0;
    std::vector<past_incarnation>
        incarnations_;  // the last few incarnations, to recognize old copies of their blocks
};

}  // namespace diskhb::quorumd
