// SPDX-License-Identifier: BSD-3-Clause
// The interfaces whose network manager removes their addresses with the carrier, and the drop-ins
// that stop it. Plain values.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "plugin/net/address_keeping.hpp"

namespace diskhb::plan {

inline constexpr const char* networkd_folder = "/etc/systemd/network";
inline constexpr const char* drop_in_name = "99-diskhb.conf";

struct fleeting_interface {
    std::string name;
    net::address_remover remover;
    std::string obstacle{};  // why a drop-in would do harm now, with the remedy; usually empty

    const char* manager() const;
    std::string drop_in() const;  // its path
};

struct manager_facts {
    std::vector<fleeting_interface> fleeting;
    std::vector<std::string> drop_ins;                   // those of diskhb in /etc
    std::string of_network_manager{};                    // the content of that one
    bool may_reload_networkd = true;                     // that would remove no route or rule
    std::map<std::string, net::loss_need> to_release{};  // interfaces that it keeps, and must not
};

}  // namespace diskhb::plan
