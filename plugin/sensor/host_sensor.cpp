// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/host_sensor.hpp"

#include <tuple>

#include "base/printable.hpp"
#include "plugin/sensor/client_evidence.hpp"

namespace diskhb::sensor {
namespace {

constexpr std::chrono::milliseconds sensor_step{100};
constexpr unsigned vanishing_lasts = 100;

bool matters(const network_facts& network) {
    return network.cluster_link || network.clients != net::client_sign::none;
}

bool is_impaired(const network_facts& network) {
    const notes::network_view& view = network.view;
    const bool is_weak = is_lost(view.state) ||
                         view.state == notes::network_state::without_gateway ||
                         view.answered_percent <= 67;
    return !network.has_carrier || (is_weak && network.works_elsewhere);
}

notes::port_state port_of(notes::network_state state) {
    using enum notes::network_state;
    if (state == no_carrier || state == unknown) {
        return state == unknown ? notes::port_state::unknown : notes::port_state::no_carrier;
    }
    return state == answers ? notes::port_state::gateway_answers : notes::port_state::gateway_lost;
}

}  // namespace

void host_sensor::take(std::shared_ptr<const net::host_network> host,
                       const net::link_addresses& own, std::set<net::ip_address> of_nodes) {
    host_ = std::move(host);
    of_nodes_ = std::move(of_nodes);
    auto fresh = net::networks_of(*host_, own, of_nodes_);
    std::map<unsigned, net::attached_network> homeless;
    for (; !fresh.empty() && fresh.front().link.index == 0; fresh.erase(fresh.begin())) {
        homeless[fresh.front().cluster_link.value_or(0)] = fresh.front();
    }
    auto former = std::exchange(networks_, {});
    std::set<unsigned> kept;
    for (net::attached_network& each : fresh) {
        networks_.insert(former.extract(each.link.index));
        sensed_network& network = networks_[each.link.index];
        const auto link = network.facts().cluster_link;
        const bool keeps_link = link && homeless.contains(*link);
        if (keeps_link) {
            kept.insert(*link);
        }
        if (const auto seen = former_strangers_.extract(each.link.name)) {
            if (const auto address = net::parse_ip_address(seen.mapped())) {
                network.remember(*address);
            }
        }
        network.take(std::move(each), is_calm_, keeps_link);
    }
    if (std::ranges::any_of(former, [](const auto& each) {
            return each.first > 0 && each.second.facts().clients != net::client_sign::none;
        })) {
        vanished_for_ = vanishing_lasts;
    }
    for (auto& [link, each] : homeless) {
        if (kept.contains(link)) {
            continue;
        }
        if (served_nodes_alone_) {
            each.clients = net::client_sign::none;
        }
        networks_[-1 - static_cast<int>(link)].take(std::move(each), is_calm_, false);
    }
}

// A wrong name must not make clients unseen, so it voids the whole key.
void host_sensor::name_clients(const std::vector<std::string>& interfaces) {
    const auto is_named = [&](const auto& each) {
        return std::ranges::contains(interfaces, each.second.facts().link.name);
    };
    const auto wrong = std::ranges::find_if(interfaces, [&](const std::string& name) {
        return std::ranges::none_of(
            networks_, [&](const auto& each) { return each.second.facts().link.name == name; });
    });
    misnamed_ = wrong == interfaces.end() ? std::nullopt : std::optional(*wrong);
    const bool applies = !interfaces.empty() && !misnamed_;
    for (auto& each : networks_) {
        each.second.set_named(applies ? std::optional(is_named(each)) : std::nullopt);
    }
}

void host_sensor::aim(const std::optional<way_out>& qnetd,
                      const std::vector<route_target>& routes) {
    if (!qnetd && is_calm_) {
        qnetd_way_.reset();
    } else if (qnetd && qnetd->interface_index != 0 &&
               (is_calm_ || !qnetd_way_ || qnetd_.is_overdue())) {
        qnetd_way_ = qnetd;
        qnetd_.aim_at(qnetd->address, qnetd->hop);
    }
    routes_.resize(routes.size());
    for (std::size_t index = 0; index < routes.size(); ++index) {
        route_probe& route = routes_[index];
        route.target = routes[index];
        route.gateway.aim_at(route.target.way.hop, route.target.way.hop);
        if (route.target.way.interface_index != 0) {
            route.state.interface_index = route.target.way.interface_index;
        }
    }
}

host_states host_sensor::step(const host_input& input, question_list& questions) {
    is_calm_ = !input.is_in_doubt;
    const bool is_new_doubt = std::exchange(nodes_missed_, input.nodes_missed) < input.nodes_missed;
    if (vanished_for_ != 0 && !input.is_in_doubt) {
        --vanished_for_;
    }
    hear_nodes(input.told);
    const auto answers = from_outside(input.answers);
    for (route_probe& each : routes_) {
        probe(each, answers, questions);
        const int index = each.state.was_answered ? 0 : each.state.interface_index;
        inquire(each.gateway, index,
                {.is_in_doubt = true, .answers = input.answers, .may_ask = input.may_ask},
                questions);
        each.state.gateway = each.gateway.state();
    }
    inquire(qnetd_, qnetd_way_ ? qnetd_way_->interface_index : 0, input, questions);
    auto missed = missed_by_network(input);
    std::size_t asked = 0;
    for (sensed_network* const each : by_importance()) {
        const network_facts& facts = each->facts();
        const bool is_doubted_alone = is_doubted(facts, input);
        const bool has_witnesses = facts.cluster_link || facts.has_storage || each->has_gateway() ||
                                   facts.clients == net::client_sign::certain;
        const bool is_asked =
            is_doubted_alone || (has_witnesses && ++asked <= notes::network_report::asked_most);
        each->step({is_calm_, is_doubted_alone || input.is_in_doubt, is_asked && input.may_ask,
                    input.relay.is_on, is_new_doubt, std::move(missed[facts.link.index])},
                   answers, questions);
        const auto relayed = input.relay.relayed.find(each->facts().link.index);
        each->follow_relay(
            relayed == input.relay.relayed.end()
                ? sensed_network::relay_moment()
                : sensed_network::relay_moment{true, relayed->second, input.relay.answers},
            questions);
    }
    return states();
}

std::vector<std::vector<const notes::network_view*>> host_sensor::counterparts(
    std::span<const notes::network_report> told) const {
    std::vector<notes::network_key> keys;
    keys.reserve(networks_.size());
    for (const auto& [index, each] : networks_) {
        keys.push_back(each.facts().view.key);
    }
    std::vector<std::vector<const notes::network_view*>> heard(keys.size());
    for (const notes::network_report& report : told) {
        for (const notes::network_view& each : report.networks) {
            if (const auto ours = notes::find_counterpart(keys, each.key, report)) {
                heard[*ours].push_back(&each);
            }
        }
    }
    return heard;
}

void host_sensor::hear_nodes(const std::vector<notes::network_report>& told) {
    const auto heard = counterparts(told);
    auto next = heard.begin();
    for (auto& [index, each] : networks_) {
        each.hear(*next++, *host_);
    }
}

std::map<int, std::vector<missed_node>> host_sensor::missed_by_network(
    const host_input& input) const {
    std::map<int, std::vector<missed_node>> found;
    for (const auto& [node_id, report] : input.missed) {
        const auto theirs = counterparts({&report, 1});
        auto next = theirs.begin();
        for (const auto& [index, each] : networks_) {
            const auto& there = *next++;
            const bool has_storage = each.facts().has_storage ||
                                     std::ranges::any_of(there, &notes::network_view::has_storage);
            if (input.may_ask && index > 0 && (matters(each.facts()) || has_storage)) {
                found[index].push_back({node_id,
                                        report.split.value_or(notes::split_report()).call_sign,
                                        there.empty() ? std::nullopt : there.front()->own_address});
            }
        }
    }
    return found;
}

// The answer of a node or a guest says nothing about the way to the clients.
std::vector<answer> host_sensor::from_outside(const std::vector<answer>& answers) {
    std::vector<answer> found;
    for (const answer& each : answers) {
        const auto network = networks_.find(each.interface_index);
        if (each.kind == question_kind::arp && network != networks_.end() &&
            network->second.is_witness(each.address) &&
            host_->is_inside(each.interface_index, each.mac, of_nodes_)) {
            network->second.ban(each.address);
        } else if (each.kind != question_kind::overheard ||
                   !(of_nodes_.contains(each.address) ||
                     host_->is_inside(each.interface_index, each.mac, of_nodes_))) {
            found.push_back(each);
        }
    }
    return found;
}

void host_sensor::probe(route_probe& route, std::span<const answer> answers,
                        question_list& questions) {
    const way_out& way = route.target.way;
    // A reply from behind the gateway may come over the ring, if the gateway is also a node.
    const bool is_routed = way.address != way.hop;
    route.is_answered |= std::ranges::any_of(answers, [&](const answer& each) {
        return each.kind == question_kind::ping && each.token == route.token &&
               (is_routed || each.interface_index == route.state.interface_index);
    });
    route.due_in -= sensor_step;
    if (route.due_in.count() > 0 || route.target.interval.count() == 0) {
        return;
    }
    route.due_in = std::max(route.due_in + route.target.interval, {});
    if (route.token) {
        ++route.state.probes;
        route.state.was_answered = route.is_answered;
    }
    route.is_answered = false;
    route.token = ++tokens_ | 1U << 31;
    questions.add({question_kind::ping, route.state.interface_index, way.address, is_routed,
                   route.target.source, *route.token});
}

void host_sensor::inquire(inquiry& whom, int interface_index, const host_input& input,
                          question_list& questions) const {
    const auto found = networks_.find(interface_index);
    if (found == networks_.end() || !found->second.facts().link.mac || !input.may_ask) {
        whom.rest();
        return;
    }
    whom.step({interface_index, found->second.facts().has_carrier, input.is_in_doubt},
              input.answers, questions);
}

bool host_sensor::is_doubted(const network_facts& network, const host_input& input) const {
    const auto is_missed = [&](const auto& address) { return input.doubted.contains(address); };
    return network.silent_for != 0 || std::ranges::any_of(network.fixed, is_missed) ||
           std::ranges::any_of(routes_, [&](const route_probe& each) {
               return !each.state.was_answered && each.state.interface_index == network.link.index;
           });
}

// All nodes find the same order, and so ask on the same networks. Without an address, none can ask.
std::vector<sensed_network*> host_sensor::by_importance() {
    std::vector<sensed_network*> all;
    all.reserve(networks_.size());
    for (auto& [index, each] : networks_) {
        all.push_back(&each);
    }
    std::ranges::stable_sort(all, std::greater(), [](const sensed_network* each) {
        const network_facts& facts = each->facts();
        return std::tuple(facts.cluster_link.has_value(), matters(facts) || facts.has_storage,
                          facts.view.key.id != 0, facts.clients, ~facts.view.key.id);
    });
    return all;
}

host_states host_sensor::states() {
    host_states found;
    std::vector<net::attached_network> attached;
    std::optional<notes::network_state> of_cluster;
    bool has_lost_other = false;
    for (const sensed_network* const each : by_importance()) {
        const network_facts& facts = found.networks.emplace_back(each->facts());
        if (!matters(facts)) {
            continue;
        }
        attached.push_back(facts);
        if (facts.cluster_link) {
            of_cluster = std::max(of_cluster.value_or(facts.view.state), facts.view.state);
        } else {
            has_lost_other |= is_lost(facts.view.state) ||
                              facts.view.state == notes::network_state::without_gateway;
        }
    }
    for (const route_probe& each : routes_) {
        found.routes.push_back(each.state);
    }
    found.use = net::use_of(attached);
    own_network& summary = found.summary;
    if (of_cluster) {
        served_nodes_alone_ = found.use.users == net::port_users::nodes_alone;
        summary.port = port_of(*of_cluster);
        summary.report = {{}, qnetd_.state()};
    }
    summary.serves_nodes_alone = served_nodes_alone_;
    summary.has_lost_other_network = served_nodes_alone_ && has_lost_other;
    const bool is_relayed = are_clients_relayed(found);
    for (network_facts& each : found.networks) {
        if (!is_relayed && each.relay == relay_state::complete &&
            each.clients != net::client_sign::none) {
            each.relay = relay_state::other_network;
        }
        each.contact.is_relayed = is_relayed && each.relay == relay_state::complete;
        if (summary.report && is_reported(each)) {
            summary.report->networks.push_back(each.view);
            if (vanished_for_ == 0) {
                summary.contacts.push_back(each.contact);
            }
        }
    }
    found.no_evidence = misnamed_ ? "client_networks is ignored, since '" + printable(*misnamed_) +
                                        "' is none of its networks; name the interface that has "
                                        "the address, or the bridge of the guests"
                                  : why_no_evidence(found);
    return found;
}

// A network without witnesses, such as a VLAN of guests, fails unseen with its NIC.
bool host_sensor::are_clients_relayed(const host_states& found) const {
    const auto is_served = [&](const network_facts& each) {
        return has_clients(each, found.use) && each.relay == relay_state::complete;
    };
    if (std::ranges::none_of(found.networks, is_served)) {
        return false;
    }
    std::set<int> lost;
    for (const network_facts& each : found.networks) {
        if (each.relay != relay_state::off) {
            lost.merge(host_->stack_of(each.link.index));
        }
    }
    return std::ranges::none_of(found.networks, [&](const network_facts& each) {
        const bool has_lost_nic = std::ranges::any_of(host_->stack_of(each.link.index),
                                                      [&](int at) { return lost.contains(at); });
        if (each.has_storage && (has_lost_nic || is_impaired(each))) {
            return true;  // the relay carries no storage
        }
        if (has_clients(each, found.use)) {
            return !is_served(each) && (has_lost_nic || is_impaired(each));
        }
        // Its only address may be a virtual IP.
        return has_lost_nic && each.relay == relay_state::off && !each.cluster_link &&
               std::ranges::any_of(each.addresses, &net::ip_address::is_routable_unicast);
    });
}

}  // namespace diskhb::sensor
