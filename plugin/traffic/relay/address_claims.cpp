// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/address_claims.hpp"

namespace diskhb::traffic {
namespace {

using namespace std::chrono_literals;

constexpr unsigned announcements = 3;
constexpr auto announcement_interval = 1s;
constexpr auto answer_interval = 800ms;
constexpr auto question_lasts = 3s;
constexpr auto crowd_interval = 400ms;
constexpr std::size_t askers_most = 1024;
constexpr auto first_check_time = 40ms;
// A holder that has spoken is asked again and again, and must miss several questions.
constexpr auto check_interval = 1s;
constexpr auto holder_gone_after = 4s;
// Longer than the time between two questions of a node that examines its port.
constexpr auto owner_quiet_time = 500ms;
// Shorter than a cluster needs to give the address of a dead node to another.
constexpr auto hand_back_time = 1500ms;
constexpr auto own_announcement_time = 2min;
constexpr std::size_t claims_most = 1024;

}  // namespace

net::neighbour_message port_surroundings::question_for(const net::ip_address& address) const {
    const auto own = senders.asking_for(index, address);
    net::ip_address source{address.family};
    if (own) {
        source = *own;
    } else if (address.family == net::ip_family::v6) {
        // Without a source, it would be a probe for duplicates, and could disable the address.
        source.bytes = {0xfe, 0x80, 0,      0,      0,      0,      0,      0,
                        0,    0,    mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]};
    }
    return {{source, mac}, address};
}

void address_claims::begin(const net::ip_address& address, claim fresh) {
    fresh.holder = fresh.owner;
    // A node's address in the cluster does not move.
    fresh.state = port_.filter.nodes.contains(address) ? phase::claimed : phase::unchecked;
    if (claims_.size() < claims_most || claims_.contains(address)) {
        claims_[address] = fresh;
    }
}

void address_claims::take(std::uint32_t node_id, const relay_message& request, time now) {
    for (auto& [address, each] : claims_) {
        if (each.node_id == node_id && !std::ranges::contains(request.addresses, address)) {
            each.state = phase::released;
            each.announced = announcements;  // its holder does that
        }
    }
    for (const net::ip_address& address : request.addresses) {
        if (!address.is_routable_unicast() || port_.reserved.contains(address)) {
            continue;
        }
        const auto found = claims_.find(address);
        if (found == claims_.end() || !found->second.is_wanted(now)) {
            // After a short stall of the ring, the budget is needed for the announcements.
            const bool goes_on = found != claims_.end() && found->second.was_claimed &&
                                 found->second.holder == request.mac &&
                                 now < found->second.until + hand_back_time;
            begin(address,
                  {.node_id = node_id, .owner = request.mac, .until = now + relay_lifetime});
            if (goes_on) {
                found->second.state = phase::claimed;
            }
        } else if (found->second.node_id == node_id) {
            found->second.until = now + relay_lifetime;
        }
    }
}

void address_claims::announce_own(const std::vector<net::ip_address>& addresses, time now) {
    for (const net::ip_address& each : addresses) {
        begin(each, {.owner = port_.mac, .until = now + own_announcement_time});
    }
}

void address_claims::follow_speaker(const net::station& speaker, time now) {
    const auto found = claims_.find(speaker.address);
    if (found == claims_.end()) {
        return;
    }
    claim& each = found->second;
    if (each.state == phase::released) {
        each.holder = speaker.mac;
        each.announced = announcements;
    } else if (speaker.mac != each.owner) {
        each.holder = speaker.mac;
        each.state = phase::unchecked;
        each.announced = 0;
        each.used_at = now;
        each.due = now + check_interval;
    } else if (each.node_id != 0) {
        // Its port may be back. If not, others have just learnt a dead way.
        each.announced = std::min(each.announced, announcements - 1);
        each.due = now + owner_quiet_time;
    }
}

void address_claims::hear(const net::neighbour_message& message, time now) {
    const net::station& asker = message.speaker;
    if (asker.address.is_unspecified()) {
        return;  // a probe for duplicates
    }
    follow_speaker(asker, now);
    const auto found = message.asks_for ? claims_.find(*message.asks_for) : claims_.end();
    const bool is_node = port_.filter.nodes.contains(asker.address) ||
                         port_.node_macs.contains(asker.mac) || asker.mac == port_.mac;
    if (found != claims_.end() && is_node && asker.mac != found->second.owner) {
        found->second.is_asked_by_node = true;
    }
    if (found != claims_.end() && found->second.is_relayed(now) &&
        found->second.state == phase::claimed && !is_node && asker.mac != found->second.owner) {
        answer(asker, found->first, now);
    }
}

