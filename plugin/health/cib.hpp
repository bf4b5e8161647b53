// SPDX-License-Identifier: BSD-3-Clause
// What Pacemaker's configuration means for diskhb. Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/model/xml_tags.hpp"

namespace diskhb::cli {

// A start tag in the configuration, without its "<", which Pacemaker escapes in values.
struct cib_element {
    std::string tag;
    std::vector<std::string>
        path;  // the ids from the resource or constraint at the top to this one

    std::string operator[](const char* name) const { return std::string(attribute(tag, name)); }
    bool is(std::string_view name) const {
        return tag.starts_with(name) && tag[name.size()] == ' ';
    }
};
std::vector<cib_element> elements_of(const std::string& cib);

struct cib_agents {
    std::vector<std::string> primitives;  // the ids of the resources of provider diskhb
    std::vector<std::string> types;       // "ring", "quorum", "copy"
    std::vector<std::string> ids;         // also of their clones and groups
    std::string dependant;                // the id of a constraint or rule that needs one of them
};
cib_agents agents_in(const std::string& cib, bool only_of_quorum = false);

}  // namespace diskhb::cli
