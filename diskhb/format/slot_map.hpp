// SPDX-License-Identifier: BSD-3-Clause
// Which node owns which slot of a volume (doc/design/format.md, "Slots"). The node id in a slot's
// own block is the only record of this. Pure; not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>

#include "format/envelope.hpp"
#include "format/geometry.hpp"
#include "format/sealer.hpp"

namespace diskhb::format {

// The incarnation in a reservation: the stopped block that `diskhb slot add` writes for a node.
inline constexpr std::uint64_t reservation_incarnation = UINT64_MAX;

// `diskhb slot remove` frees the slot of a node whose block is 2 s overdue. A node that is overdue
// by more than this therefore reads its block before it writes again.
inline constexpr std::uint64_t slot_recheck_ns = 1'000'000'000;

// What a slot contains, from the weakest evidence of an owner to the strongest.
enum class slot_content : std::uint8_t {
    empty,
    damaged,   // the node id is unchecked, or 0 if the block has none
    reserved,  // a reservation
    written,   // a block that the node has written itself
};

struct slot_owner {
    std::uint32_t node_id = 0;
    slot_content content = slot_content::empty;
    bool is_proven() const noexcept { return content >= slot_content::reserved; }
    bool operator==(const slot_owner&) const = default;
};

// The owner according to a block of the node table or the quorum table (`kind`).
slot_owner owner_in(std::span<const std::byte> block, block_kind kind, const geometry& geometry,
                    const sealer& volume, slot_index slot) noexcept;

// Encodes a reservation for the node table or the quorum table (`kind`). REQUIRES: node_id != 0.
void encode_reservation(std::span<std::byte> block, block_kind kind, const geometry& geometry,
                        const sealer& volume, slot_index slot, std::uint32_t node_id) noexcept;

class slot_map {
  public:
    slot_map() noexcept = default;
    // A volume on which no block was written yet.
    explicit slot_map(std::uint16_t slots) noexcept : slots_(slots) {}

    // Records what was read from a slot. A damaged block does not replace a proven owner, because
    // a block is torn whenever it is read during a write.
    void note(slot_index slot, const slot_owner& owner) noexcept;
    // Calls note() for each block of a table. REQUIRES: table.size() == geometry.table_bytes().
    void note_table(std::span<const std::byte> table, block_kind kind, const geometry& geometry,
                    const sealer& volume) noexcept;
    // Takes the owners for which `other`, the map of the volume's other table, has better evidence.
    void merge(const slot_map& other) noexcept;

    // The slot that contains the node's id, or else default_slot() unless another node owns that;
    // otherwise no_slot.
    slot_index slot_of(std::uint32_t node_id) const noexcept;
    // The inverse of slot_of(); 0 if no node has this slot.
    std::uint32_t node_of(slot_index slot) const noexcept;
    // Whether a node that has been using `slot` must stop: another node owns the slot, or the node
    // owns a different one.
    bool has_lost(std::uint32_t node_id, slot_index slot) const noexcept;

    std::uint16_t slots() const noexcept { return slots_; }
    // REQUIRES: slot < slots_max.
    const slot_owner& owner(slot_index slot) const noexcept { return owners_[slot]; }
    bool operator==(const slot_map&) const = default;

  private:
    std::uint16_t slots_ = slots_max;
    std::array<slot_owner, slots_max> owners_{};
};

// Error text, with the remedy, for a node that has no slot in the map. It follows a volume's path.
std::string no_slot_text(const slot_map& slots, std::uint32_t node_id);
// Error text, with the remedy, for a node that has lost its slot.
std::string lost_slot_text(std::uint32_t node_id, slot_index slot);

}  // namespace diskhb::format
