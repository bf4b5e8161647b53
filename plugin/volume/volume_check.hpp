// SPDX-License-Identifier: BSD-3-Clause
// Whether a daemon could use its volumes: for the --check of each daemon, and for the status. These
// only read, block while a volume hangs, and throw setup_error with an exit code from diskhb(8).
#pragma once

#include <map>
#include <string>

#include "device/volume.hpp"
#include "format/slot_map.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/host/service_account.hpp"

namespace diskhb::daemon {

struct volume_demand {
    std::string cluster_name;
    volume_key key;
    volume_access access = volume_access::write;
    // udev examines a device each time that it was open for writing, so the status only looks.
    bool only_looks = false;
    format::block_kind table = format::block_kind::table;
    std::vector<std::uint32_t> nodes{};  // that need a slot in it
};

struct checked_volume : device::opened_volume {
    format::slot_map slots;
};

// Returns nullopt for a missing volume, which a daemon waits for.
std::optional<checked_volume> check_volume(const std::string& path, const volume_demand& demand);

}  // namespace diskhb::daemon

namespace diskhb::ringd {

struct checked_rings {
    std::string text;                       // a line for each volume
    std::map<unsigned, std::string> uuids;  // of the volumes that this node writes, by link
};
// Also checks that the volumes fit each other.
checked_rings check_volumes(const daemon_config& config, bool only_looks = false);

}  // namespace diskhb::ringd
