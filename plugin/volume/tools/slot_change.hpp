// SPDX-License-Identifier: BSD-3-Clause
// Reads, assigns and frees the slots of volumes. All functions block, and throw setup_error. Not
// thread-safe.
#pragma once

#include "plugin/volume/tools/slot_plan.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::cli {

volume_slots read_volume_slots(const std::string& path, device::block_device& device,
                               const format::superblock& volume);

// A volume whose slots are to be changed, or a replica, which is only read.
struct slot_volume {
    std::string path;
    device::opened_volume opened;
    bool is_replica = false;
};

// Gives the nodes their slots on all volumes, as assign_slots() chooses them. Takes 2 s for each
// volume that changes. Other hosts may do the same concurrently.
void add_slots(std::vector<slot_volume>& volumes, const std::set<std::uint32_t>& nodes,
               const std::set<std::uint32_t>& nodelist);

// Clears the node's blocks in both tables of all volumes. It first watches them until the node's
// vote must have expired; if one changes, it throws setup_error(exit_in_use).
void remove_slot(const std::vector<slot_volume>& volumes, std::uint32_t node_id);

}  // namespace diskhb::cli
