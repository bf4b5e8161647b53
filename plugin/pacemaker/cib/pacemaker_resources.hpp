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

std::vector<open_operation> open_operations_in(const xml_node& state, const xml_node& cib,
                                               std::uint32_t node_id);
// The command that cleans up only that operation, and only on that node.
std::vector<std::string> cleanup_command(const xml_node& cib, const cleanup_order& order,
                                         std::uint32_t node_id);

std::string node_name_in(const xml_node& cib, std::uint32_t node_id);

}  // namespace diskhb::pacemaker
