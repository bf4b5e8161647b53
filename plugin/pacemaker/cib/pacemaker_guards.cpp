// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_guards.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>

#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {
namespace {

// Pacemaker gives each replica of a bundle with addresses a resource of IPaddr2.
constexpr const char* configured_resources =
    "/cib/configuration/resources//*[self::primitive or self::bundle[network/@ip-range-start]]";

// With its template, if it has one.
std::string with_template(const xml_node& resource) {
    return fmt::format("(.|/cib/configuration/resources/template[@id='{}'])", resource["template"]);
}

std::string ocf_agent_of(const xml_node& resource) {
    if (resource.has("self::bundle")) {
        return "heartbeat/IPaddr2";
    }
    const auto found = resource.all(with_template(resource) + "[@class='ocf']");
    return found.empty() ? "" : found.front()["provider"] + "/" + found.front()["type"];
}

// A group or a clone passes its parameters on.
bool may_watch(const xml_node& resource, bool by_default) {
    for (const xml_node& set : resource.resolved(
             fmt::format("({}|ancestor::*)/instance_attributes", with_template(resource)))) {
        for (const xml_node& pair : set.resolved("nvpair")) {
            if (pair["name"] != carrier_parameter) {
                continue;
            }
            if (!is_false(pair["value"])) {
                return true;
            }
            by_default &= set.has("rule");
        }
    }
    return by_default;
}

}  // namespace

bool is_false(const std::string& value) {
    return std::set<std::string>{"false", "no", "n", "off", "0"}.contains(
        boost::to_lower_copy(value));
}

bool may_start_without_quorum(const xml_node& cib) {
    return ignores_quorum(cib) ||
           cib.has(
               "/cib/configuration//*[meta_attributes/nvpair[@name='requires'][@value='nothing']]"
               "[self::rsc_defaults or self::template[@class!='stonith'] or "
               "descendant-or-self::primitive[not(@provider='diskhb' or @class='stonith')]]");
}

// Which of its two names counts depends on Pacemaker's version.
paths::cluster_guards guards_in(const xml_node& cib) {
    const auto values_of = [&](const char* condition) {
        return cib.values(
            fmt::format("/cib/configuration/crm_config//nvpair[{}]/@value", condition));
    };
    const auto is_freeze = [](const std::string& value) {
        return boost::to_lower_copy(value) == "freeze";
    };
    return {.has_fencing = std::ranges::none_of(
                values_of("@name='stonith-enabled' or @name='fencing-enabled'"), is_false),
            .stops_without_quorum =
                !may_start_without_quorum(cib) &&
                std::ranges::none_of(values_of("@name='no-quorum-policy'"), is_freeze)};
}

std::set<std::string> ocf_agents_in(const xml_node& cib) {
    std::set<std::string> found;
    for (const xml_node& each : cib.all(configured_resources)) {
        found.insert(ocf_agent_of(each));
    }
    found.erase("");
    return found;
}

std::optional<bool> watches_by_default(const xml_node& metadata) {
    const auto parameter = fmt::format("//parameters/parameter[@name='{}']", carrier_parameter);
    if (!metadata.has(parameter)) {
        return std::nullopt;
    }
    const auto given = metadata.values(parameter + "/content/@default");
    return given.empty() || !is_false(given.front());
}

std::set<std::string> carrier_watchers_in(const xml_node& cib,
                                          const std::map<std::string, bool>& defaults) {
    std::set<std::string> found;
    for (const xml_node& each : cib.all(configured_resources)) {
        const auto agent = defaults.find(ocf_agent_of(each));
        if (agent != defaults.end() && may_watch(each, agent->second)) {
            found.insert(each["id"]);
        }
    }
    return found;
}

}  // namespace diskhb::pacemaker
