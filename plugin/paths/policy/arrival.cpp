// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/policy/arrival.hpp"

namespace diskhb::paths {

arrival_reason arrival_policy::step(const facts& is, time now, time passed) {
    const bool is_corosync_new = !is.has_corosync || now - had_corosync_at_ > passed;
    if (is.has_corosync) {
        had_corosync_at_ = now;
    }
    if (is.has_corosync || now - had_corosync_at_ >= first_answer) {
        reason_ = judge(is, is_corosync_new, passed);
    }
    return reason_;
}

// A cluster manager sends services to each node that joins, and may lose track of them if that
// node leaves seconds later. So a node without network begins with a shut ring.
arrival_reason arrival_policy::judge(const facts& is, bool is_corosync_new, time passed) {
    using enum arrival_reason;
    if (!is.may_close) {
        return never_closes;
    }
    if (is.reaches_others) {
        return has_network;
    }
    // With quorum, only diskhbd is new, or the others need this node.
    if (is.has_corosync && is.is_quorate) {
        return quorate;
    }
    if (is.is_drill) {
        return drill;
    }
    if (is_corosync_new || !is.hears_others) {
        waited_ = {};
        return is_corosync_new ? corosync_is_new : hears_nobody;
    }
    if (!is_arriving()) {
        return has_arrived;
    }
    waited_ += passed;
    if (waited_ < first_proof) {
        return awaits_views;
    }
    if (!is.needs_proof) {
        return no_guests;
    }
    return is.is_proven ? split_is_harmless : awaits_evidence;
}

}  // namespace diskhb::paths
