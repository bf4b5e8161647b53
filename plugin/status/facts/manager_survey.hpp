// SPDX-License-Identifier: BSD-3-Clause
// The interfaces on which a lost carrier ends services, and why. Changes nothing. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/plan/manager_facts.hpp"

namespace diskhb::status {

// `cib` is empty without Pacemaker.
plan::manager_facts survey_managers(const cli::host_config& config,
                                    const corosync::corosync_conf& conf, const std::string& cib);

// These two are pure functions.
finding finding_of(const plan::fleeting_interface& interface);
std::vector<finding> manager_findings(const plan::manager_facts& facts);

}  // namespace diskhb::status
