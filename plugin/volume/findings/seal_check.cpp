// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/findings/seal_check.hpp"

#include <fmt/format.h>

namespace diskhb::volume {

std::vector<finding> unsealed_rings(const control::ring_daemon_status& status) {
    std::vector<finding> found;
    for (const auto& ring : status.rings) {
        if (ring.seal_key_id != 0U) {
            continue;
        }
        found.push_back(ring.route_interface
                            ? unsealed(ring.volume,
                                       "read and forge the traffic of peers and routes",
                                       finding::severity::advice)
                            : unsealed(ring.volume, "write to the ring", finding::severity::note));
    }
    return found;
}

finding unsealed(const std::string& volume, const std::string& exposed, finding::severity how_bad) {
    return {how_bad, fmt::format("{} is not sealed: whoever reaches it can {}", volume, exposed),
            "seal it as under \"Keys\" in /usr/share/doc/diskhb/operating.md", "storage"};
}

}  // namespace diskhb::volume
