// SPDX-License-Identifier: BSD-3-Clause
// Detects, from outside the cluster, nodes that are writing to a volume. Read-only; not
// thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "device/block_device.hpp"
#include "format/envelope.hpp"
#include "format/superblock.hpp"

namespace diskhb::cli {

// Watches the node table and the quorum table for `watch_time` plus the longest write interval that
// a node advertises, or until an intact block changes. Returns the ids of the nodes whose blocks
// have changed, in ascending order. Throws setup_error if the tables cannot be read.
std::vector<std::uint32_t> nodes_alive(const std::string& path, device::block_device& device,
                                       const format::superblock& volume,
                                       std::chrono::nanoseconds watch_time);

// The intact blocks of one node, in one read of both tables.
struct node_trace {
    std::vector<format::block_stamp> stamps;
    // If the stamps do not change for this long, the node is not writing, and its vote has expired.
    std::chrono::milliseconds dead_after{0};
    bool operator==(const node_trace&) const = default;
};
node_trace trace_of(const std::string& path, device::block_device& device,
                    const format::superblock& volume, std::uint32_t node_id);

// For a volume of another format: whether the place of its tables changes within 10.5 s, which is
// longer than any node's write interval. Throws setup_error if the device cannot be read.
// `tables_end` is 0 if it is not known.
bool is_written_to(const std::string& path, device::block_device& device,
                   std::uint64_t tables_end = 0);

}  // namespace diskhb::cli
