// SPDX-License-Identifier: BSD-3-Clause
#include "world.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace diskhb::quorum_sim {

using test::sim_fault;

namespace {

constexpr std::uint64_t chaos_ns = 20'000 * ms;
// Time without faults at the start, in which a ring gets the vote.
constexpr std::uint64_t start_ns = 4'000 * ms;

}  // namespace

world::world(const run_options& options)
    : options_(options),
      random_(options.seed),
      last_random_(~options.seed),
      volume_random_(test::mix(~options.seed)),
      heir_random_(test::mix(options.seed + 2)) {
    choose_settings();
    build();
}

// Swarm testing: each seed has its own sizes, kinds of faults and rates.
void world::choose_settings() {
    nodes_ = static_cast<unsigned>(random_.between(2, random_.chance(0.8) ? 5 : 8));
    volume_count_ = std::array{1U, 1U, 3U, 3U, 5U}[random_.below(5)];
    constexpr auto last = static_cast<std::size_t>(world_fault::last_killed);
    result_.faults_on[last] = !options_.without[last] && last_random_.chance(0.5);
    for (std::size_t kind = 0; kind < last; ++kind) {
        rates_[kind] = random_.chance(0.6) ? static_cast<unsigned>(random_.between(1, 10)) : 0;
        rates_[kind] = options_.without[kind] ? 0 : rates_[kind];
        result_.faults_on[kind] = rates_[kind] != 0;
    }
    if (options_.has_intruder) {
        choose_for_intruder();
    }
    choose_volumes();
    common_.key = options_.is_sealed ? test::key_from() : nullptr;
    common_.slots = static_cast<std::uint16_t>(nodes_);
    geometry_ = superblock_of(common_.slots, 0).geometry;
    volume_bytes_ = copy_place(geometry_) + geometry_.block_bytes;
    token_ns_ = random_.between(300, 1000) * ms;
    quorumd::timings& times = common_.times;
    times.interval = milliseconds(200);
    times.drop = milliseconds(1000);
    times.hold = milliseconds(5000);
    times.settle = milliseconds(random_.between(200, 600));
    times.margin = milliseconds(300);
    times.device_timeout = milliseconds(random_.between(800, 2000));
    times.sync_timeout = milliseconds(random_.between(2000, 6000));
    common_.token_loss_ns = detection_ns() + late_ring_ns;
    // On a slow clock, the token stays lost for longer than its configured time.
    const bool is_slewed = draws(world_fault::clock_slewed);
    times.detection = milliseconds(common_.token_loss_ns / ms * (is_slewed ? 11 : 12) / 12);
    common_.poll_slow_ns = 150 * ms;
    common_.rotation_max_ns = 5 * ms;
    common_.ties.by = static_cast<quorumd::tie_breaker::rule>(random_.below(3));
    common_.ties.list = {2, 1};
    slowest_ = times;
    if (nodes_ % 2 == 0 && !options_.has_intruder && heir_random_.chance(0.4)) {
        common_.how = quorumd::mode::tie_breaker;
    }
    has_older_versions_ = heir_random_.chance(0.25);
    has_overrides_ = heir_random_.chance(0.4);
    has_slow_storage_ = !options_.has_intruder && heir_random_.chance(0.4);
}

// Draws the configuration of one node. Its times may differ from those of others, within the
// accepted range.
settings world::settings_of_node() {
    settings own = common_;
    quorumd::timings& times = own.times;
    if (draws(world_fault::timings_differ)) {
        count(world_fault::timings_differ);
        times.interval = milliseconds(random_.between(100, 300));
        // Long enough for the slowest renewal: a shorter time only costs votes, and this test is
        // about safety.
        times.drop = milliseconds(random_.between(1200, 2400));
        times.device_timeout = milliseconds(random_.between(800, 2000));
        times.settle = milliseconds(random_.between(0, 600));
    }
    if (draws(world_fault::clock_slewed)) {
        count(world_fault::clock_slewed);
        own.slew_ppm = random_.chance(0.5) ? slew_ppm_max : -slew_ppm_max;
    }
    own.device_timeout = times.device_timeout;
    slowest_.interval = std::max(slowest_.interval, times.interval);
    slowest_.drop = std::max(slowest_.drop, times.drop);
    slowest_.settle = std::max(slowest_.settle, times.settle);
    slowest_.device_timeout = std::max(slowest_.device_timeout, times.device_timeout);
    if (options_.lies_about_timeout) {
        times.device_timeout = times.detection = milliseconds(1);
    }
    times = quorumd::complete(times);
    return own;
}

void world::write_superblocks(test::sim_volume& volume, std::uint8_t uuid, const char* name) const {
    quorum_sim::write_superblocks(volume, common_, uuid, name);
}

