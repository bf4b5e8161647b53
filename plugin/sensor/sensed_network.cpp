// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/sensed_network.hpp"

#include <tuple>

#include "base/crc32c.hpp"

namespace diskhb::sensor {
namespace {

using notes::network_state;
using notes::witness_proof;

constexpr unsigned ban_lasts = 6000;
constexpr std::size_t bans_most = 256;
// With the relay, where no probes between nodes would show a silent NIC.
constexpr unsigned steps_per_watchful_question = 10;

template <class Element>
void add_missing(std::vector<Element>& to, const std::vector<Element>& more) {
    for (const Element& each : more) {
        if (!std::ranges::contains(to, each)) {
            to.push_back(each);
        }
    }
}

notes::network_key key_of(const net::attached_network& network) {
    notes::network_key key;
    key.name = static_cast<std::uint16_t>(crc32c_of(std::as_bytes(std::span(network.link.name))));
    std::set<net::ip_prefix> subnets;
    for (const net::prefix_route& each : network.routes) {
        const net::ip_prefix& prefix = each.destination;
        key.has_default_route |= prefix.bits == 0;
        if (!each.gateway && prefix.address.is_routable_unicast() &&
            prefix.bits < prefix.address.host_prefix_bits()) {
            subnets.insert(prefix);
        }
    }
    if (network.cluster_link) {
        key.id = 1 + *network.cluster_link;
    } else if (!subnets.empty()) {
        key.id = std::max(crc32c_of(std::as_bytes(std::span(subnets.begin()->address.bytes))),
                          notes::network_key::links_most + 1);
    }
    return key;
}

}  // namespace

void sensed_network::take(net::attached_network fresh, bool is_calm, bool keeps_link) {
    const auto has_address = [](const net::attached_network& one) {
        return std::ranges::any_of(one.addresses, &net::ip_address::is_routable_unicast);
    };
    is_faulty_ = !is_calm || !fresh.has_carrier || !seen_.has_carrier || keeps_link ||
                 is_lost(facts_.view.state) || !has_address(fresh);
    fresh.has_storage |= is_faulty_ && facts_.has_storage;  // its connections may have ended
    fresh.loses_addresses |= !fresh.has_carrier && facts_.loses_addresses;  // they may be gone
    fresh.loses_own_addresses |= !fresh.has_carrier && facts_.loses_own_addresses;
    if (fresh.has_storage && fresh.cluster_link && fresh.clients == net::client_sign::none) {
        fresh.clients = net::client_sign::possible;
        fresh.reason = fresh.link.name + " leads to storage";
    }
    seen_ = fresh;
    if (is_faulty_) {
        keep_settings(fresh);
    }
    if (keeps_link) {
        fresh.cluster_link = facts_.cluster_link;
    }
    static_cast<net::attached_network&>(facts_) = std::move(fresh);
    facts_.view.key = key_of(facts_);
    // The services take the signs of their clients away with them.
    if (seen_.clients >= sign_) {
        sign_ = seen_.clients;
        sign_reason_ = seen_.reason;
    }
}

void sensed_network::follow_clients(bool is_calm) {
    if (seen_.clients >= sign_ || !is_calm || (facts_.link.up && !facts_.has_carrier)) {
        sign_left_ = sign_lasts;
    } else if (sign_left_ == 0 || --sign_left_ == 0) {
        sign_ = seen_.clients;
        sign_reason_ = seen_.reason;
    }
    const auto is_stranger = [&](const net::ip_address& each) {
        return each.is_routable_unicast() && !bans_.contains(each) && !facts_.has_storage;
    };
    if (!facts_.stranger || !is_stranger(*facts_.stranger)) {
        const auto found = std::ranges::find_if(seen_.hosts, is_stranger);
        facts_.stranger = found == seen_.hosts.end() ? std::nullopt : std::optional(*found);
    }
    using enum net::client_sign;
    net::client_sign& sign = facts_.view.clients = sign_;
    own_reason_ = sign_reason_;
    if (is_named_ && sign != certain) {
        sign = *is_named_ ? possible : none;
        own_reason_ = "client_networks has " + facts_.link.name;
    } else if (facts_.stranger && sign == none) {
        sign = possible;
        own_reason_ = net::stranger_text(*facts_.stranger, facts_.link.name);
    }
    if (sign > facts_.clients) {
        facts_.clients = sign;
        facts_.reason = own_reason_;
    }
}

void sensed_network::keep_settings(net::attached_network& fresh) const {
    // An address that is still there, but no longer fixed, has gone into a mesh.
    std::ranges::copy_if(
        facts_.fixed, std::inserter(fresh.fixed, fresh.fixed.end()),
        [&](const auto& each) { return !std::ranges::contains(fresh.addresses, each); });
    add_missing(fresh.routes, facts_.routes);
    add_missing(fresh.gateways, facts_.gateways);
}

bool sensed_network::can_ask(const net::ip_address& address) const {
    return facts_.link.mac && std::ranges::any_of(facts_.routes, [&](const auto& each) {
               return !each.gateway && each.destination.contains(address);
           });
}

void sensed_network::hear(const std::vector<const notes::network_view*>& told,
                          const net::host_network& host) {
    facts_.clients = facts_.view.clients;
    facts_.reason = own_reason_;
    facts_.works_elsewhere = facts_.is_shared = facts_.is_lit_elsewhere = false;
    told_.clear();
    for (const notes::network_view* const theirs : told) {
        if (theirs->clients > facts_.clients) {
            facts_.clients = theirs->clients;
            facts_.reason = "another node sees clients on " + facts_.link.name;
        }
        facts_.works_elsewhere |= theirs->state == network_state::answers;
        facts_.is_shared |= theirs->key.id != 0 && theirs->key.id == facts_.view.key.id;
        facts_.is_lit_elsewhere |= theirs->state != network_state::no_carrier;
        if (theirs->own_address && bans_.size() < bans_most) {
            bans_[*theirs->own_address].steps_left = ban_lasts;
        }
        for (const notes::told_witness& each : theirs->witnesses) {
            if (each.proof == witness_proof::inside && bans_.size() < bans_most) {
                bans_[each.address].steps_left = ban_lasts;
            } else if (const auto homes = host.with_address(each.address);
                       each.address.is_link_local() ? homes.contains(facts_.link.index)
                                                    : !homes.empty()) {
                ban(each.address);
            }
            if (can_ask(each.address)) {
                told_.push_back(each);
                // A virtual IP in a further subnet can give the network another id.
                facts_.is_shared |= each.address.is_routable_unicast();
            }
        }
    }
    // A virtual IP that has come here.
    for (const net::ip_address& each : facts_.addresses) {
        if (is_witness(each)) {
            ban(each);
        }
    }
}

void sensed_network::ban(const net::ip_address& address) {
    if (bans_.size() < bans_most || bans_.contains(address)) {
        bans_[address] = {true, ban_lasts};
    }
}

bool sensed_network::is_witness(const net::ip_address& address) const {
    return gateways_.has(address) || hosts_.has(address);
}

void sensed_network::step(const moment& now, std::span<const answer> answers,
                          question_list& questions) {
    follow_clients(now.is_calm);
    for (auto& [address, record] : bans_) {
        record.steps_left -= now.is_calm ? 1 : 0;
    }
    std::erase_if(bans_, [](const auto& each) { return each.second.steps_left == 0; });

    const auto feed = [&](inquiry& whom, std::vector<net::ip_address> listed, bool are_gateways) {
        const auto is_unfit = [&](const net::ip_address& address) {
            return bans_.contains(address) || (!are_gateways && gateways_.has(address));
        };
        auto told = told_;
        std::erase_if(told, [&](const auto& each) {
            return each.is_gateway != are_gateways || is_unfit(each.address);
        });
        std::erase_if(listed, is_unfit);
        whom.take(listed, told, is_faulty_ || !now.is_calm || is_lost(facts_.view.state));
        for (const auto& [address, record] : bans_) {
            whom.drop(address);
        }
    };
    feed(gateways_, seen_.gateways, true);
    feed(hosts_, seen_.hosts, false);

    const bool is_watched = now.has_relay && facts_.fixed.empty() && facts_.is_shared;
    ask_witnesses(now, is_watched, answers, questions);
    facts_.is_in_doubt = now.is_in_doubt;
    write_view();
    if (!facts_.has_carrier || facts_.view.state == network_state::answers) {
        has_worked_ = true;
    } else if (!now.is_in_doubt && is_lost(facts_.view.state)) {
        has_worked_ = false;
    }
    facts_.has_witness = now.is_asked && (gateways_.has_witness() || hosts_.has_witness());
    hear_nodes(now, answers, questions);
    const bool is_silent =
        is_watched && facts_.works_elsewhere && facts_.view.state <= network_state::silent;
    facts_.silent_for = is_silent ? facts_.silent_for + 1 : 0;
}

void sensed_network::ask_witnesses(const moment& now, bool is_watched,
                                   std::span<const answer> answers, question_list& questions) {
    const inquiry::moment asked{
        facts_.link.index,
        facts_.has_carrier,
        now.is_in_doubt,
        is_watched ? steps_per_watchful_question : inquiry::steps_per_idle_question,
        now.is_new_doubt,
        true};
    if (now.is_asked) {
        gateways_.step(asked, answers, questions);
    } else {
        gateways_.rest();
    }
    if (now.is_asked && (gateways_.is_empty() || gateways_.is_overdue())) {
        hosts_.step(asked, answers, questions);
    } else {
        hosts_.rest();
    }
}

void sensed_network::follow_relay(const relay_moment& now, question_list& questions) {
    if (!now.is_relayed) {
        if (std::exchange(facts_.relay, relay_state::off) != relay_state::off) {
            proof_ = {};
        }
        return;
    }
    relay_proof::moment asked{facts_.link.index, facts_.addresses, witnesses_of_relay()};
    std::erase_if(asked.addresses, [](const auto& each) { return !each.is_routable_unicast(); });
    facts_.relay = proof_.step(asked, now.answers, questions);
    if (facts_.relay != relay_state::complete) {
        return;
    }
    if (has_lost_settings()) {
        facts_.relay = relay_state::withdrawn;
    } else if (facts_.has_guests) {
        facts_.relay = relay_state::guests;
    } else if (has_policy_routing()) {
        facts_.relay = relay_state::policy_routing;
    } else {
        facts_.relay = now.at_best;
    }
}

// The relay finds the next hop by the destination alone.
bool sensed_network::has_policy_routing() const {
    return std::ranges::any_of(seen_.routes, [&](const net::prefix_route& one) {
        return one.table_id != 0 && one.gateway &&
               std::ranges::any_of(seen_.routes, [&](const net::prefix_route& other) {
                   return other.table_id != one.table_id && other.gateway &&
                          other.gateway->family == one.gateway->family &&
                          other.gateway != one.gateway;
               });
    });
}

// A diskhbd that has started after the loss knows the gateway only from the others. Virtual IPs do
// not count, since Pacemaker stops them for a planned move.
bool sensed_network::has_lost_settings() const {
    const auto lacks = [](const auto& present) {
        return [&present](const auto& each) { return !std::ranges::contains(present, each); };
    };
    const auto is_lost_route = [&](const net::prefix_route& each) {
        const net::ip_prefix& to = each.destination;
        return lacks(seen_.routes)(each) &&
               (each.gateway || to.bits < to.address.host_prefix_bits());
    };
    // In a cloud, the gateway has the MAC address of the nodes, and so is no witness.
    const bool has_gateway = std::ranges::any_of(
        seen_.routes, [](const net::prefix_route& each) { return each.gateway.has_value(); });
    return std::ranges::any_of(facts_.fixed, lacks(seen_.addresses)) ||
           std::ranges::any_of(facts_.routes, is_lost_route) ||
           (!has_gateway && !gateways_.is_empty());
}

// The answer of a host on the subnet says nothing about clients behind a gateway that works.
std::vector<net::ip_address> sensed_network::witnesses_of_relay() const {
    auto all = gateways_.addresses();
    const auto gateways = all;
    std::ranges::copy_if(hosts_.addresses(), std::back_inserter(all), [&](const auto& each) {
        return !gateways_.answers_pings_elsewhere() ||
               !std::ranges::contains(gateways, each.family, &net::ip_address::family);
    });
    return all;
}

network_state sensed_network::state() const {
    const network_state gateway = gateways_.state();
    const network_state host = hosts_.state();
    if (!facts_.has_carrier) {
        return network_state::no_carrier;
    }
    if (gateways_.is_empty()) {
        return host;
    }
    // A gateway still answers a virtual IP when the node's lease has ended, with its routes.
    const bool is_unrouted =
        std::ranges::none_of(seen_.routes,
                             [](const auto& each) { return each.gateway.has_value(); }) &&
        !std::ranges::all_of(facts_.fixed, [&](const auto& each) {
            return std::ranges::contains(seen_.addresses, each);
        });
    if (!is_lost(gateway)) {
        return gateway == network_state::answers && is_unrouted ? network_state::without_gateway
                                                                : gateway;
    }
    if (host == network_state::answers) {
        // A host that answers only ARP does not disprove a firewall.
        const bool is_filtered =
            gateway == network_state::filtered && !hosts_.has_proof(witness_proof::ping);
        return is_filtered ? gateway : network_state::without_gateway;
    }
    return is_lost(host) ? std::max(gateway, host) : gateway;
}

void sensed_network::hear_nodes(const moment& now, std::span<const answer> answers,
                                question_list& questions) {
    const bool is_silent = facts_.view.state == network_state::silent;
    const auto& own = facts_.view.own_address;
    // A client that no node knows may still reach this one, and asks for the service's address.
    hears_stranger_ =
        is_silent && (hears_stranger_ || std::ranges::any_of(answers, [&](const answer& each) {
                          return each.kind == question_kind::overheard &&
                                 each.interface_index == facts_.link.index;
                      }));
    facts_.contact = {
        facts_.has_carrier, !has_lost_settings(),
        !hears_stranger_ && is_silent && has_worked_ && gateways_.has_proof(witness_proof::arp)};
    facts_.contact.heard =
        hearing_.step({facts_.link.index, own ? std::optional(own->family) : std::nullopt,
                       facts_.cluster_link.has_value(),
                       gateways_.answers_since_doubt() && gateways_.has_proof(witness_proof::ping),
                       is_silent, facts_.has_carrier},
                      now.missed, answers, questions);
}

void sensed_network::write_view() {
    notes::network_view& view = facts_.view;
    view.state = state();
    const bool by_gateway = !gateways_.is_empty() && !is_lost(gateways_.state());
    view.answered_percent = (by_gateway ? gateways_ : hosts_).answered_percent();
    view.has_storage = facts_.has_storage;
    view.loses_addresses = facts_.loses_addresses;
    // A virtual IP comes after the node's own address.
    const auto own = std::ranges::min_element(facts_.addresses, {}, [&](const auto& each) {
        return std::tuple(!each.is_routable_unicast(), !facts_.fixed.contains(each), each.family);
    });
    const bool has_own = own != facts_.addresses.end() && own->is_routable_unicast();
    view.own_address = has_own ? std::optional(*own) : std::nullopt;
    view.witnesses.clear();
    // Only while another node names it, so that few addresses need room.
    for (const notes::told_witness& each : told_) {
        const auto found = bans_.find(each.address);
        const notes::told_witness veto{each.address, witness_proof::inside};
        if (found != bans_.end() && found->second.is_ours && each.proof != witness_proof::inside) {
            add_missing(view.witnesses, {veto});
        }
    }
    for (const inquiry* const each : {&gateways_, &hosts_}) {
        if (const auto witness = each->to_tell()) {
            view.witnesses.push_back(*witness);
        }
    }
}

}  // namespace diskhb::sensor
