// SPDX-License-Identifier: BSD-3-Clause
// Inputs and outputs of the quorum lease.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <variant>
#include <vector>

#include "plugin/quorum/lease/electorate.hpp"
#include "plugin/quorum/lease/majority.hpp"
#include "plugin/quorum/lease/node_slots.hpp"
#include "plugin/quorum/lease/partition.hpp"
#include "plugin/quorum/lease/table_reader.hpp"
#include "plugin/quorum/lease/timing.hpp"
#include "plugin/quorum/lease/volume_relation.hpp"

namespace diskhb::quorumd {

// What a grant holder saves for the next incarnation of its daemon on this host, so that the new
// incarnation can continue the grant (doc/design/quorum.md, "After a crash"). It is stored in
// memory that outlives the process, and is cleared before this node publishes a state that makes
// the stored grant invalid.
struct kept_grant {
    std::uint64_t incarnation = 0;  // the incarnation that held the grant
    std::uint64_t sequence = 0;     // sequence of the last block written by `incarnation`
    format::ballot joined;
    std::uint64_t refused_below = 0;
    format::grant value;
    std::uint64_t granted_at_ns = 0;
    format::volume_set volumes;
    // The newest block that the incarnation had read from each slot.
    std::array<format::quorum_echo, format::slots_max> heard{};
};

// The nodes that were found to use other volumes than the set with this digest. The daemon stores
// this, because a later incarnation may have nothing to compare with.
struct volume_mismatch {
    std::uint64_t digest = 0;
    std::set<std::uint32_t> node_ids;
    bool operator==(const volume_mismatch&) const = default;
};

// What a daemon tells the other members through Corosync, so that they infer nothing from silence.
struct volume_word {
    format::volume_set volumes;  // without the uuids
    bool has_voted = false;      // in this incarnation
    bool operator==(const volume_word&) const = default;
};

struct lease_options {
    std::uint32_t node_id = 0;
    slot_index slot = 0;
    std::uint16_t slots = 0;  // number of slots in volume_was_read::table
    unsigned volumes = 1;     // number of volumes: 1, 3 or 5; their indices start at 0
    // The set that replaces the current volumes in a volume change; it may contain some of them. 0
    // if there is no change.
    volume_mask new_volumes = 0;
    std::uint64_t incarnation = 0;  // a new random number at each start, never 0
    timings times;                  // must have passed complete() and check()
    tie_breaker ties;
    std::uint32_t score = 0;
    format::node_statement statement;
    // The mode of the quorum device. Our blocks publish it together with the volumes' uuids, and we
    // compare both with the blocks of the other nodes. If unset, nothing is published or compared.
    std::optional<mode> how;
    std::optional<kept_grant> former;  // the grant stored by the previous incarnation
    volume_mismatch mismatch;          // as stored by previous incarnations
    // lease::farewells() of the previous incarnation, if it has stopped cleanly.
    std::set<std::uint64_t> farewells;
};

// Events. Their times must be from the same clock as the `now_ns` passed to lease::step().
struct volume_was_read {
    unsigned volume = 0;
    std::uint64_t issued_ns = 0;
    std::span<const sighting> table;  // one entry per slot; empty if the read failed
    format::uuid uuid{};              // the volume's uuid, from its superblock
};
struct volume_was_written {
    unsigned volume = 0;
    bool succeeded = false;
};
// votequorum has a new membership. If `ring` is unknown, Corosync has exited.
struct ring_has_changed {
    membership_id ring;
    slot_set members;
    // Corosync's sync phase is waiting for our poll. In the first membership: votequorum still has
    // the vote of our previous incarnation.
    bool is_waiting = false;
    bool is_barred = false;  // this membership must not have the vote
};
// Corosync has been in this membership since the daemon started. Reported before the device is
// registered, because Corosync may be waiting for a ballot that needs this node. The report may
// arrive after a later ring_has_changed.
struct early_ring_was_seen {
    membership_id ring;
};
// votequorum has accepted the latest poll for the vote_order with this generation. There is no such
// event for a poll that votequorum rejected because it named an old membership. An accepted "no"
// does not end the vote yet: votequorum recounts the votes only after its message has gone around
// the token ring, which does not happen while the token is lost.
struct poll_was_accepted {
    std::uint64_t generation = 0;
};
// The "no" from the vote_order with this generation is in effect: since accepting it, votequorum
// has recounted the votes without the device's votes. This event must follow from one of these
// observations:
//   - Corosync has sent a quorum notification after it answered the poll. Notifications that were
//     already pending when the poll was answered do not count;
//   - votequorum_getinfo, called after the poll was answered, has reported "not quorate";
//   - by_own_message: a message that this node sent after the poll was answered has come back
//     (withdrawal.hpp), or a request that waits for such a message has been answered, such as
//     votequorum_qdevice_register for a device that was not registered before.
// The first two observations prove nothing shortly after a "yes": the message about the "yes" may
// still be in transit, and votequorum takes its flags from that message.
// VOTEQUORUM_INFO_QDEVICE_CAST_VOTE and total_votes never prove anything, because the poll itself
// changes them. After a new membership (ring_has_changed), this event is not needed.
struct withdrawal_took_effect {
    std::uint64_t generation = 0;
    bool by_own_message = false;
};
// Corosync has reported which members of `ring` have a live quorum device.
struct devices_were_counted {
    membership_id ring;
    slot_set with_device;
    std::map<std::uint32_t, volume_word> words{};  // by node id, as far as they have arrived
};
// Corosync has reported whether `ring` is quorate by the votes of its nodes alone.
struct votes_were_counted {
    membership_id ring;
    bool nodes_suffice = false;
    bool is_quorate = false;  // Corosync has told its clients so, after the sync phase
};
// Sent about every interval: since when a call to Corosync has been pending; 0 if none is.
struct corosync_was_checked {
    std::uint64_t in_call_since_ns = 0;
};
// Corosync has begun to form a new membership, and reports it by due_ns if one round of consensus
// is enough. A node that was cut off may need only one, however many we need.
struct gather_has_begun {
    std::uint64_t due_ns = 0;
};
// The administrator has requested a change from the current volumes to `new_volumes`
// (volume_change.hpp). Each added volume has an index that was not in use before.
struct change_was_begun {
    volume_mask new_volumes = 0;
};
// The administrator wants to finish the volume change, which drops the old set.
struct change_was_finished {};
// The administrator wants to undo the volume change, which drops the new set.
struct change_was_taken_back {};
struct score_has_changed {
    std::uint32_t score = 0;
    format::heuristics_result heuristics = format::heuristics_result::off;
};
// Corosync may now take longer to detect a dead node, so a vote may count for longer. `times` must
// have passed complete() and check(); `detection` and `take` must not be shorter than before, and
// the other times must be unchanged.
struct times_were_raised {
    timings times;
};
// The slots of the nodes, from combine_slots(). REQUIRES: this node's slot changes only before the
// first successful read.
struct slots_have_changed {
    const format::slot_map* slots = nullptr;
};
// The administrator has given the word that all nodes outside our membership are powered off.
struct override_was_given {};
struct stop_was_asked {};
struct time_has_passed {};
using lease_input =
    std::variant<time_has_passed, volume_was_read, volume_was_written, ring_has_changed,
                 early_ring_was_seen, poll_was_accepted, withdrawal_took_effect,
                 devices_were_counted, votes_were_counted, corosync_was_checked, gather_has_begun,
                 change_was_begun, change_was_finished, change_was_taken_back, score_has_changed,
                 times_were_raised, slots_have_changed, electorate, override_was_given,
                 stop_was_asked>;

// What to report to votequorum until the next order. yes: poll with the vote until valid_until_ns,
// and without the vote after that, even if the lease gives no further order. no: poll without the
// vote. undecided: do not poll, so that Corosync's sync phase waits, or votequorum keeps the vote
// of the previous incarnation.
struct vote_order {
    std::uint64_t generation = 0;  // incremented when the membership or the vote changes
    membership_id ring;
    format::vote_state vote = format::vote_state::no;
    std::uint64_t valid_until_ns = 0;  // used only if `vote` is yes
    bool operator==(const vote_order&) const = default;
};

// What a "yes" rests on.
enum class vote_basis { none, grant, count, word };

// Events to be logged.
enum class lease_event {
    joined_table,    // this node writes its first block, after watching its slot
    ballot_started,  // this node has started a ballot
    ballot_lost,     // we were outbid, the membership changed, or our last confirmed block expired
    grant_obtained,
    grant_continued,  // this incarnation continues the grant of the previous one
    grant_lost,       // our last confirmed block expired, or a later grant superseded ours
    grant_revoked,    // this node has released its grant
    vote_cast,
    vote_withdrawn,
    said_no_in_time,    // this node voted no: it was still undecided at the sync deadline
    block_disappeared,  // a volume no longer returns a block of ours that it returned before
    clock_stood_still,  // our clock was stopped, as the blocks of other nodes show
    grant_overruled,    // another membership has, or had, a later grant than ours
    volumes_joint,      // majorities of both the old and the new volumes are now required
    volumes_leaving,    // nodes can no longer start with the outgoing volume set
    volumes_changed,    // the change is complete: only one set is still in use
    corosync_hangs,     // Corosync does not answer: this node speaks for no membership
    corosync_answers,
    override_ended,
};
const char* name_of(lease_event event) noexcept;

struct lease_actions {
    std::vector<unsigned> writes;  // write block() to our slot on these volumes
    std::vector<unsigned> reads;   // read the entire table from these volumes
    std::vector<lease_event> events;
    // A block of ours has reached a majority of the volumes, so the device may be registered.
    bool can_write = false;
    bool slot_is_taken = false;  // another daemon is writing to our slot: log this and exit
    bool must_end = false;       // our volumes differ from those of other nodes: log this and exit
    bool has_stopped = false;    // the requested shutdown is complete: exit
    std::uint64_t wake_ns = 0;   // call step() again no later than this
};

}  // namespace diskhb::quorumd
