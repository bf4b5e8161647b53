// SPDX-License-Identifier: BSD-3-Clause
// The state of the daemons as Prometheus metrics (text format 0.0.4). Names and units follow the
// conventions of Prometheus; doc/admin/metrics.md lists each family. Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "control/ring_status.hpp"
#include "plugin/control/quorum_status.hpp"
#include "plugin/host/last_drill.hpp"

namespace diskhb::cli {

// A status is unset if its daemon is not responding, or was not queried.
std::string metrics_text(const std::optional<control::ring_daemon_status>& ring,
                         const std::optional<control::quorum_daemon_status>& quorum,
                         last_drill drill_passed);

// The metric diskhb_maintenance. `node_name` is unset unless this node is in maintenance.
std::string maintenance_metric(const std::optional<std::string>& node_name);

// Returns the HTTP response to `request`, of which only the request line is evaluated. Calls
// make_text only for GET /metrics.
template <class MakeText>
std::string metrics_answer(const std::string& request, MakeText make_text);
std::string http_answer(const char* status, const std::string& type, const std::string& body);

template <class MakeText>
std::string metrics_answer(const std::string& request, MakeText make_text) {
    const auto line = request.substr(0, request.find('\r'));
    if (!line.starts_with("GET ")) {
        return http_answer("405 Method Not Allowed", "text/plain", "only GET is supported\n");
    }
    const auto path = line.substr(4, line.find_first_of(" ?", 4) - 4);
    if (path != "/metrics") {
        return http_answer("404 Not Found", "text/plain", "see /metrics\n");
    }
    return http_answer("200 OK", "text/plain; version=0.0.4; charset=utf-8", make_text());
}

}  // namespace diskhb::cli
