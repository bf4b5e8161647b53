// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/commands/peer_text.hpp"

#include <fmt/format.h>

#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {

std::string peer_way_text(const control::peer_path_status& path) {
    if (path.way == "ring") {
        return in_colour(colour::bold, "ring");
    }
    return path.network_answers ? in_colour(colour::good, "network")
                                : in_colour(colour::bad, "NO REPLY");
}

std::string peer_path_lines(const control::peers_status& peers) {
    auto text = fmt::format("\n{}: traffic to the other nodes, over {} if their network fails\n",
                            in_colour(colour::bold, "peers"), peers.ring);
    for (const auto& path : peers.paths) {
        text += fmt::format("  node {} at {}: {}", node_text(path.node, path.name), path.address,
                            peer_way_text(path));
        if (path.way != "ring" && !path.network_answers) {
            // An error names the cause, which need not be the probes.
            text += path.error.empty() ? fmt::format(" to probes on UDP port {}", peers.port) : "";
            text += "; not using the ring";
        } else if (path.changes != 0) {
            text += fmt::format(" for {}, {} changes", duration_text(path.since_ms / 1000),
                                path.changes);
        }
        text += path.error.empty() ? "\n" : "\n    " + in_colour(colour::bad, path.error) + "\n";
        text += path.obstacle ? "    cannot be carried: " + *path.obstacle + "\n" : "";
    }
    for (const auto& each : peers.uncovered.value_or(std::vector<std::string>())) {
        text += "  not covered: " + each + "\n";
    }
    for (const auto& name : peers.unresolved) {
        text += fmt::format(
            "  {}\n", in_colour(colour::bad, name + " does not resolve; add it to /etc/hosts"));
    }
    return text;
}

}  // namespace diskhb::cli
