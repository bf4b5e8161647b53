// SPDX-License-Identifier: BSD-3-Clause
// The words for the NICs that a neighbour relays, by the status of diskhbd. Pure functions;
// thread-safe.
#pragma once

#include <string>

#include "control/ring_status.hpp"
#include "plugin/control/setup_output.hpp"

namespace diskhb::health {

// Who relays for whom, in the same words on both nodes.
std::string relay_text(const control::relayed_port_status& port);
// Why the relay needs the ring now, with the remedy; empty if it does not.
std::string relay_use(const control::ring_daemon_status& status);
void note_relay(const control::ring_daemon_status& status, control::node_note& note);

}  // namespace diskhb::health
