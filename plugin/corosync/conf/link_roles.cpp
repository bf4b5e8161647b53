// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/conf/link_roles.hpp"

#include <algorithm>

namespace diskhb::corosync {

bool is_usual_ring_address(const std::string& address) {
    return address.starts_with(ring_ipv6_stem) ||
           std::ranges::contains(ring_ipv4_stems, address.substr(0, address.rfind('.')));
}

std::vector<unsigned> network_links(const corosync_conf& conf,
                                    const std::vector<unsigned>& ring_links) {
    std::vector<unsigned> links;
    for (unsigned link = 0; link < conf.links.size(); ++link) {
        if (conf.links[link].configured && !std::ranges::contains(ring_links, link)) {
            links.push_back(link);
        }
    }
    return links;
}

bool takes_precedence(const corosync_conf& conf, unsigned link, unsigned other) {
    const auto own = conf.links.at(link).priority;
    const auto priority = conf.links.at(other).priority;
    return own > priority || (own == priority && link < other);
}

}  // namespace diskhb::corosync
