// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/client_evidence.hpp"

#include <fmt/core.h>

namespace diskhb::sensor {

// The others must know who shares a subnet, for the relay, and which hosts there are nodes.
bool is_reported(const network_facts& network) noexcept {
    return network.cluster_link || network.clients != net::client_sign::none ||
           network.has_storage || (network.view.key.id != 0 && network.link.mac);
}

bool has_clients(const network_facts& network, const net::network_use& use) noexcept {
    return network.clients != net::client_sign::none ||
           (network.cluster_link && use.users != net::port_users::nodes_alone);
}

std::string why_no_evidence(const host_states& host) {
    for (const network_facts& each : host.networks) {
        if (!has_clients(each, host.use) || each.link.index == 0 || each.is_in_doubt) {
            continue;
        }
        if (is_lost(each.view.state) || each.view.state == notes::network_state::without_gateway) {
            return fmt::format("{} on {}; repair that network, or remove its routes",
                               each.has_carrier ? "no gateway answers" : "there is no carrier",
                               each.link.name);
        }
        if (!each.has_witness && each.cluster_link) {
            return fmt::format(
                "it knows no gateway or other host that answers on {}; give that network a gateway",
                each.link.name);
        }
    }
    return {};
}

}  // namespace diskhb::sensor
