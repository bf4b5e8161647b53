// SPDX-License-Identifier: BSD-3-Clause
// Takes the administrator's word that all nodes outside the membership are powered off.
#include <spdlog/logger.h>

#include "plugin/daemon/control_reply.hpp"
#include "plugin/quorum/quorum_daemon.hpp"

namespace diskhb::quorumd {

// Returns an empty text if nothing contradicts the word.
std::string quorum_daemon::why_no_override(const std::vector<std::uint32_t>& powered_off) const {
    if (auto why = why_not_the_absent(config_, corosync_.members, powered_off); !why.empty()) {
        return why;
    }
    const slot_set writers =
        lease_.rules().word().writers_outside(slots_of(corosync_.members, lease_.slots()));
    return writers.empty() ? ""
                           : "the quorum volume still gets new blocks from " +
                                 node_names(config_, nodes_of(writers, lease_.slots())) +
                                 "; repair the network, or switch the power off there";
}

// The client repeats its request until the status shows the override.
std::string quorum_daemon::handle_override(const quorum_request& request) {
    if (is_stopping_) {
        return daemon::error_reply("diskhb-quorumd is stopping; start it again", exit_failed);
    }
    // Earlier, neither a writer nor a lost volume would show.
    const bool has_watched = clock_->now_ns() >= started_ns_ + 3 * to_ns(config_.times.drop);
    if (has_watched) {
        register_device();
    }
    if (has_watched && corosync_.ring.known()) {
        if (const std::string why = why_no_override(request.powered_off); !why.empty()) {
            return daemon::error_reply(why, exit_unsafe);
        }
        log_.warn("override: the administrator states that these nodes are off: {}",
                  node_names(config_, request.powered_off));
        step(override_was_given{});
    }
    return quorum_status_reply(config_, lease_, snapshot());
}

}  // namespace diskhb::quorumd
