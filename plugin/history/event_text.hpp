// SPDX-License-Identifier: BSD-3-Clause
// Describes the interconnect as a line of text, as a struct for --json and as the environment of a
// program. Pure functions; thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "plugin/control/cluster_output.hpp"
#include "plugin/history/interconnect.hpp"

namespace diskhb::watch {

// Node names from the nodelist, by node id.
using node_names = std::map<std::uint32_t, std::string>;

using wall_time = std::chrono::system_clock::time_point;

// The name with unprintable characters replaced, or "node 3" if node 3 has no name.
std::string name_of_node(std::uint32_t node_id, const node_names& names);
// For example "n2, n3".
std::string names_of_nodes(const std::vector<std::uint32_t>& node_ids, const node_names& names);
// For example "2026-03-01T12:00:00.123Z".
std::string time_text(wall_time at);

// For example "network-lost: n2, n3 are not reachable over the network; quorate, on the ring".
std::string event_text(const interconnect_event& event, const interconnect_state& state,
                       const node_names& names);

// For example "quorate, on the ring; not reachable over the network: n2, n3".
std::string state_text(const interconnect_state& state, const node_names& names);

// Priority for syslog(3): an error if the cluster loses its network, its quorum or all paths, a
// warning if it loses redundancy or Corosync.
int priority_of(interconnect_event_kind kind) noexcept;

// `state`: the state after the event.
control::watch_output output_of(const interconnect_event& event, const interconnect_state& state,
                                const node_names& names, wall_time at);
control::interconnect_output output_of(const interconnect_state& state, const node_names& names);

// The environment for the program of `diskhb watch --exec`, as NAME=VALUE (diskhb(8)).
std::vector<std::string> event_environment(const interconnect_event& event,
                                           const interconnect_state& state, const node_names& names,
                                           wall_time at);

}  // namespace diskhb::watch
