// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/policy/outage_cleanup.hpp"

#include <algorithm>

namespace diskhb::pacemaker {
namespace {

// Each cleanup interrupts what Pacemaker is doing, and can itself move a resource back. So those
// for which no client waits go one by one, while it is idle. Returns whether any is put off.
bool put_off(std::vector<open_operation>& failed, bool is_idle) {
    const auto is_urgent = [](const open_operation& each) {
        return each.is_stop || (!each.runs_elsewhere && (!each.is_soft || each.has_fail_count));
    };
    auto later = std::stable_partition(failed.begin(), failed.end(), is_urgent);
    if (is_idle && later == failed.begin() && !failed.empty()) {
        ++later;
    }
    const bool has_any = later != failed.end();
    failed.erase(later, failed.end());
    return has_any;
}

}  // namespace

void outage_cleanup::note(unsigned nodes_on_ring, time now) {
    if (!outage_ && nodes_on_ring != 0) {
        outage_ = outage{now - noticed_within};
    }
    if (outage_ && outage_->nodes != nodes_on_ring) {
        outage_->eased_at = nodes_on_ring < outage_->nodes ? std::optional(now) : std::nullopt;
        outage_->nodes = nodes_on_ring;
        round_at_ = now;
    }
}

std::vector<cleanup_order> outage_cleanup::sweep(std::vector<open_operation> found, bool can_fence,
                                                 bool is_idle, time now) {
    if (!outage_ || !outage_->eased_at) {
        return {};
    }
    const time eased_at = *outage_->eased_at;
    // With STONITH, a failed stop is a matter for the fencer, or the owner wants it to block.
    std::erase_if(found, [&](const open_operation& each) {
        return each.began > eased_at + settling || (each.is_stop && can_fence);
    });
    const bool is_last =
        now > eased_at + settling && std::ranges::none_of(found, &open_operation::is_pending);
    std::erase_if(found, [&](const open_operation& each) {
        return each.is_pending || each.ended < outage_->began;
    });
    const bool is_done =
        is_last && (now > eased_at + settling + patience || !put_off(found, is_idle));
    std::vector<cleanup_order> orders;
    for (const open_operation& each : found) {
        // A resource that runs elsewhere may move back, so it gets only one attempt, at the end.
        // The node that had a resource goes first, so that it stays there.
        const bool must_wait =
            each.runs_elsewhere || (each.has_failed_elsewhere_first && now < eased_at + round);
        if (each.is_stop) {
            orders.push_back({each.resource, cleanup_kind::stop});
        } else if (is_last || (!must_wait && !each.is_soft)) {
            orders.push_back({each.resource, cleanup_kind::start});
        } else if (!must_wait && each.has_fail_count) {
            orders.push_back({each.resource, cleanup_kind::fail_count});
        }
    }
    round_at_ = now + round;
    if (is_done && outage_->nodes == 0) {
        outage_.reset();
    } else if (is_done) {
        outage_->eased_at.reset();
    }
    return orders;
}

}  // namespace diskhb::pacemaker
