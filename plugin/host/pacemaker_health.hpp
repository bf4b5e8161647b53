// SPDX-License-Identifier: BSD-3-Clause
// Whether Pacemaker has failed resources, from the XML output of crm_mon(8).
#pragma once

#include <string>

#include "plugin/control/finding.hpp"

namespace diskhb::cli {

struct pacemaker_health {
    answer is_well = answer::unknown;  // also yes if Pacemaker is not installed or not running
    std::string text;                  // the state, the problem, or why the state is unknown
};

// Runs crm_mon, for a few seconds at most. Not thread-safe.
pacemaker_health ask_pacemaker_health();

// Evaluates the output of `crm_mon --output-as=xml`, and the exit code of the shell that runs
// crm_mon under timeout(1). Pure.
pacemaker_health health_of(int exit_code, const std::string& crm_mon_xml);

// The problems that the XML reports; empty if there are none. Pure.
std::string problem_in(const std::string& crm_mon_xml);

}  // namespace diskhb::cli
