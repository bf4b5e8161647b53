// SPDX-License-Identifier: BSD-3-Clause
// Translates between Corosync's node ids and the slots by which the lease identifies nodes. Pure
// functions; thread-safe.
#pragma once

#include <span>
#include <vector>

#include "format/quorum_block.hpp"
#include "format/slot_map.hpp"

namespace diskhb::quorumd {

// Combines the maps of the quorum volumes into one in which each of `nodes` has a slot. A node that
// has no slot on any volume gets an unused one as a placeholder: the lease then sees a member that
// is not writing to our volumes. `own_slot` is no_slot if it is not known yet. REQUIRES: `nodes`
// contains `own_id`, and at most slots_max ids.
format::slot_map combine_slots(std::span<const format::slot_map> volumes,
                               std::span<const std::uint32_t> nodes, std::uint32_t own_id,
                               format::slot_index own_slot);

// Omits the nodes that have no slot.
format::slot_set slots_of(std::span<const std::uint32_t> nodes, const format::slot_map& map);
// The ids of the nodes in these slots, in ascending order.
std::vector<std::uint32_t> nodes_of(const format::slot_set& slots, const format::slot_map& map);

}  // namespace diskhb::quorumd