// No host may use up the budget. An announcement, or an answer to a gateway, serves many.
void address_claims::answer(const net::station& asker, const net::ip_address& address, time now) {
    std::erase_if(asked_at_, [&](const auto& each) { return now - each.second >= question_lasts; });
    const auto former = asked_at_.find({asker.mac, address});
    const bool is_repeated = former != asked_at_.end();
    if (is_repeated && now - former->second < answer_interval) {
        return;
    }
    const bool is_gateway = port_.reserved.contains(asker.address);
    const bool has_company = std::ranges::any_of(asked_at_, [&](const auto& each) {
        return each.first.second == address && now - each.second < answer_interval;
    });
    const bool can_wait = !is_gateway && std::ranges::any_of(claims_, [&](const auto& each) {
        return each.second.is_relayed(now) && (each.second.announced == 0 || each.second.has_crowd);
    });
    using enum speech_budget::urgency;
    // A host that asks again may ignore announcements.
    const bool is_answered =
        (is_gateway || is_repeated || !has_company) &&
        budget_.say({{address, port_.mac}, {}, asker}, can_wait ? later : at_once, now);
    if (is_answered || (!is_repeated && asked_at_.size() < askers_most)) {
        asked_at_[{asker.mac, address}] = now;
    }
    claim& asked_for = claims_.at(address);
    asked_for.has_crowd |= !is_answered;
    answer_crowd(address, asked_for, now);
}

void address_claims::answer_crowd(const net::ip_address& address, claim& each, time now) {
    each.has_crowd &= each.is_relayed(now) && each.state == phase::claimed;
    if (each.has_crowd && now >= each.crowd_due &&
        budget_.say({{address, port_.mac}}, speech_budget::urgency::at_once, now)) {
        each.has_crowd = false;
        each.crowd_due = now + crowd_interval;
    }
}

void address_claims::expire(time now) {
    for (auto& [address, each] : claims_) {
        each.until = std::min(each.until, now);
    }
}

bool address_claims::is_over(const net::ip_address& address, const claim& each, time now) const {
    if (each.node_id == 0) {
        return each.announced == announcements || now >= each.until ||
               !std::ranges::contains(port_.addresses, address);
    }
    return port_.reserved.contains(address) || now - std::max(each.until, each.used_at) >= linger;
}

void address_claims::step(time now) {
    std::erase_if(claims_, [&](const auto& each) { return is_over(each.first, each.second, now); });
    for (auto& [address, each] : claims_) {
        // Its diskhbd may be dead, and would then not announce it when the port returns.
        if (each.state != phase::released && now >= each.until) {
            each.was_claimed = each.state == phase::claimed;
            each.announced = each.was_claimed ? 0 : announcements;
            each.state = phase::released;
            each.due = now;
        }
        if (now >= each.due && now < each.until + hand_back_time) {
            advance(address, each, now);
        }
        answer_crowd(address, each, now);
    }
}

void address_claims::advance(const net::ip_address& address, claim& each, time now) {
    using enum speech_budget::urgency;
    const bool is_disputed = each.holder != each.owner && now - each.used_at < holder_gone_after;
    if (each.state == phase::unchecked || (each.state == phase::checking && is_disputed)) {
        if (budget_.say(port_.question_for(address), is_disputed ? later : at_once, now)) {
            each.state = phase::checking;
            each.due = now + (is_disputed ? time(check_interval) : first_check_time);
        }
        return;
    }
    if (each.state == phase::checking) {
        each.state = phase::claimed;
        each.holder = each.owner;
    }
    const net::station speaker{address, each.state == phase::released ? each.owner : port_.mac};
    if (each.announced < announcements &&
        budget_.say({speaker}, each.announced == 0 ? at_once : later, now)) {
        ++each.announced;
        each.due = now + announcement_interval;
    }
}

address_claims::way address_claims::way_to(const net::ip_address& address,
                                           const net::mac_address& from, time now) {
    const auto found = claims_.find(address);
    // What another node sends may have been relayed already.
    if (found == claims_.end() || found->second.node_id == 0 || port_.node_macs.contains(from)) {
        return {};
    }
    claim& each = found->second;
    if (each.is_relayed(now)) {
        return {each.node_id};
    }
    if (each.holder == from || each.holder == port_.mac) {
        return {};
    }
    if (each.state == phase::released) {
        each.used_at = now;
    }
    return {0, each.holder};
}

// Also just after a release: the node's last packets are still on their way.
bool address_claims::may_send(std::uint32_t node_id, const net::ip_address& source,
                              time now) const {
    const auto found = claims_.find(source);
    return found != claims_.end() && found->second.node_id == node_id &&
           now < found->second.until && found->second.holder == found->second.owner;
}

std::map<std::uint32_t, std::vector<net::ip_address>> address_claims::claimed(time now) const {
    std::map<std::uint32_t, std::vector<net::ip_address>> all;
    for (const auto& [address, each] : claims_) {
        if (each.is_relayed(now)) {
            all[each.node_id].push_back(address);
        }
    }
    return all;
}

std::vector<net::ip_address> address_claims::asked_by_nodes(std::uint32_t node_id) const {
    std::vector<net::ip_address> all;
    for (const auto& [address, each] : claims_) {
        if (each.node_id == node_id && each.is_asked_by_node && each.state != phase::released) {
            all.push_back(address);
        }
    }
    return all;
}

std::set<net::ip_address> address_claims::taken() const {
    std::set<net::ip_address> all;
    for (const auto& [address, each] : claims_) {
        if (each.node_id != 0) {
            all.insert(address);
        }
    }
    return all;
}

}  // namespace diskhb::traffic
