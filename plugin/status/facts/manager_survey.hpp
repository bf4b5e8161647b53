// SPDX-License-Identifier: BSD-3-Clause
// The interfaces whose network manager removes their addresses with the carrier, and the drop-ins
// that stop it. Changes nothing. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/net/address_manager.hpp"

namespace diskhb::cli {

struct fleeting_interface {
    std::string name;
    net::address_remover remover;
    std::string obstacle{};  // why a drop-in would do harm now, with the remedy; usually empty

    const char* manager() const;
    std::string drop_in() const;  // its path
};

struct manager_facts {
    std::vector<fleeting_interface> fleeting;
    std::vector<std::string> drop_ins;  // those of diskhb in /etc
    std::string of_network_manager{};   // the content of that one
    bool may_reload_networkd = true;    // that would remove no route or rule
};

manager_facts survey_managers(const host_config& config);

std::vector<finding> manager_findings(const manager_facts& facts);

}  // namespace diskhb::cli
