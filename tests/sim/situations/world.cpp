// SPDX-License-Identifier: BSD-3-Clause
#include "world.hpp"

#include <boost/describe/enum_to_string.hpp>

#include "attributes_unit.hpp"
#include "clients.hpp"
#include "connections.hpp"
#include "set_up.hpp"

namespace diskhb::situations {

namespace {

constexpr time before_blip = 14s;
constexpr time off_after_fencing = 10s;
constexpr time boot_time = 500ms;  // from diskhbd's start to Corosync's
// network-online.target waits this long for an address.
constexpr time address_wait = 5s;
constexpr time start_by_hand = 12s;  // after the repair
// A diskhbd that follows a crash first watches its slot.
constexpr time slot_watch = 1s;
constexpr time recovery_most = 70s;

class world {
  public:
    world(const line& the, bool has_diskhb, time begin);
    run_record play(time calm, const onlooker& look);

  private:
    struct machine {
        std::optional<time> boots_at{};
        bool awaits_corosync = false;
        bool shuts_down = false;
        daemon_files files{};
        std::unique_ptr<attributes_unit> unit{};
    };

    void step();
    void begin(const fault& one);
    void repair(const fault& one);
    void follow_machine(unsigned node);
    void switch_off(unsigned node, bool says_so);
    void fence(unsigned node);
    void start_daemon(unsigned node, time joins_at);
    bool awaits_set_up(unsigned node) const {
        return at_.is_before(change_kind::node) && node == at_.the.nodes - 1;
    }
    void step_daemons();
    void step_unit(unsigned node);
    node_set with_virtual_ip() const;
    quorum::moment arbiter_moment() const;
    bool carry(unsigned from, unsigned to, unsigned link, knet::content what);
    bool pings(unsigned node, unsigned whom, unsigned network);
    simulated_daemon* running(unsigned node) const {
        return at_.runs(node) ? daemons_[node].get() : nullptr;
    }
    std::vector<std::string> amiss() const;
    bool is_calm() const;

