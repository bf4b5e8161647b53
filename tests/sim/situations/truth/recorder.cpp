// SPDX-License-Identifier: BSD-3-Clause
#include "recorder.hpp"

#include "plugin/paths/episode/ring_sights.hpp"
#include "plugin/paths/loss_report.hpp"
#include "plugin/sensor/client_evidence.hpp"

namespace diskhb::situations {
namespace {

constexpr time heard_within = 1s;
constexpr time repeats_actions = 2s;

paths::clock_reading clocks_at(time now) { return {now - long_ago, unix_ms_of(now)}; }

}  // namespace

void recorder::step(const daemon_surroundings& around, std::span<const recorder> all) {
    const stage& at = around.at;
    const std::int64_t now_ms = unix_ms_of(at.now);
    follow_power(around);
    if (!at.runs(node_)) {
        return;
    }
    const simulated_daemon* const own = around.daemons[node_].get();
    if (diskhbd_ && (own == nullptr || own->incarnation_ != diskhbd_->incarnation)) {
        diskhbd_.reset();
        relayed_ = 0;
        book_.lose_sight(now_ms);
    }
    if (around.services.is_online(node_)) {
        if (!pacemaker_) {
            pacemaker_.emplace(pacemaker{{{}, now_ms}});
        }
        follow_fencer(around, all);
        follow_services(around);
    }
    if (own == nullptr) {
        return;
    }
    if (!diskhbd_) {
        diskhbd_.emplace(diskhbd{own->incarnation_});
        diskhbd_->read_at = at.now;
    }
    send_actions(at.now);
    find(around, all);
    if (auto generation = diskhbd_->list.generation(); generation != diskhbd_->generation) {
        diskhbd_->generation = std::move(generation);
        book_.take(diskhbd_->list.reply(clocks_at(at.now)).episodes, now_ms);
    } else {
        book_.see(now_ms);
    }
}

control::node_record recorder::record(const history::record_span& span, time now) const {
    return {node_ + 1, unix_ms_of(now),
            history::episodes_in(span, book_.episodes(), unix_ms_of(now))};
}

void recorder::follow_power(const daemon_surroundings& around) {
    const stage& at = around.at;
    const bool is_off = at.powers[node_] == power::off;
    if (std::exchange(is_off_, is_off) == is_off) {
        return;
    }
    const auto is_fenced = [&](const fencing& each) {
        return each.victim == node_ && each.done_at == at.now;
    };
    has_said_farewell_ = is_off && diskhbd_ && at.has_volume(node_) &&
                         !at.is_in(fault_kind::death, node_) &&
                         std::ranges::none_of(at.fencings, is_fenced);
    diskhbd_.reset();
    pacemaker_.reset();
    relayed_ = 0;
    // What the node has left on its disk.
    auto saved = book_.record();
    book_ = history::episode_book({std::to_string(at.now.count()), 0});
    book_.restore(std::move(saved), unix_ms_of(at.now));
}

// The fencers of a partition share their histories.
void recorder::follow_fencer(const daemon_surroundings& around, std::span<const recorder> all) {
    const stage& at = around.at;
    pacemaker& own = *pacemaker_;
    const node_set members = around.rings.members(node_);
    const std::size_t known = own.requests.size() + own.results.size();
    for (std::size_t index = 0; index < at.fencings.size(); ++index) {
        const fencing& each = at.fencings[index];
        if (each.asker == node_ && each.asked_at > at.booted_at[node_]) {
            (each.done_at == never ? own.requests : own.results).insert(index);
        }
    }
    for (const recorder& other : all) {
        if (!at.fencings.empty() && other.node_ != node_ && has(members, other.node_) &&
            other.pacemaker_ && around.rings.delivers(node_)) {
            own.requests.insert(other.pacemaker_->requests.begin(),
                                other.pacemaker_->requests.end());
            own.results.insert(other.pacemaker_->results.begin(), other.pacemaker_->results.end());
        }
    }
    const bool is_fresh = known != own.requests.size() + own.results.size();
    if (!is_fresh && own.fencings.is_at_rest(unix_ms_of(at.now))) {
        return;
    }
    diskhb::pacemaker::pacemaker_facts facts{node_ + 1};
    for (unsigned node = 0; node < at.the.nodes; ++node) {
        facts.names[node + 1] = name_of(node);
        if (has(members, node)) {
            facts.members.insert(node + 1);
        }
    }
    diskhb::pacemaker::action_episodes::history events;
    for (std::size_t index = at.fencings.size(); index-- != 0;) {
        const fencing& each = at.fencings[index];
        const bool is_done = own.results.contains(index);
        if (is_done || (own.requests.contains(index) && each.asked_at > at.booted_at[each.asker])) {
            events.push_back({name_of(each.victim),
                              "reboot",
                              is_done ? "completed" : "pending",
                              is_done ? name_of(each.asker) : "",
                              name_of(each.asker),
                              "pacemaker-controld.7",
                              "",
                              {}});
            if (is_done) {
                events.back().completed_at_s = unix_ms_of(each.done_at) / 1000;
            }
        }
    }
    own.fencings.step(facts, is_fresh ? &events : nullptr, unix_ms_of(at.now));
}

void recorder::follow_services(const daemon_surroundings& around) {
    using enum diskhb::pacemaker::last_action::kind;
    const auto& services = around.at.the.services;
    auto& actions = pacemaker_->actions;
    actions.resize(services.size());
    bool has_changed = false;
    for (std::size_t index = 0; index < services.size(); ++index) {
        const auto what = around.services.serves(node_, index)        ? started
                          : around.services.has_service(node_, index) ? stops
                                                                      : stopped;
        if (what != actions[index].what) {
            actions[index] = {services[index].name, what, std::to_string(around.at.now.count())};
            has_changed = true;
        }
    }
    if (has_changed) {
        pacemaker_->stops.step(node_ + 1, actions, unix_ms_of(around.at.now));
    }
}

void recorder::send_actions(time now) {
    if (!pacemaker_) {
        return;
    }
    auto all = pacemaker_->stops.episodes();
    std::ranges::copy(pacemaker_->fencings.memory().episodes, std::back_inserter(all));
    const bool repeats =
        now % repeats_actions == 0s && std::ranges::any_of(all, &control::episode::is_in_force);
    if (!all.empty() && (all != pacemaker_->sent || repeats || diskhbd_->generation.empty())) {
        control::json request;
        control::add_member(request, "episodes", all);
        diskhbd_->list.take_request(request, clocks_at(now));
        pacemaker_->sent = std::move(all);
    }
}

// A volume that is lost hangs.
void recorder::read_ring(const simulated_daemon& own, std::span<const recorder> all) {
    const time now = own.at_.now;
    statistics& ring = diskhbd_->ring;
    diskhbd_->read_at = own.at_.has_volume(node_) ? now : diskhbd_->read_at;
    ring.io_pending = now - diskhbd_->read_at;
    ring.state = now < own.joins_at_ ? ring_state::watching_slot : ring_state::running;
    ring.peers.resize(own.rings_.front().engine.peers.size());
    for (std::size_t index = 0; index < ring.peers.size(); ++index) {
        peer_status& peer = ring.peers[index];
        peer.node_id = own.rings_.front().engine.peers[index].node_id;
        const time heard_at = own.heard_at_[peer.node_id - 1];
        const bool is_heard = now - heard_at < heard_within;
        if (own.has_volume() && all[peer.node_id - 1].has_said_farewell_) {
            peer.state = peer_state::stopped;
        } else if (is_heard) {
            peer.state = peer_state::alive;
        } else if (heard_at != long_ago && peer.state != peer_state::stopped) {
            peer.state = ring.io_pending >= heard_within ? peer_state::unseen : peer_state::silent;
        }
    }
}

std::vector<control::relayed_port_status> recorder::relayed_ports(const simulated_daemon& own) {
    std::vector<control::relayed_port_status> ports;
    relayed_ = 0;
    for (const auto& [name, port] : own.relay_.covered()) {
        const sensor::network_facts* const facts = own.seen_.network(name);
        if (facts != nullptr && !port.confirmed.empty()) {
            const bool matters = sensor::has_clients(*facts, own.seen_.own->use);
            ports.push_back(
                {node_ + 1,
                 "",
                 port.policy.neighbour(),
                 "",
                 name,
                 {},
                 is_proven(facts->relay),
                 matters && facts->relay != sensor::relay_state::complete ? "it falls short" : ""});
        }
    }
    for (const auto& [network, port] : own.lent_) {
        const sensor::network_facts* const facts = own.seen_.network(port.index);
        for (const auto& [node_id, addresses] : port.claims.claimed(own.now())) {
            const simulated_daemon* const other = own.around_.daemons[node_id - 1].get();
            const auto* const there = other == nullptr ? nullptr : other->seen_.network(port.index);
            relayed_ |= only(node_id - 1);
            ports.push_back({node_id,
                             "",
                             node_ + 1,
                             "",
                             facts->link.name,
                             {},
                             there != nullptr && is_proven(there->relay)});
        }
    }
    return ports;
}

void recorder::find(const daemon_surroundings& around, std::span<const recorder> all) {
    const simulated_daemon& own = *around.daemons[node_];
    const config::path_config& config = own.paths_.config();
    paths::episode_input facts{.rules = config.rules,
                               .paths = own.outcome().input,
                               .decision = own.outcome().decision,
                               .findings = own.seen_.peers->addresses,
                               .networks = own.seen_.own->networks,
                               .members = own.paths_.corosync().members,
                               .patience = paths::in_ms(paths::loss_report::patience_of(config))};
    read_ring(own, all);
    paths::add_ring(diskhbd_->ring, facts);
    for (auto& [node_id, sight] : facts.rings) {
        sight.has_link =
            (paths::links_up(own.paths_.corosync(), node_id) & own.paths_.ring_links()) != 0;
    }
    facts.relayed = relayed_ports(own);
    for (const auto& [address, state] : own.peers_.paths()) {
        if (state.is_on_ring) {
            facts.carried.insert(address);
        }
    }
    const paths::clock_reading now = clocks_at(around.at.now);
    diskhbd_->list.step(diskhbd_->finder.step(facts, now.steady), now);
}

}  // namespace diskhb::situations
