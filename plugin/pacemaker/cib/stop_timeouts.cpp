// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/cib/stop_timeouts.hpp"

#include <algorithm>
#include <cstdlib>

#include "plugin/quorum/keys/sbd_settings.hpp"

namespace diskhb::model {
namespace {

constexpr const char* timeout_default = "20s";

bool is_met_for(const xml_node& rule, const stop_timeout& resource) {
    std::vector<bool> results;
    for (const auto& each : rule.all("op_expression")) {
        results.push_back(each["name"] == "stop");
    }
    for (const auto& each : rule.all("rsc_expression")) {
        const auto fits = [&](const char* name, const std::string& value) {
            return each[name].empty() || each[name] == value;
        };
        results.push_back(fits("class", resource.agent_class) &&
                          fits("provider", resource.provider) && fits("type", resource.type));
    }
    for (const auto& each : rule.all("rule")) {
        results.push_back(is_met_for(each, resource));
    }
    if (rule.has("expression | date_expression")) {
        results.push_back(true);
    }
    return rule["boolean-op"] == "or" ? std::ranges::count(results, true) != 0
                                      : std::ranges::count(results, false) == 0;
}

struct default_timeout {
    std::string value;
    double score = 0;
    std::vector<xml_node> rules;
};

// In the order in which Pacemaker tries them. strtod() also reads INFINITY.
std::vector<default_timeout> default_timeouts_in(const xml_node& cib) {
    std::vector<default_timeout> all;
    for (const auto& set : cib.all("//op_defaults/meta_attributes")) {
        for (const auto& value : set.values("nvpair[@name='timeout']/@value")) {
            all.push_back({value, std::strtod(set["score"].c_str(), nullptr), set.all("rule")});
        }
    }
    std::ranges::stable_sort(all, std::greater(), &default_timeout::score);
    return all;
}

std::vector<std::string> stop_timeouts_of(const xml_node& definition) {
    return definition.values(
        "operations/op[@name='stop']/@timeout | "
        "operations/op[@name='stop']/meta_attributes/nvpair[@name='timeout']/@value");
}

}  // namespace

std::vector<stop_timeout> stop_timeouts_in(const xml_node& cib) {
    const auto defaults = default_timeouts_in(cib);
    const auto templates = cib.all("//resources/template");
    std::vector<stop_timeout> all;
    for (const auto& primitive : cib.all("//resources//primitive")) {
        const auto base = std::ranges::find(templates, primitive["template"],
                                            [](const xml_node& each) { return each["id"]; });
        const xml_node& agent = base == templates.end() ? primitive : *base;
        stop_timeout found{primitive["id"], agent["class"], agent["provider"], agent["type"]};
        auto timeouts = stop_timeouts_of(primitive);
        std::ranges::move(stop_timeouts_of(agent), std::back_inserter(timeouts));
        for (const auto& each : defaults) {
            if (each.rules.empty() || is_met_for(each.rules.front(), found)) {
                timeouts.push_back(each.value);
            }
        }
        found.timeout = quorumd::pacemaker_time(timeouts.empty() ? timeout_default : timeouts[0]);
        all.push_back(std::move(found));
    }
    return all;
}

}  // namespace diskhb::model
