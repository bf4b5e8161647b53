// SPDX-License-Identifier: BSD-3-Clause
// End of a run: all faults heal, and one ring must get the vote.
#include <algorithm>

#include "world.hpp"

namespace diskhb::quorum_sim {

namespace {

// Maximum time until hanging I/O has completed.
constexpr std::uint64_t release_ns = 100 * ms;

}  // namespace

// Writes all superblocks again, because misdirected writes may have damaged them.
void world::repair_superblocks() {
    for (unsigned volume = 0; volume < volume_count_; ++volume) {
        volumes_[volume]->settle();
        write_superblocks(*volumes_[volume], uuids_[volume], cluster_name);
    }
}

void world::heal() {
    is_healed_ = true;
    events_ = {};
    still_until_ns_ = 0;
    // The network either heals or stays split. Either way, one partition must get the vote.
    // A tie-breaker needs half of the nodes for that, and an override all that run.
    if (random_.chance(0.5) || common_.how == quorumd::mode::tie_breaker || intruder_) {
        component_.assign(nodes_, 0);
    } else {
        split_network();
    }
    trace(0, "all heals", 0);
    repair_superblocks();
    for (unsigned node = 0; node < nodes_; ++node) {
        is_absent_[node] = false;
        slow_down(node, 0);
        token_lost_ns_[node] = 0;
        machines_[node]->set_token(true, clock_.now_ns());
        for (unsigned volume = 0; volume < volume_count_; ++volume) {
            // The path may have led to another device for a while, so I/O may hang on both devices.
            // Releases the I/O on both.
            ports_[node][volume]->release_hanging(release_ns);
            ports_[node][volume]->lead_to(volumes_[volume_count_ + volume]);
            ports_[node][volume]->release_hanging(release_ns);
            ports_[node][volume]->lead_to(volumes_[volume]);
            ports_[node][volume]->set_all_rates(0);
            ports_[node][volume]->set_hanging(false);
            ports_[node][volume]->release_hanging(release_ns);
        }
        machine& each = *machines_[node];
        // No block of a node that stays down replaces what the intruder has left in its slot.
        if (intruder_ && node != 0 && !each.is_up() && random_.chance(0.7)) {
            is_absent_[node] = true;
            continue;
        }
        if (!each.is_up()) {
            boot(node);
        }
        if (each.is_frozen()) {
            each.thaw(clock_.now_ns());
        }
        if (each.is_paused()) {
            each.resume(clock_.now_ns());
        }
        if (was_formatted_) {
            // A daemon that refuses a formatted volume asks the administrator for this restart.
            each.kill_daemon(clock_.now_ns());
        }
        each.hang_corosync(false, clock_.now_ns());
        each.hang_main(false);
        each.hang_votes(false);
    }
    if (common_.compares_volumes) {
        heal_volumes();
    }
    start_daemons();
    note_membership();
}

// The administrator corrects differing volumes and ends the change.
void world::heal_volumes() {
    event next;
    next.kind = event_kind::administer;
    schedule(0, next);
    if (differing_) {
        event now;
        now.node = *differing_;
        correct_volumes(now);
    }
    lost_volumes_.assign(nodes_, 0);
    change_.finishes = true;
    for (unsigned node = 0; node < nodes_; ++node) {
        machines_[node]->write_file({in_force_, change_.to_come});
    }
}

// Starts all missing daemons, as systemd does, including those that failed.
void world::start_daemons() {
    for (unsigned node = 0; node < nodes_; ++node) {
        if (!machines_[node]->has_daemon() && !is_absent_[node]) {
            start_daemon(node);
        }
    }
}

// Whether one ring has the vote, on all of its nodes.
bool world::has_healed() const {
    const quorumd::membership_id* holder = nullptr;
    for (const auto& each : machines_) {
        if (each->has_vote() && each->may_vote(clock_.now_ns())) {
            holder = &each->ring();
        }
    }
    return holder != nullptr && (!common_.compares_volumes || has_one_set()) &&
           std::all_of(machines_.begin(), machines_.end(), [&](const auto& each) {
               return each->has_vote() == (each->ring() == *holder);
           });
}

std::uint64_t world::heal_bound_ns() const {
    const quorumd::timings times = quorumd::complete(slowest_);
    // A lone survivor that stays down has stated a longer linger.
    return (intruder_ ? in_ns(times.hold) : 0) + detection_ns() + in_ns(times.drop) +
           in_ns(times.take) * 103 / 100 + in_ns(quorumd::recovery_max(times));
}

}  // namespace diskhb::quorum_sim
