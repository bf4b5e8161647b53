// SPDX-License-Identifier: BSD-3-Clause
// Whether the host needs an interface to lose its addresses with its carrier. Pure functions.
#pragma once

#include <algorithm>

#include "plugin/net/network_use.hpp"

namespace diskhb::net {

// Whether the loss of this interface's carrier takes all of Corosync's addresses with it. If not,
// only the loss of a virtual IP there makes Pacemaker move it.
bool fails_with_corosync(const host_ports& host, int index,
                         const std::vector<ip_address>& of_corosync);

bool share_route(const attached_network& one, const attached_network& other);

// Routes that stay without a carrier would keep traffic from such an interface.
template <class Network>
bool has_stand_in(const attached_network& network, const std::vector<Network>& all) {
    return std::ranges::any_of(all, [&](const attached_network& other) {
        return other.link.index != network.link.index && share_route(network, other);
    });
}

}  // namespace diskhb::net
