// SPDX-License-Identifier: BSD-3-Clause
// The interfaces whose network manager removes their addresses with the carrier, and the drop-ins
// that stop it. Changes nothing. Not thread-safe.
#pragma once

#include <string>
#include <vector>

#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/net/address_manager.hpp"
#include "plugin/net/ports.hpp"
#include "plugin/plan/manager_facts.hpp"

namespace diskhb::cli {

// The part of NetworkManager's drop-in for one interface.
std::string keeping_section(const std::string& interface);

// Whether the loss of this interface's carrier takes all of Corosync's addresses with it.
bool fails_with_corosync(const net::host_ports& host, int index,
                         const std::vector<net::ip_address>& of_corosync);

manager_facts survey_managers(const host_config& config, const corosync::corosync_conf& conf);

std::vector<finding> manager_findings(const manager_facts& facts);

}  // namespace diskhb::cli
