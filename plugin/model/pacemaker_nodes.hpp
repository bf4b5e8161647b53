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

// What crm_mon does not show: whose a standby is, and the node of a resource that is stopping.
inline constexpr const char* status_xpath =
    "//transient_attributes[*/nvpair[@name='standby']]"
    "|//lrm_resource[not(@class='stonith' or @provider='diskhb')]"
    "/lrm_rsc_op[@op-status='-1'][@operation!='monitor']";

// `state`: from crm_mon. `status`: what status_xpath finds. Unset if crm_mon has not answered.
std::optional<pacemaker_nodes> pacemaker_nodes_in(const xml_node& state, const xml_node& status);

// Finds our standby on the nodes that the predicate selects.
std::string our_standby_xpath(const std::string& predicate = {});

// For cibadmin --modify. The attribute daemon must not know our standby: crmsh goes past it, so it
// would later write its own value, or none, over the administrator's.
std::string standby_update(const xml_node& status, std::uint32_t node_id);

}  // namespace diskhb::model
