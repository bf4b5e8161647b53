// SPDX-License-Identifier: BSD-3-Clause
// The parts of a network_outlook, and what the unit's answers mean for a network. Pure functions.
#pragma once

#include <span>

#include "plugin/paths/policy/network_outlook.hpp"
#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/snapshot.hpp"

namespace diskhb::paths {

// `members`: of Corosync.
outage_phase phase_of(const path_input& input, const path_decision& decision,
                      std::span<const std::uint32_t> members);

// `links`: those that Corosync runs now, without the rings. `own` has its tables.
keepable_interfaces keepable_of(const sensor::own_states& own,
                                const sensor::network_findings& findings, notes::link_set links,
                                std::size_t nodes);

// Whether the services on this network fail when it loses its carrier.
bool fails_without_carrier(const net::attached_network& network, const carrier_facts& facts);

// For facts that may_be_watched(): the cause, what the owner can set, and what that costs.
std::string watcher_text(const carrier_facts& facts);

}  // namespace diskhb::paths
