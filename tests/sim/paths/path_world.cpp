// SPDX-License-Identifier: BSD-3-Clause
#include "path_world.hpp"

namespace diskhb::paths_sim {
namespace {

// What a sensor would report with this summary.
diskhb::notes::network_report report_of(const diskhb::sensor::own_network& summary) {
    using enum diskhb::notes::network_state;
    using net::client_sign;
    constexpr std::array states{unknown, no_carrier, silent, answers};
    diskhb::notes::network_report report{
        {{{1},
          summary.serves_nodes_alone ? client_sign::none : client_sign::possible,
          states.at(static_cast<std::size_t>(summary.port))}}};
    if (summary.serves_nodes_alone) {
        report.networks.push_back(
            {{100}, client_sign::possible, summary.has_lost_other_network ? silent : answers});
    }
    return report;
}

// A node whose gateway answers hears the others whose gateways do.
std::vector<diskhb::sensor::network_contact> contacts_of(const diskhb::sensor::own_network& summary,
                                                         const std::set<std::uint32_t>& answered) {
    const auto contact = [&](notes::port_state port) {
        return diskhb::sensor::network_contact{
            port != notes::port_state::no_carrier, true, port == notes::port_state::gateway_lost,
            false,
            port == notes::port_state::gateway_answers ? answered : std::set<std::uint32_t>()};
    };
    std::vector all{contact(summary.port)};
    if (summary.serves_nodes_alone) {
        all.push_back(contact(summary.has_lost_other_network ? notes::port_state::gateway_lost
                                                             : notes::port_state::gateway_answers));
    }
    return all;
}

}  // namespace

void graph::set_all_of(unsigned node, unsigned nodes, bool is_so) {
    for (unsigned other = 1; other <= nodes; ++other) {
        if (other != node) {
            set(node, other, is_so);
        }
    }
}

bool graph::is_transitive(unsigned nodes) const {
    for (unsigned middle = 1; middle <= nodes; ++middle) {
        for (unsigned one = 1; one <= nodes; ++one) {
            for (unsigned other = 1; other < one; ++other) {
                if (has(one, middle) && has(middle, other) && !has(one, other)) {
                    return false;
                }
            }
        }
    }
    return true;
}

unsigned graph::reached_by(unsigned node, unsigned nodes) const {
    unsigned count = 0;
    for (unsigned other = 1; other <= nodes; ++other) {
        count += has(node, other) ? 1 : 0;
    }
    return count;
}

path_world::path_world(unsigned nodes)
    : network(graph::whole(nodes)), ring(graph::whole(nodes)), nodes_(nodes) {
    votes.needed = nodes / 2 + 1;
    for (unsigned id = 1; id <= nodes; ++id) {
        rules(id) = {id, token, {}, token * 6 / 5};
        for (unsigned other = 1; other <= nodes; ++other) {
            rules(id).votes[other] = 1;
        }
    }
}

void path_world::use(config::service_rule rule) {
    for (node& each : nodes_) {
        each.rules.services = rule;
    }
}

void path_world::run(milliseconds duration, milliseconds step_time) {
    for (const auto end = now_ + duration; now_ < end;) {
        now_ += step_time;
        for (unsigned id = 1; id <= nodes_.size(); ++id) {
            const auto& view = nodes_[id - 1].decision.view;
            const beat written{now_, view && !are_notes_hidden ? encode(*view) : node_note(),
                               nodes_[id - 1].incarnation};
            for (unsigned other = 1; other <= nodes_.size(); ++other) {
                if (other != id && ring.has(id, other)) {
                    nodes_[other - 1].heard[id] = written;
                }
            }
        }
        for (unsigned id = 1; id <= nodes_.size(); ++id) {
            if (!old.contains(id)) {
                step(id);
            }
        }
        const graph reached = reach();
        for (unsigned id = 1; id <= nodes_.size(); ++id) {
            nodes_[id - 1].members = reached.reached_by(id, static_cast<unsigned>(nodes_.size()));
        }
    }
}

void path_world::step(unsigned id) {
    node& own = nodes_[id - 1];
    paths::path_input input{!without_corosync.contains(id),
                            !without_tap.contains(id),
                            votes,
                            {},
                            hosts[id],
                            is_drill,
                            proxmox};
    input.network.port = ports[id];
    input.votes.has_device_vote = with_vote.contains(id);
    own.has_seen_all |= own.members == nodes_.size();
    const unsigned of_device = with_vote.contains(id) ? votes.of_device : 0;
    input.votes.is_quorate =
        own.members + of_device >= votes.needed && (own.has_seen_all || !waits_for_all);
    for (unsigned other = 1; other <= nodes_.size(); ++other) {
        if (other == id) {
            continue;
        }
        paths::peer_sight& sight = input.peers.emplace_back();
        sight.node_id = other;
        if (const auto heard = own.heard.find(other); heard != own.heard.end()) {
            sight.silent_for = now_ - heard->second.at;
            sight.incarnation = heard->second.incarnation;
            sight.view = notes::parse_path_view(heard->second.note.bytes());
        }
        // knet keeps the link over a ring up for seconds after the ring has stalled.
        sight.is_ring_sound = is_ring_sound && !without_corosync.contains(other) &&
                              sight.silent_for && *sight.silent_for < 4s;
        if (network.has(id, other)) {
            own.answered_at[other] = now_;
            sight.answering = without_answers.contains(id) ? 0 : 1;
        }
        if (const auto last = own.answered_at.find(other); last != own.answered_at.end()) {
            sight.unanswered_for = std::max(0ms, now_ - last->second - 100ms);
            sight.up = now_ - last->second <= knet_delay ? 1 : 0;
        }
        if (without_link.contains(id) || without_link.contains(other)) {
            sight.up = 0;
        }
        sight.faulty = faulty.contains({id, other}) ? 1 : 0;
        sight.lossy = lossy.contains({id, other}) ? 1 : 0;
        sight.clean = sight.answering & ~sight.lossy;
        sight.fluent = lossy_links_flap && now_ % 2s == 0s ? sight.answering : sight.clean;
    }
    if (sense) {
        sense(id, input);
    } else {
        std::set<std::uint32_t> answered;
        for (unsigned other = 1; other <= nodes_.size(); ++other) {
            if (hosts[other].serves_nodes_alone
                    ? !hosts[other].has_lost_other_network
                    : ports[other] == notes::port_state::gateway_answers) {
                answered.insert(other);
            }
        }
        input.network.report = report_of(input.network);
        input.network.contacts = contacts_of(input.network, answered);
    }
    if (without_report.contains(id)) {
        input.network.report.reset();
    }
    const paths::path_decision& decision = own.policy.step(own.rules, input, now_);
    for (const auto& [other, now] : decision.peers) {
        const paths::peer_choice& before = choice(id, other);
        changes_ += now.stands_back != before.stands_back || now.avoided != before.avoided ? 1 : 0;
    }
    own.decision = decision;
}

void path_world::restart(unsigned id, bool has_record) {
    node& own = nodes_[id - 1];
    paths::path_policy fresh;
    if (has_record) {
        fresh.resume(own.policy.remembered(), own.decision.blamed, now_);
    }
    own = {rules(id), fresh, {}, {}, own.incarnation + 1, own.members, own.has_seen_all};
}

void path_world::boot(unsigned id, milliseconds delay) {
    node& own = nodes_[id - 1];
    own = {rules(id), {}, {}, {}, own.incarnation + 1};
    own.policy.resume({}, {}, now_);
    with_vote.erase(id);
    without_corosync.insert(id);
    run(delay);
    without_corosync.erase(id);
}

bool path_world::is_closed(unsigned one, unsigned other) const {
    const paths::path_decision& decision = nodes_[one - 1].decision;
    return decision.peers.contains(other) && !decision.passes_corosync_to(other);
}

std::set<unsigned> path_world::marked() const {
    std::set<unsigned> found;
    for (const node& each : nodes_) {
        if (each.decision.blamed.is_cut_off) {
            found.insert(each.rules.node_id);
        }
    }
    return found;
}

const paths::peer_choice& path_world::choice(unsigned id, unsigned other) const {
    static const paths::peer_choice none;
    const auto& choices = nodes_[id - 1].decision.peers;
    const auto found = choices.find(other);
    return found == choices.end() ? none : found->second;
}

bool path_world::stands_back(unsigned one, unsigned other) const {
    return choice(one, other).stands_back != stand_back::no ||
           choice(other, one).stands_back != stand_back::no;
}

bool path_world::avoids(unsigned one, unsigned other) const {
    return choice(one, other).avoided != 0 || choice(other, one).avoided != 0;
}

graph path_world::reach() const {
    graph reached;
    for (unsigned one = 1; one <= nodes_.size(); ++one) {
        for (unsigned other = 1; other < one; ++other) {
            reached.set(
                one, other,
                network.has(one, other) ||
                    (ring.has(one, other) && !is_closed(one, other) && !is_closed(other, one)));
        }
    }
    return reached;
}

}  // namespace diskhb::paths_sim
