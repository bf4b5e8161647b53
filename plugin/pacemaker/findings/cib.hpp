// SPDX-License-Identifier: BSD-3-Clause
// What diskhb has in Pacemaker's configuration. Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

namespace diskhb::pacemaker {

// The constraint that keeps our clones off Remote nodes.
inline constexpr const char* placement_id = "diskhb-cluster-nodes";
// The one that admits them to the other nodes, where symmetric-cluster is false.
inline constexpr const char* admission_id = "diskhb-admitted-nodes";
// The location rules with which version 0.3.0 moved addresses.
inline constexpr const char* former_rules_xpath =
    "//constraints/rsc_location[@id=concat('diskhb-follow-',@rsc)]"
    "[rule/expression[contains(@attribute,'-cut-off')]]";

struct cib_agents {
    std::vector<std::string> primitives;  // the ids of the resources of provider diskhb
    std::vector<std::string> types;       // "ring", "quorum", "copy"
    std::vector<std::string> ids;         // also of clones and groups that hold nothing else
    std::string dependant;                // the id of a constraint or rule that needs one of them
    bool has_placement = false;
    bool has_admission = false;
    bool is_opt_in = false;  // a resource runs only where a constraint allows it
    bool has_former_rules = false;
};
cib_agents agents_in(const std::string& cib, bool only_of_quorum = false);

// The name of the property that turns STONITH off; empty if it is on, or if the CIB is unknown.
std::string property_against_stonith(const std::string& cib);

// The types of the fence devices.
std::vector<std::string> fence_agents_in(const std::string& cib);

}  // namespace diskhb::pacemaker
