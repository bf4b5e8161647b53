// SPDX-License-Identifier: BSD-3-Clause
// The state of the daemons as Prometheus metrics (text format 0.0.4). Names and units follow the
// conventions of Prometheus; doc/admin/metrics.md lists each family. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "control/ring_status.hpp"
#include "plugin/control/episode.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/drill/facts/last_drill.hpp"

namespace diskhb::cli {

// A status is unset if its daemon is not responding, or was not queried. `in_maintenance` is the
// name of this node, and unset unless the node is in maintenance.
std::string metrics_text(const std::optional<control::ring_daemon_status>& ring,
                         const std::optional<control::episodes_reply>& episodes,
                         const std::optional<control::quorum_daemon_status>& quorum,
                         last_drill drill_passed, const std::optional<std::string>& in_maintenance,
                         protection level);

}  // namespace diskhb::cli
