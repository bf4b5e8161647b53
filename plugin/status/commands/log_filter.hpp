// SPDX-License-Identifier: BSD-3-Clause
// Keeps of a log only what is known to be harmless. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace diskhb::status {

// All but corosync_file are the output of journalctl --output=short-iso-precise.
enum class log_source : std::uint8_t {
    daemons,    // the units of diskhb, Corosync and SBD
    pacemaker,  // its unit, in which agents log under any tag
    kernel,
    corosync_file,  // Pacemaker and its agents may be set to write to it too
};

// If lines are left out, the first line of the result says how many.
std::string harmless_log(log_source source, std::string_view log);

}  // namespace diskhb::status
