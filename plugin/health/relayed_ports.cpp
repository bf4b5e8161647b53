// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/relayed_ports.hpp"

#include <fmt/format.h>

namespace diskhb::health {

std::string relay_text(const control::relayed_port_status& port) {
    return fmt::format("{} {} for {}", port.neighbour_name,
                       port.proven.value_or(true) ? "relays" : "tries to relay", port.name);
}

std::string relay_use(const control::ring_daemon_status& status) {
    if (!status.relay || status.relay->ports.empty()) {
        return {};
    }
    return relay_text(status.relay->ports.front()) + "; repair that NIC";
}

void note_relay(const control::ring_daemon_status& status, control::node_note& note) {
    const auto relay = status.relay.value_or(control::relay_status());
    auto& found = note.relay_actions;
    for (const auto& port : relay.ports) {
        if (!port.addresses.empty()) {
            found.push_back(fmt::format("{}, which has lost the NIC of {}; repair it",
                                        relay_text(port), port.addresses.front()));
        }
        if (!port.shortfall.empty()) {
            found.push_back(fmt::format("the relay does not serve all clients of {}: {}", port.name,
                                        port.shortfall));
        }
    }
    note.relay = found;
    for (const auto& problem : relay.problems) {
        note.relay.push_back(status.name + ": " + problem);
    }
}

}  // namespace diskhb::health
