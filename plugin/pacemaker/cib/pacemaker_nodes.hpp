// SPDX-License-Identifier: BSD-3-Clause
// Reads the nodes and the cluster's properties from the CIB, and from the state that crm_mon
// derives from it. Pure functions.
#pragma once

#include <map>
#include <set>

#include "plugin/control/pacemaker_status.hpp"
#include "plugin/pacemaker/cib/xml.hpp"

namespace diskhb::pacemaker {

// The whole name and the value of a property such as stonith-enabled, for "enabled"; empty if it is
// not set. Pacemaker 3.0.2 prefers a new name, which earlier versions ignore.
std::pair<std::string, std::string> fencing_property(const xml_node& cib, const std::string& name,
                                                     bool has_new_names);
control::cib_status cib_status_in(const xml_node& cib);

// Without remote nodes.
std::map<std::uint32_t, std::string> node_names_in(const xml_node& cib);
// Those of Corosync.
std::set<std::uint32_t> members_in(const xml_node& cib);

// Whether a new transition would try to fence a node.
bool awaits_fencing(const xml_node& state, const xml_node& cib);

bool is_in_standby(const xml_node& cib, std::uint32_t node_id);

// Whether any set of properties has no-quorum-policy=ignore, whatever its rule.
bool ignores_quorum(const xml_node& cib);

}  // namespace diskhb::pacemaker
