// SPDX-License-Identifier: BSD-3-Clause
// What the relay can do for each interface of this host, before diskhbd has asked the other nodes.
#pragma once

#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/traffic/relay/findings/relay_check.hpp"

namespace diskhb::traffic {

// `volumes`: those of rings that `config` lacks yet.
std::vector<health::relay_interface> survey_relay(const cli::host_config& config,
                                                  const corosync::link_report& links,
                                                  std::vector<std::string> volumes);

// For `diskhb check`. Adds nothing unless the relay is on.
void check_relay(const cli::host_config& config, const corosync::link_report& links,
                 std::vector<finding>& found);

}  // namespace diskhb::traffic
