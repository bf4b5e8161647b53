// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace diskhb::model {
namespace {

constexpr const char* history_path =
    "lrm/*/lrm_resource[not(@class='stonith' or @provider='diskhb')]"
    "/lrm_rsc_op[not(contains(@id,'_last_failure_'))]";

// Pacemaker 2.1.5 writes a word; later releases write since when, or 0.
constexpr const char* member_test = "@in_ccm='true' or @in_ccm>0";

constexpr const char* true_standby =
    "nvpair[@name='standby'][contains(' true on yes y 1 ',"
    "concat(' ',translate(@value,'TRUEONYS','trueonys'),' '))]";

std::uint32_t count_in(const std::string& text) {
    return static_cast<std::uint32_t>(std::strtoul(text.c_str(), nullptr, 10));
}

std::string attributes_path(std::uint32_t node_id) {
    return fmt::format("/cib/status/node_state[@id='{}']/transient_attributes/*/nvpair", node_id);
}

std::set<std::uint32_t> nodes_with(const xml_node& cib, const std::string& predicate) {
    std::set<std::uint32_t> found;
    for (const auto& id : cib.values("/cib/status/node_state[" + predicate + "]/@id")) {
        found.insert(count_in(id));
    }
    return found;
}

void add_fencing(const xml_node& state, const xml_node& cib, pacemaker_nodes& found) {
    found.cluster.can_fence =
        state.has("summary/cluster_options[@stonith-enabled='true' or @fencing-enabled='true']");
    found.cluster.has_quorum = state.has("summary/current_dc[@with_quorum='true']");
    for (const auto& ms : state.values("summary/cluster_options/@*[name()='stonith-timeout-ms' or "
                                       "name()='fencing-timeout-ms']")) {
        found.fence_timeout = std::chrono::seconds(std::max(1U, count_in(ms) / 1000));
    }
    const bool has_new_names = state.has("summary/cluster_options/@fencing-enabled");
    found.fences_off = fencing_property(cib, "action", has_new_names).second.ends_with("off");
    const auto attempts = fencing_property(cib, "max-attempts", has_new_names).second;
    if (const auto most = attempts.ends_with("INFINITY") ? ~0U : count_in(attempts); most != 0) {
        found.cluster.fence_attempts = most;
    }
}

// A clone runs if one instance does, and a promotable one if one is promoted. A stop that has begun
// shows no node either, so no operation may be under way.
bool has_homeless_service(const xml_node& state, const xml_node& cib) {
    constexpr const char* should_run =
        "resource[@managed='true'][not(@orphaned='true' or @removed='true' or "
        "starts-with(@resource_agent,'stonith:') or contains(@resource_agent,':diskhb:'))]"
        "[translate(@target_role,'STOPED','stoped')!='stopped']";
    constexpr const char* lacks_promoted =
        "@multi_state='true' and not(.//resource[@role='Promoted' or @role='Master' or "
        "@target_role='Unpromoted' or @target_role='Slave'])";
    return state.has(fmt::format("resources/{0}[not(node)]|resources/group/{0}[not(node)]|"
                                 "resources/*[self::clone or self::bundle][.//{0}]"
                                 "[not(.//node) or {1}]",
                                 should_run, lacks_promoted)) &&
           !cib.has("/cib/status/*/lrm/*/*/lrm_rsc_op[@op-status='-1'][@operation!='monitor']");
}

// crm_resource, pcs and crmsh move a resource by constraints whose ids begin with "cli-". One with
// a lifetime names its node in a rule.
bool is_sent_away(const xml_node& cib, const std::string& resource, const std::string& node_name) {
    const auto with_parents = cib.values(
        fmt::format("/cib/configuration/resources//primitive[@id='{}']/ancestor-or-self::*/@id",
                    resource.substr(0, resource.find(':'))));
    return std::ranges::any_of(
        cib.all("/cib/configuration/constraints/rsc_location[starts-with(@id,'cli-')]"),
        [&](const xml_node& each) {
            const auto nodes = each.values("@node|rule/expression[@attribute='#uname']/@value");
            const bool is_named = std::ranges::count(nodes, node_name) != 0;
            return std::ranges::count(with_parents, each["rsc"]) != 0 &&
                   is_named == each["id"].starts_with("cli-ban-");
        });
}

// crm_mon shows no node for a resource that is stopping, and a failed stop as unmanaged. STONITH
// would bring no client its service back for fence devices, our agents and unmanaged resources.
std::set<std::string> services_on(const xml_node& state, const xml_node& cib,
                                  std::uint32_t node_id) {
    std::set<std::string> found;
    for (const xml_node& each : cib.all(fmt::format(
             "/cib/status/node_state[@id='{}']/{}[(@op-status='-1' and @operation!='monitor') or "
             "(@operation='stop' and @rc-code!='0')]/..",
             node_id, history_path))) {
        found.insert(each["id"]);
    }
    for (const xml_node& each : state.all(fmt::format(
             "resources//resource[@managed='true'][not(starts-with(@resource_agent,'stonith:') or "
             "contains(@resource_agent,':diskhb:'))][node/@id='{}']",
             node_id))) {
        found.insert(each["id"]);
    }
    return found;
}

// crm_mon runs after the query of the CIB, so neither shows a stop that has begun in between.
std::vector<std::string> with_latest_stops(std::set<std::string> services, const xml_node& state,
                                           const xml_node& cib, std::uint32_t node_id) {
    const auto nowhere = state.values("resources//resource[not(node)][@managed='true']/@id");
    for (const auto& id : cib.values(fmt::format(
             "/cib/status/node_state[@id='{}']/{}[contains(@id,'_last_0')][@operation!='stop']"
             "[@rc-code='0']/../@id",
             node_id, history_path))) {
        if (std::ranges::count(nowhere, id) != 0) {
            services.insert(id);
        }
    }
    return {services.begin(), services.end()};
}

}  // namespace

