// SPDX-License-Identifier: BSD-3-Clause
// Versions and features of the nodes, from the daemons' status, for display. Pure functions;
// thread-safe.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

// Lists which nodes run which version, which nodes each feature is waiting for, and the features in
// use, on indented lines. `status` is that of a ring or of the quorum device, and `nodes` are the
// nodes in it. Returns an empty string if the daemon does not report any of this.
template <class Status, class Node>
std::string version_lines(const Status& status, const std::vector<Node>& nodes,
                          const std::string& indent) {
    std::map<std::string, std::vector<std::string>> by_version;
    for (const auto& node : nodes) {
        // Skip a node whose block the daemon has not read.
        if (node.state != "unknown" && node.program_version) {
            by_version[node.program_version->value_or("")].push_back(
                node_text(node.node, node.name));
        }
    }
    std::string text;
    for (const auto& [version, names] : by_version) {
        const auto list = fmt::format("{}", fmt::join(names, ", "));
        text += version.empty()
                    ? indent + in_colour(colour::bad, "no version reported by " + list) + "\n"
                    : fmt::format("{}version {}: {}\n", indent, version, list);
    }
    for (const auto& each : status.features_waiting) {
        std::vector<std::string> names;
        for (const std::uint32_t id : each.nodes) {
            const auto found = std::ranges::find(nodes, id, &Node::node);
            names.push_back(node_text(id, found == nodes.end() ? "" : found->name));
        }
        text += fmt::format("{}feature {} is off until these nodes support it: {}\n", indent,
                            each.feature, fmt::join(names, ", "));
    }
    const auto& in_use = status.features_in_use;
    return in_use.empty()
               ? text
               : fmt::format("{}{}features in use: {}\n", text, indent, fmt::join(in_use, ", "));
}

}  // namespace diskhb::cli
