// SPDX-License-Identifier: BSD-3-Clause
// A node's block in the quorum table: the ballot it has joined, its own grant, its Corosync
// membership, and what it has read from all other nodes (doc/design/format.md, "Quorum table";
// doc/design/quorum.md explains the protocol). Pure functions; thread-safe.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <optional>
#include <span>

#include "format/envelope.hpp"
#include "format/node_statement.hpp"
#include "format/sealer.hpp"

namespace diskhb::format {

// On-disk format: do not change the values of these enumerations.
enum class quorum_state : std::uint16_t {
    starting = 1,  // starts no ballot until its previous incarnation has timed out
    running = 2,
    stopped = 3,  // shut down cleanly: has no vote and no grant
};
enum class heuristics_result : std::uint16_t { off = 0, passed = 1, failed = 2 };
enum class grant_state : std::uint16_t {
    none = 0,
    claimed = 1,   // phase 1 of the ballot: asking the other nodes to join
    accepted = 2,  // phase 2: no conflicting vote is possible; the value is being written
    granted = 3,   // the grant is in force; every block of its holder renews it
    revoked = 4,   // the holder has given up the grant
};
enum class vote_state : std::uint16_t { no = 0, yes = 1, undecided = 2 };

// A set of slots; bit 0 of the first word is slot 0.
struct slot_set {
    std::array<std::uint64_t, 2> words{};

