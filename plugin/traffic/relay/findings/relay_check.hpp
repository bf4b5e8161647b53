// SPDX-License-Identifier: BSD-3-Clause
// What status, check and plan say about the relay. Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/control/setup_output.hpp"

namespace diskhb::cli {

// What the relay can do for one interface of this host.
struct relay_interface {
    std::string name;
    std::string why_not_covered{};
};

// Such as "covers eth0, if another node is in the same subnet; not eth1, since ...".
std::string relay_coverage(const std::vector<relay_interface>& interfaces);

// Who relays for whom, in the same words on both nodes.
std::string relay_text(const control::relayed_port_status& port);
// Why the relay needs the ring now, with the remedy; empty if it does not.
std::string relay_use(const control::ring_daemon_status& status);
void note_relay(const control::ring_daemon_status& status, control::node_note& note);

}  // namespace diskhb::cli
