// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/node_paths.hpp"

#include <algorithm>

namespace diskhb::corosync {

std::vector<node_path> paths_of(const link_report& report,
                                const std::vector<unsigned>& ring_links) {
    std::vector<node_path> paths;
    for (const auto& node : report.others) {
        node_path path;
        path.node_id = node.node_id;
        for (std::size_t link = 0; link < node.links.size(); ++link) {
            if (node.links[link].connected) {
                const bool is_ring = std::ranges::contains(ring_links, link);
                path.on_network = path.on_network || !is_ring;
                path.on_ring = path.on_ring || is_ring;
            }
        }
        paths.push_back(path);
    }
    return paths;
}

}  // namespace diskhb::corosync
