// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/pacemaker_agents.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <set>

#include "plugin/pacemaker/cib/pacemaker_resources.hpp"

namespace diskhb::pacemaker {
namespace {

std::string agents_history(std::uint32_t node_id) {
    return fmt::format("/cib/status/node_state[@id='{}']/lrm/*/lrm_resource[@provider='diskhb']",
                       node_id);
}

xml_node without_reference(const xml_node& element) {
    const auto id = element["id-ref"];
    const auto found = id.empty() ? std::vector<xml_node>()
                                  : element.all(fmt::format("/cib/configuration//*[@id='{}']", id));
    return found.empty() ? element : found.front();
}

// Only Pacemaker's scheduler can evaluate all rules. These are the ones that name nodes.
bool applies_to(const xml_node& set, const std::string& node_name) {
    return std::ranges::all_of(set.all("rule"), [&](const xml_node& each) {
        const xml_node rule = without_reference(each);
        const auto holds = [&](const xml_node& test) {
            const auto* const needed = test["value"] == node_name ? "eq" : "ne";
            return test["attribute"] == "#uname" && test["operation"] == needed;
        };
        return rule["boolean-op"] == "or" ? std::ranges::any_of(rule.all("*"), holds)
                                          : std::ranges::all_of(rule.all("*"), holds);
    });
}

// The first value counts. `owners` are the primitive, its template, and its group and clone.
value_map parameters_of(const std::vector<xml_node>& owners, const std::string& node_name) {
    value_map parameters;
    for (const xml_node& owner : owners) {
        auto sets = owner.all("instance_attributes");
        std::ranges::transform(sets, sets.begin(), without_reference);
        std::ranges::stable_sort(sets, std::greater(), [](const xml_node& set) {
            return std::strtod(set["score"].c_str(), nullptr);  // it reads INFINITY too
        });
        for (const xml_node& set : sets) {
            for (const xml_node& pair :
                 applies_to(set, node_name) ? set.all("nvpair") : std::vector<xml_node>()) {
                const xml_node named = without_reference(pair);
                parameters.emplace(pair["name"].empty() ? named["name"] : pair["name"],
                                   named["value"]);
            }
        }
    }
    std::erase_if(parameters, [](const auto& each) { return each.second.empty(); });
    return parameters;
}

std::optional<std::chrono::milliseconds> dampening_in(const std::string& text) {
    const std::map<std::string, long> unit_ms{
        {"", 1000}, {"s", 1000}, {"ms", 1}, {"m", 60000}, {"min", 60000}};
    const auto digits = std::min(text.find_first_not_of("0123456789"), text.size());
    const auto unit = unit_ms.find(text.substr(digits));
    if (digits == 0 || digits > 7 || unit == unit_ms.end()) {
        return std::nullopt;
    }
    return std::chrono::milliseconds(std::stoll(text) * unit->second);
}

bool is_valid_prefix(const std::string& prefix) {
    return prefix.size() <= 32 && std::ranges::all_of(prefix, [](unsigned char each) {
               return std::isalnum(each) != 0 || each == '-' || each == '_';
           });
}

std::vector<std::string> command_of(agent_kind kind, const value_map& parameters) {
    std::vector<std::string> words{"diskhb", name_of(kind), "status", "--attributes"};
    value_map options{{"socket", "--socket="}};
    if (kind == agent_kind::ring) {
        words = {"diskhb", "verdict", "--attributes"};
        options.insert({{"config", "--config="}, {"interface", "--ring="}});
    } else if (kind == agent_kind::copy) {
        options.emplace("behind_max", "--behind-max=");
    }
    for (const auto& [parameter, option] : options) {
        if (parameters.contains(parameter)) {
            words.push_back(option + parameters.at(parameter));
        }
    }
    return words;
}

std::set<std::string> values_in_rules(const xml_node& cib, const agent_in_cib& agent) {
    const auto used = cib.values(
        "/cib/configuration//rule/@score-attribute|/cib/configuration//expression/@attribute");
    std::set<std::string> found;
    for (const auto& [name, attribute] : attribute_names(agent.kind, agent.prefix)) {
        if (std::ranges::contains(used, attribute) || (name == "health" && agent.has_health)) {
            found.insert(name);
        }
    }
    return found;
}

void add_history(const xml_node& history, agent_resource& resource) {
    resource.instance = history["id"];
    for (const auto& ms :
         history.values("lrm_rsc_op[@interval>0][not(contains(@id,'_last_failure_'))]/@interval")) {
        resource.agent.interval = std::chrono::milliseconds(std::strtoll(ms.c_str(), nullptr, 10));
    }
}

std::optional<agent_resource> resource_of(const xml_node& primitive, std::uint32_t node_id) {
    std::vector<xml_node> owners{primitive};
    std::ranges::copy(primitive.all(fmt::format("/cib/configuration/resources/template[@id='{}']",
                                                primitive["template"])),
                      std::back_inserter(owners));
    const auto type = owners.back()["type"];
    const auto kind = type == "ring"   ? agent_kind::ring
                      : type == "copy" ? agent_kind::copy
                                       : agent_kind::quorum;
    std::ranges::reverse_copy(primitive.all("ancestor::group|ancestor::clone"),
                              std::back_inserter(owners));
    auto parameters = parameters_of(owners, node_name_in(primitive, node_id));
    parameters.insert({{"prefix", default_prefix(kind)}, {"dampen", "5s"}, {"behind_max", "10"}});
    const auto dampen = dampening_in(parameters["dampen"]);
    if (type != name_of(kind) || !dampen || !is_valid_prefix(parameters["prefix"])) {
        return std::nullopt;
    }
    const std::set<std::string> yes{"1", "yes", "true", "on"};
    agent_resource resource;
    resource.instance = primitive["id"];
    resource.socket = value_of(parameters, "socket");
    resource.command = command_of(kind, parameters);
    resource.agent.kind = kind;
    resource.agent.prefix = parameters["prefix"];
    resource.agent.dampen = *dampen;
    resource.agent.has_health = kind == agent_kind::ring &&
                                yes.contains(boost::to_lower_copy(value_of(parameters, "health")));
    resource.agent.in_rules = values_in_rules(primitive, resource.agent);
    resource.agent.written = written_attributes(primitive, node_id, kind, resource.agent.prefix);
    // Each instance of a unique clone has a number, and is probed on each node.
    for (const xml_node& history : primitive.all(
             fmt::format("{0}[@id='{1}' or starts-with(@id,'{1}:') and lrm_rsc_op/@interval>0]",
                         agents_history(node_id), primitive["id"]))) {
        add_history(history, resource);
    }
    return resource;
}

}  // namespace

std::vector<agent_resource> agent_resources_in(const xml_node& cib, std::uint32_t node_id) {
    std::vector<agent_resource> found;
    for (const xml_node& primitive :
         cib.all("/cib/configuration/resources//primitive[@provider='diskhb' or "
                 "@template=/cib/configuration/resources/template[@provider='diskhb']/@id]")) {
        if (auto resource = resource_of(primitive, node_id)) {
            found.push_back(std::move(*resource));
        }
    }
    return found;
}

value_map written_attributes(const xml_node& cib, std::uint32_t node_id, agent_kind kind,
                             const std::string& prefix) {
    value_map all;
    for (const xml_node& pair : cib.all(fmt::format(
             "/cib/status/node_state[@id='{}']/transient_attributes/*/nvpair[@value!='']",
             node_id))) {
        all[pair["name"]] = pair["value"];
    }
    value_map written;
    for (const auto& [name, attribute] : attribute_names(kind, prefix)) {
        if (all.contains(attribute)) {
            written[name] = all[attribute];
        }
    }
    return written;
}

}  // namespace diskhb::pacemaker
