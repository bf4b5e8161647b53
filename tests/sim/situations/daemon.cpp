// SPDX-License-Identifier: BSD-3-Clause
// The volume, the paths and the sensor. daemon_traffic.cpp has `peers` and the relay.
#include "daemon.hpp"

#include "plugin/paths/forecast_report.hpp"

namespace diskhb::situations {

namespace {

// The mean age of a beat at a step.
constexpr time beat_age = 50ms;
// A ring that has carried a split for so long has had its proof.
constexpr time proof_held = 500ms;
constexpr time peer_timeout = 1s;
constexpr time marks_interval = 1s;
constexpr std::chrono::microseconds round_trip{200};
constexpr time receipt_time = 10ms;
constexpr std::uint32_t datagram_bytes = 1472;
constexpr std::uint16_t token_bytes = 100;

}  // namespace

simulated_daemon::simulated_daemon(const daemon_surroundings& around, ringd::daemon_config config,
                                   daemon_files& files, time joins_at)
    : around_(around),
      at_(around.at),
      config_(std::move(config)),
      files_(files),
      node_(config_.node_id - 1),
      joins_at_(joins_at),
      incarnation_(at_.draw(topic::daemon, static_cast<std::uint64_t>(now().count()) + node_)),
      rings_{{config_.rings.front().link}},
      probes_([this, count = incarnation_]() mutable { return at_.draw(topic::daemon, ++count); }),
      sensor_(config_,
              {[this](const auto& destination, const auto&) { return kernel_.way_to(destination); },
               [](const std::string&) { return std::optional<std::uint32_t>(0); }},
              files.network, static_cast<std::uint32_t>(incarnation_)),
      peers_(config_, incarnation_, files.subnets) {
    heard_at_.fill(long_ago);
    for (unsigned other = 0; other < at_.the.nodes; ++other) {
        if (other != node_) {
            rings_.front().engine.peers.emplace_back().node_id = other + 1;
        }
    }
    paths_.resume(files.network, now());
    paths_.take_config(config_.paths);
    // Nothing else runs meanwhile, so the others can read the sensor's own copy.
    seen_.own = {std::shared_ptr<void>(), &sensor_.states()};
    reading_.is_forwarding = at_.the.server == server_kind::container;
    step_sensor();
    peers_.take_config();
    probes_.set_paths(peers_.probed_paths(), config_.paths.avoids_faulty_network);
}

simulated_daemon* simulated_daemon::running(unsigned node) const {
    return at_.runs(node) ? around_.daemons[node].get() : nullptr;
}

// --- The volume.

bool simulated_daemon::has_volume() const {
    return at_.runs(node_) && at_.now >= joins_at_ && at_.has_volume(node_);
}

simulated_daemon* simulated_daemon::over_volume(unsigned node) const {
    simulated_daemon* const other = running(node);
    return other != nullptr && has_volume() && other->has_volume() ? other : nullptr;
}

simulated_daemon* simulated_daemon::over_open_ring(unsigned node) const {
    simulated_daemon* const other = over_volume(node);
    return other != nullptr && !has(closed_, node) && !has(other->closed_, node_) ? other : nullptr;
}

void simulated_daemon::beat() {
    if (!has_volume()) {
        return;
    }
    block_ = {at_.now, outcome().note, 0};
    for (unsigned other = 0; other < at_.the.nodes; ++other) {
        block_.hears |= at_.now - heard_at_[other] < peer_timeout ? only(other) : 0;
    }
}

void simulated_daemon::read_beats() {
    for (peer_status& peer : rings_.front().engine.peers) {
        const unsigned node = peer.node_id - 1;
        if (const simulated_daemon* const other = over_volume(node)) {
            heard_at_[node] = other->block_.written_at;
            peer.incarnation = other->incarnation_;
            peer.note = other->block_.note;
            peer.hears_us = has(other->block_.hears, node_);
        }
        if (heard_at_[node] != long_ago) {
            peer.timely_ago = peer.heard_ago = at_.now - heard_at_[node] + beat_age;
            peer.hears_us &= peer.heard_ago < peer_timeout;
        }
    }
}

void simulated_daemon::step() {
    step_paths();
    step_sensor();
    step_peers();
    if (config_.peers.relays) {
        step_relay();
    }
    if (at_.the.has_trace) {
        tell_reasons();
    }
}

// --- path_service.

void simulated_daemon::take_marks(const paths::carrier_facts& marks) {
    if ((at_.now - joins_at_) % marks_interval == 0s) {
        carrier_ = marks;
    }
}

void simulated_daemon::step_paths() {
    paths_.look(corosync_, around_.services.is_online(node_), now());
    paths::path_reading reading{.findings = {}, .own = *seen_.own, .own_age = tick};
    probes_.begin_round(
        {[this](const ringd::peer_path& path) { return paths_.is_down_for_knet(path); },
         [](const ringd::peer_path&) { return datagram_bytes; }, [this] { return now(); },
         [this](const ringd::peer_path& path, const auto& datagram, std::uint32_t) {
             return send_probe(path, datagram);
         }});
    reading.findings = probes_.findings();
    review_flows(reading.findings);
    reading.has_tap = true;
    reading.carrier = carrier_;
    reading.has_uncarried_subnet = has_uncarried_subnet_;
    seen_.peers = std::make_shared<const sensor::peer_states>(paths_.decide(
        std::move(reading),
        [](paths::path_policy& policy, const auto& rules, const auto& input, clock_time when)
            -> const paths::path_decision& { return policy.step(rules, input, when); }));

    closed_ = unlinked_ = shut_ = tokenless_ = 0;
    for (const auto& [node_id, choice] : outcome().decision.peers) {
        closed_ |= outcome().decision.passes_corosync_to(node_id) ? 0 : only(node_id - 1);
        unlinked_ |= choice.keeps_link ? 0 : closed_ & only(node_id - 1);
        shut_ |= outcome().shut_out.contains(node_id) ? only(node_id - 1) : 0;
        tokenless_ |= choice.drops_token ? only(node_id - 1) : 0;
        muted_[node_id - 1] = seen_.own->tables ? choice.muted : 0;
    }
    const bool is_carrying = std::ranges::any_of(outcome().decision.peers, [&](const auto& each) {
        return each.second.is_apart && over_open_ring(each.first - 1) != nullptr;
    });
    carried_for_ = is_carrying ? carried_for_ + tick : 0ms;
    at_.record.has_carried |= carried_for_ >= proof_held;
    if (node_ == 0 && at_.now == -tick) {
        for (const auto& row : paths::forecast_of(paths_.config().rules, outcome(), *seen_.own,
                                                  config_.peers.relays)) {
            at_.record.forecast[row.fault] = {row.moves_nothing, row.reason};
        }
    }
    files_.network = outcome().record;
    if (outcome().asks_corosync) {
        ask_corosync();
    }
}

void simulated_daemon::ask_corosync() {
    if (!around_.rings.is_started(node_)) {
        return;
    }
    const line& the = at_.the;
    const bool is_first = std::exchange(corosync_.links.local_node_id, node_ + 1) == 0;
    for (unsigned node = 0; is_first && node < the.nodes; ++node) {
        corosync_.nodes.push_back({node + 1, name_of(node)});
        if (node != node_) {
            corosync_.links.others.emplace_back().node_id = node + 1;
        }
    }
    for (corosync::node_links& other : corosync_.links.others) {
        for (unsigned link = 0; link < around_.links.links(); ++link) {
            corosync::link_state& state = other.links.at(link);
            state.enabled = at_.has_link(link);
            state.connected = around_.links.is_up(node_, other.node_id - 1, link);
        }
        other.reachable = std::ranges::any_of(other.links, &corosync::link_state::connected);
    }
    const quorum& votes = around_.votes;
    corosync_.votes = {votes.needed(), votes.has_arbiter() ? 1U : 0U, votes.has_device_vote(node_),
                       votes.is_quorate(node_)};
    corosync_.members.clear();
    for (node_set rest = around_.rings.members(node_); rest != 0; rest &= rest - 1) {
        corosync_.members.push_back(lowest(rest) + 1);
    }
}

// The other node reads its socket only in its step, and so makes no use of it before.
sensor::probe_rounds::dispatch simulated_daemon::send_probe(
    const ringd::peer_path& path, const sensor::probe_datagram& datagram) {
    using enum sensor::probe_rounds::dispatch;
    const auto [network, to] = address_plan::place_of(path.address);
    const ringd::peer_probe& probe = datagram.probe;
    const auto serial = static_cast<unsigned>(probe.token % 2 * 2 + (probe.is_reply ? 1 : 0));
    // A node whose lease has ended may name its virtual IP, where no probe passes.
    simulated_daemon* const other = to < nodes_most ? running(to) : nullptr;
    if (other != nullptr && around_.wires.passes(node_, to, network, packet::probe, serial) &&
        other->probes_.knows(probe)) {
        other->probes_.take(datagram, now() + round_trip / 2);
    }
    return around_.wires.has_address(node_, network) ? sent : unroutable;
}

void simulated_daemon::review_flows(sensor::network_findings& findings) {
    for (auto& [address, found] : findings) {
        if (!paths::flow_review::is_tapped(paths_.config(), found.path)) {
            continue;
        }
        const std::uint32_t node_id = found.path.node_id;
        const unsigned link = found.path.link.value_or(0);
        auto& flow = flows_[node_id - 1][link];
        if (!flow) {
            flow = std::make_unique<tapped_flow>();
        }
        flow->sent.step(now());
        const auto terms = flow->review.step(
            paths_.config().links.at(link),
            {flow->sent.take_tally(), has(paths::links_up(corosync_, node_id), link), true,
             paths_.copy_ring_to(node_id).has_value()},
            found);
        flow->sent.set_wait(terms.wait);
        flow->may_copy = terms.may_copy;
        flow->copy_until = paths_.copies_until(node_id, findings);
    }
}

bool simulated_daemon::send_by_ring(unsigned to, bool is_data) {
    ++rings_.front().packets;
    const simulated_daemon* const other = over_volume(to);
    return is_data ? over_open_ring(to) != nullptr
                   : other != nullptr && !has(unlinked_, to) && !has(other->unlinked_, node_);
}

bool simulated_daemon::send_by_network(unsigned to, unsigned link, bool is_data, bool arrives) {
    tapped_flow* const flow = flows_[to][link].get();
    if (flow == nullptr) {
        return arrives;
    }
    const notes::packet_mark mark = ++marks_;
    flow->sent.take({now(), 0, mark, token_bytes, is_data});
    const simulated_daemon* const other = running(to);
    tapped_flow* const back = other != nullptr ? other->flows_[node_][link].get() : nullptr;
    if (back != nullptr && has(other->tokenless_, node_)) {
        back->received.skip();
    }
    if (arrives && back != nullptr) {
        notes::receipt_book& book = back->received;
        book.add(mark);
        const auto receipt = notes::parse_receipt(book.write());
        if (receipt && around_.wires.passes(to, node_, at_.the.links[link], packet::probe, mark)) {
            flow->sent.take(*receipt, now() + receipt_time);
        }
    }
    const clock_time later = now() + tick - 1ms;
    // A duplicate that waits for the next probe has no delay here.
    const auto is_answered = [&](unsigned network) {
        return around_.wires.passes(node_, to, network, packet::probe, mark) &&
               around_.wires.passes(to, node_, network, packet::probe, mark);
    };
    flow->sent.copy_until(std::ranges::any_of(at_.the.links, is_answered) ? clock_time::max()
                                                                          : flow->copy_until);
    flow->sent.step(later);
    while (const auto copy = flow->sent.next_copy(later)) {
        arrives |= copy->mark == mark && flow->may_copy && over_open_ring(to) != nullptr;
    }
    return arrives;
}

void simulated_daemon::tell_reasons() {
    const paths::path_outcome& found = outcome();
    const auto tell = [&](const std::string& subject, std::string text) {
        if (std::exchange(told_[subject], text) != text && at_.now >= 0s) {
            at_.tell("n{} {}: {}", node_ + 1, subject, text);
        }
    };
    for (const auto& [node_id, choice] : found.decision.peers) {
        constexpr std::array gates{"open", "arriving", "suspended", "closed"};
        std::string text = gates.at(static_cast<std::size_t>(choice.gate));
        if (choice.gate == notes::ring_gate::open && choice.stands_back != notes::stand_back::no) {
            text = fmt::format("stands back, {}", name_of(choice.stands_back));
        }
        tell(fmt::format("ring to n{}", node_id), text + (choice.muted != 0 ? ", muted" : ""));
    }
    for (const auto& [address, state] : peers_.paths()) {
        tell("route to " + net::to_string(address), state.is_on_ring ? "ring" : "network");
    }
    tell("uncarried", peers_.why_uncarried());
    for (const auto& [name, port] : relay_.covered()) {
        const std::uint32_t neighbour = port.policy.neighbour();
        tell("relay for " + name,
             neighbour == 0 ? "off"
                            : fmt::format("by n{}, {}", neighbour,
                                          std::ranges::any_of(found.input.network.contacts,
                                                              &sensor::network_contact::is_relayed)
                                              ? "proven"
                                              : "not proven"));
    }
    for (const std::string& each :
         reasons_.take(paths_.config().rules, found.input, found.decision)) {
        if (at_.now >= 0s) {
            at_.tell("n{} paths: {}", node_ + 1, each);
        }
    }
}

// --- sensor.

void simulated_daemon::step_sensor() {
    const bool is_due = sensor_.is_reading_due(seen_, kernel_.has_news());
    if (kernel_.hangs()) {
        reading_.tables = is_due ? nullptr : reading_.tables;
    } else if (is_due || !reading_.tables) {
        reading_.tables = std::make_shared<const net::host_network>(kernel_.tables());
    }
    sensor_.judge(*seen_.peers, reading_);
    reading_.answers = std::exchange(next_frames_, {});
    reading_.relayed_answers.clear();
    for (const auto& each : sensor_.finish(std::chrono::steady_clock::time_point(now()))) {
        ask(each);
    }
}

// A node that takes its step later in this tick must not hear the frame sooner than the others.
void simulated_daemon::broadcast(unsigned network, std::uint32_t call_sign) {
    for (unsigned to = 0; to < at_.the.nodes; ++to) {
        simulated_daemon* const other = running(to);
        if (to != node_ && other != nullptr &&
            around_.wires.passes(node_, to, network, packet::frame)) {
            (to > node_ ? other->next_frames_ : other->reading_.answers)
                .push_back(
                    {sensor::question_kind::frame, kernel_.interface_of(network), {}, call_sign});
        }
    }
}

void simulated_daemon::ask(const sensor::outgoing_question& one) {
    using enum sensor::question_kind;
    const unsigned network = plan_.network_at(one.interface_index);
    if (one.kind == frame) {
        return broadcast(network, one.token);
    }
    const unsigned whom = around_.others.holder_of(one.address);
    if (whom == hosts_most) {
        return;
    }
    const sensor::answer reply{one.kind, one.interface_index, one.address, one.token,
                               plan_.shown_mac_of(whom, network)};
    if (one.kind == relayed_ping) {
        if (one.sender && around_.others.answers_relayed(node_, whom, *one.sender, true)) {
            reading_.relayed_answers.push_back(reply);
        }
    } else if (around_.others.answers(node_, whom, network,
                                      one.kind == arp ? packet::arp : packet::ping)) {
        reading_.answers.push_back(reply);
    }
}

}  // namespace diskhb::situations
