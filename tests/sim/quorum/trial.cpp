// SPDX-License-Identifier: BSD-3-Clause
#include "trial.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <utility>

namespace diskhb::quorum_sim {

namespace {

using test::sim_fault;

class trial {
  public:
    trial(const run_options& options, run_result& result);
    void run();

  private:
    // What the trial knows about a node, beside its machine.
    struct node_state {
        unsigned part = 0;            // of the network
        bool works = true;            // its Corosync and daemon run, and reach the volumes
        bool is_quorate = false;      // by Corosync's last notification
        bool is_syncing = false;      // it has a new ring, but no notification yet
        std::uint64_t ring_ns = 0;    // when it got that ring
        std::uint64_t frozen_ns = 0;  // when its daemon froze; 0 if it did not
    };
    struct fault {
        const char* name;
        void (trial::*strike)(unsigned node);
    };

    void build();
    void die(unsigned node);
    void cut(unsigned node);
    void hang_corosync(unsigned node);
    void cut_and_freeze(unsigned node);
    void die_slowly(unsigned node);
    void die_with_volume(unsigned node);
    void join_read_only(unsigned node);
    void restart_daemon(unsigned node);
    void restart_beside_lost_path(unsigned node);
    void restart_with_other_volume(unsigned node);
    void lose_beside_slow_node(unsigned node);
    void start_cold(unsigned node);
    void restart_in_turn(unsigned node);
    void pause_storage(unsigned node);

    bool breaks_ties() const { return common_.how == quorumd::mode::tie_breaker; }
    // The smallest partition that can be quorate.
    std::size_t fewest() const { return breaks_ties() ? common_.slots / 2U : 1; }
    std::uint64_t ballot_ns() const {
        return in_ns(common_.times.settle + common_.times.margin + 2 * common_.times.interval);
    }
    void shut_down(unsigned node);
    void set_latency(unsigned node, const test::sim_latency& latency);
    void set_path(unsigned node, unsigned volume, double read_errors, double write_errors);
    void lose(unsigned node);
    void excuse_late_silence();
    void form_rings();
    void repair();
    void expect_vote(std::uint64_t since_ns);
    void pass(std::uint64_t duration_ns);
    void follow_quorum();
    void check_overlap(unsigned node, unsigned other);
    std::vector<unsigned> working() const;
    void fail(const std::string& text);
    std::uint64_t now_ns() const { return clock_.now_ns(); }

