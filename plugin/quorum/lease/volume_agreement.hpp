// SPDX-License-Identifier: BSD-3-Clause
// Checks whether the other nodes' votes are based on the same volumes as ours. Majorities of two
// different sets of volumes need not overlap, so nodes with different sets could vote for two
// partitions (doc/design/quorum.md, "The same volumes on every node"). No I/O; not thread-safe.
//
// Decides whether we may write our first block, whether we may vote, and whether we must exit. A
// node that detects a difference before its first block exits without writing anything. After its
// first block, it withdraws its vote, and exits only in the cases listed in is_lasting().
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "format/quorum_block.hpp"
#include "plugin/quorum/lease/lease_types.hpp"
#include "plugin/quorum/lease/majority.hpp"
#include "plugin/quorum/lease/neighbour.hpp"
#include "plugin/quorum/lease/partition.hpp"
#include "plugin/quorum/lease/timing.hpp"
#include "plugin/quorum/lease/volume_relation.hpp"

namespace diskhb::quorumd {

// The set with which a volume change ends: the new one (finished) or the old one (undone).
enum class volume_direction { to_new, to_old };

// Why this node may not vote.
struct volume_objection {
    enum class reason {
        none,
        unknown_volumes,   // some volumes have not been read yet, and no node reports the set
        other_volumes,     // the node in `slot` bases its vote on different volumes than we do
        changed_volumes,   // the cluster has switched to other volumes, as reported in `slot`
        devices_not_seen,  // Corosync has not yet reported which members have a quorum device
        device_elsewhere,  // the member in `slot` has a device, but is not writing to our volumes
        differed_before,   // the node in `slot` used other volumes when we last met it
    };
    reason why = reason::none;
    slot_index slot = 0;
    bool operator==(const volume_objection&) const = default;
};

class volume_agreement {
  public:
    struct options {
        slot_index slot = 0;
        std::uint16_t slots = 0;
        volume_mask in_force = 1;
        volume_mask to_come = 0;  // the set that replaces in_force; 0 if none
        std::optional<mode> how;  // if unset, volumes are neither reported nor compared
        std::uint64_t interval_ns = 0, drop_ns = 0, take_ns = 0;
        format::volume_set former;  // the set in the grant that our previous incarnation has kept
        volume_mismatch mismatch;
    };
    // Input for judge(). takes_part: this node has created its first block, or is about to.
    struct situation {
        std::span<const neighbour> seen;
        membership_id ring;
        slot_set members;
        bool takes_part = false;
        std::uint64_t now_ns = 0;
    };

    explicit volume_agreement(const options& chosen);

    // Call with the uuid and the table from each read of a volume. Returns false if the volume is
    // not in our sets, or cannot be added to the next set yet. The caller must then ignore the
    // data.
    bool identify(unsigned volume, const format::uuid& uuid, std::span<const sighting> table = {});
    // Call with every intact block read from any volume, including old ones.
    void look_at(slot_index slot, const format::quorum_block& block);
    // Records which members have a live quorum device, and what their daemons have told us.
    void count_devices(const devices_were_counted& devices) { devices_ = devices; }
    void name_slots(const format::slot_map& slots) noexcept { slots_ = slots; }
    void move_to(slot_index own) noexcept { options_.slot = own; }
    void judge(const situation& now);
    // Sets how long a node must show no sign of life to count as silent.
    void raise_take(std::uint64_t take_ns) noexcept { options_.take_ns = take_ns; }
    // --- Volume changes (volume_change.hpp). `theirs`: the set that another node reports.

    // Sets the next set of volumes; 0 if none. Call only in the stable phase. The indices of
    // volumes that are not in force may refer to different volumes after this call.
    void prepare(volume_mask to_come);
    bool knows_new_volumes() const { return digest_of(to_come_) != 0; }
    void become_joint();
    bool is_joint() const noexcept { return statement_.phase == format::volume_set_phase::joint; }
    // The direction in which the node that reports `theirs` is leaving, or has left, the joint
    // phase of the current change; nullopt if it has not started to leave.
    std::optional<volume_direction> direction_of(const format::volume_set& theirs) const noexcept;
    // Call only in the joint or leaving phase. Returns whether the node that reports `theirs` has
    // made changes from or to one of our two sets that we missed. If so, we return to the joint
    // phase and follow the node.
    bool catch_up(const format::volume_set& theirs);
    // Whether a node that reports `theirs` can vote only with a majority of the set that remains
    // after a change in the direction `towards`.
    bool may_go(const format::volume_set& theirs, volume_direction towards) const noexcept;
    void leave(volume_direction towards);
    volume_direction leaving_towards() const noexcept { return towards_; }
    // Whether the node that reports `theirs` is leaving the joint phase, or has left it, in the
    // opposite direction to ours.
    bool opposes(const format::volume_set& theirs) const noexcept;
    // Returns to the joint phase, because another node is leaving in the opposite direction. Our
    // attempt to leave is void, and the next attempt gets a higher generation. If another node has
    // already completed the change with the generation of the void attempt, we still follow that
    // node.
    void give_way();
    // Completes the change: only the set being kept remains in force. A node that has written no
    // block since `now_ns`, the time of this call, has no vote that is based on the dropped set.
    void arrive(std::uint64_t now_ns);
    // Whether a node reports that the change we are about to join is already complete.
    bool was_completed() const noexcept;
    // Call before our first block, with both sets. Takes the phase that the blocks read so far
    // call for: stable if the change is complete, leaving if our own slot says so, or else joint.
    void resume(std::uint64_t now_ns);
    volume_mask in_force() const noexcept { return in_force_; }
    volume_mask to_come() const noexcept { return to_come_; }

