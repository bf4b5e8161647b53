// SPDX-License-Identifier: BSD-3-Clause
// Reads what diskhb-attributes needs to know of resources from the CIB, and from the state that
// crm_mon derives from it. Pure functions.
#pragma once

#include <cstdint>
#include <map>

#include "plugin/pacemaker/cib/xml.hpp"
#include "plugin/pacemaker/policy/outage_cleanup.hpp"
#include "plugin/pacemaker/policy/stop_episodes.hpp"
#include "plugin/pacemaker/policy/stranded_address.hpp"

namespace diskhb::pacemaker {

// Without fence devices and diskhb's own agents.
std::vector<last_action> last_actions_in(const xml_node& cib, std::uint32_t node_id);

// The resources that may be virtual IPs, by their addresses.
std::multimap<std::string, std::string> virtual_addresses_in(const xml_node& cib);
// It counts as unmanaged unless its agent is IPaddr or IPaddr2.
resource_place place_of_address(const xml_node& state, const std::string& resource,
                                std::uint32_t node_id);

std::vector<failure> failures_in(const xml_node& cib, std::uint32_t node_id);
// It differs after each change but that of a node attribute other than a fail count.
std::size_t revision_of(const xml_node& cib);
// The input for crm_simulate: the CIB as it is after the order, and after any maintenance.
std::string cib_after(const xml_node& cib, const cleanup_order& order, std::uint32_t node_id);
// From the XML of crm_simulate; unset if that has failed.
std::optional<std::vector<planned_action>> planned_actions_in(const xml_node& output);
// They clean up only those operations, and only on the node that runs them, which is `node_id`.
std::vector<std::vector<std::string>> cleanup_commands(const xml_node& cib,
                                                       const cleanup_order& order,
                                                       std::uint32_t node_id);

std::string node_name_in(const xml_node& cib, std::uint32_t node_id);

}  // namespace diskhb::pacemaker
