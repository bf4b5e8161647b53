// SPDX-License-Identifier: BSD-3-Clause
// Identifies the device behind a path, so that nodes can check whether they use the same one
// (format::device_identity), and decides whether the device may be a quorum volume. A replica
// returns outdated data, which could give two partitions a majority each. Uses only stat(2),
// statfs(2) and sysfs(5), and changes nothing. These calls may block, so identify_device() must run
// on a disk thread. Sources: the kernel's Documentation/ABI/testing/sysfs-block*, sysfs-bus-scsi
// (wwid), sysfs-block-dm (dm/uuid).
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "format/quorum_block.hpp"
#include "plugin/volume/storage_facts.hpp"

namespace diskhb::quorumd {

// Only tests pass `sys_root` and `proc_root`. Returns domain 0 and no refusal if the path does not
// exist.
volume::device_report identify_device(const std::string& path, const std::string& sys_root = "/sys",
                                      const std::string& proc_root = "/proc");

}  // namespace diskhb::quorumd
