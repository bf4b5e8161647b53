// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/model/pacemaker_nodes.hpp"

#include <algorithm>

namespace diskhb::model {

std::optional<pacemaker_nodes> pacemaker_nodes_in(const xml_node& state, const xml_node& standbys) {
    if (!state.has("summary")) {
        return std::nullopt;
    }
    pacemaker_nodes found;
    found.cluster.can_fence = state.has(
        "summary[current_dc/@with_quorum='true']"
        "/cluster_options[@stonith-enabled='true' or @fencing-enabled='true']");
    const bool is_frozen = state.has("summary/cluster_options[@maintenance-mode='true']");
    const auto ours = standbys.values("//transient_attributes/@id");
    // STONITH would bring no client its service back for the others. A failed stop is "unmanaged".
    const auto busy = state.values(
        "resources//resource[@managed='true' or @failed='true']"
        "[not(starts-with(@resource_agent,'stonith:') or contains(@resource_agent,':diskhb:'))]"
        "/node/@name");
    for (const xml_node& node : state.all("nodes/node[@type='member']")) {
        const auto is = [&](const char* name) { return node[name] == "true"; };
        const auto id = static_cast<std::uint32_t>(std::strtoul(node["id"].c_str(), nullptr, 10));
        found.names[id] = node["name"];
        found.cluster.nodes.push_back(
            {.node_id = id,
             .is_online = is("online") && !is("unclean") && !is("shutdown"),
             // Pacemaker shows a node as in standby while it joins a new DC.
             .is_standby = is("standby") && !is("pending"),
             .has_our_standby = std::ranges::count(ours, node["id"]) != 0,
             .is_in_maintenance = is_frozen || is("maintenance"),
             .runs_services = is("online") && std::ranges::count(busy, node["name"]) != 0,
             .is_joining = is("pending")});
    }
    return found;
}

}  // namespace diskhb::model
