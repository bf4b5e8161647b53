// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker's configuration does to the services of a node without network. Pure functions.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/paths/policy/keepable_interfaces.hpp"

namespace diskhb::pacemaker {

// As Pacemaker reads a boolean.
bool is_false(const std::string& value);

// These two count a value in any set, whatever its rule, and neither our resources nor fence
// devices.
bool may_start_without_quorum(const xml_node& cib);
paths::cluster_guards guards_in(const xml_node& cib);

// An agent with this parameter can fail when its interface has no carrier.
inline constexpr const char* carrier_parameter = "check_link_status";

// As "PROVIDER/TYPE".
std::set<std::string> ocf_agents_in(const xml_node& cib);
// The default of that parameter in an agent's metadata; unset if it has none.
std::optional<bool> watches_by_default(const xml_node& metadata);
// The resources for which it may be true. `defaults`: of the agents that have the parameter.
std::set<std::string> carrier_watchers_in(const xml_node& cib,
                                          const std::map<std::string, bool>& defaults);

}  // namespace diskhb::pacemaker
