// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/service_check.hpp"

#include "format/program_version.hpp"
#include "plugin/text/reply_text.hpp"

namespace diskhb::health {

std::vector<finding> check_services(const control::services_status& services, bool has_pacemaker,
                                    const cli::cib_agents& agents) {
    const auto danger = [&](const char* fix) {
        return finding{finding::severity::advice,
                       "nothing would put this node into standby if it lost its network", fix,
                       "network"}
            .leaving(services.has_clients.value_or(false) ? protection::degraded
                                                          : protection::full);
    };
    // A set-up has replaced the location rules by the key, which this node has lost since.
    if (services.rule.empty() && has_pacemaker && agents.has_placement &&
        !agents.has_former_rules) {
        return {danger("its diskhb.toml lacks the key services: run diskhb setup --apply")};
    }
    if (services.rule.empty()) {
        // An upgrade leaves the key `services` out. That must not change the state of a cluster.
        const bool strands_guests = services.has_ha_guests && !services.has_time_limit;
        if (!has_pacemaker && !strands_guests) {
            return {};
        }
        return {
            {finding::severity::note,
             has_pacemaker ? "a service without a location rule stays on a node that has lost "
                             "its network, and one with a rule can move needlessly"
                           : "HA does not recover the guests of a node that has lost its network",
             "when all nodes have version 0.4.0 or later, run diskhb setup --apply", "network"}};
    }
    if (!services.would_move || !has_pacemaker || services.has_standby_process) {
        return {};
    }
    return {danger("let the resource diskhb-ring run there")};
}

std::vector<finding> check_older_nodes(const control::services_status& services,
                                       const std::vector<control::ring_status>& rings) {
    if (!services.would_move || !(services.has_standby_process || services.has_ha_guests)) {
        return {};
    }
    for (const auto& ring : rings) {
        for (const auto& peer : ring.peers) {
            if (peer.state == "alive" && peer.program_version &&
                format::pack_version(peer.program_version->value_or("")) <
                    format::pack_version("0.4.0")) {
                return {
                    finding{finding::severity::advice,
                            "services may stay on node " + cli::node_text(peer.node, peer.name) +
                                " if it loses its network, since its diskhb is older than 0.4.0",
                            "upgrade it, or go back on all nodes as the changelog says", "network"}
                        .leaving(protection::degraded)};
            }
        }
    }
    return {};
}

}  // namespace diskhb::health
