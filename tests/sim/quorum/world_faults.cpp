// SPDX-License-Identifier: BSD-3-Clause
// Injects the faults of the simulation.
#include <algorithm>

#include "world.hpp"

namespace diskhb::quorum_sim {

using test::sim_fault;

const char* name_of(world_fault which) noexcept {
    static constexpr const char* names[] = {
        "partition",      "part_stands_still", "crash",           "restart",          "freeze",
        "daemon_killed",  "daemon_stopped",    "main_hangs",      "votes_hang",       "path_lost",
        "volume_lost",    "majority_lost",     "clock_wrong",     "clock_stops",      "clock_jumps",
        "vote_late",      "timings_differ",    "device_replaced", "volume_formatted", "node_list",
        "block_reverted", "corosync_hangs",    "writes_fail",     "clock_slewed",     "last_killed",
        "volumes_differ", "volumes_changed"};
    static_assert(std::size(names) == world_fault_count);
    return names[static_cast<std::size_t>(which)];
}

const char* name_of(sim_fault which) noexcept {
    static constexpr const char* names[] = {"read_error", "write_error", "slow",  "hang",    "lost",
                                            "torn",       "misdirected", "stale", "bit_flip"};
    static_assert(std::size(names) == test::sim_fault_count);
    return names[static_cast<std::size_t>(which)];
}

void world::chaos() {
    if (is_healed_) {
        return;
    }
    unsigned sum = 0;
    for (const unsigned rate : rates_) {
        sum += rate;
    }
    std::uint64_t drawn = random_.below(sum + 1);
    for (std::size_t kind = 0; kind < world_fault_count; ++kind) {
        if (drawn < rates_[kind]) {
            strike(static_cast<world_fault>(kind));
            break;
        }
        drawn -= rates_[kind];
    }
    strike_succession();
    schedule(random_.between(20, 2000) * ms, {});
    if (random_.chance(0.2)) {
        event release;
        release.kind = event_kind::release;
        schedule(random_.between(100, 4000) * ms, release);
    }
}

// Slow storage, and what lets a partition without an heir win: an older version, an override.
void world::strike_succession() {
    const auto node = static_cast<unsigned>(heir_random_.below(nodes_));
    if (has_slow_storage_ && heir_random_.chance(0.2)) {
        const std::uint64_t most_ms = std::array{0U, 400U, 5000U}[heir_random_.below(3)];
        slow_down(node, heir_random_.between(most_ms / 10, most_ms) * ms);
    }
    if (has_older_versions_ && heir_random_.chance(0.5)) {
        ++result_.trial_faults["other version"];
        history_.excuse();
        machines_[node]->install_older(heir_random_.chance(0.6));
    }
    if (has_overrides_) {
        give_words();
    }
}

// The word may be false. That must never give two votes.
void world::give_words() {
    for (const auto& each : machines_) {
        if (each->give_word(clock_.now_ns())) {
            ++result_.trial_faults["override"];
            history_.excuse();
        }
    }
}

// 0 restores the usual latency.
void world::slow_down(unsigned node, std::uint64_t io_ns) {
    trace(node, "I/O takes", io_ns);
    for (const auto& port : ports_[node]) {
        port->set_latency(io_ns == 0 ? latency_ : latency_of(io_ns));
    }
}

void world::strike(world_fault which) {
    event later;
    later.node = static_cast<unsigned>(random_.below(nodes_));
    later.volume = static_cast<unsigned>(random_.below(volume_count_));
    const std::uint64_t long_ns = random_.between(100, 6000) * ms;
    switch (which) {
        case world_fault::partition:
            count(which);
            split_network();
            return;
        case world_fault::part_stands_still:
            count(which);
            split_network();
            hold_part();
            return;
        case world_fault::crash:
        case world_fault::freeze:
        case world_fault::corosync_hangs:
            strike_node(which, later, long_ns);
            return;
        case world_fault::clock_stops:
        case world_fault::clock_jumps:
            strike_clock(which, later);
            return;
        case world_fault::daemon_killed:
        case world_fault::daemon_stopped:
        case world_fault::main_hangs:
        case world_fault::votes_hang:
            strike_daemon(which, later, long_ns);
            return;
        case world_fault::path_lost:
        case world_fault::volume_lost:
        case world_fault::majority_lost:
            strike_path(which, later, long_ns);
            return;
        case world_fault::writes_fail:
            count(which);
            trace(later.node, name_of(which), later.volume);
            note_path(later.node, later.volume, true);
            ports_[later.node][later.volume]->set_rate(sim_fault::write_error, 1);
            later.kind = event_kind::path_back;
            schedule(long_ns, later);
            return;
        case world_fault::vote_late:
            lose_token();
            return;
        case world_fault::device_replaced:
            replace_device(later, long_ns);
            return;
        case world_fault::volume_formatted:
            format_volume(later.volume);
            return;
        case world_fault::volumes_differ:
            choose_others(later);
            return;
        case world_fault::volumes_changed:
            plan_change();
            return;
        case world_fault::node_list:
            change_node_list();
            return;
        case world_fault::block_reverted:
            save_blocks();
            return;
        default:
            return;
    }
}

void world::strike_node(world_fault which, event later, std::uint64_t long_ns) {
    machine& node = *machines_[later.node];
    if (!node.is_running()) {
        return;
    }
    count(which);
    if (which == world_fault::crash) {
        node.crash(clock_.now_ns());
        later.kind = event_kind::restart;
    } else if (which == world_fault::corosync_hangs) {
        node.hang_corosync(true, clock_.now_ns());
        later.kind = event_kind::corosync_back;
        long_ns *= 2;
    } else {
        node.freeze();
        trace(later.node, "freeze", long_ns);
        later.kind = event_kind::thaw;
    }
    note_membership();
    schedule(long_ns, later);
}

// Most pauses are short: violations occur around a pause, while the other nodes continue.
void world::strike_clock(world_fault which, event later) {
    machine& node = *machines_[later.node];
    if (!node.is_running()) {
        return;
    }
    count(which);
    if (which == world_fault::clock_jumps) {
        const std::uint64_t most_ms = random_.chance(0.5) ? 2000 : 60'000;
        node.jump_clock(clock_.now_ns(), random_.between(50, most_ms) * ms);
        return;
    }
    const std::uint64_t drawn = intruder_ ? 0 : random_.below(100);  // it records every block
    const std::uint64_t pause_ns = drawn < 85   ? random_.between(1000, 15'000) * ms
                                   : drawn < 97 ? random_.between(15'000, 60'000) * ms
                                                : random_.between(60'000, 600'000) * ms;
    node.pause(clock_.now_ns());
    note_membership();
    later.kind = event_kind::resume;
    schedule(pause_ns, later);
    chaos_end_ns_ = std::max(chaos_end_ns_, clock_.now_ns() + pause_ns + 3000 * ms);
}

void world::strike_daemon(world_fault which, event later, std::uint64_t long_ns) {
    machine& node = *machines_[later.node];
    if (!node.is_running() || !node.has_daemon()) {
        return;
    }
    count(which);
    trace(later.node, name_of(which), long_ns);
    later.kind = event_kind::start_daemon;
    if (which == world_fault::daemon_killed) {
        node.kill_daemon(clock_.now_ns());
    } else if (which == world_fault::daemon_stopped) {
        node.stop_daemon(clock_.now_ns());
    } else {
        if (which == world_fault::main_hangs || random_.chance(0.3)) {
            node.hang_main(true);
        }
        if (which == world_fault::votes_hang || random_.chance(0.3)) {
            node.hang_votes(true);
        }
        later.kind = event_kind::unhang;
    }
    schedule(long_ns, later);
}

void world::strike_path(world_fault which, event later, std::uint64_t long_ns) {
    count(which);
    later.kind = event_kind::path_back;
    if (which == world_fault::path_lost) {
        set_path(later.node, later.volume, true);
        schedule(long_ns, later);
        return;
    }
    const unsigned lost = which == world_fault::volume_lost ? 1 : volume_count_ / 2 + 1;
    for (unsigned i = 0; i < lost; ++i) {
        const unsigned volume = (later.volume + i) % volume_count_;
        for (unsigned node = 0; node < nodes_; ++node) {
            set_path(node, volume, true);
            event back = later;
            back.node = node;
            back.volume = volume;
            schedule(long_ns, back);
        }
    }
}

// Breaks or restores a node's path to a volume. Half of the broken paths hang, the others return
// errors.
void world::set_path(unsigned node, unsigned volume, bool is_lost) {
    test::sim_port& port = *ports_[node][volume];
    note_path(node, volume, is_lost);
    trace(node, is_lost ? "path lost" : "path back", volume);
    if (is_lost && random_.chance(0.5)) {
        port.set_rate(sim_fault::read_error, 1);
        port.set_rate(sim_fault::write_error, 1);
    } else if (is_lost) {
        port.set_hanging(true);
    } else {
        port.set_rate(sim_fault::read_error, 0);
        port.set_rate(sim_fault::write_error, 0);
        port.set_hanging(false);
        port.lead_to(volumes_[volume]);
    }
}

// Maps the open device to another LUN, for one node or for all.
void world::replace_device(event later, std::uint64_t long_ns) {
    count(world_fault::device_replaced);
    later.kind = event_kind::path_back;
    const bool is_for_all = random_.chance(0.3);
    for (unsigned node = 0; node < nodes_; ++node) {
        if (is_for_all || node == later.node) {
            trace(node, "device replaced", later.volume);
            note_path(node, later.volume, true);
            ports_[node][later.volume]->lead_to(volumes_[volume_count_ + later.volume]);
            later.node = node;
            schedule(long_ns, later);
        }
    }
}

// The nodes of one ring lose the token. It returns before Corosync gives up the membership.
void world::lose_token() {
    const auto& ring = machines_[random_.below(nodes_)]->ring();
    const std::uint64_t lost_ns = random_.between(10 * ms, common_.token_loss_ns);
    bool any = false;
    for (unsigned node = 0; node < nodes_; ++node) {
        if (machines_[node]->is_running() && machines_[node]->ring() == ring &&
            token_lost_ns_[node] == 0) {
            token_lost_ns_[node] = clock_.now_ns();
            machines_[node]->set_token(false, clock_.now_ns());
            event later;
            later.kind = event_kind::token_back;
            later.node = node;
            later.number = clock_.now_ns();
            schedule(lost_ns, later);
            any = true;
        }
    }
    if (any) {
        trace(0, "token is lost for", lost_ns);
    }
}

// Adds a node that is absent. If no node is absent, stops a node's daemon and then removes the
// node.
void world::change_node_list() {
    for (unsigned node = 0; node < nodes_; ++node) {
        if (is_absent_[node]) {
            count(world_fault::node_list);
            is_absent_[node] = false;
            boot(node);
            note_membership();
            return;
        }
    }
    event later;
    later.kind = event_kind::leave;
    later.node = static_cast<unsigned>(random_.below(nodes_));
    machine& node = *machines_[later.node];
    if (node.is_running() && node.has_daemon()) {
        count(world_fault::node_list);
        node.stop_daemon(clock_.now_ns());
        schedule(random_.between(500, 4000) * ms, later);
    }
}

// Saves some blocks and restores them later, like a faulty cache or a mirror that returns to an
// earlier state.
void world::save_blocks() {
    const std::uint64_t number = ++saves_;
    const bool is_majority = random_.chance(0.5);
    const unsigned first = static_cast<unsigned>(random_.below(volume_count_));
    const unsigned volumes = is_majority ? volume_count_ / 2 + 1 : 1;
    const bool is_table = random_.chance(0.2);
    const auto slot = static_cast<format::slot_index>(random_.below(nodes_));
    for (unsigned i = 0; i < volumes; ++i) {
        const unsigned volume = (first + i) % volume_count_;
        const std::uint64_t offset =
            is_table ? geometry_.quorum_offset() : geometry_.quorum_offset(slot);
        const std::uint64_t bytes = is_table ? geometry_.table_bytes() : geometry_.block_bytes;
        volumes_[volume]->settle();
        const auto from = volumes_[volume]->bytes().subspan(offset, bytes);
        saved_[number].push_back({volume, offset, {from.begin(), from.end()}});
    }
    event later;
    later.kind = event_kind::revert;
    later.number = number;
    schedule(random_.between(100, 4000) * ms, later);
}

// Crashes, freezes or pauses all other nodes, for long enough that the remaining node can get the
// grant.
void world::isolate(event later) {
    const std::uint64_t alone_ns = detection_ns() + in_ns(quorumd::complete(slowest_).take);
    const std::uint64_t back_ns = last_random_.between(alone_ns, 2 * alone_ns + 6000 * ms);
    for (unsigned node = 0; node < nodes_; ++node) {
        if (node == later.node || !machines_[node]->is_running()) {
            continue;
        }
        event back;
        back.node = node;
        if (last_random_.chance(0.6)) {
            machines_[node]->crash(clock_.now_ns());
            back.kind = event_kind::restart;
        } else if (draws(world_fault::clock_stops) && last_random_.chance(0.5)) {
            machines_[node]->pause(clock_.now_ns());
            back.kind = event_kind::resume;
        } else {
            machines_[node]->freeze();
            back.kind = event_kind::thaw;
        }
        schedule(back_ns + last_random_.below(1000) * ms, back);
    }
    note_membership();
    chaos_end_ns_ = std::max(chaos_end_ns_, clock_.now_ns() + back_ns + 3000 * ms);
    later.kind = event_kind::kill_holder;
    later.number = clock_.now_ns() + back_ns + 1000 * ms;
    schedule(alone_ns / 2, later);
}

// Kills the node's daemon if it holds the grant, and restarts it soon afterwards. Repeats this
// until the time `later.number`.
void world::kill_holder(event later) {
    machine& node = *machines_[later.node];
    const quorumd::lease* const lease = node.lease();
    if (node.is_running() && node.has_vote() && lease != nullptr &&
        lease->block().granting == format::grant_state::granted) {
        count(world_fault::last_killed);
        trace(later.node, name_of(world_fault::last_killed), 0);
        node.kill_daemon(clock_.now_ns());
        event start = later;
        start.kind = event_kind::start_daemon;
        schedule(last_random_.between(20, 1500) * ms, start);
    }
    if (clock_.now_ns() < later.number) {
        schedule(last_random_.between(20, 2500) * ms, later);
    }
}

void world::revert_blocks(std::uint64_t number) {
    count(world_fault::block_reverted);
    history_.excuse();
    for (const saved_blocks& each : saved_[number]) {
        trace(0, "blocks revert on volume", each.volume);
        volumes_[each.volume]->settle();
        std::copy(
            each.bytes.begin(), each.bytes.end(),
            volumes_[each.volume]->bytes().begin() + static_cast<std::ptrdiff_t>(each.offset));
    }
    saved_.erase(number);
}

// Has the same effect as `diskhb format`: writes superblocks with another uuid, and empty tables.
void world::format_volume(unsigned volume) {
    count(world_fault::volume_formatted);
    was_formatted_ = true;
    history_.excuse();
    formatted_ns_[volume] = clock_.now_ns();
    trace(0, "volume formatted", volume);
    volumes_[volume]->settle();
    const auto bytes = volumes_[volume]->bytes();
    std::fill(bytes.begin(), bytes.end(), std::byte{0});
    // Never uses a uuid twice: a daemon would mistake the formatted volume for the previous one.
    uuids_[volume] = static_cast<std::uint8_t>(uuids_[volume] + volume_count_);
    write_superblocks(*volumes_[volume], uuids_[volume], cluster_name);
}

}  // namespace diskhb::quorum_sim
