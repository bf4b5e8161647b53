// SPDX-License-Identifier: BSD-3-Clause
#include "outsiders.hpp"

namespace diskhb::situations {

namespace {

// The kernel's delay_first_probe_time, and its three unicast questions.
constexpr time entry_fails_after = 8s;
constexpr time per_limited_ping = 200ms;
constexpr time ping_burst = 1s;

}  // namespace

void outsiders::step() {
    const line& the = at_.the;
    serial_ = 0;
    for (unsigned node = 0; the.has_virtual_ip() && node < the.nodes; ++node) {
        for (std::size_t index = 0; index < the.services.size(); ++index) {
            if (services_.announces(node, index)) {
                const net::station holder{plan_.of_service(index),
                                          plan_.mac_of(node, the.serves_on)};
                spread(node, the.serves_on, {holder});
                relay_.hear(node, the.serves_on, {holder});
            }
        }
    }
}

bool outsiders::holds(unsigned node, const net::ip_address& address) const {
    const auto [network, who] = address_plan::place_of(address);
    return who == hosts_most ? services_.has_address(node, address_plan::service_at(address))
                             : who == node && wires_.has_address(node, network);
}

unsigned outsiders::holder_of(const net::ip_address& address) const {
    unsigned who = address_plan::place_of(address).who;
    for (unsigned node = 0; who == hosts_most && node < at_.the.nodes; ++node) {
        who = holds(node, address) ? node : who;
    }
    return who;
}

// Between subnets, a route follows the address.
bool outsiders::hears(unsigned from, unsigned to, unsigned network) const {
    const bool is_by_route = wires_.is_routed(network) && std::max(from, to) >= nodes_most;
    return wires_.odds(from, to, network, is_by_route ? packet::arbiter : packet::arp) > 0;
}

void outsiders::spread(unsigned from, unsigned network, const net::neighbour_message& message) {
    for (auto& [key, entry] : caches_) {
        if (key.second == message.speaker.address && hears(from, key.first, network)) {
            entry = {address_plan::owner_of(message.speaker.mac), at_.now};
        }
    }
    for (unsigned node = 0; at_.the.has_relay && node < at_.the.nodes; ++node) {
        if (node != from && hears(from, node, network)) {
            relay_.hear(node, network, message);
        }
    }
}

void outsiders::speak(unsigned node, unsigned network, const net::neighbour_message& message) {
    spread(node, network, message);
    for (unsigned other = 0; message.asks_for && other < at_.the.nodes; ++other) {
        if (holds(other, *message.asks_for) && hears(node, other, network) &&
            hears(other, node, network) && other != node) {
            relay_.hear(node, network, {{*message.asks_for, plan_.mac_of(other, network)}});
        }
    }
}

void outsiders::resolve(unsigned who, const net::ip_address& address, arp_entry& entry) {
    const unsigned network = address_plan::place_of(address).network;
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        if (holds(node, address) && hears(who, node, network) && hears(node, who, network)) {
            entry.node = node;
        } else if (at_.the.has_relay && hears(who, node, network)) {
            relay_.hear(node, network,
                        {{plan_.of(who, network), plan_.mac_of(who, network)}, address});
        }
    }
}

outsiders::delivery outsiders::deliver(unsigned who, const net::ip_address& address, packet kind,
                                       bool is_proof) {
    const unsigned network = address_plan::place_of(address).network;
    arp_entry& entry = caches_[{who, address}];
    if (!wires_.has_carrier(who, network)) {
        entry = {};
    } else if (at_.now - entry.worked_at >= entry_fails_after) {
        resolve(who, address, entry);
    }
    if (!entry.node) {
        return {};
    }
    const unsigned node = *entry.node;
    const delivery found = holds(node, address)
                               ? delivery{node, wires_.odds_both_ways(who, node, network, kind)}
                               : pass_on(who, node, address, kind, is_proof);
    entry.worked_at = found.odds > 0 ? at_.now : entry.worked_at;
    return found;
}

