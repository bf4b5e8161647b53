// SPDX-License-Identifier: BSD-3-Clause
// Finds what a volume shares its LUN with. Read-only: sysfs(5), the files in which fence_scsi and
// fence_mpath list their devices, and lvs(8). Thread-safe.
#pragma once

#include <functional>
#include <string>

#include "plugin/host/programs.hpp"
#include "plugin/volume/path_silence.hpp"
#include "plugin/volume/placement.hpp"

namespace diskhb::volume {

// Needs root, takes no lock of LVM, and gives up if the storage hangs.
daemon::program_result list_logical_volumes();

// Only tests change these.
struct placement_sources {
    std::string sys_root = "/sys";
    std::string fence_folder = "/run/cluster";
    std::function<std::string(const std::string&)> number_of = cli::device_number;
    std::function<daemon::program_result()> list = list_logical_volumes;
};

// Asks LVM only about a logical volume. A file or a missing device shares nothing.
placement placement_of(const std::string& path, const placement_sources& sources = {});

// Also by different partitions or paths.
bool share_lun(const std::string& one, const std::string& other,
               const placement_sources& sources = {});

}  // namespace diskhb::volume
