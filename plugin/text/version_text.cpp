// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/version_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

std::string version_lines(const std::vector<node_version>& nodes,
                          const std::vector<control::waiting_feature>& waiting,
                          const std::vector<std::string>& in_use, const std::string& indent) {
    std::map<std::string, std::vector<std::string>> by_version;
    for (const auto& node : nodes) {
        if (node.was_seen) {
            by_version[node.version].push_back(node_text(node.node, node.name));
        }
    }
    std::string text;
    for (const auto& [version, names] : by_version) {
        const auto list = fmt::format("{}", fmt::join(names, ", "));
        text += version.empty()
                    ? indent + in_colour(colour::bad, "no version reported by " + list) + "\n"
                    : fmt::format("{}version {}: {}\n", indent, version, list);
    }
    for (const auto& each : waiting) {
        std::vector<std::string> names;
        for (const std::uint32_t id : each.nodes) {
            const auto found = std::ranges::find(nodes, id, &node_version::node);
            names.push_back(node_text(id, found == nodes.end() ? "" : found->name));
        }
        text += fmt::format("{}feature {} is off until these nodes support it: {}\n", indent,
                            each.feature, fmt::join(names, ", "));
    }
    return in_use.empty()
               ? text
               : fmt::format("{}{}features in use: {}\n", text, indent, fmt::join(in_use, ", "));
}

}  // namespace diskhb::cli
