// SPDX-License-Identifier: BSD-3-Clause
// What a host knows about its storage. Plain values and pure functions.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "format/quorum_block.hpp"
#include "format/slot_map.hpp"

namespace diskhb::volume {

// The identity that this node writes into its blocks, and what it knows beyond that.
struct local_identity : format::device_identity {
    // What other daemons write for the same device.
    std::vector<format::device_identity> aliases{};
    std::string text{};  // what the identity is made of, for messages

    // Whether a block with the identity `theirs` was written to another device.
    bool contradicts(const format::device_identity& theirs) const noexcept {
        const auto differs = [&](const auto& ours) { return theirs.is_other_than(ours); };
        return !std::ranges::contains(aliases, theirs) &&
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

// The worst path: a path with an unknown time, otherwise one without a limit, otherwise the one
// with the longest time. Null if there are no paths.
const path_silence* worst_of(const std::vector<path_silence>& paths) noexcept;
// "13 s (iSCSI: noop_out_interval 5 s + ...)", "an unlimited time (...)", "an unknown time (...)".
std::string to_text(const path_silence& path);

struct quorum_slot_report {
    format::slot_index slot = 0;
    boost::system::error_code error;  // if not set, `block` is valid
    format::quorum_block block;
    format::slot_map slots{};  // of the volume, to name nodes

    std::uint32_t node_id() const noexcept { return slots.node_of(slot); }
};

// "ok", or the name of the error.
std::string block_state_text(const boost::system::error_code& error);

}  // namespace diskhb::volume
