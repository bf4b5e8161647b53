// SPDX-License-Identifier: BSD-3-Clause
// Reads diskhb's own resources from the CIB, as they are on one node. Pure functions.
#pragma once

#include <cstdint>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/policy/attribute_policy.hpp"

namespace diskhb::pacemaker {

struct agent_resource {
    std::string instance;  // OCF_RESOURCE_INSTANCE
    agent_in_cib agent;
    std::string socket;                // empty for the usual one
    std::vector<std::string> command;  // prints its values
};

// Leaves out a resource whose prefix or dampening its agent refuses.
std::vector<agent_resource> agent_resources_in(const xml_node& cib, std::uint32_t node_id);

// By the names of their values.
value_map written_attributes(const xml_node& cib, std::uint32_t node_id, agent_kind kind,
                             const std::string& prefix);

}  // namespace diskhb::pacemaker
