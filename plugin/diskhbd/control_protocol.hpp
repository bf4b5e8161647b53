// SPDX-License-Identifier: BSD-3-Clause
// The replies of diskhbd on its control socket, one JSON object per line (diskhbd(8), "CONTROL
// SOCKET"). Pure functions; thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "control/ring_status.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/ring/ring_snapshot.hpp"

namespace diskhb::ringd {

// These functions return the replies without the line feed.
std::string status_reply(const daemon_config& config, const control::node_list_status& nodes,
                         const std::vector<ring_snapshot>& rings,
                         const std::vector<control::route_status>& routes,
                         const std::optional<control::peers_status>& peers,
                         std::chrono::seconds uptime,
                         const std::optional<control::paths_status>& paths = {},
                         const std::optional<control::relay_status>& relay = {});
std::string ping_reply(std::chrono::nanoseconds round_trip);
std::string ping_error_reply(const boost::system::error_code& error, std::uint32_t node_id,
                             std::chrono::milliseconds timeout);

}  // namespace diskhb::ringd