    // Call when this node votes. From then on, a member that appears with a quorum device must
    // write to our volumes within `take`; otherwise this node withdraws its vote.
    void note_vote() noexcept { has_voted_ = true; }

    bool may_write() const noexcept { return may_write_; }
    bool may_vote() const noexcept { return why_.why == volume_objection::reason::none; }
    // Whether Corosync's sync phase may wait for our vote.
    bool may_wait() const noexcept {
        return may_vote() || why_.why == volume_objection::reason::devices_not_seen;
    }
    bool must_end() const noexcept { return must_end_; }
    const volume_objection& objection() const noexcept { return why_; }
    // Index of a configured volume that is not in the set in force, and therefore does not count.
    const std::optional<unsigned>& foreign_volume() const noexcept { return foreign_; }
    // Index of a volume in the next set that contains blocks from an unrelated set. That volume
    // must be formatted again.
    const std::optional<unsigned>& used_volume() const noexcept { return used_; }
    // Our volume set, as published in our blocks.
    const format::volume_set& statement() const noexcept { return statement_; }
    // What the other members must be told through Corosync.
    volume_word word() const noexcept;
    // What the next incarnation must be given as options::mismatch.
    const volume_mismatch& mismatch() const noexcept { return mismatch_; }
    // For warnings: the members of our membership without a device.
    const slot_set& without_device() const noexcept { return without_device_; }
    // The highest-generation volume set that the node in `slot` has reported.
    const format::volume_set& highest(slot_index slot) const noexcept {
        return nodes_[slot].highest;
    }
    volume_relation relation(slot_index slot) const noexcept { return nodes_[slot].relation; }

  private:
    using reason = volume_objection::reason;
    struct node_view {
        format::volume_set highest;  // the highest-generation set that the node has reported
        volume_relation relation = volume_relation::unstated;  // of the node's volumes to ours
        bool has_met_us = false;  // whether we have seen the node write new blocks to our volumes
        // When we first saw that the node has a quorum device, but has written nothing to our
        // volumes. 0 if the node has no device, or has written to our volumes.
        std::uint64_t missed_since_ns = 0;
        // What the node, if it is a member with a device, has told us through Corosync.
        volume_relation told = volume_relation::unstated;
        bool has_voted = false;
        bool has_no_volumes = false;  // it has not read them yet, and votes only by count
    };

    std::uint64_t digest_of(volume_mask volumes) const;
    std::vector<format::uuid> uuids_of(volume_mask volumes) const;
    format::volume_set stable_statement(volume_mask volumes) const;
    bool may_come(unsigned volume, std::span<const sighting> table);
    const format::volume_set& joint_statement() const noexcept;  // our set in the joint phase
    void retreat();
    void complete_set();
    bool fits(const format::volume_set& set, volume_mask volumes) const;
    void adopt_statement();
    void adopt(const format::volume_set& set);
    void inherit_generation();
    void meet(const situation& now);
    void hear(node_view& node, slot_index slot, bool has_device) const;
    bool is_rival(const node_view& node) const noexcept;
    void remember(slot_index slot);
    void update_mismatch(const situation& now);
    volume_objection find_objection(const situation& now) const;
    volume_objection find_device_objection(const situation& now) const;
    bool may_vote_elsewhere(const neighbour& node, std::uint64_t now_ns) const noexcept;
    bool is_beside_us(slot_index slot, const situation& now) const noexcept;
    bool has_only_fallen_silent(const neighbour& node) const noexcept;
    bool is_lasting(const situation& now) const noexcept;
    bool is_known() const noexcept { return is_stated(statement_); }

    options options_;
    volume_mask in_force_;
    volume_mask to_come_;
    volume_direction towards_ = volume_direction::to_new;
    // In the joint phase, the generation from which the current change started. It may be higher
    // than the generation that we publish, which belongs to the set in force and tells other nodes
    // how old that set is.
    std::uint64_t base_generation_ = 0;
    bool gave_way_ = false;                             // give_way() was called during this change
    format::volume_set joint_;                          // our set as it was in the joint phase
    std::vector<std::optional<format::uuid>> uuids_;    // indexed by volume; unset until read
    std::vector<std::optional<format::uuid>> offered_;  // as uuids_, but also if not accepted
    format::volume_set adopted_;  // the set in force, if we have it from blocks; else not stated
    std::optional<unsigned> foreign_;        // see foreign_volume()
    std::optional<unsigned> used_;           // see used_volume()
    std::optional<std::uint64_t> first_ns_;  // when the first volume was read
    std::optional<std::uint64_t> begun_ns_;  // when we began to base our blocks on the set in force
    std::vector<node_view> nodes_;
    format::volume_set statement_;
    devices_were_counted devices_;
    format::slot_map slots_;
    volume_mismatch mismatch_;
    bool has_voted_ = false;
    bool may_write_ = false;
    bool must_end_ = false;
    volume_objection why_;
    std::uint64_t held_since_ns_ = 0;  // time of the last change to why_
    slot_set without_device_;
};

}  // namespace diskhb::quorumd
