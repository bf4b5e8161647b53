// SPDX-License-Identifier: BSD-3-Clause
#include "manager.hpp"

#include <boost/container_hash/hash.hpp>

namespace diskhb::situations {

namespace {

constexpr unsigned spare = 1;
constexpr time start_up = 3s;  // from the start of Corosync until the node is online
// The mean of real controllers, from a new membership to their first order.
constexpr time reaction = 800ms;
constexpr time agent_time = 300ms;
// A partition whose nodes are all new waits this long for the others.
constexpr time dc_deadtime = 20s;
constexpr time fence_delay = 5s;
constexpr time fence_ping_interval = 200ms;
constexpr time first_ping = 2s;
constexpr time monitor_interval = 10s;
constexpr time stop_margin = 20s;
constexpr time announcing = 1s;
// ocf:pacemaker:ping with its defaults.
constexpr time answered_pings = 2s;
constexpr time lost_pings = 18s;
constexpr time dampen = 5s;

}  // namespace

manager::manager(stage& at, const wiring& wires, const totem& rings, const quorum& votes,
                 pinger pings)
    : at_(at), wires_(wires), rings_(rings), votes_(votes), pings_(std::move(pings)) {
    for (unsigned node = 0; node < at.the.nodes; ++node) {
        member& own = nodes_[node];
        own.online_at = long_ago;
        own.services.resize(at.the.services.size());
        own.ping.monitor_at = first_ping;
    }
    for (std::size_t index = 0; index < at.the.services.size(); ++index) {
        nodes_[0].services[index] = {run_state::running, long_ago, at.the.first_monitor};
        at.record.places[at.the.services[index].name] = {name_of(0)};
    }
}

void manager::start(unsigned node) {
    nodes_[node].online_at = at_.now + start_up;
    nodes_[node].ping = {
        .monitor_at = at_.now + start_up, .is_answered = false, .attribute = false};
}

void manager::lose(unsigned node) {
    nodes_[node] = {.services = std::vector<instance>(at_.the.services.size())};
}

bool manager::shut_down(unsigned node) {
    member& own = nodes_[node];
    own.is_leaving = true;
    const bool is_empty = std::ranges::all_of(
        own.services, [](const instance& each) { return each.state == run_state::stopped; });
    if (!is_empty || (rings_.is_started(node) && !rings_.delivers(node))) {
        return false;
    }
    clear(node, rings_.members(node));
    return true;
}

// The probe finds a service that has failed to stop still running.
void manager::clean_up(unsigned node, std::size_t index) {
    instance& own = nodes_[node].services[index];
    at_.tell("n{} cleans up {}", node + 1, at_.the.services[index].name);
    own.ban.reset();
    if (own.state == run_state::stop_failed) {
        enter(node, index, run_state::running);
    }
}

void manager::clear(unsigned victim, node_set told) {
    for (; told != 0; told &= told - 1) {
        nodes_[lowest(told)].cib[victim].cleared_at = at_.now;
        nodes_[lowest(told)].fences_at[victim].reset();
    }
}

std::optional<unsigned> manager::step() {
    node_set online = 0;
    bool has_failure = false;  // its news needs the token
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        if (!at_.runs(node) || !is_online(node)) {
            continue;
        }
        online |= only(node);
        for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
            follow_action(node, index);
            has_failure |= nodes_[node].services[index].state == run_state::failed;
        }
        follow_ping(node);
    }
    for (node_set rest = online; rest != 0; rest &= rest - 1) {
        const unsigned node = lowest(rest);
        const node_set partition = rings_.members(node) & online;
        if (lowest(partition) == node && rings_.delivers(node) && !votes_.is_syncing(node) &&
            at_.now - rings_.formed_at(node) >= reaction &&
            (!has_failure || rings_.passes_token(node))) {
            follow_partition(partition);
        }
        follow_orders(node);
    }
    const auto done = device_.step();
    if (done) {
        clear(done->victim, rings_.members(done->asker));
    }
    return done ? std::optional(done->victim) : std::nullopt;
}

