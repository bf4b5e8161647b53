// SPDX-License-Identifier: BSD-3-Clause
// Which path Corosync has to each other node, and why, as text. Pure functions; thread-safe.
#pragma once

#include <span>
#include <string>

#include "control/ring_status.hpp"

namespace diskhb::text {

// Empty for a diskhbd that does not report paths.
std::span<const control::node_path_status> node_paths(const control::ring_daemon_status& status);

// Whether the ring stands back because it could not show that it harms no client.
bool is_closed(const control::node_path_status& path);

// For example "the ring makes up for link 0 to n2: node 2 finds it faulty".
// Empty unless the ring stands back or a link is avoided.
std::string choice_text(const control::node_path_status& path);
// The first choice_text() that is not empty, and the number of the others, in one line.
std::string choices_text(std::span<const control::node_path_status> paths);

// What would happen in each fault; empty if diskhbd does not tell.
std::string forecast_table(const std::optional<control::ring_daemon_status>& status);

// The section of `diskhb status` and `diskhb top`.
std::string path_lines(const control::paths_status& paths);

}  // namespace diskhb::text
