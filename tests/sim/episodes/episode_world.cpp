// SPDX-License-Identifier: BSD-3-Clause
#include "episode_world.hpp"

#include <fmt/core.h>

namespace diskhb::paths_sim {
namespace {

net::ip_address host_address(unsigned network, unsigned node) {
    return {net::ip_family::v4,
            {10, static_cast<std::uint8_t>(network), 0, static_cast<std::uint8_t>(node)}};
}

}  // namespace

episode_world::episode_world(unsigned nodes, std::vector<lan> networks, bool has_network_manager)
    : host_world(nodes, std::move(networks), has_network_manager), count_(nodes) {
    sense = [this, sensor = sense](unsigned node, paths::path_input& input) {
        if (daemons_.contains(node)) {
            probe(node);
            correct(node, input);
        }
        sensor(node, input);
        if (daemons_.contains(node)) {
            daemons_[node].input = input;
        }
    };
    for (unsigned node = 1; node <= nodes; ++node) {
        rules(node).services = config::service_rule::close;
        daemons_[node];
    }
    pass(30s);
}

bool episode_world::passes(unsigned node, const lan& where) {
    const nic_fault fault = where.nics.contains(node) ? where.nics.at(node) : nic_fault::none;
    return !off_.contains(node) && where.of_switch == nic_fault::none && !where.blocks_nodes &&
           !(where.is_first_room_cut && node == 1) &&
           (fault == nic_fault::none || (fault == nic_fault::loss && chance_() % 100 < 16));
}

void episode_world::probe(unsigned node) {
    process& own = daemons_[node];
    for (unsigned other = 1; other <= count_; ++other) {
        for (unsigned at = 0; other != node && at < lans.size(); ++at) {
            sensor::network_judge& judge = own.judges[{other, at}];
            const std::uint64_t round = judge.begin_round({});
            const bool works = passes(node, lans[at]) && passes(other, lans[at]);
            if (works && daemons_.contains(other) && !without_probes.contains(node) &&
                !without_probes.contains(other)) {
                judge.take({round});
            }
            const auto link = lans[at].is_of_cluster ? std::optional(at) : std::nullopt;
            sensor::network_finding& found = own.findings[host_address(at, other)];
            found.path = {other, "", host_address(at, node), host_address(at, other), link};
            found.verdict = judge.verdict();
        }
    }
}

// As path_service does it. knet gives a link up after 1.5 s, and never has a lossy one.
void episode_world::correct(unsigned node, paths::path_input& input) {
    for (paths::peer_sight& peer : input.peers) {
        peer.up = peer.answering = peer.lossy = 0;
        std::optional<unsigned> missed;
        for (unsigned at = 0; at < lans.size() && lans[at].is_of_cluster; ++at) {
            const auto& verdict = daemons_[node].judges[{peer.node_id, at}].verdict();
            const auto is_linked = [&](unsigned end) {
                const auto fault = lans[at].nics.find(end);
                return (fault == lans[at].nics.end() || fault->second != nic_fault::loss) &&
                       passes(end, lans[at]) && !without_corosync.contains(end);
            };
            milliseconds& linked_at = linked_at_[{node, peer.node_id + 100 * at}];
            linked_at = is_linked(node) && is_linked(peer.node_id) ? now() : linked_at;
            const auto bit = static_cast<notes::link_set>(1U << at);
            peer.up |= now() - linked_at < 1500ms ? bit : notes::link_set{0};
            peer.lossy |= verdict.is_lossy() ? bit : notes::link_set{0};
            if (verdict.is_proven) {
                peer.answering |= verdict.is_lost() ? notes::link_set{0} : bit;
                missed = std::min(missed.value_or(UINT_MAX), verdict.missed);
            }
        }
        peer.unanswered_for = missed.value_or(0) * 100ms;
        peer.clean = peer.fluent = peer.answering & static_cast<notes::link_set>(~peer.lossy);
        peer.is_ring_sound &= !without_corosync.contains(peer.node_id);
    }
}

void episode_world::follow_members() {
    const auto has_ring = [&](unsigned node) {
        return daemons_.contains(node) && !without_volume.contains(node);
    };
    for (unsigned one = 1; one <= count_; ++one) {
        for (unsigned other = 1; other <= count_; ++other) {
            if (one == other) {
                continue;
            }
            ring.set(one, other, has_ring(one) && has_ring(other));
            if (reach().has(one, other) && !without_corosync.contains(one) &&
                !without_corosync.contains(other)) {
                joined_at_[{one, other}] = now();
            }
        }
    }
}

void episode_world::find(unsigned node) {
    process& own = daemons_[node];
    paths::episode_input input{rules(node), own.input, decision(node), own.findings,
                               states(node).networks};
    input.patience = detection + 3s;
    input.volume.is_read = !without_volume.contains(node);
    input.volume.is_lost = !input.volume.is_read;
    if (own.input.has_corosync) {
        input.members.push_back(node);
    }
    for (const paths::peer_sight& peer : own.input.peers) {
        if (own.input.has_corosync && now() - joined_at_[{node, peer.node_id}] < detection) {
            input.members.push_back(peer.node_id);
        }
        const bool has_stopped = stopped_.contains(peer.node_id);
        input.rings[peer.node_id] = {peer.silent_for < 1s,
                                     peer.silent_for >= 1s && input.volume.is_read && !has_stopped,
                                     has_stopped, peer.is_ring_sound};
    }
    const auto found = own.finder.step(input, now());
    own.list.step(found, {now(), now().count()});
    for (const ringd::log_line& line : own.journal.step(found, {{1, "n1"}, {2, "n2"}, {3, "n3"}})) {
        journals[node].push_back(line.text);
    }
}

void episode_world::pass(milliseconds duration) {
    for (const auto end = now() + duration; now() < end;) {
        follow_members();
        run(100ms);
        for (const auto& [node, each] : daemons_) {
            find(node);
        }
    }
}

void episode_world::switch_off(unsigned node) {
    off_.insert(node);
    without_corosync.insert(node);
    daemons_.erase(node);
}

void episode_world::switch_on(unsigned node, bool with_corosync) {
    off_.erase(node);
    stopped_.erase(node);
    boot(node, 0ms);
    forget(node);
    daemons_[node];
    without_corosync.insert(node);
    pass(1s);
    if (with_corosync) {
        without_corosync.erase(node);
    }
}

// The others notice a clean leave at once.
void episode_world::stop_corosync(unsigned node) {
    without_corosync.insert(node);
    std::erase_if(joined_at_, [&](const auto& each) {
        return each.first.first == node || each.first.second == node;
    });
}

void episode_world::end_diskhbd(unsigned node, bool says_so) {
    daemons_.erase(node);
    if (says_so) {
        stopped_.insert(node);
    }
}

void episode_world::start_diskhbd(unsigned node) {
    stopped_.erase(node);
    restart(node);
    forget(node);
    daemons_[node];
}

std::vector<control::episode> episode_world::episodes(unsigned node) {
    return daemons_.at(node).list.reply({now(), now().count()}).episodes;
}

std::vector<std::string> episode_world::told(unsigned node, control::episode_kind last) {
    using boost::describe::enum_to_string;
    std::vector<std::string> lines;
    for (const control::episode& each : episodes(node)) {
        std::string line = enum_to_string(each.kind, "");
        if (each.reason != control::episode_reason::unknown) {
            line += fmt::format(" {}", enum_to_string(each.reason, ""));
        }
        line += fmt::format(" n{}{}{}", each.node, each.network.empty() ? "" : " ", each.network);
        if (each.end) {
            line += fmt::format(": {}", enum_to_string(*each.end, ""));
        }
        if (each.kind <= last) {
            lines.push_back(line);
        }
    }
    return lines;
}

}  // namespace diskhb::paths_sim
