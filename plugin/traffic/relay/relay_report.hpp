// SPDX-License-Identifier: BSD-3-Clause
// What the status and the journal say about the relay.
#pragma once

#include <spdlog/fwd.h>

#include "control/ring_status.hpp"
#include "plugin/config/path_config.hpp"
#include "plugin/sensor/relay_proof.hpp"

namespace diskhb::traffic {

control::relayed_port_status relayed_port(const config::path_config& config, std::uint32_t node_id,
                                          std::uint32_t neighbour, const std::string& interface,
                                          const std::vector<net::ip_address>& addresses);
// Why services cannot count on the relay; empty if they can.
std::string shortfall_of(sensor::relay_state state);

// Logs a change of the proof only once it has lasted, since single probes get lost.
class relay_journal {
  public:
    explicit relay_journal(spdlog::logger& log) : log_(log) {}

    // Call every 100 ms.
    void step(control::relay_status now);

  private:
    struct proof_record {
        std::string latest;
        unsigned steps = 0;
        std::string logged;
    };

    void follow_proof(const control::relayed_port_status& port, proof_record& record);

    spdlog::logger& log_;
    control::relay_status former_;
    std::map<std::pair<std::uint32_t, std::string>, proof_record> proofs_;  // by node and interface
};

}  // namespace diskhb::traffic
