// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/model/pacemaker_nodes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::model {

std::optional<pacemaker_nodes> pacemaker_nodes_in(const xml_node& state, const xml_node& status) {
    if (!state.has("summary")) {
        return std::nullopt;
    }
    pacemaker_nodes found;
    found.cluster.can_fence = state.has(
        "summary[current_dc/@with_quorum='true']"
        "/cluster_options[@stonith-enabled='true' or @fencing-enabled='true']");
    const bool is_frozen = state.has("summary/cluster_options[@maintenance-mode='true']");
    const auto ours = status.values(our_standby_xpath() + "/../../@id");
    const auto transient = status.values(
        "//nvpair[@name='standby'][contains(' true on yes y 1 ',"
        "concat(' ',translate(@value,'TRUEONYS','trueonys'),' '))]/../../@id");
    // STONITH would bring no client its service back for the others. A failed stop is "unmanaged".
    auto busy = state.values(
        "resources//resource[@managed='true' or @failed='true']"
        "[not(starts-with(@resource_agent,'stonith:') or contains(@resource_agent,':diskhb:'))]"
        "/node/@name");
    std::ranges::move(status.values("//lrm_rsc_op/@on_node"), std::back_inserter(busy));
    for (const xml_node& node : state.all("nodes/node[@type='member']")) {
        const auto is = [&](const char* name) { return node[name] == "true"; };
        const auto id = static_cast<std::uint32_t>(std::strtoul(node["id"].c_str(), nullptr, 10));
        found.names[id] = node["name"];
        found.cluster.nodes.push_back(
            {.node_id = id,
             .is_online = is("online") && !is("unclean") && !is("shutdown"),
             // Pacemaker shows a node as in standby while it joins a new DC.
             .is_standby = (is("standby") && !is("pending")) ||
                           std::ranges::count(transient, node["id"]) != 0,
             .has_our_standby = std::ranges::count(ours, node["id"]) != 0,
             .is_in_maintenance = is_frozen || is("maintenance"),
             .runs_services = is("online") && std::ranges::count(busy, node["name"]) != 0,
             .is_joining = is("pending")});
    }
    return found;
}

std::string our_standby_xpath(const std::string& predicate) {
    return fmt::format("//transient_attributes{}/*/nvpair[@name='standby'][@value='{}']", predicate,
                       our_standby);
}

std::string standby_update(const xml_node& status, std::uint32_t node_id) {
    // A second pair beside one that says "off" might not count.
    const auto id_or = [&](const char* path, const std::string& usual) {
        const auto ids = status.values(fmt::format(
            "//transient_attributes[@id='{}']/*/nvpair[@name='standby']/{}", node_id, path));
        return ids.empty() ? usual : ids.front();
    };
    const auto usual = fmt::format("status-{}", node_id);
    return fmt::format(
        R"(<node_state id="{0}"><transient_attributes id="{0}">)"
        R"(<instance_attributes id="{1}"><nvpair id="{2}" name="standby" value="{3}"/>)"
        R"(</instance_attributes></transient_attributes></node_state>)",
        node_id, id_or("../@id", usual), id_or("@id", usual + "-standby"), our_standby);
}

}  // namespace diskhb::model
