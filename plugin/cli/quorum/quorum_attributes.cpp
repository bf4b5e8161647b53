// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/quorum/quorum_attributes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "plugin/daemon/maintenance.hpp"

namespace diskhb::cli {

namespace {

struct attributes {
    std::string state;
    std::string vote = "no";
    bool is_ready = false;
    unsigned holder = 0;  // node id; 0: none
    unsigned volumes = 0;
    unsigned nodes = 0;
    std::string reason;
};

std::string to_lines(const attributes& values) {
    return fmt::format(
        "state={}\nvote={}\nready={}\nholder={}\nvolumes={}\nnodes={}\ndegraded={}\nreason={}\n",
        values.state, values.vote, values.is_ready ? 1 : 0, values.holder, values.volumes,
        values.nodes, values.reason.empty() ? 0 : 1, values.reason);
}

// Counts the usable volumes. Returns why the other volumes are not usable: lost, or no response for
// more than drop_ms.
std::string count_volumes(const control::quorum_daemon_status& status, attributes& values) {
    std::string lost;
    for (const auto& volume : status.volumes) {
        const bool is_ok = volume.state == "ok";
        if (is_ok && std::cmp_less_equal(volume.io_pending_ms, status.timings.drop_ms)) {
            ++values.volumes;
            continue;
        }
        lost += (lost.empty() ? "" : "; ") +
                fmt::format("volume {} is {}{}{}", volume.path, is_ok ? "silent" : volume.state,
                            volume.error.empty() ? "" : ": ", volume.error);
    }
    return lost;
}

}  // namespace

std::string quorum_attributes(const control::quorum_daemon_status& status) {
    attributes values;
    values.state = status.state;
    values.vote = status.vote.state;
    values.is_ready = status.ready;
    values.holder = status.grant ? status.grant->holder : 0;
    values.nodes = static_cast<unsigned>(
        std::ranges::count(status.nodes, "running", &control::quorum_node::state));
    const auto lost = count_volumes(status, values);
    if (values.state != "running") {
        values.reason = "diskhb-quorumd is " + values.state;
    } else if (!status.corosync.registered) {
        values.reason = "diskhb-quorumd is not registered with Corosync";
    } else if (status.volume_set && status.volume_set->state == "refused") {
        values.reason = status.volume_set->reason;
    } else if (!lost.empty()) {
        values.reason = lost;
    } else if (!values.is_ready) {
        values.reason = "this node's blocks are not reaching the volumes in time";
    }
    return to_lines(values);
}

std::string quorum_attributes_without_daemon(const std::string& problem) {
    attributes values;
    values.state = daemon::is_maintenance_reply(problem) ? "maintenance" : "unreachable";
    values.reason = problem;
    return to_lines(values);
}

}  // namespace diskhb::cli
