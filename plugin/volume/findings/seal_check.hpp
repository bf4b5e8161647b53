// SPDX-License-Identifier: BSD-3-Clause
// What status and check say about the seal of a node's volumes. Pure functions; thread-safe.
#pragma once

#include <vector>

#include "control/ring_status.hpp"
#include "plugin/control/finding.hpp"

namespace diskhb::volume {

// One for each ring whose volume is known to be unsealed: advice if it carries more than Corosync's
// packets, otherwise a note.
std::vector<finding> unsealed_rings(const control::ring_daemon_status& status);

// `exposed`: what others can do because `volume` is not sealed.
finding unsealed(const std::string& volume, const std::string& exposed, finding::severity how_bad);

}  // namespace diskhb::volume
