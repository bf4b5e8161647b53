// SPDX-License-Identifier: BSD-3-Clause
// Opens the volume that a node copies its slot from. May block; thread-safe.
#pragma once

#include <memory>
#include <string>

#include "device/volume.hpp"

namespace diskhb::copy {

struct opened_source {
    std::unique_ptr<device::block_device> device;  // null if the source cannot be used
    format::superblock superblock;
    format::slot_index slot = 0;  // the node's slot
    std::string error;            // why the source cannot be used, in one line
    int io_errno = 0;
    bool is_refused = false;  // an administrator must act
};

opened_source open_source(const std::string& path, const std::string& cluster_name,
                          device::backend how, std::uint32_t node_id, const volume_key& key = {});

}  // namespace diskhb::copy
