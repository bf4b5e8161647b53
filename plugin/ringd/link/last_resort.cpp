// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/link/last_resort.hpp"

#include <netinet/in.h>

namespace diskhb::ringd {

void keep_last_resort(const daemon_config& config, net::netlink& kernel) {
    std::set<std::pair<net::ip_address, std::uint16_t>> tapped;
    for (const peer_path& path : config.peers.paths) {
        if (path.link && (config.paths.tapped >> *path.link & 1U) != 0) {
            tapped.emplace(path.source, config.paths.links.at(*path.link).port);
        }
    }
    net::link_info ring;
    if (tapped.empty() || kernel.find_link(config.rings.front().interface, ring) != 0) {
        return;
    }
    // If this fails, knet finds the loss by its pings.
    for (const auto& [source, port] : tapped) {
        net::prefix_route route;
        route.destination.address.family = source.family;
        route.interface_index = ring.index;
        route.metric = 1;
        route.table_id = net::last_resort_table_id;
        (void)kernel.add_prefix_route(route);
        (void)kernel.add_peer_rule({.family = source.family,
                                    .priority = net::last_resort_priority,
                                    .what = net::peer_rule::action::look_up,
                                    .source = {{source, source.host_prefix_bits()}},
                                    .protocol = IPPROTO_UDP,
                                    .destination_ports = {port, port},
                                    .table_id = net::last_resort_table_id});
    }
}

}  // namespace diskhb::ringd
