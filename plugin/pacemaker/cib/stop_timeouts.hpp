// SPDX-License-Identifier: BSD-3-Clause
// How long Pacemaker lets each resource take to stop. A pure function.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "plugin/pacemaker/cib/xml.hpp"

namespace diskhb::model {

struct stop_timeout {
    std::string id;
    std::string agent_class;
    std::string provider;
    std::string type;
    std::chrono::milliseconds timeout{0};  // by its operation, its template, or op_defaults
};

// One for each primitive. A condition in a rule of op_defaults counts as met, unless it is about
// the operation or the agent.
std::vector<stop_timeout> stop_timeouts_in(const xml_node& cib);

}  // namespace diskhb::model
