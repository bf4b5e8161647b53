// SPDX-License-Identifier: BSD-3-Clause
// Which networks of this host count in a split (doc/design/path-choice.md, "Networks with
// clients"). Pure functions.
#pragma once

#include "plugin/sensor/host_sensor.hpp"

namespace diskhb::sensor {

// Whether it is in the node's report.
bool is_reported(const network_facts& network) noexcept;
bool has_clients(const network_facts& network, const net::network_use& use) noexcept;
// What would spoil a proof, with the remedy; usually empty.
std::string why_no_evidence(const host_states& host);

}  // namespace diskhb::sensor
