// SPDX-License-Identifier: BSD-3-Clause
// What shows that a network works again (doc/design/episodes.md). A pure function.
#pragma once

#include "plugin/paths/episode/scene.hpp"

namespace diskhb::paths {

// For a sign that is no longer seen. Most faults are over then, but a network that has passed
// nothing may still lose most packets, or have another fault.
bool is_repaired(const scene& seen, const sighting& gone);

}  // namespace diskhb::paths