    stage at_;
    time repaired_at_{0};
    wiring wires_{at_};
    address_plan plan_{at_.the, wires_};
    knet links_{at_, std::bind_front(&world::carry, this)};
    totem rings_{at_, links_};
    quorum votes_{at_, rings_};
    manager services_{at_, wires_, rings_, votes_, std::bind_front(&world::pings, this)};
    outsiders others_;
    clients clients_{at_, services_, others_};
    by_node<machine> machines_{};
    std::vector<ringd::daemon_config> configs_;
    daemon_surroundings around_{at_, wires_, links_, rings_, votes_, services_, others_, daemons_};
    by_node<std::unique_ptr<simulated_daemon>> daemons_{};
    connections connections_{around_};
    unsigned serial_ = 0;  // of Corosync's data in this tick
};

world::world(const line& the, bool has_diskhb, time begin)
    : at_{the, has_diskhb, begin},
      others_(at_, wires_, services_,
              {[this](unsigned node, const net::ip_address& address, bool is_proof) {
                   return running(node) ? running(node)->passes_on(address, is_proof)
                                        : std::nullopt;
               },
               [this](unsigned node, unsigned network, const net::neighbour_message& message) {
                   if (running(node)) {
                       running(node)->hear(network, message);
                   }
               }}) {
    for (const fault& each : the.faults) {
        repaired_at_ = std::max(repaired_at_, wiring::repair_of(each, the));
    }
    wires_.step();
    if (has_diskhb) {
        configs_ = set_up(the, plan_);
    }
    for (unsigned node = 0; node < the.nodes; ++node) {
        start_daemon(node, begin);
    }
}

run_record world::play(time calm, const onlooker& look) {
    const time start_most = std::ranges::max(at_.the.services, {}, &service::start).start;
    for (time calm_since = repaired_at_;
         at_.now - calm_since < calm && at_.now < repaired_at_ + recovery_most + start_most;
         at_.now += tick) {
        step();
        if (look) {
            look(around_);
        }
        if (at_.now >= repaired_at_ && !is_calm()) {
            calm_since = at_.now;
        }
    }
    clients_.finish();
    at_.record.amiss = amiss();
    std::ranges::copy(services_.stuck(), std::back_inserter(at_.record.stuck));
    return std::move(at_.record);
}

void world::step() {
    const line& the = at_.the;
    serial_ = 0;
    at_.without_volume = 0;
    for (const fault& each : the.faults) {
        if (at_.now == each.begin) {
            begin(each);
        } else if (at_.now == each.end) {
            repair(each);
        }
        if (each.lasts(at_.now)) {
            const bool is_of_all = each.kind == fault_kind::lun || each.kind == fault_kind::stall;
            at_.without_volume |= is_of_all                                ? at_.all()
                                  : each.kind == fault_kind::cable_and_lun ? only(each.node)
                                                                           : 0;
        }
    }
    if (the.change == change_kind::node && at_.now == the.changed_at) {
        start_daemon(the.nodes - 1, at_.now);
    }
    wires_.set_virtual_ips(with_virtual_ip());
    wires_.step();
    for (unsigned node = 0; node < the.nodes; ++node) {
        follow_machine(node);
    }
    step_daemons();
    links_.step();
    rings_.step();
    votes_.step(arbiter_moment());
    if (const auto victim = services_.step()) {
        fence(*victim);
    }
    others_.step();
    clients_.step();
    connections_.step();
}

node_set world::with_virtual_ip() const {
    node_set found = 0;
    for (unsigned node = 0; at_.the.has_virtual_ip() && node < at_.the.nodes; ++node) {
        for (std::size_t index = 0; index < at_.the.services.size(); ++index) {
            found |= services_.has_address(node, index) ? only(node) : 0;
        }
    }
    return found;
}

void world::begin(const fault& one) {
    at_.tell("fault: {} of n{}", boost::describe::enum_to_string(one.kind, ""), one.node + 1);
    if (one.kind == fault_kind::death) {
        switch_off(one.node, false);
        machines_[one.node].boots_at.reset();
    } else if (one.kind == fault_kind::shutdown) {
        machines_[one.node].shuts_down = at_.runs(one.node);
    } else if (one.kind == fault_kind::pause && at_.runs(one.node)) {
        at_.powers[one.node] = power::paused;
    } else if (one.kind == fault_kind::diskhbd) {
        daemons_[one.node].reset();
    }
}

void world::repair(const fault& one) {
    at_.tell("repair: {} of n{}", boost::describe::enum_to_string(one.kind, ""), one.node + 1);
    power& state = at_.powers[one.node];
    if (one.kind == fault_kind::death || one.kind == fault_kind::shutdown) {
        if (state == power::off || machines_[one.node].shuts_down) {
            machines_[one.node].boots_at = at_.now;
        }
    } else if (one.kind == fault_kind::pause && state == power::paused) {
        state = power::on;
    } else if (one.kind == fault_kind::diskhbd && state != power::off && !daemons_[one.node]) {
        start_daemon(one.node, at_.now + slot_watch);
    }
}

void world::follow_machine(unsigned node) {
    machine& own = machines_[node];
    if (own.shuts_down && at_.runs(node) && services_.shut_down(node)) {
        switch_off(node, true);
    }
    if (at_.powers[node] == power::off && at_.now >= own.boots_at.value_or(never)) {
        at_.tell("n{} boots", node + 1);
        at_.powers[node] = power::on;
        at_.booted_at[node] = at_.now;
        own = {.awaits_corosync = true};
        wires_.set_drop_ins(node, 0);
        wires_.step();
        start_daemon(node, at_.now + slot_watch);
    }
    const time uptime = at_.now - at_.booted_at[node];
    if (!own.awaits_corosync || !at_.runs(node) || uptime < boot_time) {
        return;
    }
    // Corosync ends at once without its address.
    const bool is_by_hand = uptime > address_wait;
    if (is_by_hand ? at_.now < repaired_at_ + start_by_hand
                   : !wires_.has_address(node, at_.the.links.front())) {
        return;
    }
    if (is_by_hand) {
        at_.record.stuck.push_back("the cluster on " + name_of(node));
    }
    own.awaits_corosync = false;
    votes_.start(node);
    rings_.start(node);
    services_.start(node);
}

void world::switch_off(unsigned node, bool says_so) {
    at_.tell("n{} is off", node + 1);
    rings_.stop(node, says_so);
    services_.lose(node);
    daemons_[node].reset();
    at_.powers[node] = power::off;
    machines_[node] = {.boots_at = machines_[node].boots_at};
}

// A former primary must not return before an administrator has rebuilt it.
void world::fence(unsigned node) {
    if (at_.the.stonith == stonith_kind::fabric || at_.powers[node] == power::off) {
        return;
    }
    switch_off(node, false);
    if (std::ranges::none_of(at_.the.services, &service::is_database)) {
        machines_[node].boots_at = at_.now + off_after_fencing;
    }
}

void world::start_daemon(unsigned node, time joins_at) {
    if (at_.has_diskhb && !awaits_set_up(node)) {
        daemons_[node] = std::make_unique<simulated_daemon>(around_, configs_[node],
                                                            machines_[node].files, joins_at);
    }
}

void world::step_daemons() {
    for (const auto part :
         {&simulated_daemon::beat, &simulated_daemon::read_beats, &simulated_daemon::step}) {
        for (unsigned node = 0; node < at_.the.nodes; ++node) {
            if (simulated_daemon* const each = running(node)) {
                (each->*part)();
            }
        }
    }
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        if (at_.has_diskhb && at_.runs(node) && services_.is_online(node) && !awaits_set_up(node)) {
            step_unit(node);
        }
    }
}

void world::step_unit(unsigned node) {
    auto& unit = machines_[node].unit;
    if (!unit) {
        unit = std::make_unique<attributes_unit>(at_, wires_, services_, node);
    }
    simulated_daemon* const daemon = running(node);
    unit->step(daemon != nullptr ? &daemon->outcome().outlook : nullptr);
    if (daemon != nullptr) {
        daemon->take_marks(unit->marks());
    }
}

quorum::moment world::arbiter_moment() const {
    const line& the = at_.the;
    quorum::moment found;
    for (unsigned node = 0; votes_.has_arbiter() && node < the.nodes; ++node) {
        // TCP stalls on a network that loses more.
        const bool is_reached =
            the.cluster == cluster_kind::qnetd
                ? wires_.odds_both_ways(node, tools, the.tools.value_or(0), packet::arbiter) > 0.5
                : at_.has_volume(node);
        found.reach_arbiter |= at_.runs(node) && is_reached ? only(node) : 0;
        found.take_over |= machines_[node].files.network.takes_over ? only(node) : 0;
    }
    return found;
}

bool world::carry(unsigned from, unsigned to, unsigned link, knet::content what) {
    simulated_daemon* const sender = running(from);
    if (link == at_.the.links.size()) {
        return sender != nullptr && sender->send_by_ring(to, what == knet::content::data);
    }
    // Pings have the same luck in the control.
    const bool is_data = what == knet::content::data;
    const unsigned serial = static_cast<unsigned>(what) + (is_data ? serial_++ : 0);
    const bool arrives = wires_.passes(from, to, at_.the.links[link], packet::corosync, serial) &&
                         !(running(to) != nullptr && running(to)->mutes(from, link, is_data));
    return sender != nullptr ? sender->send_by_network(to, link, is_data, arrives) : arrives;
}

bool world::pings(unsigned node, unsigned whom, unsigned network) {
    if (whom == tools && at_.the.stonith == stonith_kind::aside) {
        return true;
    }
    return others_.answers(node, whom, network, packet::ping) ||
           (at_.has_diskhb && at_.the.has_relay &&
            others_.answers_relayed(node, whom, plan_.of(node, network), false));
}

std::vector<std::string> world::amiss() const {
    node_set on = 0;
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        on |= at_.runs(node) ? only(node) : 0;
    }
    std::vector<std::string> all;
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        if (!has(on, node)) {
            all.push_back(name_of(node) + " is off");
        } else if (!services_.is_online(node) || !has(rings_.members(lowest(on)), node)) {
            all.push_back(name_of(node) + " is offline");
        }
    }
    return all;
}

bool world::is_calm() const {
    for (unsigned node = 0; node < at_.the.nodes; ++node) {
        if (machines_[node].boots_at || machines_[node].shuts_down) {
            return false;
        }
        if (!at_.runs(node)) {
            continue;
        }
        const auto& unit = machines_[node].unit;
        if (!services_.is_online(node) || !rings_.delivers(node) || votes_.is_syncing(node) ||
            (unit && unit->may_clean_up())) {
            return false;
        }
        for (unsigned other = 0; other < at_.the.nodes; ++other) {
            if (at_.runs(other) && other != node &&
                !(has(rings_.members(node), other) && links_.is_up(node, other, 0))) {
                return false;
            }
        }
    }
    return services_.is_idle() && clients_.are_served() && connections_.are_served();
}

}  // namespace

run_record play(const line& the, bool has_diskhb, const run_lengths& lengths,
                const onlooker& look) {
    const time begin =
        -lengths.warm_up - std::max<time>(the.has_blip ? before_blip : 0s, -the.changed_at);
    return std::make_unique<world>(the, has_diskhb, begin)->play(lengths.calm, look);
}

}  // namespace diskhb::situations
