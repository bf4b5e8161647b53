// SPDX-License-Identifier: BSD-3-Clause
// Replies common to all control sockets. Each is a single line containing a JSON object with a
// member "ok". Pure functions; thread-safe.
#pragma once

#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <string>

#include "control/copy_status.hpp"
#include "plugin/daemon/limitations.hpp"

namespace diskhb::daemon {

inline constexpr std::size_t request_bytes_max = 4096;

std::string error_reply(const std::string& error, int exit_code);
std::string version_reply();
// The reply to any request while the daemon is waiting to start: an error with the reason for
// waiting, which is also in the member "waiting_for".
std::string waiting_reply(const std::string& program, const std::string& waits_for);

// The reply to a request for an immediate copy. `copied`: whether the copies are complete, not just
// started.
std::string copied_reply(bool copied, std::chrono::nanoseconds took);

// Conversions for JSON members whose names end in _us or _ms.
inline double to_us(std::chrono::nanoseconds value) {
    return static_cast<double>(value.count()) / 1e3;
}
inline double to_ms(std::chrono::nanoseconds value) {
    return static_cast<double>(value.count()) / 1e6;
}

// Fills in the members that every daemon's status has.
template <class Config>
void identify(control::daemon_status& status, const Config& config,
              std::chrono::nanoseconds uptime) {
    status.version = DISKHB_VERSION;
    status.pid = getpid();
    status.uptime_s = std::chrono::duration_cast<std::chrono::seconds>(uptime).count();
    status.cluster_name = config.cluster_name;
    status.node = config.node_id;
    status.name = config.node_name;
    status.corosync_conf = config.corosync_conf_path;
    status.schema_version = control::schema_version;
    status.settings.emplace(config.settings.begin(), config.settings.end());
    status.limitations = limitations();
}

}  // namespace diskhb::daemon
