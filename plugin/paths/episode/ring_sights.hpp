// SPDX-License-Identifier: BSD-3-Clause
// Turns the statistics of the rings into input for the finder of episodes. Pure; thread-safe.
#pragma once

#include "diskhb/statistics.hpp"
#include "plugin/paths/episode/scene.hpp"

namespace diskhb::paths {

// Call for each ring.
void add_ring(const statistics& ring, episode_input& input);

}  // namespace diskhb::paths
