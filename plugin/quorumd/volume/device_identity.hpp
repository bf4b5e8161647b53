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

namespace diskhb::quorumd {

// The identity that this node writes into its blocks, and what it knows beyond that.
struct local_identity : format::device_identity {
    // What other daemons write for the same device.
    std::vector<format::device_identity> aliases{};
    std::string text{};  // what the identity is made of, for messages

    // Whether a block with the identity `theirs` was written to another device.
    bool contradicts(const format::device_identity& theirs) const noexcept {
        const auto differs = [&](const auto& ours) { return theirs.is_other_than(ours); };
        return std::ranges::find(aliases, theirs) == aliases.end() &&
               (differs(*this) || std::ranges::any_of(aliases, differs));
    }
};

struct device_report {
    // Domain 0 if the host cannot identify the device, for example a file on a file system where
    // each client assigns its own inode numbers (FUSE, NFS, CIFS, 9p).
    local_identity identity;
    // Why the device cannot be a quorum volume ("is a DRBD device ..."); empty if it can.
    std::string refusal;
};

// Only tests pass `sys_root` and `proc_root`. Returns domain 0 and no refusal if the path does not
// exist.
device_report identify_device(const std::string& path, const std::string& sys_root = "/sys",
                              const std::string& proc_root = "/proc");

}  // namespace diskhb::quorumd