void manager::enter(unsigned node, std::size_t index, run_state state) {
    constexpr std::array words{"has stopped", "starts", "runs",
                               "has failed",  "stops",  "fails to stop"};
    instance& own = nodes_[node].services[index];
    own.state = state;
    own.since = at_.now;
    const std::string& name = at_.the.services[index].name;
    at_.tell("n{} {} {}", node + 1, name, words.at(static_cast<std::size_t>(state)));
    if (state == run_state::starting) {
        own.address_losses = wires_.address_losses(node);
    }
    if (auto& places = at_.record.places[name];
        state == run_state::starting && places.back() != name_of(node)) {
        places.push_back(name_of(node));
    }
    own.monitor_at = at_.now + monitor_interval;
}

void manager::follow_action(unsigned node, std::size_t index) {
    instance& own = nodes_[node].services[index];
    const service& what = at_.the.services[index];
    const time passed = at_.now - own.since - agent_time;
    const auto fail = [&](failure::kind action, run_state state) {
        own.ban = {action, action == failure::kind::monitor ? at_.now : own.since, at_.now};
        enter(node, index, state);
    };
    if (own.state == run_state::starting && passed >= 0s && at_.the.has_broken_spare &&
        node == spare) {
        fail(failure::kind::start, run_state::failed);
    } else if (own.state == run_state::starting && passed >= what.start) {
        enter(node, index, run_state::running);
    } else if (own.state == run_state::running && at_.now >= own.monitor_at) {
        own.monitor_at += monitor_interval;
        if (misses_carrier(node)) {
            fail(failure::kind::monitor, run_state::failed);  // "not installed" is a hard error
        } else if (at_.the.has_virtual_ip() && !has_address(node, index)) {
            enter(node, index, run_state::failed);
        }
    } else if (own.state == run_state::stopping && passed >= what.stop) {
        if (!what.needs_network || pings_(node, near_client, at_.the.serves_on)) {
            enter(node, index, run_state::stopped);
        } else if (passed >= what.stop + stop_margin) {
            fail(failure::kind::stop, run_state::stop_failed);
        }
    }
}

void manager::follow_ping(unsigned node) {
    ping_agent& own = nodes_[node].ping;
    if (at_.the.rule != rule_kind::ping || !at_.the.default_route) {
        return;
    }
    if (const time passed = at_.now - own.monitor_at; passed >= answered_pings) {
        const unsigned network = at_.the.default_route.value_or(0);
        const bool is_answered = pings_(node, wires_.gateway_of(node, network), network);
        if (is_answered || passed >= lost_pings) {
            own.monitor_at = at_.now + monitor_interval;
            own.changed_at = is_answered != own.is_answered ? at_.now : own.changed_at;
            own.is_answered = is_answered;
        }
    }
    if (own.attribute != own.is_answered && at_.now - own.changed_at >= dampen) {
        own.attribute = own.is_answered;
        at_.tell("n{} pingd={:d}", node + 1, own.attribute);
    }
}

// The fencer tries again and again, by any member. So an order ends only while the device cannot
// be reached.
void manager::follow_orders(unsigned node) {
    const line& the = at_.the;
    for (unsigned victim = 0; victim < the.nodes; ++victim) {
        std::optional<time>& due = nodes_[node].fences_at[victim];
        if (!due || at_.now < *due || (at_.now - *due) % fence_ping_interval != 0s) {
            continue;
        }
        const node_set others = rings_.members(node) & ~only(victim);
        for (node_set rest = others != 0 ? others : only(node); due && rest != 0;
             rest &= rest - 1) {
            const unsigned asker = lowest(rest);
            if (at_.runs(asker) && (!the.tools || pings_(asker, tools, *the.tools))) {
                device_.ask(asker, victim);
                due.reset();
            }
        }
        if (has(rings_.members(node), victim) || !votes_.is_quorate(node)) {
            due.reset();
        }
    }
}

