// SPDX-License-Identifier: BSD-3-Clause
// What the status says about this node's services and the networks of their clients. A pure
// function.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/config/path_config.hpp"
#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/host_sensor.hpp"

namespace diskhb::paths {

control::services_status services_report(const config::path_config& config,
                                         const path_decision& decision,
                                         config::proxmox_state proxmox,
                                         const sensor::host_states& own);
// One line for each network of clients that this node has lost, although Corosync does not use it.
std::vector<std::string> lost_client_networks(const std::vector<sensor::network_facts>& networks);

}  // namespace diskhb::paths
