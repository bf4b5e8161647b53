// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/copy_report.hpp"

#include <algorithm>

#include "control/copy_status.hpp"

namespace diskhb::ringd {

namespace {

// Converts what diskhb-copyd reports about a ring.
control::replication_status report_of(const control::copied_ring& ring) {
    control::replication_status report;
    report.state = ring.state;
    report.error = ring.error;
    report.behind_ms = ring.behind_ms;
    report.io_errno = ring.io_errno;
    report.lag_us_p50 = ring.lag_us_p50;
    report.lag_us_p99 = ring.lag_us_p99;
    report.lag_us_most = ring.lag_us_most;
    report.blocks_announced = ring.counters.blocks_announced;
    report.ring_bytes_written = ring.counters.ring_bytes_written;
    return report;
}

}  // namespace

control::replication_status command_report(const copy_runner_status& runs, std::uint64_t now_ns) {
    control::replication_status report;
    report.state = !runs.error.empty() ? "failing" : runs.is_running ? "running" : "idle";
    report.error = runs.error;
    const std::uint64_t since_ns = runs.uncovered_since_ns;
    report.behind_ms =
        since_ns == 0 || since_ns > now_ns ? 0 : static_cast<double>(now_ns - since_ns) / 1e6;
    report.runs = runs.runs;
    report.failures = runs.failures;
    report.timeouts = runs.timeouts;
    report.flushes = runs.flushes;
    report.last_run_ms = static_cast<double>(runs.took_ns) / 1e6;
    return report;
}

control::replication_status without_copyd(const std::string& error) {
    control::copied_ring none;
    none.state = "no_daemon";
    none.error = error;
    return report_of(none);
}

control::replication_status builtin_report(const std::string& reply, const std::string& error,
                                           const std::string& interface) {
    if (!error.empty()) {
        return without_copyd("diskhb-copyd is not responding: " + error);
    }
    const auto object = control::parse_json(reply);
    control::copy_daemon_status status;
    if (!control::read_json(object, status)) {
        return without_copyd("diskhb-copyd returned no status");
    }
    if (!status.ok) {
        return without_copyd(builtin_copy_error(reply).value_or(""));
    }
    const auto found = std::ranges::find(status.rings, interface, &control::copied_ring::interface);
    if (found == status.rings.end()) {
        return without_copyd(
            "diskhb-copyd does not copy this ring: restart it to load the current diskhb.toml");
    }
    return report_of(*found);
}

std::optional<std::string> builtin_copy_error(const std::string& reply) {
    control::reply_head head;
    control::read_json(control::parse_json(reply), head);
    if (head.ok) {
        return std::nullopt;
    }
    const std::string error = head.error.value_or("");
    return error.empty() ? "diskhb-copyd gave no reason" : error;
}

}  // namespace diskhb::ringd
