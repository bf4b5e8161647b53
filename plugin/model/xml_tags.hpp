// SPDX-License-Identifier: BSD-3-Clause
// Reads XML in the form in which Pacemaker writes it. Pure functions; thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace diskhb::cli {

// The value of an attribute in a start tag; empty if missing.
inline std::string_view attribute(std::string_view tag, const std::string& name) {
    const auto at = tag.find(" " + name + "=\"");
    if (at == std::string_view::npos) {
        return {};
    }
    const auto begin = at + name.size() + 3;
    return tag.substr(begin, tag.find('"', begin) - begin);
}

// All start tags with this name.
inline std::vector<std::string_view> tags_of(std::string_view xml, const std::string& name) {
    std::vector<std::string_view> tags;
    const auto begin = "<" + name + " ";
    for (auto at = xml.find(begin); at != std::string_view::npos; at = xml.find(begin, at + 1)) {
        tags.push_back(xml.substr(at, xml.find('>', at) - at));
    }
    return tags;
}

}  // namespace diskhb::cli
