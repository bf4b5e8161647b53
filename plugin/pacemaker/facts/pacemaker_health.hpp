// SPDX-License-Identifier: BSD-3-Clause
// Whether Pacemaker has failed resources, from the XML output of crm_mon(8).
#pragma once

#include <string>

#include "plugin/control/finding.hpp"
#include "plugin/host/programs.hpp"

namespace diskhb::cli {

// Runs crm_mon, for a few seconds at most. Thread-safe.
finding ask_pacemaker_health();

// Evaluates a run of `crm_mon --output-as=xml`. A note if all is well, or if Pacemaker is not
// installed or not running. Pure.
finding health_of(const daemon::program_result& crm_mon);

// The problems that the XML reports; empty if there are none. Pure.
std::string problem_in(const std::string& crm_mon_xml);

}  // namespace diskhb::cli
