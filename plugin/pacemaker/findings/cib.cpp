// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/findings/cib.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "plugin/pacemaker/cib/pacemaker_guards.hpp"
#include "plugin/pacemaker/cib/pacemaker_nodes.hpp"

namespace diskhb::pacemaker {
namespace {

// `prefixes`: of the agents' node attributes.
std::string first_dependant(const xml_node& cib, const std::vector<std::string>& ids,
                            const std::vector<std::string>& prefixes) {
    const auto former = cib.values(std::string(former_rules_xpath) + "/@id");
    const auto has_prefix = [](const auto& name, const auto& prefix) {
        return name.starts_with(prefix);
    };
    for (const auto& top : cib.all("//configuration/*/*")) {
        const auto used = top.values(".//@attribute | .//@score-attribute");
        const auto needed = top.values("@first | @with-rsc | .//resource_ref/@id");
        if (!std::ranges::contains(former, top["id"]) &&
            (std::ranges::find_first_of(used, prefixes, has_prefix) != used.end() ||
             std::ranges::find_first_of(needed, ids) != needed.end())) {
            return top["id"];
        }
    }
    return {};
}

}  // namespace

cib_agents agents_in(const std::string& cib, bool only_of_quorum) {
    const xml_node root(cib);
    std::string is_ours = "@provider='diskhb'";
    std::vector<std::string> prefixes = {"diskhb-", "#health-diskhb"};
    if (only_of_quorum) {
        is_ours += " and @type='quorum'";
        prefixes = {"diskhb-quorum-"};
    }
    cib_agents found;
    for (const auto& each : root.all(fmt::format("//resources//primitive[{}]", is_ours))) {
        found.primitives.push_back(each["id"]);
        found.types.push_back(each["type"]);
        std::ranges::move(each.values(fmt::format(
                              "ancestor-or-self::*[not(.//primitive[not({})])]/@id", is_ours)),
                          std::back_inserter(found.ids));
        for (const auto& prefix : each.values("*/nvpair[@name='prefix']/@value")) {
            prefixes.push_back(prefix + "-");
        }
    }
    if (!found.primitives.empty()) {
        found.dependant = first_dependant(root, found.ids, prefixes);
    }
    found.has_placement = root.has(fmt::format("//constraints/*[@id='{}']", placement_id));
    found.has_admission = root.has(fmt::format("//constraints/*[@id='{}']", admission_id));
    found.is_opt_in = std::ranges::any_of(
        root.values("//crm_config/*/nvpair[@name='symmetric-cluster']/@value"), is_false);
    found.has_former_rules = root.has(former_rules_xpath);
    return found;
}

std::string property_against_stonith(const std::string& cib) {
    const auto [name, value] = fencing_property(xml_node(cib), "enabled", true);
    return is_false(value) ? name : "";
}

std::vector<std::string> fence_agents_in(const std::string& cib) {
    return xml_node(cib).values("//resources//*[@class='stonith']/@type");
}

}  // namespace diskhb::pacemaker