std::optional<pacemaker_nodes> pacemaker_nodes_in(const xml_node& state, const xml_node& cib) {
    if (!state.has("summary")) {
        return std::nullopt;
    }
    pacemaker_nodes found;
    add_fencing(state, cib, found);
    found.cluster.has_homeless_service = has_homeless_service(state, cib);
    const bool is_frozen = state.has("summary/cluster_options[@maintenance-mode='true']");
    const auto ours = nodes_in_our_standby(cib);
    const auto transient = nodes_with(cib, std::string("transient_attributes/*/") + true_standby);
    const auto pending = fmt::format("{}[@op-status='-1']", history_path);
    const auto stops = pending + "[contains('stop demote migrate_to',@operation)]";
    const auto stopping = nodes_with(cib, stops);
    for (const xml_node& node : state.all("nodes/node[@type='member']")) {
        const auto is = [&](const char* name) { return node[name] == "true"; };
        const auto id = count_in(node["id"]);
        found.names[id] = node["name"];
        const auto services = services_on(state, cib, id);
        if (is("online")) {
            found.services[id] = with_latest_stops(services, state, cib, id);
        }
        const bool is_moving = std::ranges::any_of(
            cib.values(fmt::format("/cib/status/node_state[@id='{}']/{}/../@id", id, stops)),
            [&](const std::string& resource) { return is_sent_away(cib, resource, node["name"]); });
        found.cluster.nodes.push_back(
            {.node_id = id,
             .is_online = is("online") && !is("unclean") && !is("shutdown"),
             // Pacemaker shows a node as in standby while it joins a new DC.
             .is_standby = (is("standby") && !is("pending")) || transient.contains(id),
             .has_our_standby = ours.contains(id),
             .is_in_maintenance = is_frozen || is("maintenance"),
             .runs_services = is("online") && !services.empty(),
             .is_joining = is("pending"),
             .is_stopping = is("online") && stopping.contains(id),
             .is_lost = !is("online") && is("expected_up"),
             .is_moving = is_moving});
    }
    return found;
}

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
        state.member = std::ranges::count(members, node["id"]) != 0;
        state.online = std::ranges::count(online, node["id"]) != 0;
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
    return nodes_with(cib, fmt::format("not(@remote_node='true') and ({})", member_test));
}

bool is_in_standby(const xml_node& cib, std::uint32_t node_id) {
    return cib.has(
        fmt::format("/cib/configuration/nodes/node[@id='{0}']/*/{1}|"
                    "/cib/status/node_state[@id='{0}']/transient_attributes/*/{1}",
                    node_id, true_standby));
}

std::set<std::uint32_t> nodes_in_our_standby(const xml_node& cib) {
    return nodes_with(
        cib,
        fmt::format("transient_attributes/*/nvpair[@name='standby'][@value='{}']", our_standby));
}

std::string our_standby_xpath(std::uint32_t node_id) {
    return fmt::format("{}[@name='standby'][@value='{}']", attributes_path(node_id), our_standby);
}

std::string standby_update(const xml_node& cib, std::uint32_t node_id) {
    // A second pair beside one that says "off" might not count.
    const auto id_or = [&](const char* path, const std::string& usual) {
        const auto ids = cib.values(attributes_path(node_id) + "[@name='standby']/" + path);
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
