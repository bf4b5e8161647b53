// SPDX-License-Identifier: BSD-3-Clause
// Whether Corosync's timers outlast the watchdog of Proxmox VE. A pure function.
#pragma once

#include <cstdint>
#include <optional>

#include "plugin/control/finding.hpp"

namespace diskhb::status {

// `stop_ms` is token + consensus. Only HA guests arm the watchdog; without them, this is a note.
std::optional<finding> check_watchdog(std::uint64_t stop_ms, bool has_ha_guests);

}  // namespace diskhb::status
