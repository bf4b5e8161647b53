// SPDX-License-Identifier: BSD-3-Clause
#include "wiring.hpp"

#include <algorithm>

namespace diskhb::situations {

namespace {

constexpr time ports_apart = 5s;
constexpr time blip_begin = -14s;
constexpr time blip_end = -12s;

constexpr unsigned set_of(packet kind) { return 1U << static_cast<unsigned>(kind); }
constexpr unsigned all_packets = set_of(packet::count) - 1;
constexpr unsigned ip_packets = all_packets & ~set_of(packet::frame) & ~set_of(packet::arp);
constexpr unsigned host_packets = ip_packets & ~set_of(packet::guest);
// The others are bound to the node's own address.
constexpr unsigned virtual_ip_packets = set_of(packet::ping) | set_of(packet::client);

unsigned packets_in(drops_kind drops) {
    switch (drops) {
        case drops_kind::all:
            return all_packets;
        case drops_kind::ip:
            return ip_packets;
        case drops_kind::udp:
            return set_of(packet::probe) | set_of(packet::corosync);
        case drops_kind::corosync:
            return set_of(packet::corosync);
        case drops_kind::tcp:
            break;
    }
    return set_of(packet::client) | set_of(packet::guest);
}

bool has_late_ports(fault_kind kind) {
    return kind == fault_kind::switch_by_port || kind == fault_kind::switch_late;
}

// These hit a NIC or a switch, and so all of its VLANs.
bool is_physical(fault_kind kind) {
    using enum fault_kind;
    return kind == cable || kind == cable_and_lun || kind == flap || kind == switch_off ||
           has_late_ports(kind);
}

// The faulty node's port is the last.
time return_of_port(const fault& one, const line& the, unsigned who) {
    if (!has_late_ports(one.kind) || who >= the.nodes) {
        return one.end;
    }
    if (who == one.node) {
        return one.end + ports_apart * (the.nodes - 1) + the.late;
    }
    return one.end + ports_apart * (who < one.node ? who + 1 : who);
}

std::optional<unsigned> network_named(const line& the, const char* name) {
    const auto found = std::ranges::find(the.networks, name);
    return found == the.networks.end()
               ? std::nullopt
               : std::optional(static_cast<unsigned>(found - the.networks.begin()));
}

}  // namespace

void wiring::port::drop(packet_set which, way_kind way, float share) {
    for (unsigned kind = 0; kind < kinds; ++kind) {
        if (has(which, kind)) {
            in[kind] *= way == way_kind::out ? 1 : 1 - share;
            out[kind] *= way == way_kind::in ? 1 : 1 - share;
        }
    }
}

void wiring::port::darken() {
    is_lit = false;
    in = out = {};
}

wiring::wiring(const stage& at)
    : at_(at), faults_(at.the.faults), guests_(network_named(at.the, "guests")) {
    const line& the = at.the;
    if (the.shape == shape_kind::mesh) {
        mesh_ = network_named(the, "cluster");
    }
    if (the.gateway == gateway_kind::routed) {
        routed_ = network_named(the, "clients");
    }
    const fault first = the.faults.front();
    if (the.has_blip) {
        faults_.push_back({fault_kind::cable, first.networks, first.is_of_uplink, first.node,
                           blip_begin, blip_end});
    }
    if (the.sensor == sensor_kind::no_probes) {
        faults_.push_back({fault_kind::probes, first.networks, false, first.node, long_ago, never});
    }
}

time wiring::repair_of(const fault& one, const line& the) {
    return return_of_port(one, the, one.node);
}

void wiring::step() {
    const line& the = at_.the;
    for (unsigned network = 0; network < the.networks.size(); ++network) {
        ports_[network] = {};
        for (const fault& each : faults_) {
            const bool is_hit = has(each.networks, network) || each.is_of_uplink ||
                                (the.nics == nics_kind::trunk && is_physical(each.kind));
            if (is_hit && at_.now >= each.begin && at_.now < repair_of(each, the)) {
                apply(each, network);
            }
        }
    }
    follow_addresses();
}

void wiring::apply(const fault& one, unsigned network) {
    const line& the = at_.the;
    port& own = ports_[network][one.is_of_uplink ? uplink : one.node];
    switch (one.kind) {
        case fault_kind::flap:
            if ((at_.now - one.begin) % (the.down + the.up) < the.down) {
                own.darken();
            }
            return;
        case fault_kind::cable:
        case fault_kind::cable_and_lun:
            return own.darken();
        case fault_kind::silent:
            return own.drop(packets_in(the.drops), the.way);
        case fault_kind::loss:
            return own.drop(packets_in(the.drops), the.way, 0.6F);
        case fault_kind::light_loss:
            return own.drop(packets_in(the.drops), the.way, 0.05F);
        case fault_kind::probes:
            return own.drop(set_of(packet::probe), way_kind::both);
        case fault_kind::peer:
            own.is_isolated = true;
            return;
        case fault_kind::firewall:
            if (at_.booted_at[one.node] < one.begin) {
                own.filtered |= packets_in(the.drops) & host_packets;
                own.drop(packets_in(the.drops) & host_packets, the.way);
            }
            return;
        case fault_kind::router:
            return ports_[network][router].drop(all_packets, way_kind::both);
        default:
            return apply_to_switch(one, ports_[network]);
    }
}

void wiring::apply_to_switch(const fault& one, switch_ports& ports) const {
    const line& the = at_.the;
    const bool reboots = one.kind == fault_kind::switch_off || has_late_ports(one.kind);
    for (unsigned who = 0; who < ports.size(); ++who) {
        if (one.kind == fault_kind::switch_hangs) {
            ports[who].drop(packets_in(the.drops), the.way);
        } else if (!reboots || at_.now >= return_of_port(one, the, who)) {
            continue;
        } else if (one.kind == fault_kind::switch_late && at_.now >= one.end) {
            ports[who].drop(all_packets, way_kind::both);
        } else {
            ports[who].darken();
        }
    }
}

// By a fault inside the node, which a boot ends.
bool wiring::is_struck(fault_kind kind, unsigned node, unsigned network) const {
    return std::ranges::any_of(faults_, [&](const fault& each) {
        return each.kind == kind && each.node == node && has(each.networks, network) &&
               each.lasts(at_.now) && at_.booted_at[node] < each.begin;
    });
}

// Returns whether the addresses are gone. A manager decides once for each loss of the carrier. A
// drop-in keeps addresses, but adds none without a carrier.
bool wiring::follow_manager(unsigned node, unsigned network) {
    const std::optional<time>& last = at_.the.addresses_last;
    time& lit_at = lit_at_[node][network];
    if (!last || has_carrier(node, network)) {
        lit_at = at_.now;
        withdrawn_[node] &= ~(1U << network);
    } else if ((at_.now - lit_at == *last + tick && !has(drop_ins_[node], network)) ||
               lit_at < at_.booted_at[node]) {
        withdrawn_[node] |= 1U << network;
    }
    return has(withdrawn_[node], network);
}

void wiring::follow_addresses() {
    const line& the = at_.the;
    for (unsigned node = 0; node < the.nodes; ++node) {
        const unsigned was_withdrawn = withdrawn_[node];
        addressed_[node] = 0;
        for (unsigned network = 0; network < the.networks.size(); ++network) {
            port& own = ports_[network][node];
            const bool is_withdrawn = follow_manager(node, network);
            const bool is_taken = is_struck(fault_kind::address, node, network);
            if (network == the.serves_on &&
                (is_taken ||
                 (is_withdrawn && !has(was_withdrawn, network) && the.has_network_manager))) {
                ++address_losses_[node];
            }
            if (!at_.runs(node)) {
                own.drop(all_packets, way_kind::both);
            }
            packet_set lost = 0;
            if (is_withdrawn || is_taken || is_for_guests(network)) {
                lost = host_packets;
            } else if (has_lost_lease(node, network)) {
                const bool has_subnet =
                    network == the.serves_on && has(with_virtual_ip_, node) && !is_routed(network);
                lost = host_packets & ~(has_subnet ? virtual_ip_packets : 0);
            } else {
                addressed_[node] |= 1U << network;
            }
            own.filtered |= lost;
            own.drop(lost, way_kind::both);
        }
    }
}

bool wiring::is_in_room(unsigned who) const {
    return who < at_.the.room || who == room_router || who == room_client;
}

double wiring::odds(unsigned from, unsigned to, unsigned network, packet kind) const {
    const switch_ports& ports = ports_[network];
    const auto index = static_cast<unsigned>(kind);
    const bool is_ip = has(ip_packets, index);
    if ((is_ip && std::max(from, to) < nodes_most &&
         (ports[from].is_isolated || ports[to].is_isolated)) ||
        (kind == packet::frame && at_.the.switches == switch_kind::cloud)) {
        return 0;
    }
    double found = double{ports[from].out[index]} * ports[to].in[index];
    if (is_in_room(from) == is_in_room(to) || is_mesh(network)) {
        return found;
    }
    found *= is_in_room(from) ? ports[uplink].out[index] : ports[uplink].in[index];
    if (!is_routed(network)) {
        return found;
    }
    for (const unsigned hop : {router, room_router}) {
        found *= hop == from || hop == to ? 1 : ports[hop].in[index] * ports[hop].out[index];
    }
    return is_ip ? found : 0;
}

bool wiring::passes(unsigned from, unsigned to, unsigned network, packet kind,
                    unsigned serial) const {
    return at_.is_lucky(odds(from, to, network, kind), serial << 16 | from << 12 | to << 8 |
                                                           network << 4 |
                                                           static_cast<unsigned>(kind));
}

bool wiring::reaches_own_port(unsigned node, unsigned network, packet kind) const {
    const port& own = ports_[network][node];
    return own.is_lit && (own.filtered & set_of(kind)) == 0;
}

unsigned wiring::gateway_of(unsigned who, unsigned network) const {
    const port& link = ports_[network][uplink];
    const auto ping = static_cast<unsigned>(packet::ping);
    const bool takes_over =
        at_.the.gateway == gateway_kind::each_room && link.in[ping] * link.out[ping] == 0;
    return is_in_room(who) && (is_routed(network) || takes_over) ? room_router : router;
}

}  // namespace diskhb::situations