void manager::share_cibs(node_set online) {
    by_node<knowledge> best{};
    for (unsigned about = 0; about < at_.the.nodes; ++about) {
        for (node_set rest = online; rest != 0; rest &= rest - 1) {
            const knowledge& told = nodes_[lowest(rest)].cib[about];
            best[about] = {std::max(best[about].seen_at, told.seen_at),
                           std::max(best[about].cleared_at, told.cleared_at)};
        }
        if (has(online, about)) {
            best[about].seen_at = at_.now;
        }
    }
    for (node_set rest = online; rest != 0; rest &= rest - 1) {
        nodes_[lowest(rest)].cib = best;
    }
}

node_set manager::unclean(node_set online) const {
    const unsigned dc = lowest(online);
    node_set found = 0;
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        const knowledge& known = nodes_[dc].cib[node];
        const bool is_lost = !has(rings_.members(dc), node) &&
                             (known.seen_at > known.cleared_at || known.cleared_at == long_ago);
        const auto& services = nodes_[node].services;
        const bool cannot_stop =
            has(online, node) &&
            std::ranges::contains(services, run_state::stop_failed, &instance::state);
        found |= is_lost || cannot_stop ? only(node) : 0;
    }
    return at_.has_fencing() ? found : 0;
}

void manager::follow_partition(node_set online) {
    const unsigned dc = lowest(online);
    share_cibs(online);
    const node_set victims = votes_.is_quorate(dc) ? unclean(online) : 0;
    for (node_set rest = victims; rest != 0; rest &= rest - 1) {
        const unsigned victim = lowest(rest);
        const bool is_awaited = nodes_[dc].cib[victim].seen_at == long_ago &&
                                at_.now - nodes_[dc].online_at < dc_deadtime;
        const bool is_delayed = at_.the.stonith == stonith_kind::delayed && victim == 0;
        if (std::optional<time>& due = nodes_[dc].fences_at[victim];
            !due && !is_awaited && !device_.has_request(online, victim)) {
            due = at_.now + (is_delayed ? fence_delay : 0s);
        }
    }
    for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
        // A service that may run on a lost node waits for the fencing.
        if (victims == 0 || active_among(online, index) != 0) {
            place(online, index);
        }
    }
}

bool manager::misses_carrier(unsigned node) const {
    return at_.the.watches_carrier && !wires_.has_carrier(node, at_.the.serves_on);
}

node_set manager::partition_of(unsigned node) const {
    node_set found = only(node);
    for (node_set rest = rings_.members(node); rest != 0; rest &= rest - 1) {
        found |= at_.runs(lowest(rest)) && is_online(lowest(rest)) ? only(lowest(rest)) : 0;
    }
    return found;
}

node_set manager::active_among(node_set online, std::size_t index) const {
    node_set found = 0;
    for (; online != 0; online &= online - 1) {
        found |= has_service(lowest(online), index) ? only(lowest(online)) : 0;
    }
    return found;
}

node_set manager::eligible_among(node_set online, std::size_t index, node_set pardoned) const {
    node_set found = 0;
    for (node_set rest = online; rest != 0; rest &= rest - 1) {
        const unsigned node = lowest(rest);
        const member& own = nodes_[node];
        const bool is_eligible = votes_.is_quorate(lowest(online)) && !own.is_leaving &&
                                 (!own.services[index].ban || has(pardoned, node)) &&
                                 (at_.the.rule != rule_kind::ping || own.ping.attribute);
        found |= is_eligible ? only(node) : 0;
    }
    return found;
}

// A service is sticky, unless the owner prefers another node.
bool manager::may_stay(node_set active, node_set eligible) const {
    const line& the = at_.the;
    if ((the.rule == rule_kind::preferred || the.rule == rule_kind::apart) && has(eligible, 0)) {
        eligible = only(0);
    } else if (the.has_broken_spare && has(eligible, spare)) {
        eligible &= only(0) | only(spare);
    }
    return size_of(active) == 1 && (active & eligible) != 0;
}

