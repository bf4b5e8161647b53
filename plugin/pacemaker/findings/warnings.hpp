// SPDX-License-Identifier: BSD-3-Clause
// What the owner of a healthy cluster should know before the first fault. The plan of the set-up
// prints these findings, and `diskhb check` finds them again when the cluster has changed. None of
// them lowers the level. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "plugin/config/path_rules.hpp"
#include "plugin/control/finding.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::pacemaker {

// For two nodes under Pacemaker that could each fence the other when the ring closes. `cib` is
// empty if it is unknown.
std::optional<finding> fence_race_warning(const corosync::corosync_conf& conf,
                                          const config::path_rules& rules, const std::string& cib);

// For two nodes of which neither has quorum alone.
std::optional<finding> pair_warning(const corosync::corosync_conf& conf);

// For each ocf:pacemaker:ping that a rule reads, and whose `dampen` can end before all nodes have
// noticed the same fault.
std::vector<finding> ping_warnings(const std::string& cib);

// For a node on which avoid_faulty_network is off.
finding faulty_network_warning();
// For a Pacemaker without the agents of diskhb. `cause` may be empty.
finding no_agents_warning(const std::string& cause);
// For a Pacemaker with those agents, while diskhb-attributes does not run.
finding stopped_unit_warning();
// For location rules of version 0.3.0 beside the key `services`. `effect`: what Pacemaker would do
// without them; empty if that is nothing, or unknown.
finding former_rules_warning(const std::string& effect);

}  // namespace diskhb::pacemaker
