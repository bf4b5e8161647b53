// SPDX-License-Identifier: BSD-3-Clause
// The interfaces whose network manager removes their addresses with the carrier, and the drop-ins
// that stop it. Changes nothing. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/net/address_keeping.hpp"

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
    std::vector<std::string> drop_ins;                   // those of diskhb in /etc
    std::string of_network_manager{};                    // the content of that one
    bool may_reload_networkd = true;                     // that would remove no route or rule
    std::map<std::string, net::loss_need> to_release{};  // interfaces that it keeps, and must not
};

// The part of NetworkManager's drop-in for one interface.
std::string keeping_section(const std::string& interface);

// `cib` is empty without Pacemaker. A pure function.
net::cluster_guards guards_in(const corosync::corosync_conf& conf, const std::string& cib);

manager_facts survey_managers(const host_config& config, const corosync::corosync_conf& conf,
                              const std::string& cib);

std::vector<finding> manager_findings(const manager_facts& facts);

}  // namespace diskhb::cli
