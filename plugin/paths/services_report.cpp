// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/services_report.hpp"

#include <fmt/core.h>

namespace diskhb::paths {

// Witnesses that are silent for all nodes may themselves be down.
std::vector<std::string> lost_client_networks(const std::vector<sensor::network_facts>& networks) {
    net::client_sign best = net::client_sign::possible;
    for (const sensor::network_facts& each : networks) {
        best = std::max(best, each.clients);
    }
    std::vector<std::string> lines;
    for (const sensor::network_facts& each : networks) {
        const bool is_in_use = each.view.key.id != 0 || each.view.clients != net::client_sign::none;
        const bool is_sure =
            each.works_elsewhere || (!each.has_carrier && best == net::client_sign::certain);
        const bool has_failed =
            is_in_use && is_lost(each.view.state) && is_sure && !is_proven(each.relay);
        if (!each.cluster_link && each.clients == best && has_failed) {
            lines.push_back(fmt::format(
                "clients cannot reach it on {}, which {}; repair that network", each.link.name,
                each.has_carrier ? "gets no answers" : "has no carrier"));
        }
    }
    return lines;
}

control::services_status services_report(const config::path_config& config,
                                         const path_decision& decision,
                                         config::proxmox_state proxmox,
                                         const sensor::host_states& own) {
    const config::service_rule rule = config.host_services.value_or(config.rules.services);
    control::services_status status{
        .rule = config.host_services == config::service_rule::unset ? "auto" : name_of(rule),
        .reason = own.use.reason,
        .has_ha_guests = proxmox == config::proxmox_state::with_ha_guests,
        .closes = decision.needs_evidence,
        .no_evidence = decision.needs_evidence ? own.no_evidence : ""};
    if (own.use.users != net::port_users::unknown) {
        status.has_clients = own.use.users == net::port_users::clients;
    }
    if (own.summary.has_lost_other_network) {
        status.reason += ", which has failed";
    }
    return status;
}

}  // namespace diskhb::paths
