// SPDX-License-Identifier: BSD-3-Clause
// Reads the nodes and the cluster's properties from the CIB, and from the state that crm_mon
// derives from it. Pure functions.
#pragma once

#include <optional>
#include <set>

#include "plugin/control/pacemaker_status.hpp"
#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/policy/standby_policy.hpp"

namespace diskhb::model {

// Pacemaker takes it for true, and no tool writes it. So the attribute itself says whose it is, and
// an administrator who sets it takes it over. resource-agents/copy has it too.
inline constexpr const char* our_standby = "Y";

struct pacemaker_nodes {
    rules::managed_cluster cluster;
    std::map<std::uint32_t, std::string> names;
    // Of each node that is online: the resources that keep it from being empty, sorted.
    std::map<std::uint32_t, std::vector<std::string>> services;
    std::chrono::seconds fence_timeout{60};
    bool fences_off = false;  // instead of a reboot
};

// Unset if crm_mon has not answered. has_homeless_service holds only if the DC is idle too.
std::optional<pacemaker_nodes> pacemaker_nodes_in(const xml_node& state, const xml_node& cib);

// The whole name and the value of a property such as stonith-enabled, for "enabled"; empty if it is
// not set. Pacemaker 3.0.2 prefers a new name, which earlier versions ignore.
std::pair<std::string, std::string> fencing_property(const xml_node& cib, const std::string& name,
                                                     bool has_new_names);
control::cib_status cib_status_in(const xml_node& cib);

// Without remote nodes.
std::map<std::uint32_t, std::string> node_names_in(const xml_node& cib);
// Those of Corosync.
std::set<std::uint32_t> members_in(const xml_node& cib);

// By anybody.
bool is_in_standby(const xml_node& cib, std::uint32_t node_id);
std::set<std::uint32_t> nodes_in_our_standby(const xml_node& cib);
// One request tests the value and deletes it, so the administrator's standby is safe.
std::string our_standby_xpath(std::uint32_t node_id);
// For the status section. The attribute daemon must not know our standby: crmsh goes past it, so it
// would later write its own value, or none, over the administrator's.
std::string standby_update(const xml_node& cib, std::uint32_t node_id);

}  // namespace diskhb::model
