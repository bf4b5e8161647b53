// SPDX-License-Identifier: BSD-3-Clause
// Determines which features may currently be used in the quorum table: those that all live nodes
// support (doc/design/format.md, "Features"). No I/O; not thread-safe.
#pragma once

#include <cstdint>

#include "plugin/quorum/lease/lease_safety.hpp"

namespace diskhb::quorumd {

// Whether the node in `slot` may be reading our blocks: its newest block is recent and does not
// have the state `stopped`.
bool is_living(const lease_safety& safety, slot_index slot, std::uint64_t now_ns) noexcept;

// Returns the feature bits in `own` that every other live node supports.
std::uint64_t usable_features(std::uint64_t own, const lease_safety& safety,
                              std::uint64_t now_ns) noexcept;

}  // namespace diskhb::quorumd
