// SPDX-License-Identifier: BSD-3-Clause
// Plays one line, with diskhb or as the control, as tests/lab/situations/play.py does.
#pragma once

#include <functional>

#include "line.hpp"

namespace diskhb::situations {

// The defaults are short, since diskhbd's steps are nearly all the cost of a run.
struct run_lengths {
    // A new diskhbd grants no grace yet, and takes 10 s to trust its own pings.
    time warm_up = 11s;
    time calm = 2s;  // after the last repair, for which nothing may happen before the run ends
};

struct daemon_surroundings;
using onlooker = std::function<void(const daemon_surroundings&)>;  // is called after each tick

run_record play(const line& the, bool has_diskhb, const run_lengths& lengths = {},
                const onlooker& look = {});

}  // namespace diskhb::situations
