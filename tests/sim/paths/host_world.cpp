// SPDX-License-Identifier: BSD-3-Clause
#include "host_world.hpp"

#include "plugin/paths/cluster_doubt.hpp"

namespace diskhb::paths_sim {
namespace {

using outsider = lan::outsider;

constexpr unsigned client_host = 99;
constexpr unsigned service_host = 100;
constexpr unsigned qnetd_host = 253;
constexpr unsigned gateway_host = 254;

net::ip_address address_of(std::size_t network, unsigned host) {
    return {net::ip_family::v4,
            {10, static_cast<std::uint8_t>(network), 0, static_cast<std::uint8_t>(host)}};
}

net::mac_address mac_of(std::size_t network, unsigned host) {
    return {2, static_cast<std::uint8_t>(network), static_cast<std::uint8_t>(host)};
}

int index_of(std::size_t network) { return static_cast<int>(network) + 1; }

}  // namespace

host_world::host_world(unsigned nodes, std::vector<lan> networks, bool has_network_manager)
    : service_world(nodes),
      lans(std::move(networks)),
      nodes_(nodes),
      has_network_manager_(has_network_manager) {
    sense = [this](unsigned node, paths::path_input& input) { step_sensor(node, input); };
    if (std::ranges::any_of(lans, &lan::has_qnetd)) {
        use_arbiter(config::quorum_arbiter::qdevice);
    }
    run(20s);
}

nic_fault host_world::fault_of(unsigned node, const lan& where) const {
    const auto own = where.nics.find(node);
    const bool has_own = own != where.nics.end() && own->second != nic_fault::none;
    if (where.of_switch == nic_fault::none || (has_own && own->second == nic_fault::cable)) {
        return has_own ? own->second : nic_fault::none;
    }
    return where.of_switch;
}

bool host_world::passes_ip(unsigned node, const lan& where) const {
    return fault_of(node, where) == nic_fault::none && !(where.is_first_room_cut && node == 1);
}

bool host_world::can_serve(unsigned node) const {
    return std::ranges::all_of(
        lans, [&](const lan& each) { return !each.has_service || passes_ip(node, each); });
}

void host_world::repair() {
    for (lan& each : lans) {
        each = {each.is_of_cluster, each.has_service, each.gateway, each.client, each.has_qnetd};
    }
}

// Corosync gives up a network that loses over half of the packets, as it does a dead one.
void host_world::follow_wiring() {
    for (unsigned one = 1; one <= nodes_; ++one) {
        for (unsigned other = 1; other < one; ++other) {
            network.set(one, other, std::ranges::any_of(lans, [&](const lan& each) {
                            return each.is_of_cluster && !each.blocks_nodes &&
                                   passes_ip(one, each) && passes_ip(other, each);
                        }));
        }
        const auto way = std::ranges::find_if(lans, &lan::has_qnetd);
        if (way != lans.end() && passes_ip(one, *way)) {
            heard_by_qnetd_[one] = now();
            with_vote.insert(one);
        } else if (way != lans.end() && now() - heard_by_qnetd_[one] > 4s * one + 4s) {
            with_vote.erase(one);
        }
    }
}

net::host_network host_world::tables_of(unsigned node) const {
    net::host_network tables;
    for (std::size_t at = 0; at < lans.size(); ++at) {
        const lan& each = lans[at];
        const int index = index_of(at);
        const nic_fault fault = fault_of(node, each);
        const std::string name = "eth" + std::to_string(at);
        if (fault == nic_fault::deleted) {
            continue;
        }
        tables.links.push_back(
            {index, true, fault != nic_fault::cable, 1500, 0, "", name, 0, 0, mac_of(at, node)});
        if (fault == nic_fault::address || (fault == nic_fault::cable && has_network_manager_)) {
            continue;
        }
        if (!each.withdraws_node || node != 1) {
            tables.addresses.push_back({index, name, address_of(at, node), 24});
        }
        if (each.gateway != outsider::none) {
            tables.gateways.push_back({{}, address_of(at, gateway_host), index, {}});
        }
        if (each.has_guest) {
            tables.forwarding.push_back({index, {}, mac_of(at, 50), 0, true});
        }
        if (each.has_service && node == active && !each.withdraws_service) {
            tables.addresses.push_back({index, name, address_of(at, service_host), 24});
        }
        if (fault == nic_fault::cable || fault == nic_fault::silent) {
            continue;
        }
        // The nodes talk to each other, and to their services, more often than any client.
        for (unsigned other = 1; other <= nodes_; ++other) {
            if (other != node) {
                tables.neighbours.push_back({index, address_of(at, other), mac_of(at, other)});
            }
        }
        if (each.has_stranger && node == 1) {
            tables.neighbours.push_back({index, address_of(at, 60), mac_of(at, 60)});
        }
        if (each.has_service && node != active) {
            tables.neighbours.push_back({index, address_of(at, service_host), mac_of(at, active)});
        } else if (each.has_service && each.client != outsider::none) {
            tables.neighbours.push_back(
                {index, address_of(at, client_host), mac_of(at, client_host), 1});
        }
    }
    return tables;
}

void host_world::read(unsigned node, host& own) {
    std::vector<unsigned> causes{active, static_cast<unsigned>(now() / 10s)};
    net::link_addresses links;
    std::set<net::ip_address> of_nodes;
    std::optional<sensor::way_out> qnetd;
    for (std::size_t at = 0; at < lans.size(); ++at) {
        causes.push_back(static_cast<unsigned>(fault_of(node, lans[at])));
        causes.push_back(lans[at].withdraws_service ? 1 : 0);
        causes.push_back(lans[at].withdraws_node ? 1 : 0);
        for (unsigned each = 1; lans[at].is_of_cluster && each <= nodes_; ++each) {
            links[static_cast<unsigned>(at)] = address_of(at, node);
            of_nodes.insert(address_of(at, each));
        }
        if (lans[at].has_qnetd) {
            qnetd = {index_of(at), address_of(at, qnetd_host), address_of(at, qnetd_host)};
        }
    }
    if (std::exchange(own.read, causes) != causes) {
        own.sensor.take(std::make_shared<net::host_network>(tables_of(node)), links, of_nodes);
        own.sensor.aim(qnetd, {});
    }
}

std::optional<sensor::answer> host_world::reply_to(unsigned node, const sensor::question& one) {
    const auto at = static_cast<std::size_t>(one.interface_index - 1);
    const lan& where = lans.at(at);
    const bool is_ping = one.kind == sensor::question_kind::ping;
    const auto passes = [&](unsigned by) {
        const nic_fault fault = fault_of(by, where);
        return fault == nic_fault::none || (fault == nic_fault::loss && random_() % 100 < 16) ||
               (fault == nic_fault::firewall && !is_ping) || fault == nic_fault::firewall_but_pings;
    };
    const auto answers = [&](outsider kind) {
        return kind == outsider::answers || (kind == outsider::ignores_pings && !is_ping);
    };
    const unsigned number = one.address.bytes[3] == service_host ? active : one.address.bytes[3];
    const bool crosses = where.is_first_room_cut && (node == 1) != (number == 1);
    bool does_answer = !crosses && (number > nodes_ || (passes(number) && !where.blocks_nodes));
    if (number == gateway_host) {
        does_answer = answers(where.gateway) && !where.is_router_down;
    } else if (number == client_host) {
        does_answer &= answers(where.client);
    }
    if (!does_answer || !passes(node) ||
        (is_ping && number == gateway_host && !has_budget(where))) {
        return std::nullopt;
    }
    return sensor::answer{one.kind, one.interface_index, one.address, one.token,
                          mac_of(at, number)};
}

void host_world::broadcast(unsigned node, int index) {
    const lan& where = lans.at(static_cast<std::size_t>(index - 1));
    const auto passes = [&](unsigned by) {
        const nic_fault fault = fault_of(by, where);
        return fault == nic_fault::loss
                   ? random_() % 100 < 40
                   : fault != nic_fault::cable && fault != nic_fault::silent &&
                         fault != nic_fault::deleted && !(where.is_first_room_cut && by == 1);
    };
    for (auto& [other, there] : hosts_) {
        if (other != node && passes(node) && passes(other)) {
            there.answers.push_back({sensor::question_kind::frame, index, {}, node});
        }
    }
}

bool host_world::has_budget(const lan& where) {
    if (where.pings_per_s == 0) {
        return true;
    }
    if (now() < budget_at_) {
        return false;
    }
    budget_at_ = now() + 1000ms / where.pings_per_s;
    return true;
}

bool host_world::passes_relay(const sensor::question& one) {
    const lan& where = lans.at(static_cast<std::size_t>(one.interface_index - 1));
    const bool is_gateway = one.address.bytes[3] == gateway_host;
    return (is_gateway ? where.gateway : where.client) == outsider::answers &&
           !(is_gateway && where.gateway_ignores_relay) &&
           random_() % 100 >= where.relay_loss_percent;
}

// Some neighbour is always willing.
sensor::relay_input host_world::relay_of(unsigned node, host& own) const {
    sensor::relay_input relay{has_relay, {}, std::exchange(own.relayed_answers, {})};
    for (std::size_t at = 0; has_relay && at < lans.size(); ++at) {
        const nic_fault fault = fault_of(node, lans[at]);
        if ((fault == nic_fault::cable || fault == nic_fault::silent) &&
            choice(node, node == 1 ? 2 : 1).gate != diskhb::notes::ring_gate::closed) {
            relay.relayed[index_of(at)] =
                forwards ? sensor::relay_state::forwards : sensor::relay_state::complete;
        }
    }
    return relay;
}

void host_world::step_sensor(unsigned node, paths::path_input& input) {
    if (node == 1) {
        follow_wiring();
    }
    host& own = hosts_[node];
    read(node, own);
    sensor::host_input sensed = paths::host_input_of(input.peers, decision(node));
    sensed.answers = std::exchange(own.answers, {});
    sensed.relay = relay_of(node, own);
    own.questions.begin_step();
    own.sensor.name_clients(client_networks);
    own.states = own.sensor.step(sensed, own.questions);
    for (const sensor::question& each : own.questions.take()) {
        asked[each.kind] += node == 1 ? 1 : 0;
        if (each.kind == sensor::question_kind::frame) {
            broadcast(node, each.interface_index);
            if (node == 2 &&
                lans.at(static_cast<std::size_t>(each.interface_index - 1)).has_idle_client) {
                own.answers.push_back({sensor::question_kind::overheard,
                                       each.interface_index,
                                       {net::ip_family::v4, {203, 0, 113, 9}},
                                       0,
                                       {2, 9, 9, 9, 9, 9}});
            }
        } else if (each.kind == sensor::question_kind::relayed_ping) {
            if (passes_relay(each)) {
                own.relayed_answers.push_back(
                    {each.kind, each.interface_index, each.address, each.token});
            }
        } else if (const auto reply = reply_to(node, each)) {
            own.answers.push_back(*reply);
        }
    }
    input.network = own.states.summary;
    input.network.call_sign = node;
    if (distort) {
        distort(node, input.network);
    }
}

}  // namespace diskhb::paths_sim