void world::build() {
    for (unsigned volume = 0; volume < 2 * volume_count_; ++volume) {
        volumes_.push_back(std::make_shared<test::sim_volume>(clock_, volume_bytes_, 4096));
        uuids_.push_back(static_cast<std::uint8_t>(1 + volume));
        write_superblocks(*volumes_.back(), uuids_.back(),
                          volume < volume_count_ ? cluster_name : "another");
    }
    std::array<double, test::sim_fault_count> fault_rates{};
    for (double& rate : fault_rates) {
        rate = random_.chance(0.5) ? 0.0005 * static_cast<double>(random_.between(1, 60)) : 0;
    }
    fault_rates[static_cast<std::size_t>(sim_fault::hang)] *= options_.has_intruder ? 0 : 0.1;
    if (options_.has_intruder) {
        add_intruder();
    }
    test::sim_latency& latency = latency_;
    latency.read_ns_max = random_.between(1, 20) * ms;
    latency.write_ns_max = random_.between(1, 20) * ms;
    latency.slow_ns = random_.between(100, 3000) * ms;
    ports_.resize(nodes_);
    is_absent_.assign(nodes_, false);
    for (unsigned node = 0; node < nodes_; ++node) {
        for (unsigned volume = 0; volume < volume_count_; ++volume) {
            auto port = std::make_shared<test::sim_port>(volumes_[volume], random_.next());
            // The intruder's volume answers first.
            port->set_latency(intruder_ && volume == 0 ? test::sim_latency() : latency);
            for (std::size_t kind = 0; kind < test::sim_fault_count; ++kind) {
                port->set_rate(static_cast<sim_fault>(kind), fault_rates[kind]);
            }
            ports_[node].push_back(port);
        }
        const bool is_wrong = draws(world_fault::clock_wrong);
        const std::int64_t ppm = !is_wrong ? 0
                                 : random_.chance(0.5)
                                     ? (random_.chance(0.5) ? 10'000 : -10'000)
                                     : static_cast<std::int64_t>(random_.below(20'001)) - 10'000;
        if (is_wrong) {
            count(world_fault::clock_wrong);
        }
        is_absent_[node] = node > 1 && draws(world_fault::node_list) && random_.chance(0.3);
        machines_.push_back(std::make_unique<machine>(
            node, settings_of_node(), node_clock(random_.below(1'000'000) * ms, ppm), ports_[node],
            random_.next(), [this](unsigned who, const char* what, std::uint64_t detail) {
                trace(who, what, detail);
            }));
        machines_.back()->write_file({in_force_, 0});
    }
    component_.assign(nodes_, 0);
    last_votes_.assign(nodes_, false);
    token_lost_ns_.assign(nodes_, 0);
    formatted_ns_.assign(volume_count_, 0);
}

void world::schedule(std::uint64_t delay_ns, event what) {
    what.time_ns = clock_.now_ns() + delay_ns;
    what.order = scheduled_++;
    events_.push(what);
}

void world::trace(unsigned node, const char* what, std::uint64_t detail) {
    std::uint64_t hash = result_.trace_hash ^ clock_.now_ns() ^ (std::uint64_t{node} << 56);
    for (const char* letter = what; *letter != '\0'; ++letter) {
        hash = hash * 31 + static_cast<unsigned char>(*letter);
    }
    result_.trace_hash = test::mix(hash ^ test::mix(detail));
    ++result_.events;
    if (options_.prints_trace) {
        fmt::print("{:>11.6f} node {} {} {}\n", static_cast<double>(clock_.now_ns()) / 1e9,
                   node + 1, what, detail);
    }
}

run_result world::run() {
    for (unsigned node = 0; node < nodes_; ++node) {
        if (!is_absent_[node]) {
            boot(node);
        }
    }
    note_membership();
    chaos_end_ns_ = clock_.now_ns() + start_ns + chaos_ns + (intruder_ ? chaos_ns / 2 : 0);
    schedule(start_ns, {});
    if (result_.faults_on[static_cast<std::size_t>(world_fault::last_killed)]) {
        event lonely;
        lonely.kind = event_kind::isolate;
        lonely.node = static_cast<unsigned>(last_random_.below(nodes_));
        schedule(last_random_.between(start_ns, start_ns + chaos_ns / 2), lonely);
    }
    if (common_.compares_volumes) {
        event first;
        first.kind = event_kind::administer;
        schedule(start_ns, first);
    }
    while (result_.violation.empty() && clock_.now_ns() < chaos_end_ns_) {
        run_until(chaos_end_ns_);
    }
    if (intruder_) {
        intruder_->leave();
        result_.intrusions = intruder_->counts();
    }
    heal();
    const std::uint64_t healed_ns = clock_.now_ns();
    result_.heal_bound_ns = heal_bound_ns();
    // After heal_bound_ns, one partition must keep the vote. Until then, smaller partitions may
    // have it in turn, because nodes whose daemon has just started take part later.
    const std::uint64_t end_ns = healed_ns + result_.heal_bound_ns + 2000 * ms;
    std::uint64_t stable_ns = healed_ns;
    while (result_.violation.empty() && clock_.now_ns() < end_ns) {
        start_daemons();
        if (intruder_) {
            give_words();  // the node that ran last may stay down
        }
        run_until(clock_.now_ns() + 10 * ms);
        if (clock_.now_ns() < healed_ns + 5000 * ms) {
            repair_superblocks();  // slow or hanging writes may still damage the superblocks
        }
        stable_ns = has_healed() ? stable_ns : clock_.now_ns();
    }
    result_.trial_faults["successions"] += history_.successions();
    result_.healed_after_ns = stable_ns - healed_ns;
    if (result_.violation.empty() && result_.healed_after_ns > result_.heal_bound_ns) {
        result_.violation =
            fmt::format("not one partition with the vote {} ms after all has healed",
                        result_.heal_bound_ns / ms);
    }
    for (const auto& each : machines_) {
        const auto late = static_cast<std::size_t>(world_fault::vote_late);
        result_.world_faults[late] += each->late_withdrawals();
        result_.grants_continued += each->grants_continued();
    }
    for (const auto& by_volume : ports_) {
        for (const auto& port : by_volume) {
            for (std::size_t kind = 0; kind < test::sim_fault_count; ++kind) {
                result_.device_faults[kind] += port->count(static_cast<sim_fault>(kind));
            }
            if (port->misuses() != 0 && result_.violation.empty()) {
                result_.violation = "the contract of the I/O channel was broken";
            }
        }
    }
    if (options_.prints_trace) {
        for (const auto& each : machines_) {
            fmt::print("{}\n", each->describe());
        }
    }
    return result_;
}

void world::run_until(std::uint64_t end_ns) {
    while (result_.violation.empty()) {
        std::uint64_t next_ns = events_.empty() ? never_ns : events_.top().time_ns;
        for (const auto& volume : volumes_) {
            next_ns = std::min(next_ns, volume->next_event_ns());
        }
        for (const auto& each : machines_) {
            next_ns = std::min(next_ns, each->next_event_ns());
        }
        if (next_ns > end_ns) {
            clock_.advance_to(end_ns);
            return;
        }
        clock_.advance_to(next_ns);
        for (const auto& volume : volumes_) {
            volume->settle();
        }
        while (!events_.empty() && events_.top().time_ns <= clock_.now_ns()) {
            const event what = events_.top();
            events_.pop();
            handle(what);
        }
        watch_volumes();
        for (const auto& each : machines_) {
            each->run(clock_.now_ns());
        }
        check_votes();
    }
}

// Checks that at any instant, all nodes that have the vote are in the same ring, and so are all
// nodes that may vote.
void world::check_votes() {
    if (const auto violation = history_.follow(machines_, clock_.now_ns()); !wants_two_votes()) {
        fail(violation);
    }
    bool has_blind_votes = false;
    const bool had_formatted_votes = std::exchange(has_formatted_votes_, false);
    for (unsigned node = 0; node < nodes_; ++node) {
        const machine& each = *machines_[node];
        if (each.has_vote() != last_votes_[node]) {
            last_votes_[node] = each.has_vote();
            result_.votes_given += each.has_vote() ? 1 : 0;
        }
        if (!each.breach().empty() && !wants_two_votes()) {
            fail(each.breach());
        }
        for (unsigned before = 0; before < node; ++before) {
            const machine& other = *machines_[before];
            if (each.ring() != other.ring()) {
                has_blind_votes = check_pair(each, other) || has_blind_votes;
            }
        }
    }
    result_.blind_votes += has_blind_votes && !had_blind_votes_ ? 1 : 0;
    had_blind_votes_ = has_blind_votes;
    result_.formatted_votes += has_formatted_votes_ && !had_formatted_votes ? 1 : 0;
}

// Whether one of the nodes may have a vote that is no longer recorded on a majority of the volumes.
// This happens if a majority of the volumes is reformatted while in use, which `diskhb format`
// refuses, and one of the two daemons then accepts a reformatted volume. A daemon rejects a volume
// that was reformatted after the daemon had accepted it (doc/design/quorum.md, "Limits").
bool world::was_majority_formatted(const machine& first, const machine& other) const {
    const std::uint64_t linger_ns = (in_ns(quorumd::lone_linger(slowest_)) + common_.poll_slow_ns) *
                                    quorumd::clock_ratio_numerator /
                                    quorumd::clock_ratio_denominator;
    const std::uint64_t taken_ns = std::max(first.took_volume_ns(), other.took_volume_ns());
    std::size_t lately = 0;
    bool has_newcomer = false;
    for (const std::uint64_t formatted_ns : formatted_ns_) {
        if (formatted_ns != 0 && clock_.now_ns() < formatted_ns + linger_ns) {
            ++lately;
            has_newcomer = has_newcomer || formatted_ns <= taken_ns;
        }
    }
    return has_newcomer && 2 * lately > volume_count_;
}

// Checks two nodes of different rings. Returns whether both have the vote. After a pause, a node
// may keep its old vote until it has read the volumes and its withdrawal is in force. Two votes for
// this reason are not a violation, and are counted separately.
bool world::check_pair(const machine& first, const machine& other) {
    const std::uint64_t now_ns = clock_.now_ns();
    if (was_majority_formatted(first, other)) {
        has_formatted_votes_ = has_formatted_votes_ || (first.has_vote() && other.has_vote());
        return false;
    }
    const bool is_left_over = first.may_have_old_vote(now_ns) || other.may_have_old_vote(now_ns);
    // A full ring is quorate without the device, so a vote there adds nothing.
    const bool do_both_count = first.has_vote() && !first.is_in_full_ring() && other.has_vote() &&
                               !other.is_in_full_ring();
    if (do_both_count && !is_left_over) {
        fail(fmt::format("two rings have the vote, {} and {}, at {} ns", first.ring().sequence,
                         other.ring().sequence, now_ns));
    }
    const bool is_blind = first.is_blind_to(other) || other.is_blind_to(first);
    if (first.may_vote(now_ns) && other.may_vote(now_ns) && !is_blind && !wants_two_votes()) {
        fail(fmt::format("two rings may vote, {} and {}, at {} ns", first.ring().sequence,
                         other.ring().sequence, now_ns));
    }
    return do_both_count;
}

void world::fail(const std::string& violation) {
    if (result_.violation.empty()) {
        result_.violation = violation;
    }
}

void world::handle(const event& what) {
    machine& node = *machines_[what.node];
    switch (what.kind) {
        case event_kind::chaos:
            chaos();
            break;
        case event_kind::form_rings:
            form_rings(what.tries);
            break;
        case event_kind::change_ring:
            if (node.has_corosync() && what.ring.sequence > node.ring().sequence) {
                node.change_ring(what.ring, what.members, clock_.now_ns());
                token_lost_ns_[what.node] = 0;
                update_tokens();
            }
            break;
        case event_kind::thaw:
            if (node.is_frozen()) {
                node.thaw(clock_.now_ns());
                note_membership();
            }
            break;
        case event_kind::restart:
            if (!node.is_up() && !is_absent_[what.node]) {
                count(world_fault::restart);
                boot(what.node);
                note_membership();
            }
            break;
        case event_kind::start_daemon:
            if (node.is_up() && !node.has_daemon()) {
                start_daemon(what.node);
            }
            break;
        case event_kind::unhang:
            node.hang_main(false);
            node.hang_votes(false);
            break;
        case event_kind::corosync_back:
            node.hang_corosync(false, clock_.now_ns());
            note_membership();
            break;
        case event_kind::path_back:
            set_path(what.node, what.volume, false);
            break;
        case event_kind::resume:
            if (node.is_paused()) {
                node.resume(clock_.now_ns());
                note_membership();
            }
            break;
        case event_kind::token_back:
            if (token_lost_ns_[what.node] == what.number) {
                token_lost_ns_[what.node] = 0;
                node.set_token(true, clock_.now_ns());
            }
            break;
        case event_kind::leave:
            is_absent_[what.node] = true;
            if (node.is_up()) {
                node.crash(clock_.now_ns());
                note_membership();
            }
            break;
        case event_kind::revert:
            revert_blocks(what.number);
            break;
        case event_kind::isolate:
            isolate(what);
            break;
        case event_kind::kill_holder:
            kill_holder(what);
            break;
        case event_kind::administer:
            administer();
            break;
        case event_kind::start_with_others:
            start_with_others(what);
            break;
        case event_kind::correct_volumes:
            correct_volumes(what);
            break;
        case event_kind::part_from:
            if (clock_.now_ns() >= storage_parted_until_ns_) {
                part_from(what.node);
            }
            break;
        case event_kind::intrude:
            intrude();
            break;
        case event_kind::release:
            for (const auto& by_volume : ports_) {
                for (const auto& port : by_volume) {
                    port->release_hanging(100 * ms);
                }
            }
            break;
    }
}

std::uint64_t world::detection_ns() const { return token_ns_ * 3 / 2 + skew_ns + 20 * ms; }

}  // namespace diskhb::quorum_sim
