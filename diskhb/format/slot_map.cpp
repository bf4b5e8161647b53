// SPDX-License-Identifier: BSD-3-Clause
#include "format/slot_map.hpp"

#include <fmt/core.h>

#include <algorithm>

#include "format/quorum_block.hpp"
#include "format/table_block.hpp"

namespace diskhb::format {
namespace {

template <class Block>
slot_owner owner_of(const result<Block>& decoded, std::span<const std::byte> block,
                    const sealer& volume) noexcept {
    // A program without the key only shows the owners.
    if (decoded || decoded.error() == errc::key_missing) {
        const bool is_reserved = peek_stamp(block).incarnation == reservation_incarnation;
        return {volume.peek_node_id(block),
                is_reserved ? slot_content::reserved : slot_content::written};
    }
    if (decoded.error() == errc::empty_block) {
        return {};
    }
    // A power failure can tear a node's last block. The node id is in its first sector,
    // and the same in the old and the new half.
    const bool has_id = decoded.error() == errc::torn;
    return {has_id ? volume.peek_node_id(block) : 0, slot_content::damaged};
}

}  // namespace

slot_owner owner_in(std::span<const std::byte> block, block_kind kind, const geometry& geometry,
                    const sealer& volume, slot_index slot) noexcept {
    return kind == block_kind::table
               ? owner_of(decode_table(block, geometry, volume, slot), block, volume)
               : owner_of(decode_quorum(block, geometry, volume, slot), block, volume);
}

void encode_reservation(std::span<std::byte> block, block_kind kind, const geometry& geometry,
                        const sealer& volume, slot_index slot, std::uint32_t node_id) noexcept {
    if (kind == block_kind::table) {
        const std::array<acknowledgement, slots_max> acks{};
        encode_table(block, geometry, volume,
                     {node_id, node_state::stopped, reservation_incarnation, 1},
                     std::span(acks).first(geometry.slots), {}, 0, {}, slot);
        return;
    }
    quorum_block content;
    content.node_id = node_id;
    content.state = quorum_state::stopped;
    content.incarnation = reservation_incarnation;
    content.sequence = 1;
    encode_quorum(block, geometry, volume, content, {}, slot);
}

void slot_map::note(slot_index slot, const slot_owner& owner) noexcept {
    if (owner.content != slot_content::damaged || !owners_[slot].is_proven()) {
        owners_[slot] = owner;
    }
}

void slot_map::note_table(std::span<const std::byte> table, block_kind kind,
                          const geometry& geometry, const sealer& volume) noexcept {
    for (slot_index slot = 0; slot < geometry.slots; ++slot) {
        const auto block =
            table.subspan(std::size_t{slot} * geometry.block_bytes, geometry.block_bytes);
        note(slot, owner_in(block, kind, geometry, volume, slot));
    }
}

void slot_map::merge(const slot_map& other) noexcept {
    for (slot_index slot = 0; slot < slots_; ++slot) {
        if (other.owners_[slot].content > owners_[slot].content) {
            owners_[slot] = other.owners_[slot];
        }
    }
}

slot_index slot_map::slot_of(std::uint32_t node_id) const noexcept {
    slot_index found = no_slot;
    for (slot_index slot = 0; slot < slots_ && node_id != 0; ++slot) {
        if (owners_[slot].node_id == node_id &&
            (found == no_slot || owners_[slot].content >= owners_[found].content)) {
            found = slot;
        }
    }
    const slot_index usual = default_slot(node_id);
    if (usual >= slots_ || owners_[usual].is_proven()) {
        return found;
    }
    if (found == no_slot) {
        return usual;
    }
    // The damage may have hit the id itself. An unchecked id therefore counts only if the node's
    // default slot names another node.
    const bool is_displaced = owners_[usual].node_id != 0 && owners_[usual].node_id != node_id;
    return owners_[found].is_proven() || is_displaced ? found : usual;
}

std::uint32_t slot_map::node_of(slot_index slot) const noexcept {
    if (slot >= slots_) {
        return 0;
    }
    for (const std::uint32_t node_id : {owners_[slot].node_id, slot + 1U}) {
        if (slot_of(node_id) == slot) {
            return node_id;
        }
    }
    return 0;
}

bool slot_map::has_lost(std::uint32_t node_id, slot_index slot) const noexcept {
    const slot_index now = slot_of(node_id);
    return now != slot &&
           (owners_[slot].is_proven() || (now != no_slot && owners_[now].is_proven()));
}

std::string no_slot_text(const slot_map& slots, std::uint32_t node_id) {
    for (slot_index slot = 0; slot < slots.slots(); ++slot) {
        if (!slots.owner(slot).is_proven()) {
            return fmt::format("has no slot for node {0}; run 'diskhb slot add {0}'", node_id);
        }
    }
    return fmt::format(
        "has no slot for node {}, and all {} slots are taken; free one with 'diskhb slot remove', "
        "or move to a volume with more slots",
        node_id, slots.slots());
}

std::string lost_slot_text(std::uint32_t node_id, slot_index slot) {
    return fmt::format(
        "slot {0} no longer belongs to node {1}; run 'diskhb slot add {1}', then restart this "
        "daemon",
        slot, node_id);
}

}  // namespace diskhb::format
