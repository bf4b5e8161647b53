// SPDX-License-Identifier: BSD-3-Clause
// The quorum lease of one node: determines the membership whose members may cast the quorum
// device's vote. A pure state machine, step(input, now) -> actions: no I/O, no clock, no
// randomness. Not thread-safe.
//
// doc/design/quorum.md defines the terms and explains how the lease works and why no two partitions
// vote at the same time. lease_safety decides what is safe, lease_policy what is desirable. This
// class calls both in each step. It also checks whether another daemon is writing to this node's
// slot, and schedules reads and writes.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "plugin/quorum/lease/lease_policy.hpp"
#include "plugin/quorum/lease/lease_safety.hpp"

namespace diskhb::quorumd {

class lease {
  public:
    // The first call to step() starts reading the volumes.
    explicit lease(const lease_options& options);

    // `now_ns` must never go backwards. The actions are valid until the next step. There is
    // only one request per volume at a time: no read or write is requested until the previous
    // one has been reported as complete.
    const lease_actions& step(const lease_input& input, std::uint64_t now_ns);

    // The block to write; valid until the next step.
    const format::quorum_block& block() const noexcept { return safety_->block(); }
    const vote_order& vote() const noexcept { return safety_->order(); }
    const neighbour& seen(slot_index slot) const noexcept { return safety_->seen(slot); }
    // Which node has which slot.
    const format::slot_map& slots() const noexcept { return slots_; }
    // Whether our blocks are reaching a majority of the volumes in time.
    bool is_ready(std::uint64_t now_ns) const noexcept {
        return now_ns < safety_->chain().end_ns();
    }
    // Slot of the node that holds the grant, as far as this node knows. It may be this node's own
    // slot.
    std::optional<slot_index> holder(std::uint64_t now_ns) const noexcept;
    format::quorum_state state() const noexcept { return safety_->state(); }
    // The grant that the next incarnation of this daemon may continue if it gets this value as
    // lease_options::former.
    std::optional<kept_grant> kept() const { return safety_->kept(); }
    // Whether Corosync has not answered for so long that this node speaks for no membership.
    bool corosync_hangs() const noexcept { return safety_->corosync().hangs(); }
    // Faults detected so far.
    const lease_counters& counters() const noexcept { return safety_->counters(); }
    // The volumes currently being read and written.
    volume_mask volumes_in_use() const noexcept { return safety_->change().volumes_in_use(); }
    // The nodes for which a requested volume change is waiting; empty if the change is proceeding,
    // or if none was requested.
    const slot_set& change_waits_for() const noexcept { return safety_->change().waits_for(); }
    // Whether the other nodes use the same volumes as this node.
    const volume_agreement& volumes() const noexcept { return safety_->volumes(); }
    // The state that the rules of safety go by.
    const lease_safety& rules() const noexcept { return *safety_; }
    // The incarnations that are proven to have stopped, for lease_options::farewells.
    std::set<std::uint64_t> farewells() const;

  private:
    enum class phase { watching, taking_part, stopping, stopped, excluded };

    struct volume_state {
        bool busy = false;
        bool is_foreign = false;         // not in our set of volumes: never written to
        bool is_read_back = false;       // our last write has succeeded, and the last read shows it
        std::uint64_t written = 0;       // sequence of the last block written, as far as we know
        std::uint64_t writing = 0;       // sequence of the block being written
        std::uint64_t next_read_ns = 0;  // 0: as soon as possible
        std::uint64_t next_write_ns = 0;
        format::quorum_echo other_writer;  // the last block from another incarnation in our slot
    };

    void handle(const time_has_passed&) {}
    void handle(const volume_was_read& done);
    void handle(const volume_was_written& done);
    void handle(const ring_has_changed& change) { safety_->change_ring(change); }
    void handle(const early_ring_was_seen& seen) { safety_->see_early_ring(seen.ring); }
    void handle(const poll_was_accepted& answer) { safety_->poll_was_accepted(answer.generation); }
    void handle(const withdrawal_took_effect& proof) { safety_->withdrawal_took_effect(proof); }
    void handle(const devices_were_counted& devices) { safety_->count_devices(devices); }
    void handle(const votes_were_counted& votes) { safety_->count_votes(votes); }
    void handle(const gather_has_begun& gather) { safety_->begin_gather(gather); }
    void handle(const corosync_was_checked& checked) { safety_->check_corosync(checked); }
    void handle(const change_was_begun& change);
    void handle(const change_was_finished&) { safety_->finish_change(); }
    void handle(const change_was_taken_back&) { safety_->take_back_change(); }
    void handle(const score_has_changed& change);
    void handle(const times_were_raised& change) { safety_->raise_times(change.times); }
    void handle(const slots_have_changed& change);
    void handle(const electorate& voters) { safety_->count_nodes(voters); }
    void handle(const override_was_given&) { safety_->take_word(); }
    void handle(const stop_was_asked&);
    void look_at_own_slot(const volume_was_read& done);
    void watch();
    void take_part(bool was_clean);
    void decide();
    void finish();
    void publish();
    void drive_volumes();
    std::uint64_t wake_time() const noexcept;
    volume_mask volumes_read_back() const noexcept;
    bool is_hot() const noexcept;

    std::unique_ptr<lease_safety> safety_;  // its parts refer to each other, so it cannot move
    lease_policy policy_;
    format::slot_map slots_;
    lease_actions actions_;
    phase phase_ = phase::watching;
    std::vector<volume_state> volumes_;
    std::uint64_t next_block_ns_ = 0;
    std::uint64_t stop_sequence_ = 0;
    // Number of times another incarnation has written a newer block to our slot.
    unsigned strange_blocks_ = 0;
    std::uint32_t score_ = 0;
    format::heuristics_result heuristics_ = format::heuristics_result::off;
};

}  // namespace diskhb::quorumd
