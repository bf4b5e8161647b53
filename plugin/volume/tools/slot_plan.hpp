// SPDX-License-Identifier: BSD-3-Clause
// The decisions of `diskhb slot add` (doc/design/format.md, "Slots"). Pure functions; thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "format/slot_map.hpp"

namespace diskhb::cli {

struct volume_slots {
    std::string path;
    format::slot_map ring;    // from the node table
    format::slot_map quorum;  // from the quorum table
    bool is_replica = false;  // never written; it only shows the slots of nodes at other sites

    format::slot_map both() const noexcept;
    // Whether diskhbd and diskhb-quorumd both find a slot for the node.
    bool has_slot_for(std::uint32_t node_id) const noexcept {
        return ring.slot_of(node_id) != format::no_slot &&
               quorum.slot_of(node_id) != format::no_slot;
    }
};

using slot_assignment = std::map<std::uint32_t, format::slot_index>;  // by node id

// Chooses for each of `nodes` one slot for all volumes: the one that it has on any of them, or its
// default slot, or the highest free one that is not the default slot of a node in `nodelist`.
// Throws setup_error(exit_in_use) if there is no such slot.
slot_assignment assign_slots(const std::vector<volume_slots>& volumes,
                             const std::set<std::uint32_t>& nodes,
                             const std::set<std::uint32_t>& nodelist);

struct slot_write {
    format::block_kind table = format::block_kind::table;
    format::slot_index slot = 0;
    std::uint32_t node_id = 0;  // the node of the reservation; 0: clear the block
    bool operator==(const slot_write&) const = default;
};

// The reservations to write next: those missing in the node table, which decides between
// concurrent commands, or else those missing in the quorum table.
std::vector<slot_write> missing_reservations(const volume_slots& volume,
                                             const slot_assignment& wanted);

// The writes that take back those of `written` that have lost against a concurrent command, but
// are still on the volume.
std::vector<slot_write> corrections(const volume_slots& volume,
                                    const std::vector<slot_write>& written);

// One line for each of `nodes` whose slot on a volume is not that on the first one. REQUIRES: there
// is a volume.
std::vector<std::string> slot_conflicts(const std::vector<volume_slots>& volumes,
                                        const std::set<std::uint32_t>& nodes);

// The number of slots to format a volume with: for these nodes, and room for as many again.
std::uint16_t slots_for(const std::set<std::uint32_t>& nodes);

}  // namespace diskhb::cli
