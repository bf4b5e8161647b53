// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/client_evidence.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace diskhb::ringd {
namespace {

using rules::client_reach;

net::client_sign strongest_sign(const host_states& host) noexcept {
    net::client_sign strongest = net::client_sign::none;
    for (const network_facts& each : host.networks) {
        strongest = std::max(strongest, each.clients);
    }
    return strongest;
}

// The node serves as well as the worst network that it needs. It serves nobody only if it has lost
// all networks with the strongest sign of clients: storage may have a further path.
client_reach reach_by(const host_states& host, net::client_sign least, bool is_relayed) {
    const net::client_sign strongest = strongest_sign(host);
    client_reach worst = client_reach::served;
    std::optional<client_reach> best;
    for (const network_facts& each : host.networks) {
        const bool is_for_clients = has_clients(each, host.use) && each.clients >= least;
        const client_reach reach =
            is_relayed && each.relay == relay_state::complete ? client_reach::served : each.reach;
        if (is_for_clients || each.has_storage) {
            worst = std::min(worst, reach);
        }
        if (is_for_clients && each.clients == strongest) {
            best = std::max(best.value_or(reach), reach);
        }
    }
    if (!best) {
        return client_reach::unknown;
    }
    return best == client_reach::lost ? client_reach::lost : std::max(worst, client_reach::unknown);
}

}  // namespace

bool has_clients(const network_facts& network, const net::network_use& use) noexcept {
    return network.clients != net::client_sign::none ||
           (network.cluster_link && use.users != net::port_users::nodes_alone);
}

client_reach reach_of_services(const host_states& host) {
    return reach_by(host, net::client_sign::none, host.summary.is_relayed);
}

client_reach reach_of_guests(const host_states& host) {
    return reach_by(host, strongest_sign(host), false);
}

std::string why_no_evidence(const host_states& host) {
    for (const network_facts& each : host.networks) {
        if (!has_clients(each, host.use) || each.link.index == 0 || each.is_in_doubt) {
            continue;
        }
        if (is_lost(each.view.state) || each.view.state == rules::network_state::without_gateway) {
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

}  // namespace diskhb::ringd