    bool test(slot_index slot) const noexcept {
        return slot < slots_max && ((words[slot / 64] >> (slot % 64)) & 1) != 0;
    }
    // REQUIRES: slot < slots_max.
    void set(slot_index slot) noexcept { words[slot / 64] |= std::uint64_t{1} << (slot % 64); }
    unsigned count() const noexcept {
        return static_cast<unsigned>(std::popcount(words[0]) + std::popcount(words[1]));
    }
    bool empty() const noexcept { return (words[0] | words[1]) == 0; }
    slot_set operator&(const slot_set& other) const noexcept {
        return {{words[0] & other.words[0], words[1] & other.words[1]}};
    }
    slot_set operator|(const slot_set& other) const noexcept {
        return {{words[0] | other.words[0], words[1] | other.words[1]}};
    }
    // Whether all slots in the set are below `slots`.
    bool fits(std::uint16_t slots) const noexcept;
    // The set without the slots that a volume with this number of slots does not have.
    slot_set within(std::uint16_t slots) const noexcept;
    bool operator==(const slot_set&) const = default;
};

// The id of a Corosync membership; all zero if there is none.
struct membership_id {
    std::uint32_t node_id = 0;
    std::uint64_t sequence = 0;
    bool known() const noexcept { return *this != membership_id{}; }
    bool operator==(const membership_id&) const = default;
};

// A ballot number is round * slots_max + the slot that chose it, so no two slots choose the same
// number. Together with the incarnation, it is also unique across incarnations of one slot.
struct ballot {
    std::uint64_t number = 0;
    std::uint64_t incarnation = 0;
    bool operator==(const ballot&) const = default;
};
// Ballots with larger numbers are rejected as malformed, so that computing the next number cannot
// overflow.
inline constexpr std::uint64_t ballot_number_max = (std::uint64_t{1} << 63) - 1;
constexpr slot_index ballot_slot(std::uint64_t number) noexcept {
    return static_cast<slot_index>(number % slots_max);
}
// The ballot number for `slot` in the round that follows ballot number `above`.
constexpr std::uint64_t next_ballot(std::uint64_t above, slot_index slot) noexcept {
    return (above / slots_max + 1) * slots_max + slot;
}

// The set of quorum volumes in which the block's writer needs a majority, and the state of a change
// to another set (doc/design/quorum.md, "Changing the volumes"). Stored in the extension as a
// volume_set record, which is omitted if phase is not_stated.
enum class volume_set_phase : std::uint16_t { not_stated = 0, stable = 1, joint = 2, leaving = 3 };
inline constexpr std::size_t volume_set_size_max = 5;
struct volume_set {
    volume_set_phase phase = volume_set_phase::not_stated;
    std::uint16_t count = 0;       // number of entries used in `uuids`
    std::uint32_t mode = 0;        // 1 last-man-standing, 2 tie-breaker; other values are accepted
    std::uint64_t generation = 0;  // incremented each time the volume set changes
    std::uint64_t digest = 0;      // digest of the current set, equal to node_statement::digest
    std::uint64_t other = 0;       // digest of the next set (if joint) or the previous set; 0: none
    std::array<uuid, volume_set_size_max> uuids{};
    bool operator==(const volume_set&) const = default;
};
// Offsets in the record's value: 0 phase u16, 2 count u16, 4 mode u32, 8 generation u64, 16 digest
// u64, 24 other u64, 32 uuids, 5 x 16. A longer value is accepted, and the excess is ignored.
inline constexpr std::size_t volume_set_bytes = 32 + volume_set_size_max * 16;

// The device to which a node wrote its block, as identified by the node's host. Distinguishes a
// volume from its replicas: within one domain, equal values mean the same device and different
// values mean different devices. Domain 0 means unknown. Values from different domains cannot be
// compared.
struct device_identity {
    std::uint64_t domain = 0;
    std::uint64_t value = 0;
    bool is_other_than(const device_identity& other) const noexcept {
        return domain != 0 && domain == other.domain && value != other.value;
    }
    bool operator==(const device_identity&) const = default;
};

// The value that a ballot decides on. The holder is the node whose block contains the grant.
struct grant {
    std::uint64_t epoch = 0;  // number of the ballot that created the grant
    membership_id ring;       // the membership that may vote
    slot_set members;
    bool operator==(const grant&) const = default;
};

// Which nodes had quorum last (doc/design/quorum.md, "Succession"). The first three fields order
// the records.
struct quorum_record {
    std::uint64_t epoch = 0;
    std::uint64_t ring_sequence = 0;
    bool was_quorate = false;  // if not, the membership has only won a ballot so far
    slot_set heirs;            // the next grant needs one of them; empty: it needs none
    bool operator==(const quorum_record&) const = default;
};

// The newest block that a node has read from another node; all zero if it has read none.
struct quorum_echo {
    std::uint64_t incarnation = 0;
    std::uint64_t sequence = 0;
    bool operator==(const quorum_echo&) const = default;
};
inline constexpr std::size_t quorum_echo_bytes = 16;

// Offsets in the block: 96 node_id u32, 100 state u16, 102 echo count u16, 104 score u32, 108
// heuristics u16, 110 grant state u16, 112 ring node u32, 116 vote u16, 118 ready u16, 120 ring
// sequence u64, 128 ring members (16 bytes), 144 joined number u64, 152 joined incarnation u64, 160
// accepted u64, 168 grant epoch u64, 176 grant holder u32, 180 grant ring node u32, 184 grant ring
// sequence u64, 192 grant members (16 bytes), 208 renewal u64, 216 successor ring node u32, 220
// linger_ms u32, 224 successor ring sequence u64, 232 vote epoch u64, 240 clock_ns u64, 248
// granted_at_ns u64, 256 device domain u64, 264 device value u64, 272 node statement
// (node_statement.hpp), 304 extension bytes u32, 308 brief_take_ms u32, 312 record epoch u64, 320
// record ring sequence u64, 328 heirs (16 bytes), 344 was_quorate u16, 346 is_resting u16, 348
// starting_ms u32, 352 reserved (32 bytes), 384 echoes (one per slot), then the extension (records,
// see extension.hpp) and zeros.
inline constexpr std::size_t quorum_fixed_bytes = 384;

struct quorum_block {
    std::uint32_t node_id = 0;  // Corosync node id, not 0; the block's offset determines the slot
    quorum_state state = quorum_state::starting;
    std::uint64_t incarnation = 0;
    std::uint64_t sequence = 0;  // incremented with each block of this incarnation
    bool ready = false;          // the node's writes are reaching a majority of volumes in time
    std::uint32_t score = 0;
    heuristics_result heuristics = heuristics_result::off;
    membership_id ring;  // the current membership according to the node's Corosync
    slot_set ring_members;
    ballot joined;               // mbal in Disk Paxos: the highest ballot that the node has joined
    std::uint64_t accepted = 0;  // bal in Disk Paxos: last ballot for which the node wrote a value
    grant_state granting = grant_state::none;
    grant value;                // the node's own grant; all zeros if `granting` is none
    std::uint64_t renewal = 0;  // number of blocks written since the grant came into force
    membership_id successor;    // if revoked: the membership that should get the next grant
    vote_state vote = vote_state::no;
    std::uint64_t vote_epoch = 0;  // epoch of the grant under which the node votes; 0: none
    std::uint32_t linger_ms = 0;   // how long the node's vote may outlive its last block
    // Not 0 if `ring` is quorate by its nodes alone: the silence after which the other members may
    // count this node as dead (doc/design/quorum.md, "A death in a full membership").
    std::uint32_t brief_take_ms = 0;
    // The writer's clock when it encoded this block. If this clock advances more between two blocks
    // than the reader's clock does, the reader's clock stopped for a while.
    std::uint64_t clock_ns = 0;
    std::uint64_t granted_at_ns = 0;  // when the grant began, by the writer's clock; informational
    device_identity device;  // the device that this block is written to; differs per volume
    std::array<quorum_echo, slots_max> echoes{};  // one per slot; zero beyond the volume's slots
    node_statement statement{};
    volume_set volumes{};
    bool has_test_record = false;       // whether there is a record_type::test record
    std::uint32_t unknown_records = 0;  // number of records skipped when decoding; not written
    quorum_record record{};             // the newest that the node knows
    // The node's I/O is too slow for a vote. It has none, and gets none under this block.
    bool is_resting = false;
    std::uint32_t starting_ms = 0;  // how much longer the state `starting` lasts; informational
    bool operator==(const quorum_block&) const = default;
};

inline constexpr std::size_t quorum_extension_bytes_max = 1024;
// Encodes the block for `place` (default: the node's default slot), with its envelope and checksum.
// REQUIRES: decode_quorum would accept the fields, except that numbers may be out of range; `more`
// contains complete records to add to the extension, at most quorum_extension_bytes_max.
void encode_quorum(std::span<std::byte> block, const geometry& geometry, const sealer& volume,
                   const quorum_block& content, std::span<const std::byte> more = {},
                   std::optional<slot_index> place = {}) noexcept;

// Verifies the envelope, checks that the block belongs to that slot, then validates all fields.
// Malformed unless node_id, incarnation and sequence are not 0, the echo count is the number of
// slots, all enumerators are known, sets contain only slots of the volume, and ballot numbers and
// linger_ms are in range. If granting is none, the grant must be zero; otherwise it needs a ring,
// an epoch chosen by this slot, and a joined ballot not below that epoch (if accepted or granted,
// the joined and the accepted ballot must equal the epoch). The extension and its records must be
// valid.
result<quorum_block> decode_quorum(std::span<const std::byte> block, const geometry& geometry,
                                   const sealer& volume, slot_index slot) noexcept;

}  // namespace diskhb::format
