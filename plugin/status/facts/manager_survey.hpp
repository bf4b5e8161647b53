// SPDX-License-Identifier: BSD-3-Clause
// The interfaces whose network manager removes their addresses with the carrier, and the drop-ins
// that stop it. Changes nothing. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/plan/manager_facts.hpp"

namespace diskhb::status {

// The part of NetworkManager's drop-in for one interface.
std::string keeping_section(const std::string& interface);

// `cib` is empty without Pacemaker. A pure function.
net::cluster_guards guards_in(const corosync::corosync_conf& conf, const std::string& cib);

plan::manager_facts survey_managers(const cli::host_config& config,
                                    const corosync::corosync_conf& conf, const std::string& cib);

std::vector<finding> manager_findings(const plan::manager_facts& facts);

}  // namespace diskhb::status
