// SPDX-License-Identifier: BSD-3-Clause
// Translates between the node ids that clients use and the slots that frames are addressed to.
// Lookups take no lock and are callable from any thread; bind() must not be called concurrently.
#pragma once

#include <array>
#include <atomic>

#include "format/slot_map.hpp"

namespace diskhb::engine {

class slot_directory {
  public:
    slot_directory(const format::slot_map& map, std::uint16_t slots) noexcept : slots_(slots) {
        for (format::slot_index slot = 0; slot < slots_; ++slot) {
            nodes_[slot] = map.node_of(slot);
        }
    }

    // Replaces the slot's previous node, and the node's previous slot. REQUIRES: the volume has
    // this slot.
    void bind(std::uint32_t node_id, format::slot_index slot) noexcept {
        if (const auto before = slot_of(node_id); before != slot && before != format::no_slot) {
            nodes_[before] = 0;
        }
        nodes_[slot] = node_id;
    }

    // format::no_slot if the node has no slot.
    format::slot_index slot_of(std::uint32_t node_id) const noexcept {
        for (format::slot_index slot = 0; slot < slots_ && node_id != 0; ++slot) {
            if (nodes_[slot] == node_id) {
                return slot;
            }
        }
        return format::no_slot;
    }
    std::uint32_t node_of(format::slot_index slot) const noexcept { return nodes_[slot]; }

  private:
    std::uint16_t slots_;
    std::array<std::atomic<std::uint32_t>, format::slots_max> nodes_{};
};

}  // namespace diskhb::engine
