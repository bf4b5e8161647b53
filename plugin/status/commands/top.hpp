// SPDX-License-Identifier: BSD-3-Clause
// One screen of diskhb top, from two replies from diskhbd to "status" and the time between them.
// Pure; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "control/ring_status.hpp"
#include "plugin/control/quorum_status.hpp"

namespace diskhb::cli {

struct top_facts {
    std::optional<control::ring_daemon_status> before;    // unset: no earlier reply, so no rates
    std::optional<control::ring_daemon_status> now;       // unset: diskhbd is not responding
    std::optional<control::quorum_daemon_status> quorum;  // unset: diskhb-quorumd is not responding
    double seconds = 0;                                   // time between `before` and `now`
    std::string problem;                                  // why diskhbd is not responding
    std::size_t width = 0;                                // terminal width; 0: no limit
};

// Returns lines without control characters, except colour sequences.
std::string top_picture(const top_facts& input);

}  // namespace diskhb::cli
