// SPDX-License-Identifier: BSD-3-Clause
// Reads what standby_policy needs from the answers of Pacemaker's tools. Pure functions.
#pragma once

#include <optional>

#include "plugin/model/xml.hpp"
#include "plugin/rules/standby_policy.hpp"

namespace diskhb::model {

// Pacemaker takes it for true, and no tool writes it. So the attribute itself says whose it is, and
// an administrator who sets it takes it over. resource-agents/diskhb-agent.sh has it too.
inline constexpr const char* our_standby = "Y";

struct pacemaker_nodes {
    rules::managed_cluster cluster;
    std::map<std::uint32_t, std::string> names;
};

// `state`: from crm_mon. `standbys`: the transient_attributes that have our standby. Unset if
// crm_mon has not answered.
std::optional<pacemaker_nodes> pacemaker_nodes_in(const xml_node& state, const xml_node& standbys);

}  // namespace diskhb::model
