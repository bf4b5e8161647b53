// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/manager_watch.hpp"

#include <filesystem>
#include <thread>

#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/host/network_record.hpp"

namespace diskhb::ringd {
namespace {

// diskhbd may not read the file, but it is empty without guests. Unset while pmxcfs is away.
std::optional<bool> has_ha_guests() {
    std::error_code error;
    const auto bytes = std::filesystem::file_size("/etc/pve/ha/resources.cfg", error);
    if (!error) {
        return bytes != 0;
    }
    if (std::filesystem::exists(corosync::proxmox_master_path, error)) {
        return false;
    }
    return std::nullopt;
}

}  // namespace

void manager_watch::start(const std::string& socket) {
    std::thread([socket, shared = std::weak_ptr(state_)] {
        using rules::manager_state;
        while (const auto state = shared.lock()) {
            if (has_ha_guests().value_or(*state == manager_state::proxmox)) {
                *state = manager_state::proxmox;
            } else {
                *state = daemon::read_pacemaker_state(socket);
            }
            std::this_thread::sleep_for(daemon::roles_renewal);
        }
    }).detach();
}

}  // namespace diskhb::ringd
