// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/diskhbd/last_resort.hpp"

#include <netinet/in.h>

namespace diskhb::diskhbd {

firewall::kernel_wish last_resort(const ringd::daemon_config& config, int ring_index) {
    std::set<std::pair<net::ip_address, std::uint16_t>> tapped;
    for (const ringd::peer_path& path : config.peers.paths) {
        if (path.link && (config.paths.tapped >> *path.link & 1U) != 0) {
            tapped.emplace(path.source, config.paths.links.at(*path.link).port);
        }
    }
    firewall::kernel_wish wish;
    for (const auto& [source, port] : tapped) {
        wish.routes.push_back(
            {{{source.family}}, {}, ring_index, {}, 0, 1, net::last_resort_table_id});
        wish.rules.push_back({.family = source.family,
                              .priority = net::last_resort_priority,
                              .what = net::routing_rule::action::look_up,
                              .source = {{source, source.host_prefix_bits()}},
                              .protocol = IPPROTO_UDP,
                              .destination_ports = {port, port},
                              .table_id = net::last_resort_table_id});
    }
    return wish;
}

}  // namespace diskhb::diskhbd
