// SPDX-License-Identifier: BSD-3-Clause
// What a plan or a check must know about the services of this node. Thread-safe.
#pragma once

#include <optional>

#include "plugin/config/host_config.hpp"
#include "plugin/corosync/link_states.hpp"
#include "plugin/net/network_use.hpp"

namespace diskhb::pacemaker {

// As diskhbd would judge it now.
net::network_use survey_network_use(const cli::host_config& config,
                                    const corosync::link_report& links, const std::string& cib);

// Needs no permission.
bool is_pacemaker_running();

// What Pacemaker would do without the former rules but not with them, by crm_simulate(8); usually
// empty.
std::string effect_of_deleting_rules(const std::string& cib);

}  // namespace diskhb::pacemaker