outsiders::delivery outsiders::pass_on(unsigned who, unsigned neighbour,
                                       const net::ip_address& address, packet kind, bool is_proof) {
    const line& the = at_.the;
    const auto [network, owner] = address_plan::place_of(address);
    const auto next = relay_.passes_on(neighbour, address, is_proof);
    if (!next || next->node >= the.nodes || !holds(next->node, address) ||
        the.switches == switch_kind::cloud) {
        return {};
    }
    if (!next->is_by_ring) {
        // The proof's socket gets only what comes by the ring.
        return {next->node, is_proof ? 0
                                     : wires_.odds(who, neighbour, network, kind) *
                                           wires_.odds(neighbour, next->node, network, kind) *
                                           wires_.odds(next->node, who, network, kind)};
    }
    const bool is_refused = (the.switches == switch_kind::guarding && owner != hosts_most) ||
                            (the.server == server_kind::container && kind == packet::client);
    return {next->node, is_refused ? 0 : wires_.odds_both_ways(who, neighbour, network, kind)};
}

// To answer a ping that has arrived.
bool outsiders::is_willing(unsigned whom) {
    const gateway_kind kind = whom == router ? at_.the.gateway : gateway_kind::plain;
    if (kind != gateway_kind::limited) {
        return kind != gateway_kind::mute;
    }
    const time spent = std::max(pings_spent_until_, at_.now - ping_burst) + per_limited_ping;
    pings_spent_until_ = spent <= at_.now ? spent : pings_spent_until_;
    return spent <= at_.now;
}

bool outsiders::answers(unsigned node, unsigned whom, unsigned network, packet kind) {
    const line& the = at_.the;
    const bool has_proxy =
        the.switches == switch_kind::proxy_arp || the.switches == switch_kind::cloud;
    if ((whom == router && the.gateway == gateway_kind::first_hop) ||
        (kind == packet::arp && has_proxy)) {
        return wires_.reaches_own_port(node, network, kind);
    }
    const unsigned who = whom == router ? wires_.gateway_of(node, network) : whom;
    if (!wires_.passes(node, who, network, kind, ++serial_)) {
        return false;
    }
    if (kind == packet::arp && the.has_relay) {
        const net::station asker{plan_.of(node, network), plan_.mac_of(node, network)};
        spread(node, network, {asker, plan_.of(who, network)});
    }
    return (who >= nodes_most || wires_.has_address(who, network)) &&
           (kind == packet::arp || is_willing(who)) &&
           wires_.passes(who, node, network, kind, serial_);
}

bool outsiders::answers_relayed(unsigned node, unsigned whom, const net::ip_address& sender,
                                bool is_proof) {
    const unsigned network = address_plan::place_of(sender).network;
    const unsigned who = whom == router ? wires_.gateway_of(node, network) : whom;
    const delivery found = deliver(who, sender, packet::ping, is_proof);
    return found.node == node && caches_[{who, sender}].node != node &&
           at_.is_lucky(found.odds, ++serial_ << 16) && is_willing(who);
}

// The connection takes one round trip, and the answer another.
double outsiders::serves(place_kind place, std::size_t service) {
    const line& the = at_.the;
    const unsigned who = place == place_kind::far    ? router
                         : place == place_kind::near ? near_client
                                                     : room_client;
    if (the.has_virtual_ip()) {
        const delivery found = deliver(who, plan_.of_service(service), packet::client, false);
        const bool has_route =
            place != place_kind::far || !wires_.has_lost_lease(found.node, the.serves_on);
        return has_route && services_.serves(found.node, service) ? found.odds * found.odds : 0;
    }
    double best = 0;
    for (unsigned node = 0; node < the.nodes; ++node) {
        if (!services_.serves(node, service)) {
            continue;
        }
        best = std::max(
            best, the.has_guests()
                      ? wires_.odds_both_ways(who, node, the.serves_on, packet::guest)
                      : deliver(who, plan_.of(node, the.serves_on), packet::client, false).odds);
    }
    return best * best;
}

}  // namespace diskhb::situations
