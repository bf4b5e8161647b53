// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/cib.hpp"

#include <algorithm>
#include <sstream>

#include "plugin/health/service_rules.hpp"

namespace diskhb::cli {

std::vector<cib_element> elements_of(const std::string& cib) {
    std::vector<cib_element> elements;
    std::vector<std::string> open;
    std::istringstream stream(cib.substr(0, cib.find("</configuration>")));
    for (std::string tag; std::getline(stream, tag, '<');) {
        if (tag.starts_with('/') && !open.empty()) {
            open.pop_back();
        } else if (!tag.empty() && tag.front() != '!' && tag.front() != '?') {
            open.emplace_back(attribute(tag, "id"));
            elements.push_back({tag, open});
            std::erase(elements.back().path, "");
            open.resize(open.size() - (tag.find("/>") != std::string::npos ? 1 : 0));
        }
    }
    std::erase_if(elements, [](const auto& each) { return each.path.empty(); });
    return elements;
}

cib_agents agents_in(const std::string& cib, bool only_of_quorum) {
    cib_agents found;
    std::vector<std::string> prefixes = {"diskhb-", "#health-diskhb"};  // of their node attributes
    if (only_of_quorum) {
        prefixes = {"diskhb-quorum-"};
    }
    const auto elements = elements_of(cib);
    for (const auto& each : elements) {
        if (each.tag.starts_with("primitive ") && each["provider"] == "diskhb" &&
            (!only_of_quorum || each["type"] == "quorum")) {
            found.primitives.push_back(each["id"]);
            found.types.push_back(each["type"]);
            std::ranges::copy(each.path, std::back_inserter(found.ids));
        } else if (each["name"] == "prefix" &&
                   std::ranges::find_first_of(each.path, found.primitives) != each.path.end()) {
            prefixes.push_back(each["value"] + "-");
        }
    }
    const auto is_ours = [&](const std::string& id) {
        return std::ranges::count(found.ids, id) != 0;
    };
    for (const auto& each : elements) {
        const auto used = each["attribute"] + each["score-attribute"];
        const bool depends =
            std::ranges::any_of(prefixes,
                                [&](const auto& prefix) { return used.starts_with(prefix); }) ||
            is_ours(each["first"]) || is_ours(each["with-rsc"]) ||
            (each.tag.starts_with("resource_ref ") && is_ours(each["id"]));
        if (depends && !found.primitives.empty() && found.dependant.empty() &&
            !each.path.front().starts_with(rule_id_prefix)) {
            found.dependant = each.path.front();
        }
    }
    return found;
}

}  // namespace diskhb::cli
