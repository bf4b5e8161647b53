// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/port_evidence.hpp"

#include <algorithm>

namespace diskhb::ringd {
namespace {

constexpr unsigned steps_per_witness = 4;

template <class Element>
void add_missing(std::vector<Element>& to, const std::vector<Element>& more) {
    for (const Element& each : more) {
        if (std::ranges::count(to, each) == 0) {
            to.push_back(each);
        }
    }
}

port_facts facts_of_port(const net::host_network& host, const net::link_info& link,
                         const std::set<net::ip_address>& of_nodes) {
    port_facts port;
    port.link = link;
    port.has_carrier = host.has_carrier(link.index);
    port.witnesses = net::witnesses_on(host, link.index, of_nodes);
    for (const net::interface_address& each : host.addresses) {
        if (each.interface_index != link.index) {
            continue;
        }
        port.addresses.push_back(each.address);
        if (of_nodes.contains(each.address)) {
            port.fixed.insert(each.address);
        }
        add_missing(port.routes,
                    {{net::network_of(each.address, each.prefix_bits), {}, link.index, {}}});
    }
    std::ranges::copy_if(host.gateways, std::back_inserter(port.routes),
                         [&](const auto& each) { return each.interface_index == link.index; });
    return port;
}

}  // namespace

void port_evidence::step() {
    ++steps_;
    const auto is_over = [&](const auto& each) { return steps_ - each.second.wanted_at > 2; };
    std::erase_if(doubts_, is_over);
    std::erase_if(hosts_, is_over);
    const net::host_network* const host = watch_.host();
    if (host != nullptr && std::exchange(readings_, watch_.readings()) != watch_.readings()) {
        read_ports(*host);
    }
    for (auto& [name, port] : ports_) {
        port.verdict = port_verdict::unknown;
        port.reaches_gateway = false;
        if (const auto found = doubts_.find(name); found != doubts_.end()) {
            examine(port, found->second);
        }
        if (port.verdict == port_verdict::silent && steps_ % steps_per_witness == 0) {
            watch_.read_soon();  // for new hosts
        }
    }
    for (auto& [whom, state] : hosts_) {
        const auto port = ports_.find(whom.first);
        if (host == nullptr || port == ports_.end()) {
            continue;
        }
        if (const auto witness = host->witness_at(port->second.link.index, whom.second)) {
            question({*witness}, state);
        } else {
            state.record = {};
        }
    }
}

void port_evidence::doubt(const std::string& port) {
    const auto [state, is_new] = doubts_.try_emplace(port);
    state->second.wanted_at = steps_;
    if (is_new && ports_.contains(port)) {
        watch_.read_soon();  // the kernel may report a lost carrier a second late
        examine(ports_.at(port), state->second);
    }
}

answer_record port_evidence::ask(const std::string& port, const net::ip_address& host) {
    questioning& state = hosts_[{port, host}];
    state.wanted_at = steps_;
    return state.record;
}

void port_evidence::read_ports(const net::host_network& host) {
    const auto former = std::exchange(ports_, {});
    const auto of_nodes = watch_.addresses_of_nodes();
    for (const net::link_info& link : host.links) {
        const auto before = former.find(link.name);
        const auto is_its_address = [&](const net::interface_address& each) {
            return each.interface_index == link.index && each.address.is_routable_unicast();
        };
        if (before == former.end() && std::ranges::none_of(host.addresses, is_its_address)) {
            continue;
        }
        port_facts& port = ports_[link.name] = facts_of_port(host, link, of_nodes);
        if (before == former.end() || before->second.link.index != link.index) {
            continue;
        }
        const port_facts& old = before->second;
        if (!port.has_carrier || !old.has_carrier || is_lost(old.verdict)) {
            std::ranges::copy_if(old.fixed, std::inserter(port.fixed, port.fixed.end()),
                                 [&](const auto& each) { return host.with_address(each) == 0; });
            add_missing(port.routes, old.routes);
            add_missing(port.witnesses.gateways, old.witnesses.gateways);
            add_missing(port.witnesses.hosts, old.witnesses.hosts);
            // A host that has just shown itself is the most likely to answer.
            const auto is_new = [&](const auto& each) {
                return std::ranges::count(old.witnesses.hosts, each) == 0;
            };
            if (std::ranges::any_of(port.witnesses.hosts, is_new) && doubts_.contains(link.name)) {
                std::partition(port.witnesses.hosts.begin(), port.witnesses.hosts.end(), is_new);
                doubts_.at(link.name).hosts.turn = 0;
            }
        }
    }
}

// A port that still reaches any host has clients to lose by a detour.
void port_evidence::examine(port_facts& port, examination& state) {
    const auto& [gateways, hosts] = port.witnesses;
    const bool has_gateway = question(gateways, state.gateways);
    const bool has_host =
        (!has_gateway || state.gateways.record.is_overdue()) && question(hosts, state.hosts);
    port_signs& signs = state.signs;
    if (has_gateway || has_host) {
        signs.outside.step(watch_.has_answer_from(gateways) || watch_.has_answer_from(hosts));
    } else {
        signs.outside = {};
    }
    if (!port.has_carrier) {
        signs.outside.forget_answers();
    }
    if (net::link_info now; kernel_.find_link(port.link.name, now) == 0) {
        signs.take_traffic(now.moved_bytes - std::exchange(state.moved_bytes, now.moved_bytes));
    }
    signs.has_carrier = port.has_carrier;
    signs.nodes_missed = paths_.missed_from(port.fixed);
    signs.is_drill = paths_.is_drill();
    if (watch_.host() != nullptr) {
        port.verdict = signs.verdict();
        port.reaches_gateway =
            signs.outside.answers() && (!has_gateway || state.gateways.record.answers());
    }
}

// Asks one of them, and the next while there is no answer. Returns false if none can be asked.
bool port_evidence::question(const std::vector<net::witness>& whom, questioning& state) {
    if (whom.empty() || !watch_.ask(whom[state.turn / steps_per_witness % whom.size()])) {
        return false;
    }
    state.record.step(watch_.has_answer_from(whom));
    state.turn += state.record.answers() ? 0 : 1;
    return true;
}

}  // namespace diskhb::ringd
