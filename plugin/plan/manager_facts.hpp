// SPDX-License-Identifier: BSD-3-Clause
// The interfaces that lose their addresses with the carrier, and the set-up's drop-ins against
// that. Plain values.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace diskhb::plan {

// A reload of systemd-networkd deletes the virtual IPs of each interface whose files have changed.
// So the drop-ins wait in this folder, and the hook copies them to /run when networkd starts.
inline constexpr const char* networkd_folder = "/etc/diskhb/networkd";
inline constexpr const char* networkd_hook =
    "/etc/systemd/system/systemd-networkd.service.d/diskhb.conf";

inline std::string networkd_drop_in(const std::string& network_file) {
    return std::string(networkd_folder) + "/" + network_file + ".d/99-diskhb.conf";
}

// Why an interface loses its addresses, or will do so no longer.
enum class address_loss {
    lease,
    // By systemd-networkd.
    until_setup,
    until_boot,
    // By NetworkManager.
    until_unit,  // diskhb-attributes will keep them
    told_so,
    without_pacemaker,
    moves_address,
    ends_service,
    // By either.
    frees_routes,
};

struct fleeting_interface {
    std::string name;
    address_loss loss = address_loss::lease;
};

struct manager_facts {
    std::vector<fleeting_interface> fleeting{};
    // Names of .network files.
    std::set<std::string> stored{};   // they have a drop-in in networkd_folder
    std::set<std::string> missing{};  // they should get one
    std::set<std::string> harmful{};  // among the stored: another interface could take the routes
    bool has_hook = false;
    std::string watchers{};  // a sentence, if resources fail without a carrier
};

}  // namespace diskhb::plan
