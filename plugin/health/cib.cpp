// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/cib.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <sstream>

#include "base/printable.hpp"
#include "plugin/host/xml_tags.hpp"

namespace diskhb::cli {
namespace {

// A start tag in the configuration, without its "<", which Pacemaker escapes in values.
struct cib_element {
    std::string tag;
    std::vector<std::string>
        path;  // the ids from the resource or constraint at the top to this one

    std::string operator[](const char* name) const { return std::string(attribute(tag, name)); }
};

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

}  // namespace

cib_agents agents_in(const std::string& cib) {
    cib_agents found;
    std::vector<std::string> prefixes = {"diskhb-", "#health-diskhb"};  // of their node attributes
    const auto elements = elements_of(cib);
    for (const auto& each : elements) {
        if (each.tag.starts_with("primitive ") && each["provider"] == "diskhb") {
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
        if (depends && !found.primitives.empty() && found.dependant.empty()) {
            found.dependant = each.path.front();
        }
    }
    return found;
}

std::vector<finding> floating_addresses(const std::string& cib, std::size_t nodes, bool has_pcs) {
    const auto elements = elements_of(cib);
    std::set<std::string> ruled;  // the resources that a rule about the network places
    std::string resource;
    for (const auto& each : elements) {
        resource = each.tag.starts_with("rsc_location ") ? each["rsc"] : resource;
        // ocf:pacemaker:ping does the same job.
        if (each["attribute"].ends_with("-network") || each["attribute"] == "pingd" ||
            each["score-attribute"] == "pingd") {
            ruled.insert(resource);
        }
    }
    std::vector<finding> found;
    for (const auto& each : elements) {
        if (!each.tag.starts_with("primitive ") || !each["type"].starts_with("IPaddr") ||
            std::ranges::find_first_of(each.path, ruled) != each.path.end()) {
            continue;
        }
        // Of two nodes, neither knows which one has lost the network.
        const auto fix =
            nodes < 3 ? "to move it, use ocf:pacemaker:ping (/usr/share/doc/diskhb/pacemaker.md)"
            : has_pcs ? fmt::format(
                            "to move it, run: pcs constraint location {} rule score=100000 "
                            "diskhb-network eq 1",
                            each.path.front())
                      : fmt::format(
                            "to move it, run: crm configure location {0}-network {0} rule 100000: "
                            "diskhb-network eq 1",
                            each.path.front());
        found.push_back(
            {finding::severity::advice,
             printable(fmt::format("the address {} stays on a node that has lost its network",
                                   each["id"])),
             printable(fix), "network"});
    }
    return found;
}

}  // namespace diskhb::cli
