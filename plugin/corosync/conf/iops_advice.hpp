// SPDX-License-Identifier: BSD-3-Clause
// How many reads and writes a second a cluster needs on its volume, with the default settings of
// the daemons. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

namespace diskhb::corosync {

// Sums over all nodes.
struct iops_needs {
    std::uint32_t spare = 0;    // also the least on which the ring carries the cluster, slowly
    std::uint32_t on_ring = 0;  // for a busy cluster at full speed
};

// `nodes` must be at least 2.
iops_needs iops_needed(unsigned nodes, bool has_quorum_disk);

// What a volume gives with one request at a time, from the usual times of its requests. A volume
// that serves several at once gives more.
std::uint32_t iops_given(double read_us, double write_us);

enum class iops_supply { too_few, slow_on_ring, enough };
iops_supply judge_iops(const iops_needs& needs, std::uint32_t given);
// "too_few", "slow_on_ring" or "enough".
const char* name_of(iops_supply supply);

// Two sentences: what the cluster needs, and whether the volume gave it.
std::string iops_text(const iops_needs& needs, std::uint32_t given, char between = '\n');

}  // namespace diskhb::corosync
