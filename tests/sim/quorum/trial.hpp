// SPDX-License-Identifier: BSD-3-Clause
// Single faults in a cluster whose volumes and Corosync otherwise keep their times, as a seed draws
// them. Judged by Corosync's quorum notifications, in both modes:
//   - a majority of the nodes that work never loses quorum, not for a moment;
//   - one partition has the vote within recovery_max(), and no other is quorate beside it;
//   - after a death in a full membership, the sync phase lasts no longer than a ballot;
//   - with a tie-breaker, a majority does not wait for the disk at all;
//   - two successive quorate partitions share a node.
#pragma once

#include "world.hpp"

namespace diskhb::quorum_sim {

// Sets result.violation if a rule is broken, and counts the faults.
void run_trial(const run_options& options, run_result& result);

}  // namespace diskhb::quorum_sim
