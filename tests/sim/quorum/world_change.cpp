// SPDX-License-Identifier: BSD-3-Clause
// Changes the volumes node by node, as doc/admin/quorum-disk.md instructs the administrator.
#include <algorithm>
#include <bit>
#include <utility>

#include "world.hpp"

namespace diskhb::quorum_sim {

using quorumd::volume_mask;
using step = world::volume_change::step;

// Whether commands can be run on this node. correct_volumes() handles the node whose volumes
// differ.
bool world::can_administer(unsigned node) const {
    return machines_[node]->is_running() && differing_ != node;
}

// All volumes that a file names or a daemon uses.
volume_mask world::volumes_in_use() const {
    volume_mask used = in_force_;
    for (const auto& each : machines_) {
        used |= each->file().in_force | each->file().to_come;
        used |= each->volumes().in_force | each->volumes().to_come;
    }
    return used;
}

void world::plan_change() {
    const bool is_busy = change_.now != step::none || is_healed_ || !has_one_set();
    const volume_mask unused = quorumd::first_volumes(volume_count_) & ~volumes_in_use();
    const volume_mask to_come = draw_volumes(in_force_ | unused);
    if (is_busy || to_come == in_force_) {
        return;
    }
    count(world_fault::volumes_changed);
    trace(0, "a change of the volumes begins for", to_come);
    // Usually formats the new volumes first: the daemons refuse a new volume that holds blocks of
    // another set.
    if (volume_random_.chance(0.7)) {
        format_new_volumes(to_come & ~in_force_);
    }
    change_ = {step::beginning, to_come, 0, false, false};
}

void world::format_new_volumes(volume_mask volumes) {
    for (unsigned volume = 0; volume < volume_count_; ++volume) {
        if (quorumd::has_volume(volumes, volume)) {
            volumes_[volume]->settle();
            const auto bytes = volumes_[volume]->bytes();
            std::fill(bytes.begin(), bytes.end(), std::byte{0});
            uuids_[volume] = ++last_uuid_;
            write_superblocks(*volumes_[volume], uuids_[volume], cluster_name);
        }
    }
}

// start_daemons() starts them again.
void world::end_all_daemons() {
    for (const auto& each : machines_) {
        each->kill_daemon(clock_.now_ns());
        each->forget_changed_to();
    }
}

void world::administer() {
    event next;
    next.kind = event_kind::administer;
    schedule(is_healed_ ? 50 * ms : volume_random_.between(20, 800) * ms, next);
    for (unsigned each = 0; each < nodes_; ++each) {
        if (machines_[each]->had_to_end() && volume_random_.chance(0.2)) {
            start_if_up(each);
        }
    }
    const auto node = static_cast<unsigned>(volume_random_.below(nodes_));
    if (storage_parted_until_ns_ != 0 && clock_.now_ns() >= storage_parted_until_ns_ &&
        !is_healed_) {
        storage_parted_until_ns_ = 0;
        split_network();
    } else if (storage_parted_until_ns_ == 0 && change_.now != step::none && !is_healed_ &&
               machines_[node]->file().to_come != 0 && volume_random_.chance(0.15)) {
        part_from(node);
    }
    if (is_healed_) {
        follow_blocks();
    }
    switch (change_.now) {
        case step::none:
            take_abandoned_volumes();
            for (unsigned each = 0; each < nodes_; ++each) {
                if (is_healed_ || volume_random_.chance(0.3)) {
                    update_file(each);
                }
            }
            break;
        case step::beginning:
            begin_change();
            break;
        case step::ending:
            end_change();
            break;
    }
}

// Begins the change on one node per call.
void world::begin_change() {
    if (change_.next_node < nodes_) {
        const unsigned node = change_.next_node++;
        if (can_administer(node)) {
            machines_[node]->write_file({in_force_, change_.to_come});
            machines_[node]->begin_change(change_.to_come, clock_.now_ns());
        }
        return;
    }
    change_.now = step::ending;
    change_.finishes = is_healed_ || volume_random_.chance(0.75);
    change_.takes_back = !change_.finishes || (!is_healed_ && volume_random_.chance(0.1));
}

// Completes or reverts the change on one node. Sometimes does both: this administrator error must
// be harmless.
void world::end_change() {
    if (has_changed() || has_gone_back()) {
        in_force_ = has_changed() ? change_.to_come : in_force_;
        trace(0, "the volumes are", in_force_);
        change_ = {};
        abandoned_ = 0;
        return;
    }
    if (is_refused()) {
        // Abandons the change. update_file() then removes the refused volumes from the
        // configuration files, because they would prevent a daemon from starting.
        if (std::none_of(machines_.begin(), machines_.end(),
                         [](const auto& each) { return each->is_changing(); })) {
            abandoned_ = change_.to_come;
            change_ = {};
            return;
        }
        change_.finishes = false;
        change_.takes_back = true;
    }
    const auto any = static_cast<unsigned>(volume_random_.below(nodes_));
    for (unsigned node = 0; node < nodes_; ++node) {
        machine& each = *machines_[node];
        if (!can_administer(node) || !each.has_daemon()) {
            continue;
        }
        const volume_mask to_come = each.volumes().to_come;
        if (to_come != 0 && to_come != change_.to_come) {
            // The change was rolled back, but this node's file still names its new volumes.
            each.take_back_change(clock_.now_ns());
            continue;
        }
        if (change_.finishes) {
            // Some nodes were down when the change began, and begin it now.
            each.write_file({in_force_, change_.to_come});
            each.begin_change(change_.to_come, clock_.now_ns());
        }
        if (node == any && (change_.finishes || !change_.takes_back)) {
            each.finish_change(clock_.now_ns());
        } else if (change_.takes_back && !(is_healed_ && change_.finishes)) {
            each.take_back_change(clock_.now_ns());
        }
    }
}

// The volumes in force according to a daemon that had to end; 0 if not all of them still exist.
volume_mask world::stated_by(const machine& ended) const {
    const format::volume_set& named = ended.changed_to();
    const auto end = named.uuids.begin() + named.count;
    volume_mask found = 0;
    for (unsigned volume = 0; volume < volume_count_; ++volume) {
        if (std::find(named.uuids.begin(), end, format::uuid{uuids_[volume]}) != end) {
            found |= volume_mask{1} << volume;
        }
    }
    return std::popcount(found) == static_cast<int>(named.count) ? found : 0;
}

// After many changes and long pauses, there may be no configuration file left that names the right
// volumes. In that case, uses the volumes of a voting daemon or, if no daemon is voting, those that
// a daemon reported when it was forced to exit. If these volumes no longer exist, formats the
// volumes in `in_force_` and restarts the cluster.
void world::follow_blocks() {
    volume_mask stated = 0;
    bool have_all_ended = true;
    const bool has_any_ended = std::any_of(machines_.begin(), machines_.end(),
                                           [](const auto& each) { return each->had_to_end(); });
    if (change_.now != step::none && !has_any_ended) {
        return;
    }
    for (const auto& each : machines_) {
        if (each->takes_part() && each->has_vote() && each->volumes().to_come == 0) {
            stated = each->volumes().in_force;
            have_all_ended = false;
            break;
        }
        if (each->takes_part()) {
            return;
        }
        // Includes a daemon that was just restarted and will end for the same reason.
        have_all_ended = have_all_ended && each->changed_to().count != 0;
        stated = stated != 0 ? stated : stated_by(*each);
    }
    if ((stated != 0 && stated == left_) ||
        (had_both_sets_ && have_all_ended && stated == in_force_)) {
        end_contradiction(stated);
    } else if (stated != 0 && stated != in_force_) {
        left_ = std::exchange(in_force_, stated);
        change_ = {};
        trace(0, "the volumes are", in_force_);
    } else if (stated == 0 && have_all_ended) {
        end_all_daemons();
        format_new_volumes(in_force_);
    }
}

// After an incomplete change, the blocks on either of two sets of volumes may record that the other
// set has replaced it. Follows doc/design/quorum.md, "Changing the volumes": first gives the nodes
// both sets. If this does not help, formats the volumes of `in_force_`.
void world::end_contradiction(volume_mask other) {
    left_ = 0;
    end_all_daemons();
    if (std::exchange(had_both_sets_, true)) {
        trace(0, "the volumes are formatted", in_force_);
        format_new_volumes(in_force_);
        change_ = {};
        return;
    }
    trace(0, "the nodes get both sets of volumes", other);
    change_ = {step::ending, other, nodes_, true, false};
    for (const auto& each : machines_) {
        each->write_file({in_force_, other});
    }
}

// If a daemon is started too early with only the new volumes, the other daemons refuse these
// volumes, although the change may be complete. It is complete if the daemons with the old volumes
// have ended too and name the new volumes as the reason, or if a node votes with the new volumes.
// In both cases, puts the new volumes in force.
void world::take_abandoned_volumes() {
    const bool have_all_ended =
        std::all_of(machines_.begin(), machines_.end(),
                    [](const auto& each) {
                        return !each->is_running() || (!each->takes_part() && each->had_to_end());
                    }) &&
        std::any_of(machines_.begin(), machines_.end(),
                    [this](const auto& each) { return stated_by(*each) == abandoned_; });
    const bool has_any_changed =
        std::any_of(machines_.begin(), machines_.end(), [this](const auto& each) {
            return each->takes_part() && !each->had_to_end() && each->has_vote() &&
                   each->volumes() == volume_file{abandoned_, 0};
        });
    if (abandoned_ != 0 && (have_all_ended || has_any_changed)) {
        in_force_ = std::exchange(abandoned_, 0);
        trace(0, "the volumes are", in_force_);
    }
}

// Whether a new volume of the change holds blocks of daemons that use another set of volumes. Asks
// only daemons that know this change: one that missed it may report the same about other volumes.
bool world::is_refused() const {
    return std::any_of(machines_.begin(), machines_.end(), [this](const auto& each) {
        return each->volumes() == volume_file{in_force_, change_.to_come} && !each->had_to_end() &&
               each->lease()->volumes().used_volume().has_value();
    });
}

bool world::has_changed() const {
    for (unsigned node = 0; node < nodes_; ++node) {
        const machine& each = *machines_[node];
        if (can_administer(node) && each.takes_part() && !each.had_to_end() &&
            each.volumes() == volume_file{change_.to_come, 0}) {
            return true;
        }
    }
    return false;
}

// Whether all active daemons have reverted the change, and one of them has a vote that does not
// date from before a pause.
bool world::has_gone_back() const {
    bool any = false;
    for (unsigned node = 0; node < nodes_; ++node) {
        const machine& each = *machines_[node];
        if (!can_administer(node) || !each.takes_part() || each.had_to_end()) {
            continue;
        }
        if (each.volumes() != volume_file{in_force_, 0}) {
            return false;
        }
        any = any || (each.has_vote() && !each.may_have_old_vote(clock_.now_ns()));
    }
    return any && change_.takes_back;
}

// Makes the node's configuration file name only the volumes in force. A daemon that still follows
// its old file gets the matching command or a restart.
void world::update_file(unsigned node) {
    machine& each = *machines_[node];
    if (!can_administer(node)) {
        return;
    }
    each.write_file({in_force_, 0});
    const volume_file has = each.volumes();
    if (!each.has_daemon() || has == each.file()) {
        return;
    }
    if (!each.takes_part() || each.lease()->volumes().foreign_volume()) {
        // The daemon waits for volumes that no longer exist, or runs without one of its volumes:
        // while that volume was missing, the daemon took its uuid from the blocks of other nodes.
        each.kill_daemon(clock_.now_ns());
        event later;
        later.kind = event_kind::start_daemon;
        later.node = node;
        schedule(100 * ms, later);
    } else if (has.in_force == in_force_) {
        each.take_back_change(clock_.now_ns());
    } else if (has.to_come == in_force_) {
        each.finish_change(clock_.now_ns());
    }
}

// Whether all files and daemons of running nodes name only the volumes in force.
bool world::has_one_set() const {
    for (unsigned node = 0; node < nodes_; ++node) {
        const machine& each = *machines_[node];
        const volume_file right{in_force_, 0};
        if (each.is_running() &&
            (each.file() != right || (each.has_daemon() && each.volumes() != right))) {
            return false;
        }
    }
    return true;
}

}  // namespace diskhb::quorum_sim
