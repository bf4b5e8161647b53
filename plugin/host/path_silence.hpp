// SPDX-License-Identifier: BSD-3-Clause
// How long a volume stops responding when one of its paths is lost, according to the kernel's
// current timeouts for iSCSI, FC and NVMe over Fabrics. diskhb/doc/admin/paths.md explains the
// waits, and how to shorten them. Read-only: stat(2), sysfs(5).
//
// Sources: drivers/scsi/libiscsi.c (iscsi_check_transport_timeouts), scsi_transport_iscsi.c and
// scsi_transport_fc.c (the timeouts after which a lost session or port fails its I/O),
// drivers/nvme/host/core.c (keep-alives) and multipath.c.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace diskhb::cli {

struct path_silence {
    std::string device;     // "sdb", "nvme1"
    std::string transport;  // "iSCSI", "FC", "NVMe/tcp"
    std::string target;     // the array's IP address; empty for FC, or if it is not known
    // Time until I/O on the lost path fails, so that another path can be used. If nullopt and
    // is_known: there is no limit, or the path is not probed.
    std::optional<std::uint64_t> longest_ms;
    bool is_known = true;  // false: a timeout could not be read
    std::string made_of;   // "noop_out_interval 5 s + noop_out_timeout 5 s + recovery_tmo 120 s"
    // Whether the kernel's own NVMe multipathing is used. If so, last_path_ms is how long I/O waits
    // when all paths are lost; nullopt if there is no limit.
    bool is_shared = false;
    std::optional<std::uint64_t> last_path_ms;
};

// The network paths of a volume, including the paths of devices underneath partitions,
// device-mapper and md. Empty for a local or virtual disk, or a file. `number` is "major:minor".
std::vector<path_silence> path_silences(const std::string& number,
                                        const std::string& sys_root = "/sys");
// The worst path: a path with an unknown time, otherwise one without a limit, otherwise the one
// with the longest time. Null if there are no paths.
const path_silence* worst_of(const std::vector<path_silence>& paths) noexcept;
// "13 s (iSCSI: noop_out_interval 5 s + ...)", "an unlimited time (...)", "an unknown time (...)".
std::string to_text(const path_silence& path);

// "major:minor" of a block device; empty if `path` is not a block device.
std::string device_number(const std::string& path);

}  // namespace diskhb::cli