    const run_options& options_;
    run_result& result_;
    test::sim_random random_;
    test::sim_clock clock_;
    settings common_;
    unsigned volume_count_ = 0;  // there is one more volume, for a wrong configuration
    std::vector<std::shared_ptr<test::sim_volume>> volumes_;
    std::vector<std::vector<std::shared_ptr<test::sim_port>>> ports_;
    std::vector<std::unique_ptr<machine>> machines_;
    std::vector<node_state> nodes_;
    std::vector<bool> live_devices_;
    quorum_history history_;
    test::sim_latency latency_;
    std::optional<unsigned> slow_;  // the node that cannot be expected to vote
    std::uint64_t ring_sequence_ = 0;
    std::uint64_t detection_ns_ = 0;  // in true time, which differs if the clocks are slewed
    std::uint64_t sync_max_ns_ = never_ns;
    const char* fault_ = "the start";
};

trial::trial(const run_options& options, run_result& result)
    : options_(options), result_(result), random_(test::mix(options.seed + 1)) {
    common_.slots = static_cast<std::uint16_t>(random_.between(2, 5));
    volume_count_ = random_.chance(0.6) ? 1 : 3;
    quorumd::timings& times = common_.times;
    times.interval = milliseconds(200);
    times.drop = milliseconds(1200);
    times.hold = milliseconds(12000);
    times.settle = milliseconds(400);
    times.margin = milliseconds(200);
    times.detection = milliseconds(random_.between(2400, 5000));
    times.device_timeout = milliseconds(random_.between(1000, 3000));
    const auto sync_timeout_of =
        random_.chance(0.5) ? quorumd::sync_timeout_min : quorumd::sync_timeout_ample;
    times.sync_timeout = sync_timeout_of(quorumd::complete(times));
    times = quorumd::complete(times);
    common_.device_timeout = times.device_timeout;
    common_.poll_slow_ns = 20 * ms;
    common_.rotation_max_ns = 5 * ms;
    common_.compares_volumes = true;
    common_.key = options.is_sealed ? test::key_from() : nullptr;
    common_.ties.by = static_cast<quorumd::tie_breaker::rule>(random_.below(2));
    if (common_.slots % 2 == 0 && random_.chance(0.5)) {
        common_.how = quorumd::mode::tie_breaker;
    }
    result_.trial_faults["tie-breaker"] += breaks_ties() ? 1 : 0;
    detection_ns_ = in_ns(times.detection);
    build();
}

void trial::build() {
    const format::geometry geometry = superblock_of(common_.slots, 0).geometry;
    for (unsigned volume = 0; volume <= volume_count_; ++volume) {
        volumes_.push_back(std::make_shared<test::sim_volume>(
            clock_, copy_place(geometry) + geometry.block_bytes, 4096));
        write_superblocks(*volumes_.back(), common_, static_cast<std::uint8_t>(volume + 1),
                          cluster_name);
    }
    test::sim_latency& latency = latency_;
    latency.read_ns_max = latency.write_ns_max = random_.between(1, 10) * ms;
    // A slow clock makes everything late; a fast one would only shorten sync_timeout.
    const bool is_slewed = random_.chance(0.3);
    result_.trial_faults["slewed clocks"] += is_slewed ? 1 : 0;
    common_.slew_ppm = is_slewed ? -slew_ppm_max : 0;
    detection_ns_ = is_slewed ? detection_ns_ * 12 / 11 : detection_ns_;
    for (unsigned node = 0; node < common_.slots; ++node) {
        auto& ports = ports_.emplace_back();
        for (const auto& volume : volumes_) {
            ports.push_back(std::make_shared<test::sim_port>(volume, random_.next()));
            ports.back()->set_latency(latency);
        }
        const auto trace = [this](unsigned who, const char* what, std::uint64_t detail) {
            result_.trace_hash = test::mix(result_.trace_hash ^ now_ns() ^ detail);
            if (options_.prints_trace) {
                fmt::print("{:>11.6f} node {} {} {}\n", static_cast<double>(now_ns()) / 1e9,
                           who + 1, what, detail);
            }
        };
        machines_.push_back(std::make_unique<machine>(
            node, common_, node_clock(random_.between(1, 1'000'000) * ms, 0), ports, random_.next(),
            trace));
    }
    nodes_.resize(common_.slots);
    live_devices_.resize(common_.slots);
}

void trial::run() {
    // The first faults leave fewer nodes for the next; the others need a full membership.
    constexpr unsigned repeatable = 4;
    static constexpr std::array faults{fault{"death", &trial::die},
                                       fault{"cut", &trial::cut},
                                       fault{"Corosync hangs", &trial::hang_corosync},
                                       fault{"volume returns", &trial::die_with_volume},
                                       fault{"cut and freeze", &trial::cut_and_freeze},
                                       fault{"slow death", &trial::die_slowly},
                                       fault{"cannot write", &trial::join_read_only},
                                       fault{"daemon restarts", &trial::restart_daemon},
                                       fault{"path and restart", &trial::restart_beside_lost_path},
                                       fault{"other volume", &trial::restart_with_other_volume},
                                       fault{"slow storage", &trial::lose_beside_slow_node},
                                       fault{"cold start", &trial::start_cold},
                                       fault{"rolling restart", &trial::restart_in_turn},
                                       fault{"storage pauses", &trial::pause_storage}};
    for (const fault& each : faults) {
        result_.trial_faults[each.name] += 0;
    }
    repair();
    std::uint64_t choices = faults.size();
    for (unsigned round = 0; round < 3 && choices != 0 && working().size() > fewest(); ++round) {
        const std::uint64_t drawn = random_.below(choices);
        const std::vector<unsigned> candidates = working();
        const unsigned node = candidates[random_.below(candidates.size())];
        fault_ = faults[drawn].name;
        ++result_.trial_faults[fault_];
        if (options_.prints_trace) {
            fmt::print("--- {}: node {}\n", fault_, node + 1);
        }
        pass(random_.between(1, 1000) * ms);
        (this->*faults[drawn].strike)(node);
        choices = drawn < repeatable ? repeatable : 0;
    }
    fault_ = "the repair";
    repair();
}

void trial::die(unsigned node) {
    const quorumd::timings& times = common_.times;
    if (machines_[node]->is_in_full_ring() &&
        times.device_timeout <= quorumd::device_timeout_max(times)) {
        sync_max_ns_ = ballot_ns();
    }
    if (breaks_ties() && working().size() > fewest() + 1) {
        sync_max_ns_ = 100 * ms;
    }
    machines_[node]->crash(now_ns());
    lose(node);
    sync_max_ns_ = never_ns;
}

void trial::cut(unsigned node) {
    nodes_[node].part = node + 1;
    // Of two nodes, either may win.
    const bool is_tie = working().size() == 2;
    lose(node);
    if (is_tie && machines_[node]->has_vote()) {
        for (node_state& each : nodes_) {
            each.works = false;
        }
    }
}

void trial::hang_corosync(unsigned node) {
    machines_[node]->hang_corosync(true, now_ns());
    lose(node);
}

// The daemon freezes at any time before Corosync notices the cut.
void trial::cut_and_freeze(unsigned node) {
    nodes_[node].part = node + 1;
    nodes_[node].works = false;
    for (const auto& each : machines_) {
        each->set_token(false, now_ns());
    }
    const std::uint64_t delay_ns = random_.below(detection_ns_);
    pass(delay_ns);
    nodes_[node].frozen_ns = now_ns();
    machines_[node]->hang_main(true);
    machines_[node]->hang_votes(true);
    excuse_late_silence();
    pass(detection_ns_ - delay_ns);
    form_rings();
    expect_vote(nodes_[node].frozen_ns);
}

// The node is cut off or its Corosync hangs. It dies at any time until the others have decided.
void trial::die_slowly(unsigned node) {
    const quorumd::timings& times = common_.times;
    if (random_.chance(0.5)) {
        machines_[node]->hang_corosync(true, now_ns());
    } else {
        nodes_[node].part = node + 1;
    }
    nodes_[node].works = false;
    for (const auto& each : machines_) {
        each->set_token(false, now_ns());
    }
    excuse_late_silence();
    const bool dies_in_sync = random_.chance(0.7);
    const std::uint64_t early_ns = dies_in_sync ? 0 : random_.below(detection_ns_);
    pass(detection_ns_ - early_ns);
    if (dies_in_sync) {
        form_rings();
        pass(random_.below(in_ns(times.settle + times.margin + 2 * times.interval)));
    }
    machines_[node]->crash(now_ns());
    const std::uint64_t since_ns = now_ns();
    if (!dies_in_sync) {
        pass(early_ns);
        form_rings();
    }
    // One of two nodes may have won just before. The other one then needs an override.
    machine& other = *machines_[(node + 1) % common_.slots];
    pass(in_ns(times.drop + times.interval));
    if (common_.slots == 2 && other.give_word(now_ns())) {
        history_.excuse();
        expect_vote(since_ns + in_ns(quorumd::slewed(times.hold)));
        return;
    }
    expect_vote(since_ns);
}

// The wait for a node that falls silent late may outlast the shortest sync phase.
void trial::excuse_late_silence() {
    if (common_.times.sync_timeout < quorumd::sync_timeout_ample(common_.times)) {
        for (node_state& each : nodes_) {
            each.works = false;
        }
    }
}

// The others lose one of three volumes, to which the node writes until it dies. Then it returns.
void trial::die_with_volume(unsigned node) {
    if (volume_count_ == 1) {
        die(node);
        return;
    }
    const auto set_paths = [&](double errors) {
        for (unsigned other = 0; other < nodes_.size(); ++other) {
            set_path(other, 0, other == node ? 0 : errors, other == node ? 0 : errors);
        }
    };
    set_paths(1);
    pass(2000 * ms);
    // Half of the time, all but one of the others die as well, so that the dead are the majority.
    const bool do_all_die = random_.chance(0.5);
    die(node);
    while (do_all_die && working().size() > fewest()) {
        const unsigned next = working().back();
        set_path(next, 0, 0, 0);
        pass(1000 * ms);
        die(next);
    }
    const auto voter = std::ranges::find_if(machines_, &machine::has_vote);
    set_paths(0);
    const std::uint64_t end_ns = now_ns() + in_ns(common_.times.take + common_.times.drop);
    while (now_ns() < end_ns && result_.violation.empty()) {
        pass(20 * ms);
        if (!(*voter)->has_vote()) {
            fail("the vote was lost when the volume returned");
        }
    }
}

void trial::join_read_only(unsigned node) {
    die(node);
    for (unsigned volume = 0; volume < volume_count_; ++volume) {
        set_path(node, volume, 0, 1);
    }
    // The others have not seen it write if their daemons have started since.
    for (const unsigned other : working()) {
        nodes_[other].works = false;
        machines_[other]->kill_daemon(now_ns());
        machines_[other]->start_daemon(now_ns());
    }
    pass(in_ns(common_.times.take + quorumd::recovery_max(common_.times)));
    machines_[node]->boot(now_ns());
    form_rings();
    pass(2 * in_ns(common_.times.take));
    for (unsigned other = 0; other < nodes_.size(); ++other) {
        if (other != node && !machines_[other]->has_vote()) {
            fail(fmt::format("node {} has no vote", other + 1));
        }
    }
}

// Ends and starts the daemon a few times, so that it is hit in every state. Then another node dies.
void trial::restart_daemon(unsigned node) {
    machine& each = *machines_[node];
    for (std::uint64_t count = random_.between(1, 3); count > 0; --count) {
        random_.chance(0.5) ? each.kill_daemon(now_ns()) : each.stop_daemon(now_ns());
        pass(random_.between(1, 600) * ms);
        each.kill_daemon(now_ns());
        each.start_daemon(now_ns());
        pass(random_.between(1, 3000) * ms);
    }
    pass(in_ns(common_.times.take));
    expect_vote(now_ns() - in_ns(quorumd::recovery_max(common_.times)) + in_ns(common_.times.drop));
    die((node + 1) % common_.slots);
}

void trial::restart_beside_lost_path(unsigned node) {
    nodes_[node].works = false;
    for (unsigned volume = 0; volume < volume_count_; ++volume) {
        set_path(node, volume, 1, 1);
    }
    pass(random_.between(1, 3000) * ms);
    machine& other = *machines_[(node + 1) % common_.slots];
    other.kill_daemon(now_ns());
    other.start_daemon(now_ns());
    pass(in_ns(common_.times.drop + common_.times.take + quorumd::recovery_max(common_.times)));
    if (!other.has_vote()) {
        fail("the restarted daemon has no vote");
    }
}

// systemd restarts the daemon, which refuses its volume, again and again. Then the network fails.
void trial::restart_with_other_volume(unsigned node) {
    machine& each = *machines_[node];
    const auto restart_for = [&](std::uint64_t duration_ns) {
        const std::uint64_t end_ns = now_ns() + duration_ns;
        while (now_ns() < end_ns && result_.violation.empty()) {
            if (!each.has_daemon()) {
                each.start_daemon(now_ns());
            }
            pass(300 * ms);
        }
    };
    nodes_[node].works = false;
    each.kill_daemon(now_ns());
    each.write_file({quorumd::volume_mask{1} << volume_count_, 0});
    restart_for(random_.between(3000, 8000) * ms);
    nodes_[node].part = node + 1;
    restart_for(detection_ns_);
    // The others wait for a daemon that has just left the volumes, which is a second fault.
    for (node_state& state : nodes_) {
        state.works = false;
    }
    form_rings();
    restart_for(2 * in_ns(quorumd::recovery_max(common_.times)));
    expect_vote(0);
}

// One node's I/O takes up to 5 s. Then it, or another node, is cut off or shut down.
void trial::lose_beside_slow_node(unsigned node) {
    const std::uint64_t io_ns = random_.between(20, random_.chance(0.5) ? 500 : 5000) * ms;
    if (options_.prints_trace) {
        fmt::print("I/O takes {} ms\n", io_ns / ms);
    }
    set_latency(node, latency_of(io_ns));
    slow_ = node;
    nodes_[node].works = false;
    // Otherwise it would be a node that falls silent late.
    pass(in_ns(common_.times.take) + 4 * io_ns + random_.below(4 * io_ns));
    const unsigned lost =
        common_.slots > 2 && random_.chance(0.5) ? (node + 1) % common_.slots : node;
    if (lost == node || random_.chance(0.5)) {
        nodes_[lost].part = lost + 1;
        lose(lost);
    } else {
        shut_down(lost);
        expect_vote(now_ns());
    }
    if (common_.slots > 2 && !machines_[working().front()]->has_vote()) {
        fail("the healthy nodes have no vote");
    }
    set_latency(node, latency_);
    slow_.reset();
    pass(io_ns);
}

// Some nodes leave in turn, and the rest stops at once. They boot in any order.
void trial::start_cold(unsigned node) {
    for (; working().size() > fewest() && random_.chance(0.8); node = (node + 1) % common_.slots) {
        random_.chance(0.5) ? die(node) : shut_down(node);
        expect_vote(now_ns());
    }
    std::vector<unsigned> order;
    for (unsigned each = 0; each < common_.slots; ++each) {
        machines_[each]->crash(now_ns());
        nodes_[each] = {.works = false};
        order.insert(order.begin() + static_cast<std::ptrdiff_t>(random_.below(each + 1)), each);
    }
    const quorumd::slot_set last = history_.last();
    for (const unsigned each : order) {
        machines_[each]->boot(now_ns());
        form_rings();
        pass(in_ns(2 * common_.times.drop + quorumd::recovery_max(common_.times)));
        const quorumd::slot_set& members = machines_[each]->members();
        const bool is_due = !(members & last).empty() && members.count() >= fewest();
        if (nodes_[each].is_quorate != is_due) {
            fail(is_due ? "an heir has no quorum" : "stale nodes have quorum");
        }
    }
}

// As soon as a node votes again, the next one stops.
void trial::restart_in_turn(unsigned node) {
    sync_max_ns_ = 2 * ballot_ns();
    for (unsigned count = 0; count < 3; ++count, node = (node + 1) % common_.slots) {
        shut_down(node);
        pass(sync_max_ns_ + 100 * ms);
        repair();
    }
    sync_max_ns_ = never_ns;
}

// Neither a lone survivor nor the majority of a tie-breaker loses quorum.
void trial::pause_storage(unsigned node) {
    for (; fewest() == 1 && working().size() > 1; node = (node + 1) % common_.slots) {
        shut_down(node);
        expect_vote(now_ns());
    }
    const bool hangs = random_.chance(0.5);
    const auto set_paused = [&](bool is_paused) {
        for (unsigned each = 0; each < common_.slots; ++each) {
            for (unsigned volume = 0; volume < volume_count_; ++volume) {
                const double errors = is_paused && !hangs ? 1 : 0;
                ports_[each][volume]->set_hanging(is_paused && hangs);
                set_path(each, volume, errors, errors);
            }
        }
    };
    set_paused(true);
    if (fewest() > 1) {
        machine& other = *machines_[(node + 1) % common_.slots];
        other.kill_daemon(now_ns());
        other.start_daemon(now_ns());
        die(node);
    }
    const std::uint64_t back_ns =
        now_ns() + random_.below(in_ns(common_.times.hold - 4 * common_.times.interval));
    while (now_ns() < back_ns + in_ns(common_.times.drop)) {
        pass(20 * ms);
        set_paused(now_ns() < back_ns);
        if (!machines_[working().front()]->has_vote()) {
            fail("the vote was lost");
        }
    }
}

void trial::shut_down(unsigned node) {
    nodes_[node].works = false;
    machines_[node]->stop_daemon(now_ns());
    pass(in_ns(common_.times.interval));
    machines_[node]->crash(now_ns());
    form_rings();
}

void trial::set_latency(unsigned node, const test::sim_latency& latency) {
    for (const auto& port : ports_[node]) {
        port->set_latency(latency);
    }
}

void trial::set_path(unsigned node, unsigned volume, double read_errors, double write_errors) {
    ports_[node][volume]->set_rate(sim_fault::read_error, read_errors);
    ports_[node][volume]->set_rate(sim_fault::write_error, write_errors);
}

// The node no longer passes the token, which may have been held for a while already.
void trial::lose(unsigned node) {
    const std::uint64_t since_ns = now_ns();
    const quorumd::membership_id ring = machines_[node]->ring();
    nodes_[node].works = false;
    for (const auto& each : machines_) {
        if (each->ring() == ring) {
            each->set_token(false, now_ns());
        }
    }
    pass(random_.between(detection_ns_ * 92 / 100, detection_ns_));
    form_rings();
    expect_vote(since_ns);
}

// Gives a new ring to each part of the network whose members have changed.
void trial::form_rings() {
    for (unsigned part = 0; part <= nodes_.size(); ++part) {
        quorumd::slot_set members;
        for (format::slot_index node = 0; node < common_.slots; ++node) {
            if (nodes_[node].part == part && machines_[node]->has_corosync()) {
                members.set(node);
            }
        }
        const quorumd::membership_id ring{part + 1, ++ring_sequence_};
        for (format::slot_index node = 0; node < common_.slots; ++node) {
            machine& each = *machines_[node];
            if (members.test(node) && (each.members() != members || part == 0)) {
                each.change_ring(ring, members, now_ns());
                nodes_[node].is_syncing = true;
                nodes_[node].ring_ns = now_ns();
            }
        }
    }
}

void trial::repair() {
    for (unsigned node = 0; node < nodes_.size(); ++node) {
        machine& each = *machines_[node];
        const volume_file right{quorumd::first_volumes(volume_count_), 0};
        if (each.file() != right) {
            each.kill_daemon(now_ns());
            each.write_file(right);
        }
        for (unsigned volume = 0; volume < volume_count_; ++volume) {
            set_path(node, volume, 0, 0);
        }
        each.hang_main(false);
        each.hang_votes(false);
        each.hang_corosync(false, now_ns());
        if (!each.is_up()) {
            each.boot(now_ns());
            nodes_[node].is_quorate = false;
        } else if (!each.has_daemon()) {
            each.start_daemon(now_ns());
        }
        nodes_[node].part = 0;
        nodes_[node].frozen_ns = 0;
    }
    form_rings();
    const auto all_vote = [this] {
        return std::ranges::all_of(machines_, [this](const auto& each) {
            return each->has_vote() && each->may_vote(now_ns());
        });
    };
    const std::uint64_t end_ns =
        now_ns() + in_ns(common_.times.drop + quorumd::recovery_max(common_.times));
    while (!all_vote() && now_ns() < end_ns) {
        pass(100 * ms);
    }
    if (!all_vote()) {
        fail("not all nodes have the vote");
    }
    for (node_state& each : nodes_) {
        each.works = true;
    }
    // Silence counts only from the first confirmed block on.
    pass(in_ns(common_.times.interval));
}

// Waits until a partition is quorate on all its nodes, and then for as long as a wrong decision
// could still take the vote from it.
void trial::expect_vote(std::uint64_t since_ns) {
    const auto has_won = [this](const std::unique_ptr<machine>& first) {
        for (format::slot_index node = 0; node < common_.slots; ++node) {
            const bool votes = machines_[node]->has_vote() && !nodes_[node].is_syncing;
            if (first->members().test(node) && !votes && node != slow_) {
                return false;
            }
        }
        return first->has_vote();
    };
    const std::uint64_t end_ns = since_ns + in_ns(quorumd::recovery_max(common_.times));
    while (std::ranges::none_of(machines_, has_won) && now_ns() < end_ns) {
        pass(20 * ms);
    }
    const bool was_in_time = std::ranges::any_of(machines_, has_won);
    pass(in_ns(common_.times.take));
    if (!was_in_time || std::ranges::none_of(machines_, has_won)) {
        fail("no partition has the vote in time");
    }
}

void trial::pass(std::uint64_t duration_ns) {
    const std::uint64_t end_ns = now_ns() + duration_ns;
    while (result_.violation.empty()) {
        std::uint64_t next_ns = never_ns;
        for (const auto& volume : volumes_) {
            next_ns = std::min(next_ns, volume->next_event_ns());
        }
        for (const auto& each : machines_) {
            next_ns = std::min(next_ns, each->next_event_ns());
        }
        if (next_ns > end_ns) {
            break;
        }
        clock_.advance_to(next_ns);
        for (const auto& volume : volumes_) {
            volume->settle();
        }
        exchange_devices(machines_, live_devices_, now_ns());
        for (const auto& each : machines_) {
            each->run(now_ns());
        }
        follow_quorum();
    }
    clock_.advance_to(end_ns);
}

// Corosync reports the quorum of a new ring when no member waits for its device any longer.
void trial::follow_quorum() {
    if (const auto violation = history_.follow(machines_, now_ns()); !violation.empty()) {
        fail(violation);
    }
    const auto workers = std::ranges::count(nodes_, true, &node_state::works);
    for (unsigned node = 0; node < nodes_.size(); ++node) {
        const machine& each = *machines_[node];
        node_state& state = nodes_[node];
        const auto holds_up = [&](const std::unique_ptr<machine>& other) {
            return other->ring() == each.ring() && other->has_corosync() && other->is_waiting();
        };
        state.is_syncing = state.is_syncing && std::ranges::any_of(machines_, holds_up);
        if (state.is_syncing && state.works && now_ns() - state.ring_ns > sync_max_ns_) {
            fail("the cluster stands still for longer than a ballot takes");
        }
        if (!each.has_corosync() || state.is_syncing) {
            continue;
        }
        const bool was_quorate = std::exchange(state.is_quorate, each.has_enough_votes());
        if (was_quorate && !state.is_quorate && state.works && 2 * workers > common_.slots) {
            fail(fmt::format("node {} of the majority has lost quorum", node + 1));
        }
    }
    for (unsigned node = 0; node < nodes_.size(); ++node) {
        for (unsigned other = 0; other < nodes_.size(); ++other) {
            check_overlap(node, other);
        }
    }
}

// `node` is quorate in a new ring. `other` may then still be quorate only in its sync phase: if its
// daemon has been frozen for as long as a vote can last, or beside a majority that waits for
// nobody.
void trial::check_overlap(unsigned node, unsigned other) {
    const node_state& ours = nodes_[node];
    const node_state& theirs = nodes_[other];
    if (!machines_[node]->has_vote() || ours.is_syncing || !theirs.is_quorate ||
        !machines_[other]->has_corosync() || machines_[node]->ring() == machines_[other]->ring()) {
        return;
    }
    const std::uint64_t silent_ns = in_ns(quorumd::linger(common_.times));
    const bool is_excused = (breaks_ties() && machines_[node]->is_in_full_ring()) ||
                            (theirs.frozen_ns != 0 && now_ns() >= theirs.frozen_ns + silent_ns);
    if (!theirs.is_syncing || !is_excused) {
        fail(fmt::format("nodes {} and {} are quorate in two rings", node + 1, other + 1));
    }
}

std::vector<unsigned> trial::working() const {
    std::vector<unsigned> found;
    for (unsigned node = 0; node < nodes_.size(); ++node) {
        if (nodes_[node].works) {
            found.push_back(node);
        }
    }
    return found;
}

void trial::fail(const std::string& text) {
    if (result_.violation.empty()) {
        result_.violation = fmt::format("after '{}', at {} ms: {}", fault_, now_ns() / ms, text);
    }
}

}  // namespace

void run_trial(const run_options& options, run_result& result) { trial(options, result).run(); }

}  // namespace diskhb::quorum_sim
