// SPDX-License-Identifier: BSD-3-Clause
// The lag of a ring's copies, as measured by the running diskhbd: the time from a write to the send
// volume until this node reads the acknowledgement from a node at the other site. It includes the
// copying in both directions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control/ring_status.hpp"

namespace diskhb::cli {

struct copy_lag {
    std::string ring;                    // interface of the ring
    std::vector<std::uint32_t> nodes;    // nodes whose writes this node reads from copies
    std::vector<std::uint32_t> unheard;  // those of `nodes` that have not acknowledged any write
    std::uint64_t us_p99 = 0;            // p99 lag of the slowest node
    std::uint64_t us_max = 0;
};

// The lag of the ring that writes to `volume`. Returns nullopt if `status` has no such ring, or if
// that ring has no receive volumes. Pure; thread-safe.
std::optional<copy_lag> find_copy_lag(const control::ring_daemon_status& status,
                                      const std::string& volume);

// Like find_copy_lag(), with the status of the running diskhbd. Returns nullopt if diskhbd is not
// responding.
std::optional<copy_lag> ask_copy_lag(const std::string& socket_path, const std::string& volume);

}  // namespace diskhb::cli