manager::transition manager::plan(unsigned node, std::size_t index, node_set pardoned) const {
    const node_set online = partition_of(node);
    const node_set active = active_among(online, index);
    const node_set eligible = eligible_among(online, index, pardoned);
    transition found;
    for (node_set rest = active; rest != 0; rest &= rest - 1) {
        const run_state state = nodes_[lowest(rest)].services[index].state;
        const bool is_sound = state == run_state::starting || state == run_state::running ||
                              has(pardoned, lowest(rest));
        found.stops |= is_sound && may_stay(active, eligible) ? 0 : only(lowest(rest));
        found.is_blocked |= state == run_state::stop_failed && !is_sound;
    }
    if (found.stops == active && eligible != 0) {
        found.start = lowest(eligible);
    }
    return found;
}

std::optional<std::size_t> manager::revision(unsigned node) const {
    const node_set online = partition_of(node);
    std::size_t hash = online;
    boost::hash_combine(hash, unclean(online));
    for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
        boost::hash_combine(hash, eligible_among(online, index));
        for (node_set rest = online; rest != 0; rest &= rest - 1) {
            boost::hash_combine(hash, nodes_[lowest(rest)].services[index].since.count());
        }
    }
    return rings_.delivers(node) ? std::optional(hash) : std::nullopt;
}

void manager::place(node_set online, std::size_t index) {
    const node_set active = active_among(online, index);
    const node_set eligible = eligible_among(online, index);
    for (node_set rest = active; rest != 0; rest &= rest - 1) {
        const run_state state = nodes_[lowest(rest)].services[index].state;
        if (state == run_state::failed ||
            (state == run_state::running && !may_stay(active, eligible))) {
            enter(lowest(rest), index, run_state::stopping);
        }
    }
    if (active != 0 || eligible == 0) {
        return;
    }
    const unsigned node = lowest(eligible);
    if (!at_.the.has_virtual_ip() ||
        (wires_.has_address(node, at_.the.serves_on) && !misses_carrier(node))) {
        enter(node, index, run_state::starting);
        return;
    }
    // IPaddr2 finds no interface for its address, or no carrier.
    nodes_[node].services[index].ban = {failure::kind::start, at_.now, at_.now};
    at_.tell("n{} {} fails to start", node + 1, at_.the.services[index].name);
}

bool manager::has_service(unsigned node, std::size_t index) const {
    return nodes_[node].services[index].state != run_state::stopped;
}

bool manager::has_address(unsigned node, std::size_t index) const {
    return has_service(node, index) &&
           nodes_[node].services[index].address_losses == wires_.address_losses(node);
}

bool manager::announces(unsigned node, std::size_t index) const {
    const instance& own = nodes_[node].services[index];
    return (own.state == run_state::starting || own.state == run_state::running) &&
           at_.now - own.since < announcing && has_address(node, index);
}

bool manager::serves(unsigned node, std::size_t index) const {
    return nodes_[node].services[index].state == run_state::running && at_.runs(node);
}

bool manager::is_idle() const {
    const auto is_busy = [](const instance& each) {
        return each.state != run_state::stopped && each.state != run_state::running;
    };
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        const member& own = nodes_[node];
        const bool pings = at_.the.rule == rule_kind::ping && is_online(node);
        if (std::ranges::any_of(own.services, is_busy) ||
            std::ranges::any_of(own.fences_at, &std::optional<time>::has_value) ||
            (pings && !(own.ping.attribute && own.ping.is_answered))) {
            return false;
        }
    }
    return device_.is_idle();
}

std::vector<std::string> manager::stuck() const {
    std::vector<std::string> all;
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
            const instance& own = nodes_[node].services[index];
            if (own.ban) {
                all.push_back(fmt::format("{} on n{}", at_.the.services[index].name, node + 1));
            }
        }
    }
    return all;
}

}  // namespace diskhb::situations
