// SPDX-License-Identifier: BSD-3-Clause
#include "simulation_run.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "support/sealed_volume.hpp"

namespace diskhb::sim {

simulation::simulation(std::uint64_t seed, fault_choice faults, sealing seal)
    : random_(test::mix(seed)),
      plan_(seed < first_stream_seed ? draw_plan(random_, faults, seal)
                                     : with_streams(draw_plan(random_, faults, seal))),
      ring_(test::sealed(test::small_superblock("sim", plan_.has_streams ? 1 << 20 : 256 * 1024,
                                                static_cast<std::uint16_t>(std::max<std::uint64_t>(
                                                    plan_.nodes, random_.between(2, 8)))),
                         seal.is_sealed ? test::key_from() : nullptr)),
      judge_(age_ns_most(plan_)),
      clients_(plan_.nodes),
      restarts_ns_(plan_.nodes, test::sim_never_ns),
      heals_ns_(plan_.nodes, test::sim_never_ns),
      foreign_(ring_, judge_, random_.next()),
      is_healthy_(faults != fault_choice::all) {
    if (seal.has_intruder) {
        add_intruder();
    }
    for (std::uint32_t id = 1; id <= plan_.nodes; ++id) {
        nodes_.push_back(std::make_unique<virtual_node>(plan_of(id), ring_, judge_));
        restarts_ns_[id - 1] = ring_.now_ns() + random_.below(500 * ms);
    }
    for (auto& each : nodes_) {
        set_rates(each->port());
        each->port().set_latency({20 * us, 150 * us, 30 * us, 300 * us, plan_.slow_ns});
    }
    count(fault::clock_rate, plan_.clocks_differ ? 1 : 0);
    count(fault::number_wrap, plan_.numbers_wrap ? 1 : 0);
    outcome_.note_drawn(plan_.troubles);
    outcome_.nodes = plan_.nodes;
    snapshot_ = ring_.volume().snapshot();
}

void simulation::set_rates(test::sim_port& port) const {
    for (std::size_t which = 0; which < test::sim_fault_count; ++which) {
        port.set_rate(static_cast<test::sim_fault>(which), plan_.io_rates[which]);
    }
}

std::vector<std::uint32_t> simulation::peers_of(std::uint32_t id) const {
    std::vector<std::uint32_t> peers;
    for (std::uint32_t peer = 1; peer <= plan_.nodes; ++peer) {
        if (peer != id) {
            peers.push_back(peer);
        }
    }
    return peers;
}

node_plan simulation::plan_of(std::uint32_t id) {
    node_plan made;
    made.options = plan_.options;
    made.options.node_id = id;
    made.options.peers = peers_of(id);
    if (plan_.numbers_wrap) {
        const std::uint64_t laps = random_.between(1, 3);
        made.start = {0 - laps * ring_.content().geometry.log_bytes, 0 - random_.below(500)};
    }
    made.clock_offset_ns = random_.below(1'000'000) * second;
    if (plan_.clocks_differ) {
        made.clock_rate_ppm = static_cast<std::int64_t>(random_.below(20'001)) - 10'000;
    }
    made.seed = random_.next();
    made.intruder = intruder_ ? &*intruder_ : nullptr;
    return made;
}

outcome simulation::run() {
    const std::uint64_t begin_ns = ring_.now_ns();
    next_trouble_ns_ = begin_ns + second;
    faults_end_ns_ = begin_ns + plan_.fault_ns;
    while (ring_.now_ns() < faults_end_ns_) {
        advance(faults_end_ns_);
    }
    end_faults();
    const std::uint64_t healed_ns = ring_.now_ns();
    find_together();
    if (judge_.violations().empty()) {
        exchange();
    }
    outcome_.recovery_ns = ring_.now_ns() - healed_ns;
    return finish(begin_ns);
}

outcome simulation::run_healthy() {
    const std::uint64_t begin_ns = ring_.now_ns();
    faults_ended_ = true;
    find_together();
    const std::uint64_t quiet_ns = 5 * plan_.beat_ns + second;
    std::uint64_t expected = 0;
    for (const std::uint64_t end_ns = ring_.now_ns() + quiet_ns; ring_.now_ns() < end_ns;) {
        advance(end_ns);
    }
    const std::uint64_t before = judge_.datagrams_delivered();
    for (int letter = 0; letter < 500; ++letter) {
        virtual_node& from = *nodes_[random_.below(nodes_.size())];
        const auto to = static_cast<std::uint32_t>(random_.below(nodes_.size() + 1));
        if (to == from.id()) {
            continue;
        }
        const std::size_t size = random_.between(48, random_.chance(0.1) ? 9000 : 300);
        if (!from.send_datagram(to, packet_type::cluster, size)) {
            judge_.violated(fmt::format("node {} refused a datagram", from.id()));
        }
        expected += to == every_node ? nodes_.size() - 1 : 1;
        const std::uint64_t pause_ns = random_.below(2 * plan_.send_every_ns);
        for (const std::uint64_t end_ns = ring_.now_ns() + pause_ns; ring_.now_ns() < end_ns;) {
            advance(end_ns);
        }
    }
    for (const std::uint64_t end_ns = ring_.now_ns() + second; ring_.now_ns() < end_ns;) {
        advance(end_ns);
    }
    const std::uint64_t arrived = judge_.datagrams_delivered() - before;
    if (arrived != expected) {
        judge_.violated(fmt::format("{} of {} datagrams arrived", arrived, expected));
    }
    return finish(begin_ns);
}

outcome simulation::run_standstills() {
    const std::uint64_t begin_ns = ring_.now_ns();
    faults_ended_ = true;
    const auto run_for = [this](std::uint64_t duration_ns) {
        for (const std::uint64_t end_ns = ring_.now_ns() + duration_ns; ring_.now_ns() < end_ns;) {
            advance(end_ns);
        }
    };
    find_together();
    is_healthy_ = false;  // makes act() send datagrams and messages
    for (int times = 0; times < 3; ++times) {
        run_for(5 * plan_.beat_ns + second);
        virtual_node& target = *nodes_[random_.below(nodes_.size())];
        const std::uint64_t lasts_ns = second + random_.below(3 * second);
        target.stand_still_until(ring_.now_ns() + lasts_ns);
        count(fault::standstill);
        run_for(lasts_ns + random_.below(second));
    }
    find_together();
    exchange();
    return finish(begin_ns);
}

outcome simulation::finish(std::uint64_t begin_ns) {
    if (!judge_.violations().empty()) {
        judge_.violated(describe(plan_));
        for (const auto& each : nodes_) {
            judge_.violated(each->describe());
        }
    }
    check_rules();
    outcome_.settings = describe(plan_);
    outcome_.violations = judge_.violations();
    outcome_.trace_hash = judge_.trace_hash();
    outcome_.letters_sent = judge_.datagrams_sent();
    outcome_.datagrams_delivered = judge_.datagrams_delivered();
    outcome_.messages_delivered = judge_.messages_delivered();
    outcome_.excused = judge_.excused();
    outcome_.oldest_over_ttl_ns = judge_.oldest_ns() - std::min(judge_.oldest_ns(), plan_.ttl_ns);
    outcome_.virtual_ns = ring_.now_ns() - begin_ns;
    outcome_.foreign_blocks_most = foreign_.blocks_most();
    return outcome_;
}

void simulation::advance(std::uint64_t end_ns) {
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
        act(index);
    }
    if (!faults_ended_ && ring_.now_ns() >= next_trouble_ns_) {
        make_trouble();
    }
    if (ring_.now_ns() >= next_intrusion_ns_) {
        intruder_->strike();
        next_intrusion_ns_ = ring_.now_ns() + random_.below(second);
    }
    if (ring_.now_ns() >= rest_begins_ns_) {
        rest_others();
    }
    if (put_back_ns_ <= ring_.now_ns()) {
        put_back_ns_ = test::sim_never_ns;
        foreign_.end(nodes_);
    }
    step_all();
    std::uint64_t next_ns = std::min({end_ns, put_back_ns_, ring_.volume().next_event_ns()});
    for (const auto& each : nodes_) {
        next_ns = std::min(next_ns, each->next_ns());
    }
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
        next_ns = std::min({next_ns, restarts_ns_[index], heals_ns_[index]});
        next_ns = nodes_[index]->is_up() ? std::min(next_ns, clients_[index].next_ns) : next_ns;
    }
    if (!faults_ended_) {
        next_ns = std::min({next_ns, next_trouble_ns_, rest_begins_ns_, next_intrusion_ns_});
    }
    ring_.clock().advance_to(next_ns);
}

void simulation::step_all() {
    ring_.volume().settle();
    const std::size_t first = random_.below(nodes_.size());
    for (std::size_t turn = 0; turn < nodes_.size(); ++turn) {
        nodes_[(first + turn) % nodes_.size()]->step();
    }
}

// Runs the events of one node: its restart, the recovery of its access to the volume, and its
// client.
void simulation::act(std::size_t index) {
    virtual_node& node = *nodes_[index];
    const std::uint64_t now_ns = ring_.now_ns();
    if (restarts_ns_[index] <= now_ns) {
        restarts_ns_[index] = test::sim_never_ns;
        if (!node.is_up()) {
            node.start();
            clients_[index].next_ns = now_ns;
        }
    }
    if (heals_ns_[index] <= now_ns) {
        heals_ns_[index] = test::sim_never_ns;
        node.port().set_hanging(false);
        node.port().set_open_error(0);
        set_rates(node.port());
    }
    if (node.is_up() && clients_[index].next_ns <= now_ns) {
        clients_[index].next_ns =
            std::max(now_ns + random_.below(2 * plan_.send_every_ns) + 1, node.frozen_until_ns());
        if (!is_healthy_) {
            send_something(node);
        }
        if (clients_[index].takes_after_ns <= now_ns) {
            node.take_messages();
            clients_[index].takes_after_ns =
                !faults_ended_ && random_.chance(0.01) ? now_ns + random_.below(second) : 0;
        }
    }
    if (!node.is_up() && restarts_ns_[index] == test::sim_never_ns) {
        restarts_ns_[index] = now_ns + random_.below(faults_ended_ ? 1 : second);
        count(fault::restart);
    }
}

std::size_t simulation::draw_size() {
    const std::uint64_t kind = random_.below(100);
    if (plan_.has_streams && kind < 30) {
        return random_.between(20'000, max_datagram_bytes);
    }
    if (kind < 80) {
        return random_.between(48, 400);
    }
    return kind < 98 ? random_.between(400, 9000) : random_.between(9000, max_datagram_bytes);
}

void simulation::send_something(virtual_node& from) {
    const auto draw_other = [&] {
        const auto drawn = static_cast<std::uint32_t>(random_.between(1, plan_.nodes - 1));
        return drawn < from.id() ? drawn : drawn + 1;
    };
    for (std::uint64_t burst = random_.chance(0.1) ? random_.below(20) : 1; burst > 0; --burst) {
        const std::uint32_t to = random_.chance(0.2) ? every_node : draw_other();
        from.send_datagram(to, static_cast<packet_type>(random_.below(packet_type_count)),
                           draw_size());
    }
    if (random_.chance(0.05)) {
        // As knet does for a message to all: the same fragments for one node after the other.
        const std::size_t size = draw_size();
        const std::uint64_t fragments = random_.between(1, 3);
        for (std::uint32_t to = 1; to <= plan_.nodes; ++to) {
            for (std::uint64_t each = 0; each < fragments && to != from.id(); ++each) {
                from.send_datagram(to, packet_type::cluster, size, random_.chance(0.9) ? each : 0);
            }
        }
    }
    if (random_.chance(0.5)) {
        from.send_message(draw_other(), random_.chance(0.05) ? random_.between(48, 80'000)
                                                             : random_.between(48, 1000));
    }
}

void simulation::end_faults() {
    faults_ended_ = true;
    foreign_.end(nodes_);
    put_back_ns_ = test::sim_never_ns;
    if (intruder_) {
        intruder_->leave();
        outcome_.intrusions = intruder_->counts();
        next_intrusion_ns_ = test::sim_never_ns;
    }
    // A misdirected write may have overwritten a superblock. In that case no node would write
    // again.
    ring_.write_superblocks();
    constexpr std::array<fault, test::sim_fault_count> names = {fault::read_error,
                                                                fault::write_error,
                                                                fault::slow,
                                                                fault::hang,
                                                                fault::lost_write,
                                                                fault::torn_write,
                                                                fault::misdirected_write,
                                                                fault::stale_read,
                                                                fault::bit_flip};
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
        virtual_node& node = *nodes_[index];
        for (std::size_t which = 0; which < names.size(); ++which) {
            count(names.at(which), node.port().count(static_cast<test::sim_fault>(which)));
        }
        node.port().set_all_rates(0);
        node.port().set_open_error(0);
        node.port().set_hanging(false);
        node.freeze_until(0);
        const auto peers = peers_of(node.id());
        if (node.peer_ids() != peers) {
            node.set_peers(peers);
            if (node.is_up()) {
                node.crash();
            }
        }
        heals_ns_[index] = test::sim_never_ns;
        restarts_ns_[index] = node.is_up() ? test::sim_never_ns : ring_.now_ns();
        clients_[index].takes_after_ns = 0;
        clients_[index].next_ns = std::min(clients_[index].next_ns, ring_.now_ns());
    }
}

bool simulation::all_whole() const {
    return std::all_of(nodes_.begin(), nodes_.end(),
                       [](const auto& each) { return each->is_whole(); });
}

// Runs until all nodes hear one another, but for at most most_ns. This is enough time for a slow
// I/O, for opening the volume again, for watching the slot twice, and for a few beats.
void simulation::find_together() {
    const std::uint64_t most_ns =
        3 * second + plan_.slow_ns + 3 * plan_.timeout_ns + 3 * plan_.ttl_ns + 10 * plan_.beat_ns;
    // A misdirected write that was still in flight may hit a superblock after its repair.
    std::uint64_t landed_ns = ring_.now_ns() + plan_.slow_ns + second;
    for (const std::uint64_t end_ns = ring_.now_ns() + most_ns; !all_whole();) {
        if (ring_.now_ns() >= landed_ns) {
            ring_.write_superblocks();
            landed_ns = test::sim_never_ns;
        }
        if (ring_.now_ns() >= end_ns) {
            judge_.violated(fmt::format("not together {} ms after the faults", most_ns / ms));
            return;
        }
        advance(std::min(end_ns, ring_.now_ns() + 10 * ms));
    }
}

bool simulation::exchange_round(std::vector<std::uint64_t>& datagrams,
                                std::vector<std::uint64_t>& messages) {
    bool done = true;
    for (const auto& from : nodes_) {
        for (const auto& to : nodes_) {
            if (from == to) {
                continue;
            }
            const std::size_t pair = (from->id() - 1) * nodes_.size() + to->id() - 1;
            const bool has_datagram =
                judge_.datagrams_from_to(from->id(), to->id()) > datagrams[pair];
            const bool has_message = judge_.messages_from_to(from->id(), to->id()) > messages[pair];
            if (!has_datagram) {
                from->send_datagram(to->id(), packet_type::cluster, 100);
            }
            if (!has_message) {
                from->send_message(to->id(), 100);
            }
            done = done && has_datagram && has_message;
        }
    }
    return done;
}

void simulation::exchange() {
    std::vector<std::uint64_t> datagrams;
    std::vector<std::uint64_t> messages;
    for (const auto& from : nodes_) {
        for (const auto& to : nodes_) {
            datagrams.push_back(judge_.datagrams_from_to(from->id(), to->id()));
            messages.push_back(judge_.messages_from_to(from->id(), to->id()));
        }
    }
    const std::uint64_t end_ns = ring_.now_ns() + second + plan_.slow_ns + 5 * plan_.beat_ns;
    while (!exchange_round(datagrams, messages)) {
        if (ring_.now_ns() >= end_ns) {
            for (std::size_t pair = 0; pair < datagrams.size(); ++pair) {
                const auto from = static_cast<std::uint32_t>(pair / nodes_.size() + 1);
                const auto to = static_cast<std::uint32_t>(pair % nodes_.size() + 1);
                const bool has_datagram = judge_.datagrams_from_to(from, to) > datagrams[pair];
                const bool has_message = judge_.messages_from_to(from, to) > messages[pair];
                if (from != to && (!has_datagram || !has_message)) {
                    judge_.violated(fmt::format("no {} from node {} to node {} after the faults",
                                                has_datagram ? "message" : "datagram", from, to));
                }
            }
            return;
        }
        for (const std::uint64_t round_ns = ring_.now_ns() + 20 * ms; ring_.now_ns() < round_ns;) {
            advance(round_ns);
        }
    }
}

void simulation::check_rules() {
    for (auto& each : nodes_) {
        if (each->port().misuses() != 0) {
            judge_.violated(fmt::format("node {} broke the channel's contract", each->id()));
        }
        for (std::size_t which = 0; which < counter_count; ++which) {
            judge_.trace(each->count(static_cast<counter>(which)));
        }
        if (each->is_up()) {
            each->crash();
        }
        if (each->strays() != 0) {
            judge_.violated(fmt::format("node {} wrote outside its slot", each->id()));
        }
    }
}

outcome simulate(std::uint64_t seed, sealing seal) {
    return simulation(seed, fault_choice::all, seal).run();
}

outcome simulate_health(std::uint64_t seed, sealing seal) {
    return simulation(seed, fault_choice::none, seal).run_healthy();
}

outcome simulate_standstills(std::uint64_t seed) {
    return simulation(seed, fault_choice::standstills).run_standstills();
}

}  // namespace diskhb::sim
