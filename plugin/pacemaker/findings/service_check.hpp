// SPDX-License-Identifier: BSD-3-Clause
// Whether services would follow the network (doc/admin/outages.md). Pure functions.
#pragma once

#include "control/ring_status.hpp"
#include "plugin/config/host_config.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/pacemaker/findings/cib.hpp"

namespace diskhb::health {

// `rule` is the value of the key `services`.
bool asks_for_standby(const std::string& rule);

// `has_pacemaker`: it runs here.
std::vector<finding> check_services(const control::services_status& services, bool has_pacemaker,
                                    const cli::cib_agents& agents = {});
// What the owner should know about the mode. These never lower the state.
std::vector<finding> service_notes(const control::services_status& services, bool has_pacemaker);
// A node that has gone back to a version without the rule does not report that it lacks it.
std::vector<finding> check_older_nodes(const control::services_status& services,
                                       const std::vector<control::ring_status>& rings);

// The keys of [paths] about services, as a diskhb.toml has them.
struct service_keys {
    std::string rule;
    std::optional<std::int64_t> stop_deadline_s{};
    std::optional<std::int64_t> cut_off_after_s{};
};
service_keys service_keys_in(const cli::host_config& config);
// The keys that are set, although the mode gives them no effect.
std::vector<finding> check_idle_keys(const service_keys& keys, bool is_proxmox);

}  // namespace diskhb::health
