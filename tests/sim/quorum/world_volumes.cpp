// SPDX-License-Identifier: BSD-3-Clause
// The simulated administrator, who changes the volumes while faults occur, and by mistake starts a
// daemon with volumes that differ from those of the other nodes (doc/design/quorum.md, "The same
// volumes on every node").
//
// Three cases are excluded, because the proof of safety assumes that they do not happen:
//   - a daemon is started with differing volumes while there is a node that it reaches neither
//     through Corosync nor through a common volume. If a node becomes unreachable later, but before
//     the daemons have had time to compare their volumes, the simulation ends the daemon at that
//     instant (watch_volumes);
//   - the membership splits between two daemons that have no volume in common. The simulation then
//     ends the daemon whose volumes differ, even if it had time to compare them;
//   - a daemon is killed and restarted with differing volumes within `drop` (start_daemon).
#include <algorithm>
#include <bit>

#include "world.hpp"

namespace diskhb::quorum_sim {

using quorumd::has_volume;
using quorumd::volume_mask;

namespace {

// Maximum time until two daemons have detected that their volumes differ.
constexpr std::uint64_t comparison_ns = 4000 * ms;

}  // namespace

// In some seeds the daemons compare their volumes, and there are more volumes than one set
// contains. These seeds have no formatted volumes or reverted blocks, because both remove confirmed
// blocks from a majority.
void world::choose_volumes() {
    in_force_ = quorumd::first_volumes(volume_count_);
    const bool is_drawn = volume_random_.chance(0.4) && !options_.has_intruder;
    for (const auto which : {world_fault::volumes_differ, world_fault::volumes_changed}) {
        const auto kind = static_cast<std::size_t>(which);
        if (is_drawn && !options_.without[kind]) {
            common_.compares_volumes = true;
            rates_[kind] = static_cast<unsigned>(volume_random_.between(5, 15));
            result_.faults_on[kind] = true;
        }
    }
    if (common_.compares_volumes && !options_.has_intruder) {
        // Disables half of the other faults: if everything fails at once, nobody votes, and nothing
        // is tested.
        for (std::size_t kind = 0; kind < static_cast<std::size_t>(world_fault::last_killed);
             ++kind) {
            rates_[kind] = volume_random_.chance(0.5) ? rates_[kind] : 0;
            result_.faults_on[kind] = rates_[kind] != 0;
        }
        volume_count_ += static_cast<unsigned>(volume_random_.between(1, 4));
        for (const auto which : {world_fault::volume_formatted, world_fault::block_reverted}) {
            rates_[static_cast<std::size_t>(which)] = 0;
            result_.faults_on[static_cast<std::size_t>(which)] = false;
        }
    }
    files_changed_.assign(nodes_, false);
    had_daemon_.assign(nodes_, false);
    ended_ns_.assign(nodes_, 0);
    lost_volumes_.assign(nodes_, 0);
    live_devices_.assign(nodes_, false);
    compared_since_ns_.assign(nodes_, 0);
}

// Time after which `drop` has passed by the clock of every node.
std::uint64_t world::drop_ns() const { return in_ns(slowest_.drop) * 103 / 100; }

void world::boot(unsigned node) {
    if (intruder_) {
        machines_[node]->configure(settings_of_node());  // old blocks then state another linger
    }
    machines_[node]->boot(clock_.now_ns(), !common_.compares_volumes);
    if (common_.compares_volumes) {
        start_daemon(node);
    }
}

void world::start_daemon(unsigned node) {
    machine& each = *machines_[node];
    if (!common_.compares_volumes) {
        each.start_daemon(clock_.now_ns());
        return;
    }
    note_daemons();
    const bool is_apart = differing_ == node && (is_healed_ || !can_compare_with_all(node));
    if (is_apart || each.had_to_end()) {
        write_right_file(node);
    }
    const std::uint64_t earliest_ns = ended_ns_[node] + drop_ns();
    if (files_changed_[node] && clock_.now_ns() < earliest_ns) {
        if (!is_healed_) {
            event later;
            later.kind = event_kind::start_daemon;
            later.node = node;
            schedule(earliest_ns - clock_.now_ns(), later);
        }
        return;
    }
    files_changed_[node] = false;
    trace(node, "volumes", each.file().in_force);
    trace(node, "new volumes", each.file().to_come);
    each.start_daemon(clock_.now_ns());
}

void world::write_right_file(unsigned node) {
    if (differing_ == node) {
        differing_.reset();
        files_changed_[node] = true;
    }
    machines_[node]->write_file({in_force_, change_.to_come});
}

void world::note_daemons() {
    for (unsigned node = 0; node < nodes_; ++node) {
        const bool has_daemon = machines_[node]->has_daemon();
        ended_ns_[node] = had_daemon_[node] && !has_daemon ? clock_.now_ns() : ended_ns_[node];
        had_daemon_[node] = has_daemon;
    }
}

void world::watch_volumes() {
    if (!common_.compares_volumes) {
        return;
    }
    note_daemons();
    exchange_devices(machines_, live_devices_, clock_.now_ns());
    if (differing_ && machines_[*differing_]->has_daemon() && !has_compared(*differing_)) {
        event now;
        now.node = *differing_;
        correct_volumes(now);
    }
}

// Whether every other daemon has had enough time to compare its volumes with those of this node, or
// is still able to compare them.
bool world::has_compared(unsigned node) {
    bool have_all = true;
    for (unsigned other = 0; other < nodes_; ++other) {
        std::uint64_t& since_ns = compared_since_ns_[other];
        const bool are_at_work = machines_[node]->is_running() && machines_[other]->is_running() &&
                                 machines_[node]->takes_part() && machines_[other]->takes_part();
        if (other == node || !machines_[other]->is_up()) {
            since_ns = 0;
        } else if (are_at_work && since_ns != 0 && clock_.now_ns() >= since_ns + comparison_ns &&
                   common_volumes(node, other) != 0) {
            continue;
        } else if (can_compare(node, other)) {
            since_ns = !are_at_work ? 0 : since_ns == 0 ? clock_.now_ns() : since_ns;
        } else {
            have_all = false;
        }
    }
    return have_all;
}

// Creates the worst case for two sets of volumes: network and storage split so that one part
// reaches a majority of one set, and the other part a majority of the other set.
void world::part_storage(const quorumd::slot_set& part, volume_mask one, volume_mask other) {
    if (++storage_parts_ > 3) {
        return;
    }
    const volume_mask common = static_cast<volume_mask>(volume_random_.next()) & one & other;
    const std::uint64_t lasts_ns = volume_random_.between(2000, 12'000) * ms;
    for (unsigned node = 0; node < nodes_; ++node) {
        const bool is_in = part.test(static_cast<format::slot_index>(node));
        const volume_mask kept = is_in ? (one & ~other) | common : other & ~common;
        component_[node] = is_in ? 0 : 1;
        for (unsigned volume = 0; volume < volume_count_; ++volume) {
            if (!has_volume(kept, volume)) {
                event back;
                back.kind = event_kind::path_back;
                back.node = node;
                back.volume = volume;
                set_path(node, volume, true);
                schedule(lasts_ns + volume_random_.below(500) * ms, back);
            }
        }
    }
    storage_parted_until_ns_ = clock_.now_ns() + lasts_ns;
    chaos_end_ns_ = std::max(chaos_end_ns_, storage_parted_until_ns_ + 1000 * ms);
    trace(0, "network and storage part", lasts_ns);
    note_membership();
}

void world::part_from(unsigned node) {
    quorumd::slot_set part;
    part.set(static_cast<format::slot_index>(node));
    for (unsigned other = 0; other < nodes_; ++other) {
        if (volume_random_.chance(0.2)) {
            part.set(static_cast<format::slot_index>(other));
        }
    }
    const volume_file has = machines_[node]->file();
    part_storage(part, has.in_force, has.to_come != 0 ? has.to_come : in_force_);
}

void world::note_path(unsigned node, unsigned volume, bool is_lost) {
    const volume_mask bit = volume_mask{1} << volume;
    lost_volumes_[node] = is_lost ? lost_volumes_[node] | bit : lost_volumes_[node] & ~bit;
}

// Whether the daemons of both nodes can detect that their volumes differ.
bool world::can_compare(unsigned node, unsigned other) const {
    const machine& one = *machines_[node];
    const machine& two = *machines_[other];
    const bool share_ring = one.ring() == two.ring() || !one.ring().known() || !two.ring().known();
    if (one.has_corosync() && two.has_corosync() && component_[node] == component_[other] &&
        share_ring) {
        return true;
    }
    return (common_volumes(node, other) & ~lost_volumes_[node] & ~lost_volumes_[other]) != 0;
}

volume_mask world::common_volumes(unsigned node, unsigned other) const {
    const auto volumes_of = [](const machine& each) {
        const volume_file named = each.has_daemon() ? each.volumes() : each.file();
        return named.in_force | named.to_come;
    };
    return volumes_of(*machines_[node]) & volumes_of(*machines_[other]);
}

bool world::can_compare_with_all(unsigned node) const {
    for (unsigned other = 0; other < nodes_; ++other) {
        if (other != node && machines_[other]->is_up() && !can_compare(node, other)) {
            return false;
        }
    }
    return true;
}

// Draws an odd number of volumes, as a set requires.
volume_mask world::draw_volumes(volume_mask from) {
    const auto most = std::min<std::uint64_t>(static_cast<unsigned>(std::popcount(from)),
                                              quorumd::volumes_of_set_max);
    const std::uint64_t count = 1 + 2 * volume_random_.below((most + 1) / 2);
    volume_mask drawn = 0;
    while (from != 0 && static_cast<std::uint64_t>(std::popcount(drawn)) < count) {
        drawn |= (volume_mask{1} << volume_random_.below(volume_count_)) & from;
    }
    return drawn;
}

// Restarts the node with a subset of the volumes, with additional ones, or with a disjoint set.
void world::choose_others(event later) {
    machine& node = *machines_[later.node];
    if (differing_ || is_healed_ || !node.is_running() || !node.has_daemon()) {
        return;
    }
    if (volume_random_.chance(0.5)) {
        node.kill_daemon(clock_.now_ns());
    } else {
        node.stop_daemon(clock_.now_ns());
    }
    const volume_mask all = quorumd::first_volumes(volume_count_);
    volume_mask others = 0;
    const std::uint64_t kind = volume_random_.below(3);
    if (kind == 0 && std::popcount(in_force_) > 1) {
        while (others == 0 || others == in_force_) {
            others = draw_volumes(in_force_);
        }
    } else if (kind == 1 && std::popcount(all & ~in_force_) > 1 && std::popcount(in_force_) < 5) {
        others = in_force_;
        while (std::popcount(others) != std::popcount(in_force_) + 2) {
            others |= draw_volumes(all & ~in_force_);
            others = std::popcount(others) > std::popcount(in_force_) + 2 ? in_force_ : others;
        }
    } else {
        others = draw_volumes(all & ~in_force_);
    }
    later.kind = event_kind::start_with_others;
    later.number = others;
    schedule(drop_ns() + volume_random_.between(10, 2000) * ms, later);
}

void world::start_with_others(const event& what) {
    machine& node = *machines_[what.node];
    const auto others = static_cast<volume_mask>(what.number);
    note_daemons();
    if (differing_ || !node.is_running() || node.has_daemon() || others == 0 ||
        others == in_force_ || clock_.now_ns() < ended_ns_[what.node] + drop_ns()) {
        start_if_up(what.node);
        return;
    }
    const volume_file before = node.file();
    node.write_file({others, 0});
    if (!can_compare_with_all(what.node)) {
        node.write_file(before);
        start_if_up(what.node);
        return;
    }
    count(world_fault::volumes_differ);
    // A limit (quorum.md): no volume of a node that is off can record that this one ran last.
    if ((others & in_force_) == 0 &&
        std::ranges::any_of(machines_, [](const auto& each) { return !each->is_up(); })) {
        history_.excuse();
    }
    differing_ = what.node;
    start_daemon(what.node);
    event later = what;
    later.kind = event_kind::correct_volumes;
    schedule(volume_random_.between(500, 20'000) * ms, later);
    if (volume_random_.chance(0.5)) {
        later.kind = event_kind::part_from;
        schedule(comparison_ns + volume_random_.below(4000) * ms, later);
    }
}

void world::start_if_up(unsigned node) {
    if (machines_[node]->is_up() && !machines_[node]->has_daemon()) {
        start_daemon(node);
    }
}

void world::correct_volumes(event later) {
    if (differing_ != later.node) {
        return;
    }
    trace(later.node, "volumes are corrected", in_force_);
    machines_[later.node]->kill_daemon(clock_.now_ns());
    note_daemons();
    write_right_file(later.node);
    later.kind = event_kind::start_daemon;
    schedule(drop_ns() + volume_random_.between(1, 2000) * ms, later);
}

}  // namespace diskhb::quorum_sim
