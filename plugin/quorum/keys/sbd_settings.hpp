// SPDX-License-Identifier: BSD-3-Clause
// The watchdog timeout of SBD on this node. SBD distrusts the quorum if the sync phase of a quorum
// device may last longer than this timeout (sbd-cluster.c).
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace diskhb::quorumd {

// Reads a time the way Pacemaker and SBD do (crm_get_msec): a number with an optional unit, by
// default seconds. Ignores fractions, and gives 0 for a string that is not a time.
std::chrono::milliseconds pacemaker_time(std::string text);

// The contents of SBD's configuration file; empty if SBD is not used on this node.
std::string sbd_settings();

// The SBD devices in these settings: those in SBD_DEVICE, and those after -d in SBD_OPTS.
std::vector<std::string> sbd_devices(const std::string& settings);

// The watchdog timeout in these settings. nullopt if they are empty or disable the watchdog, and if
// they name a device: SBD then uses the timeout on the device, which only root can read.
std::optional<std::chrono::milliseconds> watchdog_of(const std::string& settings);

// The watchdog timeout in the first sector of an SBD device (sbd.h, struct sector_header_s);
// nullopt if it is not an SBD device.
std::optional<std::chrono::milliseconds> watchdog_in_header(std::span<const std::byte> sector);

}  // namespace diskhb::quorumd
