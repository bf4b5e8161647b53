// SPDX-License-Identifier: BSD-3-Clause
// The mark of a drill that cuts the network now. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace diskhb::host {

// Marks for `time` that a drill explains the loss of this node's network; 0: of every node's.
// Returns the problem, if any.
std::string mark_drilled_node(std::uint32_t node_id, std::chrono::milliseconds time);
// The node of that mark, unless it has expired.
std::optional<std::uint32_t> drilled_node();

}  // namespace diskhb::host
