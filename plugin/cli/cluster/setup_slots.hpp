// SPDX-License-Identifier: BSD-3-Clause
// What `diskhb setup` derives from the node ids: slots and addresses.
#pragma once

#include <map>

#include "plugin/cli/cluster/setup_plan.hpp"

namespace diskhb::cli {

// Sets `slots` and `lacks_slots` by reading the volume, and the other volumes in diskhb.toml.
// Throws setup_error(exit_in_use) if they have no room for all nodes.
void look_at_slots(plan_facts& input);

// The last byte of each node's address on the ring, by node id: the id if it fits, otherwise the
// highest free number. Pure function. REQUIRES: at most 254 nodes.
std::map<std::uint32_t, std::uint32_t> host_numbers(const corosync::corosync_conf& conf);

}  // namespace diskhb::cli
