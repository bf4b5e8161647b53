// SPDX-License-Identifier: BSD-3-Clause
#include "chronicle.hpp"

namespace diskhb::situations {
namespace {

node_set if_so(bool is_so, unsigned node) { return is_so ? only(node) : 0; }

network_truth network_now(const daemon_surroundings& around, unsigned network) {
    const wiring& wires = around.wires;
    network_truth found;
    for (unsigned node = 0; node < around.at.the.nodes; ++node) {
        const auto loses = [&](unsigned other, packet kind) {
            return wires.odds_both_ways(node, other, network, kind) < 1;
        };
        const unsigned gateway = wires.gateway_of(node, network);
        found.dark |= if_so(!wires.has_carrier(node, network), node);
        found.without_address |= if_so(!wires.has_address(node, network), node);
        found.without_pings |= if_so(loses(gateway, packet::ping), node);
        for (const place_kind place : around.at.the.places) {
            const unsigned client = place == place_kind::near ? near_client : room_client;
            found.without_client |=
                if_so(place != place_kind::far && loses(client, packet::ping), node);
        }
        for (unsigned other = 0; other < node; ++other) {
            if (loses(other, packet::corosync) || loses(other, packet::probe)) {
                found.impaired[node] |= only(other);
                found.impaired[other] |= only(node);
            }
        }
    }
    return found;
}

void add_node(const daemon_surroundings& around, unsigned node, moment& now) {
    const line& the = around.at.the;
    const simulated_daemon* const daemon = around.daemons[node].get();
    const bool has_corosync = around.rings.is_started(node);
    now.running |= if_so(around.at.runs(node), node);
    now.paused |= if_so(around.at.powers[node] == power::paused, node);
    now.writing |= if_so(daemon != nullptr && daemon->has_volume(), node);
    now.with_volume |= if_so(around.at.has_volume(node), node);
    now.with_corosync |= if_so(has_corosync, node);
    now.quorate |= if_so(has_corosync && around.votes.is_quorate(node), node);
    now.members[node] = has_corosync ? around.rings.members(node) : 0;
    for (unsigned other = 0; other < the.nodes; ++other) {
        bool is_linked = other == node;
        for (unsigned link = 0; link < the.links.size(); ++link) {
            is_linked |= around.links.is_up(node, other, link);
        }
        now.unlinked[node] |= if_so(!is_linked, other);
    }
    if (daemon != nullptr) {
        const paths::path_decision& decision = daemon->outcome().decision;
        for (const auto& [node_id, choice] : decision.peers) {
            now.shut_out[node] |= if_so(!decision.passes_corosync_to(node_id), node_id - 1);
        }
    }
    for (std::size_t index = 0; index < the.services.size(); ++index) {
        now.services[node] |= around.services.serves(node, index) ? 1U << index : 0;
    }
    const auto is_served = [&](place_kind place) { return around.others.serves(place, 0) > 0; };
    now.unserved |= if_so(the.has_relay && around.services.serves(node, 0) &&
                              std::ranges::none_of(the.places, is_served),
                          node);
}

}  // namespace

void chronicle::take(const daemon_surroundings& around, const by_node<node_set>& relayed) {
    begin_ = moments_.empty() ? around.at.now : begin_;
    moment& now = moments_.emplace_back();
    now.relayed = relayed;
    for (unsigned node = 0; node < around.at.the.nodes; ++node) {
        add_node(around, node, now);
    }
    for (unsigned network = 0; network < around.at.the.networks.size(); ++network) {
        now.networks.at(network) = network_now(around, network);
    }
    fencings_ = around.at.fencings;
}

std::span<const moment> chronicle::between(time from, time until) const {
    const auto index = [&](time when) {
        return std::clamp<std::ptrdiff_t>((when - begin_) / tick, 0, std::ssize(moments_));
    };
    return {moments_.begin() + index(from), moments_.begin() + index(std::max(from, until + tick))};
}

bool chronicle::ever(const condition& holds, time from, time until) const {
    return std::ranges::any_of(between(from, until), std::cref(holds));
}

time chronicle::longest(const condition& holds, time from, time until) const {
    time most{0};
    time present{0};
    for (const moment& each : between(from, until)) {
        present = holds(each) ? present + tick : 0s;
        most = std::max(most, present);
    }
    return most;
}

unsigned chronicle::beginnings(const condition& holds, time from, time until) const {
    unsigned count = 0;
    bool did_hold = false;
    for (const moment& each : between(from, until)) {
        const bool does_hold = holds(each);
        count += does_hold && !did_hold ? 1 : 0;
        did_hold = does_hold;
    }
    return count;
}

}  // namespace diskhb::situations
