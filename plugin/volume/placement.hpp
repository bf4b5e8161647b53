// SPDX-License-Identifier: BSD-3-Clause
// What a volume shares its LUN with: a volume group, a fence device, or other paths. Plain values.
#pragma once

#include <optional>
#include <string>

namespace diskhb::volume {

// The fields of lvs(8).
struct logical_volume {
    std::string problem;  // why LVM has not described it; the other fields are empty then
    std::string group;
    std::string name;
    std::string layout;  // "linear", "thin,sparse"
    std::string role;    // "public", "public,origin,thickorigin"
    std::string lock_type;
    std::string system_id;
    std::string group_tags;
    unsigned neighbours = 0;  // the other logical volumes of the group, also inactive ones
    bool is_active_at_boot = false;
};

struct placement {
    std::optional<logical_volume> logical;  // also if the volume is a part of one
    std::string fence_agent;                // the one that reserves the LUN; usually empty
    bool has_exclusive_lock = false;        // as an image of Ceph
    bool is_in_cloud = false;
    std::string multipath_map{};  // if the volume is one of its paths
    bool has_twin = false;        // another disk is the same LUN, and no map joins them
    bool is_beside_sbd = false;   // on the LUN of an SBD device; only the set-up looks
};

}  // namespace diskhb::volume
