// SPDX-License-Identifier: BSD-3-Clause
// Reads what diskhb-standby needs to know of resources from the CIB, and from the state that
// crm_mon derives from it. Pure functions.
#pragma once

#include <cstdint>
#include <map>

#include "plugin/model/xml.hpp"
#include "plugin/rules/outage_cleanup.hpp"
#include "plugin/rules/stranded_address.hpp"

namespace diskhb::model {

// The parameter `socket` of ocf:diskhb:ring, which may be empty. Unset without such a resource.
std::optional<std::string> ring_socket_in(const xml_node& cib);

// The resources that may be virtual IPs, by their addresses.
std::multimap<std::string, std::string> virtual_addresses_in(const xml_node& cib);
// It counts as unmanaged unless its agent is IPaddr or IPaddr2.
rules::resource_place place_of_address(const xml_node& state, const std::string& resource,
                                       std::uint32_t node_id);

std::vector<rules::open_operation> open_operations_in(const xml_node& state, const xml_node& cib,
                                                      std::uint32_t node_id);
// The command that cleans up only that operation, and only on that node.
std::vector<std::string> cleanup_command(const xml_node& cib, const rules::cleanup_order& order,
                                         std::uint32_t node_id);

// Pacemaker lists it as a failed action, although a later monitor of our agent has succeeded.
struct degraded_result {
    std::string resource;
    std::string xpath;
    bool is_of_probe = false;  // the only record that the resource runs, so it cannot just go
};
std::vector<degraded_result> former_degraded_results(const xml_node& cib, std::uint32_t node_id);

std::string node_name_in(const xml_node& cib, std::uint32_t node_id);

}  // namespace diskhb::model
