// SPDX-License-Identifier: BSD-3-Clause
// Whether the clients reach this node, by all its networks together (doc/design/path-choice.md,
// "Evidence"). Pure functions.
#pragma once

#include <string>

#include "plugin/sensor/host_sensor.hpp"

namespace diskhb::ringd {

// Without any sign of clients, they are taken to use Corosync's networks.
bool has_clients(const network_facts& network, const net::network_use& use) noexcept;

rules::client_reach reach_of_services(const host_states& host);
// Only the networks with guests count, and the relay does not carry those.
rules::client_reach reach_of_guests(const host_states& host);

// What would keep this node from showing that it is reached, with the remedy; usually empty.
std::string why_no_evidence(const host_states& host);

}  // namespace diskhb::ringd
