// SPDX-License-Identifier: BSD-3-Clause
// The addresses that the running Corosync has for the host names in its nodelist. It resolves them
// only when it loads a link, so the name service may say something else. Pure; thread-safe.
#pragma once

#include "plugin/config/cluster_config.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/corosync/link_states.hpp"

namespace diskhb::diskhbd {

using address_book = std::map<std::string, net::ip_address>;  // by host name

bool has_host_names(const std::vector<corosync::conf_node>& nodes);

// Whether the same nodes have the same links, whatever their addresses are.
bool has_same_links(const std::vector<corosync::conf_node>& before,
                    const std::vector<corosync::conf_node>& now);

// Empty if Corosync does not run, or has no other node.
address_book running_addresses(const std::vector<corosync::conf_node>& nodes,
                               const corosync::link_report& running);

// Whether the configuration was made with these addresses.
bool uses(const ringd::daemon_config& config, const address_book& addresses);

// Asks the name service only for names that the book lacks.
daemon::host_questions with_addresses(daemon::host_questions host, address_book addresses);

}  // namespace diskhb::diskhbd
