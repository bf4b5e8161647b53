// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/facts/relay_survey.hpp"

#include "plugin/config/route_config.hpp"
#include "plugin/traffic/relay/relay_scope.hpp"
#include "plugin/volume/volume_interfaces.hpp"

namespace diskhb::traffic {

std::vector<health::relay_interface> survey_relay(const cli::host_config& config,
                                                  const corosync::link_report& links,
                                                  std::vector<std::string> volumes) {
    net::netlink kernel;
    kernel.limit_waiting(std::chrono::seconds(2), std::chrono::seconds(4));
    unsigned rings = 0;
    std::set<std::string> of_rings;
    for (const cli::configured_ring& ring : config.rings) {
        rings |= 1U << ring.link;
        volumes.append_range(ring.written);
        volumes.append_range(ring.received);
        of_rings.insert({ring.interface, ringd::route_interface_of(ring.interface)});
    }
    const auto host = net::read_host_network(kernel, of_rings).value_or(net::host_network());
    const auto to_volumes = volume::interfaces_to(volumes, kernel);
    std::vector<health::relay_interface> all;
    for (const auto& network : net::networks_of(host, links.local_addresses(rings), {})) {
        if (!has_subnet(network)) {
            continue;
        }
        all.push_back({network.link.name, why_not_covered(network, host, to_volumes)});
    }
    return all;
}

void check_relay(const cli::host_config& config, const corosync::link_report& links,
                 std::vector<finding>& found) {
    if (!config.has_relay()) {
        return;
    }
    const auto interfaces = survey_relay(config, links, {});
    found.push_back(
        {finding::severity::note, "the relay " + relay_coverage(interfaces), "", "network"});
}

}  // namespace diskhb::traffic
