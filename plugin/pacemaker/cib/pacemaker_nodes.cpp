// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::pacemaker {
namespace {

// Pacemaker 2.1.5 writes a word; later releases write since when, or 0.
constexpr const char* member_test = "@in_ccm='true' or @in_ccm>0";

constexpr const char* true_standby =
    "nvpair[@name='standby'][contains(' true on yes y 1 ',"
    "concat(' ',translate(@value,'TRUEONYS','trueonys'),' '))]";

std::uint32_t count_in(const std::string& text) {
    return static_cast<std::uint32_t>(std::strtoul(text.c_str(), nullptr, 10));
}

}  // namespace

// The tools' set has priority.
std::pair<std::string, std::string> fencing_property(const xml_node& cib, const std::string& name,
                                                     bool has_new_names) {
    for (const auto& whole :
         {(has_new_names ? "fencing-" : "stonith-") + name, "stonith-" + name}) {
        for (const char* set : {"@id='cib-bootstrap-options'", "not(rule)"}) {
            const auto values =
                cib.values(fmt::format("//crm_config/*[{}]/nvpair[@name='{}']/@value", set, whole));
            if (!values.empty()) {
                return {whole, values.front()};
            }
        }
    }
    return {};
}

bool ignores_quorum(const xml_node& cib) {
    return cib.has(
        "/cib/configuration/crm_config//nvpair[@name='no-quorum-policy']"
        "[translate(@value,'IGNORE','ignore')='ignore']");
}

control::cib_status cib_status_in(const xml_node& cib) {
    control::cib_status found;
    found.connected = true;
    found.version = cib["admin_epoch"] + "." + cib["epoch"] + "." + cib["num_updates"];
    found.quorate = cib["have-quorum"] == "1";
    // These determine how Pacemaker reacts to a loss of nodes.
    const std::set<std::string> wanted{"stonith-enabled",      "fencing-enabled",
                                       "no-quorum-policy",     "maintenance-mode",
                                       "node-health-strategy", "have-watchdog"};
    for (const auto& pair : cib.all("configuration/crm_config/cluster_property_set/nvpair")) {
        if (wanted.contains(pair["name"])) {
            found.options.emplace_back(pair["name"], pair["value"]);
        }
    }
    const auto members = cib.values(fmt::format("status/node_state[{}]/@id", member_test));
    const auto online = cib.values(fmt::format(
        "status/node_state[{}][@crmd='online' or @crmd>0][@join='member']/@id", member_test));
    for (const auto& node : cib.all("configuration/nodes/node")) {
        auto& state = found.nodes.emplace_back();
        state.name = node["uname"];
        state.member = std::ranges::contains(members, node["id"]);
        state.online = std::ranges::contains(online, node["id"]);
        if (!node["id"].empty() && node["id"] == cib["dc-uuid"]) {
            found.dc = state.name;
        }
    }
    return found;
}

std::map<std::uint32_t, std::string> node_names_in(const xml_node& cib) {
    std::map<std::uint32_t, std::string> names;
    for (const xml_node& node : cib.all("/cib/configuration/nodes/node[not(@type='remote')]")) {
        names[count_in(node["id"])] = node["uname"];
    }
    return names;
}

std::set<std::uint32_t> members_in(const xml_node& cib) {
    std::set<std::uint32_t> found;
    for (const auto& id : cib.values(fmt::format(
             "/cib/status/node_state[not(@remote_node='true') and ({})]/@id", member_test))) {
        found.insert(count_in(id));
    }
    return found;
}

bool awaits_fencing(const xml_node& state, const xml_node& cib) {
    return state.has("nodes/node[@unclean='true']") &&
           (state.has("summary/current_dc[@with_quorum='true']") || ignores_quorum(cib));
}

bool is_in_standby(const xml_node& cib, std::uint32_t node_id) {
    return cib.has(
        fmt::format("/cib/configuration/nodes/node[@id='{0}']/*/{1}|"
                    "/cib/status/node_state[@id='{0}']/transient_attributes/*/{1}",
                    node_id, true_standby));
}

}  // namespace diskhb::pacemaker
