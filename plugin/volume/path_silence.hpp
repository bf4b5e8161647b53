// SPDX-License-Identifier: BSD-3-Clause
// How long a volume stops responding when one of its paths is lost, according to the kernel's
// current timeouts for iSCSI, FC and NVMe over Fabrics. diskhb/doc/design/corosync-timers.md
// explains the waits, and how to shorten them. Read-only: stat(2), sysfs(5).
//
// Sources: drivers/scsi/libiscsi.c (iscsi_check_transport_timeouts), scsi_transport_iscsi.c and
// scsi_transport_fc.c (the timeouts after which a lost session or port fails its I/O),
// drivers/nvme/host/core.c (keep-alives) and multipath.c.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "plugin/volume/storage_facts.hpp"

namespace diskhb::cli {

struct block_layer {
    std::filesystem::path disk;  // in sysfs; for a partition, the whole disk
    bool is_lowest = false;
};
// The device "major:minor" and all devices below it, each before those on which it lies.
std::vector<block_layer> block_layers(const std::string& number, const std::string& sys_root);

// The network paths of a volume, including the paths of devices underneath partitions,
// device-mapper and md. Empty for a local or virtual disk, or a file. `number` is "major:minor".
std::vector<volume::path_silence> path_silences(const std::string& number,
                                                const std::string& sys_root = "/sys");

// "major:minor" of a block device; empty if `path` is not a block device.
std::string device_number(const std::string& path);

}  // namespace diskhb::cli
