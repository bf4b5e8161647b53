// SPDX-License-Identifier: BSD-3-Clause
// Checks whether the configured volumes can be used, for diskhbd --check. The running daemon relies
// on the engine instead, where an unusable volume stops its ring, not the daemon.
#pragma once

#include <string>

#include "plugin/config/ring_config.hpp"

namespace diskhb::ringd {

// Returns one line for each volume of each ring. A missing volume is not an error: this node joins
// the ring when the volume appears. Throws setup_error with an exit code from diskhb(8) if a volume
// belongs to another cluster, has a different format version, has no slot for a node, or cannot be
// opened by this process or by the service account, or if a receive volume is the send volume or
// has a different geometry. Only reads the volumes.
std::string check_volumes(const daemon_config& config);

}  // namespace diskhb::ringd
