// SPDX-License-Identifier: BSD-3-Clause
// The location rules that move a floating address off a node without network
// (doc/admin/services.md). Pure functions; thread-safe.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "plugin/control/finding.hpp"

namespace diskhb::cli {

inline constexpr const char* rule_id_prefix = "diskhb-follow-";

// A resource at the top of Pacemaker's configuration that has an address on Corosync's ports.
struct service {
    std::string id;
    std::string attribute;
    std::vector<std::string> banned{};  // nodes with a negative score that the rule would outweigh
    bool has_rule = false;              // ours, or another that does the same
    std::string risk{};                 // why only the administrator may create the rule
    std::string defeat{};               // why the rule does not do what it should

    bool lacks_rule() const { return !has_rule && risk.empty(); }
    std::string rule_xml() const;
    std::string rule_command(bool has_pcs) const;
};

struct service_facts {
    std::vector<service> services;
    bool must_follow = false;    // the agent has follow=true
    bool has_ha_guests = false;  // of Proxmox VE, on Corosync's ports
    bool has_pcs = false;
    std::vector<std::string> unwatched{};  // nodes that could get services, but lack the attribute
};

// `is_on_ports` gets the parameters ip and nic of an address.
service_facts services_in(
    const std::string& cib, std::size_t nodes,
    const std::function<bool(const std::string& ip, const std::string& nic)>& is_on_ports);

// See service_facts::unwatched. `state` is the XML of crm_mon(8).
std::vector<std::string> nodes_without(const std::string& name, std::string_view state);

// At most a note if the service follows the network.
std::vector<finding> findings_of(const service& each, bool has_pcs);

// The CIB as it would be after the set-up, and after the removal.
std::string with_rules(std::string cib, const std::vector<service>& services);
std::string without_rules(std::string cib);

}  // namespace diskhb::cli
