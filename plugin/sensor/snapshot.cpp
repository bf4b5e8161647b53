// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/snapshot.hpp"

#include <climits>

namespace diskhb::sensor {
namespace {

// See port_signs::nodes_missed. Where no probe has ever passed, knet's links tell.
std::optional<unsigned> missed_from(const std::set<net::ip_address>& own,
                                    const peer_states& peers) {
    std::optional<unsigned> by_probes;
    std::optional<unsigned> by_knet;
    const auto& others = peers.corosync.links.others;
    for (const auto& [address, found] : peers.addresses) {
        if (!own.contains(found.path.source)) {
            continue;
        }
        const auto node =
            std::ranges::find(others, found.path.node_id, &corosync::node_links::node_id);
        if (found.verdict.is_proven) {
            by_probes = std::min(by_probes.value_or(UINT_MAX), found.verdict.missed);
        } else if (found.path.link && node != others.end()) {
            by_knet = node->links[*found.path.link].connected ? 0 : by_knet.value_or(UINT_MAX);
        }
    }
    return by_probes ? by_probes : by_knet;
}

const network_facts* network_with(const own_states& own, auto member, const auto& value) {
    const auto found = std::ranges::find_if(own.networks, [&](const network_facts& each) {
        return each.link.index != 0 && each.link.*member == value;
    });
    return found == own.networks.end() ? nullptr : &*found;
}

}  // namespace

const network_facts* snapshot::network(const std::string& interface) const {
    return network_with(*own, &net::link_info::name, interface);
}

const network_facts* snapshot::network(int interface_index) const {
    return network_with(*own, &net::link_info::index, interface_index);
}

port_verdict snapshot::verdict_on(const network_facts& one) const {
    if (!own->tables) {
        return port_verdict::unknown;
    }
    return port_signs{one.view.state, missed_from(one.fixed, *peers), one.is_busy, peers->is_drill,
                      one.silent_for}
        .verdict();
}

host_signs snapshot::signs_of(const net::ip_address& address) const {
    const auto found = own->signs.find(address);
    return found == own->signs.end() ? host_signs() : found->second;
}

}  // namespace diskhb::sensor
