// SPDX-License-Identifier: BSD-3-Clause
// The ring carries a split network only with a proof that a failover would help no client.
#include <gtest/gtest.h>

#include <sstream>

#include "host_world.hpp"
#include "plugin/paths/policy/forecast.hpp"

namespace diskhb::paths_sim::closing_tests {
namespace {

using enum nic_fault;
using outsider = lan::outsider;
using config::proxmox_state;
using config::quorum_arbiter;
using config::service_rule;
using diskhb::notes::ring_gate;
using diskhb::sensor::own_network;
using paths::closing_reason;

constexpr milliseconds token = path_world::token;
constexpr milliseconds wait = service_world::wait;
constexpr milliseconds bound = 500ms;  // this world shows a fault one step late
constexpr milliseconds proof_time = 1200ms;
const lan shared{true, true, outsider::answers, outsider::answers};
const lan bare{true, true};
const lan of_cluster{true};
const lan of_clients{false, true, outsider::answers, outsider::answers};

class closing_world : public host_world {
  public:
    closing_world(unsigned nodes, std::vector<lan> networks, bool has_network_manager = false)
        : host_world(nodes, std::move(networks), has_network_manager), count(nodes) {
        use(service_rule::close);
    }

    void set_switch(nic_fault fault) {
        for (unsigned id = 1; id <= count; ++id) {
            lans[0].nics[id] = fault;
        }
    }
    void reboot(unsigned node) {
        forget(node);
        boot(node);
    }
    bool is_whole() const { return reach().bits() == graph::whole(count).bits(); }
    // As without diskhb.
    bool is_as_network() const { return reach().bits() == network.bits(); }
    bool is_open() const {
        for (unsigned id = 1; id <= count; ++id) {
            for (const auto& [other, choice] : decision(id).peers) {
                if (decision(id).closes_ring_to(other)) {
                    return false;
                }
            }
        }
        return true;
    }
    // Whether that is so at each step.
    bool stays(bool (closing_world::*state)() const, milliseconds duration) {
        for (const auto end = now() + duration; now() < end;) {
            run(100ms);
            if (!(this->*state)()) {
                return false;
            }
        }
        return true;
    }
    bool stays_whole(milliseconds duration) { return stays(&closing_world::is_whole, duration); }
    bool stays_apart(milliseconds duration) {
        return stays(&closing_world::is_as_network, duration) && !is_whole();
    }
    bool closes_in_time() {
        run(bound);
        return stays_apart(60s);
    }
    // The ring may be shut while the nodes gather their proof, but nobody is told of that.
    bool is_carried() {
        const unsigned before = changes();
        run(proof_time);
        return stays_whole(60s) && changes() == before;
    }

    const unsigned count;
};

TEST(closing, shuts_at_once_for_each_fault_of_a_nic) {
    for (const unsigned nodes : {2U, 3U, 5U}) {
        for (const nic_fault fault : {cable, silent, firewall, firewall_but_pings, address}) {
            for (const lan& network : {shared, bare}) {
                closing_world world(nodes, {network}, true);
                world.knet_delay = 3 * token;  // as for a link that is new
                world.lans[0].nics[1] = fault;
                EXPECT_TRUE(world.closes_in_time()) << nodes << ' ' << static_cast<int>(fault);
                EXPECT_TRUE(world.choice(1, 2).is_shut && world.choice(2, 1).is_shut);
            }
        }
    }
}

TEST(closing, lasts_until_the_network_has_been_sound_for_half_a_minute) {
    closing_world world(3, {shared});
    world.lans[0].nics[1] = cable;
    world.run(wait);
    EXPECT_EQ(world.choice(2, 1).cause, (paths::closing_cause{closing_reason::unserved, 1}));
    EXPECT_FALSE(world.decision(2).closes_ring_to(3));
    for (int round = 0; round < 2; ++round) {
        world.repair();
        world.run(29s);
        world.lans[0].blocks_nodes = true;  // there would be evidence for that
        world.run(100ms);
        EXPECT_EQ(world.reach().reached_by(1, 3), 1U);
        world.run(5s);
        EXPECT_EQ(world.reach().reached_by(1, 3), 1U);
        EXPECT_EQ(world.reach().reached_by(2, 3), 2U) << "the others keep their ring";
    }
    world.repair();
    world.run(31s);
    EXPECT_TRUE(world.is_open());
}

TEST(closing, is_undone_by_a_proof_until_corosync_could_drop_the_node) {
    for (const bool is_in_time : {true, false}) {
        closing_world world(2, {of_cluster, of_clients});
        world.distort = [](unsigned, own_network& found) { found.contacts.clear(); };
        world.lans[0].nics[1] = cable;
        world.run(bound);
        EXPECT_TRUE(world.stays_apart(wait - token / 5 - (is_in_time ? 1500ms : bound)));
        world.distort = {};
        world.run(400ms);
        EXPECT_TRUE(is_in_time ? world.stays_whole(60s) : world.stays_apart(60s));
    }
}

TEST(closing, is_undone_only_once_until_all_has_been_steady) {
    for (const milliseconds steady : {25s, 31s}) {
        closing_world world(2, {of_cluster, of_clients});
        world.lans[0].nics[1] = cable;
        const auto lose_proof = [&](milliseconds duration) {
            world.lans[1].nics[1] = silent;
            world.run(duration);
            world.lans[1].nics[1] = none;
            world.run(3s);
        };
        lose_proof(3s);
        EXPECT_TRUE(world.stays_whole(steady - 3s));
        lose_proof(1s);
        EXPECT_TRUE(steady > 30s ? world.stays_whole(60s) : world.stays_apart(60s));
    }
}

TEST(closing, is_not_begun_anew_by_a_stall_of_the_volume) {
    closing_world world(2, {shared});
    world.lans[0].nics[1] = cable;
    world.ring = {};
    world.run(2400ms);
    world.ring = graph::whole(2);
    EXPECT_FALSE(world.decision(1).passes_corosync_to(2));
    EXPECT_TRUE(world.stays_apart(wait - 2400ms));
    EXPECT_EQ(world.choice(1, 2).gate, ring_gate::closed);
}

TEST(closing, is_not_undone_by_a_port_that_flaps) {
    for (const nic_fault fault : {cable, silent}) {
        closing_world world(2, {shared});
        world.without_link = {1};  // knet needs longer than the port is up
        for (int round = 0; round < 4; ++round) {
            world.lans[0].nics[1] = fault;
            world.run(1700ms);
            world.lans[0].nics[1] = none;
            for (int step = 0; step < 10; ++step) {
                world.run(100ms);
                ASSERT_FALSE(world.decision(1).passes_corosync_to(2) &&
                             world.decision(2).passes_corosync_to(1));
            }
        }
    }
}

TEST(closing, is_not_kept_off_by_evidence_that_comes_and_goes) {
    closing_world world(2, {of_cluster, of_clients});
    world.distort = [&](unsigned, own_network& found) {
        if (world.now() % 1s < 500ms) {
            found.contacts.clear();
        }
    };
    world.lans[0].nics[1] = cable;
    world.run(3 * token);
    EXPECT_TRUE(world.stays_apart(60s));
}

TEST(closing, outlasts_restarts_boots_and_the_need_of_the_others) {
    for (const auto proxmox : {proxmox_state::none, proxmox_state::with_ha_guests}) {
        closing_world world(3, {shared});
        world.proxmox = proxmox;
        world.lans[0].nics[1] = cable;
        world.run(wait);
        world.reboot(1);
        EXPECT_TRUE(world.stays_apart(10s));
        world.lans[0].nics[3] = cable;
        world.ring.set_all_of(3, 3, false);
        EXPECT_TRUE(world.stays_apart(30s));
        world.restart(1);
        world.restart(2);
        EXPECT_TRUE(world.stays_apart(30s));
        world.reboot(2);
        EXPECT_TRUE(world.stays_apart(30s));
        world.reboot(1);
        EXPECT_TRUE(world.stays_apart(30s));
    }
}

TEST(closing, is_where_a_booting_node_begins) {
    for (const unsigned nodes : {2U, 3U}) {
        for (const bool is_served : {false, true}) {
            closing_world world(nodes, {of_cluster, of_clients});
            world.without_corosync = {1};
            world.lans[0].nics[1] = cable;
            world.lans[1].nics[1] = is_served ? none : cable;
            world.run(5s);
            world.reboot(1);
            EXPECT_TRUE(world.stays_apart(1500ms));
            if (is_served) {
                world.run(1s);
                EXPECT_TRUE(world.stays_whole(60s));
                continue;
            }
            EXPECT_TRUE(world.stays_apart(60s));
            world.repair();
            world.run(300ms);
            EXPECT_TRUE(world.is_open()) << "its network works";
        }
    }
}

TEST(closing, ignores_a_death) {
    closing_world world(3, {shared});
    world.lans[0].nics[1] = silent;
    world.ring.set_all_of(1, 3, false);
    for (int step = 0; step < 600; ++step) {
        world.run(100ms);
        ASSERT_EQ(world.choice(2, 1).gate, ring_gate::open) << step;
    }
}

TEST(closing, is_not_for_stay_a_drill_or_proxmox_without_guests) {
    const std::vector<std::pair<service_rule, proxmox_state>> cases{
        {service_rule::stay, proxmox_state::none},
        {service_rule::unset, proxmox_state::none},
        {service_rule::move, proxmox_state::idle},
        {service_rule::close, proxmox_state::idle},
        {service_rule::close, proxmox_state::none}};
    for (const auto& [rule, proxmox] : cases) {
        closing_world world(3, {shared});
        world.use(rule);
        world.proxmox = proxmox;
        world.is_drill = std::pair(rule, proxmox) == cases.back();
        world.distort = [](unsigned, own_network& found) { found.has_uncarried_subnet = true; };
        world.lans[0].nics[1] = cable;
        EXPECT_TRUE(world.stays_whole(60s)) << name_of(rule);
    }
}

TEST(closing, is_what_a_missing_key_means_under_a_manager) {
    closing_world world(2, {shared});
    world.use(rule_in_force(service_rule::unset, true));
    world.lans[0].nics[1] = cable;
    EXPECT_TRUE(world.closes_in_time());
    EXPECT_EQ(rule_in_force(service_rule::unset, false), service_rule::unset);
    EXPECT_EQ(rule_in_force(service_rule::stay, true), service_rule::stay);
}

TEST(closing, of_the_other_node_is_obeyed_whatever_its_gate_shows) {
    for (const ring_gate gate : {ring_gate::open, ring_gate::closed}) {
        closing_world world(2, {of_cluster, of_clients});
        world.lans[0].nics[1] = cable;
        ASSERT_TRUE(world.is_carried());
        world.sense = [gate, sensor = world.sense](unsigned node, paths::path_input& input) {
            sensor(node, input);
            if (node == 2) {
                notes::path_view& theirs = *input.peers.front().view;
                theirs.entries.front().stands_back = stand_back::time_limit;
                theirs.entries.front().ring = notes::ring_offer::no;
                theirs.report->split->gate = gate;
            }
        };
        world.run(100ms);
        EXPECT_TRUE(world.decision(2).closes_ring_to(1));
        EXPECT_TRUE(world.stays_apart(60s));
    }
}

TEST(evidence, is_that_the_nodes_hear_each_other_where_the_clients_are) {
    for (const unsigned nodes : {2U, 3U}) {
        for (const nic_fault fault : {cable, silent, firewall}) {
            for (const lan& network : {of_clients, lan{false, true}}) {
                closing_world world(nodes, {of_cluster, network}, true);
                world.lans[0].nics[1] = fault;
                EXPECT_TRUE(world.is_carried());
            }
        }
        closing_world world(nodes, {shared});
        world.lans[0].blocks_nodes = true;
        EXPECT_TRUE(world.is_carried());
    }
}

TEST(evidence, is_no_frame_where_the_nodes_have_addresses) {
    closing_world world(2, {of_cluster, of_clients});
    world.lans[0].nics[1] = cable;
    world.lans[1].blocks_nodes = true;
    EXPECT_TRUE(world.closes_in_time());
}

TEST(evidence, is_no_frame_without_a_gateway_that_answers_pings) {
    for (const outsider gateway : {outsider::none, outsider::ignores_pings}) {
        closing_world world(2, {{true, true, gateway}});
        world.lans[0].nics[1] = firewall;
        EXPECT_TRUE(world.closes_in_time());
    }
}

TEST(evidence, is_no_loss_that_differs) {
    closing_world world(2, {shared});
    world.lans[0].nics = {{1, cable}, {2, silent}};
    EXPECT_TRUE(world.closes_in_time());
}

TEST(evidence, is_that_no_partition_has_quorum) {
    closing_world world(3, {shared});
    world.lans[0].nics = {{1, cable}, {2, firewall}};
    EXPECT_TRUE(world.is_carried());
}

TEST(evidence, is_no_lack_of_quorum_that_the_manager_may_ignore) {
    closing_world world(3, {shared});
    world.votes.may_be_ignored = true;
    world.lans[0].nics = {{1, cable}, {2, firewall}};
    EXPECT_TRUE(world.closes_in_time());
}

TEST(evidence, is_no_silence_in_which_a_client_asks_by_arp) {
    for (const bool has_idle_client : {false, true}) {
        closing_world world(2, {shared});
        world.lans[0].has_idle_client = has_idle_client;
        world.set_switch(silent);
        world.run(4s);
        EXPECT_EQ(world.is_whole(), !has_idle_client);
    }
}

TEST(evidence, is_missing_beside_a_member_without_a_ring) {
    closing_world world(3, {shared});
    world.knet_delay = 2s;
    world.ring.set_all_of(3, 3, false);
    world.run(20s);
    world.set_switch(cable);
    world.run(bound);
    for (int second = 0; second < 60; ++second, world.run(1s)) {
        ASSERT_FALSE(world.reach().has(1, 2)) << "they would fence the third";
    }
}

TEST(evidence, is_missing_beside_a_member_that_has_just_fallen_silent) {
    closing_world world(3, {shared});
    world.ring.set_all_of(3, 3, false);
    world.set_switch(cable);
    world.run(2 * bound);
    for (int second = 0; second < 60; ++second, world.run(1s)) {
        ASSERT_FALSE(world.reach().has(1, 2)) << "they would fence the third";
    }
}

TEST(evidence, needs_no_view_of_a_node_that_has_died_before) {
    closing_world world(3, {shared});
    world.ring.set_all_of(3, 3, false);
    world.lans[0].nics[3] = cable;
    world.run(20s);
    world.set_switch(cable);
    world.run(proof_time);
    for (int second = 0; second < 60; ++second, world.run(1s)) {
        ASSERT_TRUE(world.reach().has(1, 2));
    }
}

TEST(evidence, counts_a_network_on_which_a_stranger_was_once_seen) {
    for (const bool is_named : {false, true}) {
        closing_world world(2, {of_cluster, of_clients});
        world.lans[0].has_stranger = true;
        world.run(20s);
        world.lans[0].has_stranger = false;
        world.client_networks = {"eth1", is_named ? "eth1" : "eht0"};
        world.run(300s);
        EXPECT_EQ(world.states(1).no_evidence.empty(), is_named);
        world.lans[0].nics[1] = cable;
        EXPECT_TRUE(is_named ? world.is_carried() : world.closes_in_time());
    }
}

TEST(evidence, is_gathered_only_during_a_fault) {
    closing_world world(3, {of_cluster, of_clients});
    world.asked.clear();
    world.run(600s);
    EXPECT_EQ(world.asked[sensor::question_kind::frame], 0U);
    EXPECT_LE(world.asked[sensor::question_kind::ping], 41U);
}

TEST(evidence, is_never_an_answer_from_before_the_fault) {
    closing_world world(3, {shared});
    world.lans[0].nics[1] = firewall;
    world.run(400ms);
    EXPECT_TRUE(world.stays_apart(60s)) << "its frames pass, and its gateway has answered";
}

TEST(evidence, is_no_silence_that_is_older_than_the_fault) {
    closing_world world(2, {{true, true, outsider::answers}});
    world.lans[0].is_router_down = true;
    world.run(30s);
    EXPECT_NE(world.states(2).no_evidence, "");
    world.lans[0].nics[1] = silent;
    EXPECT_TRUE(world.closes_in_time());
}

TEST(evidence, is_not_a_router_in_each_of_two_rooms) {
    for (const unsigned nodes : {2U, 3U}) {
        closing_world world(nodes, {{true, true, outsider::answers}});
        world.lans[0].is_first_room_cut = true;
        EXPECT_TRUE(world.closes_in_time()) << nodes;
    }
}

TEST(evidence, is_missing_from_a_node_that_tells_none) {
    closing_world world(2, {of_cluster, of_clients});
    world.without_report = {2};
    world.lans[0].nics[1] = cable;
    EXPECT_TRUE(world.closes_in_time());
}

TEST(evidence, outlasts_a_router_that_answers_few_pings) {
    for (const unsigned pings_per_s : {5U, 2U}) {
        closing_world world(2, {shared});
        world.lans[0].client = outsider::none;
        world.lans[0].pings_per_s = pings_per_s;
        world.lans[0].blocks_nodes = true;
        world.run(3s);
        EXPECT_TRUE(world.stays_whole(120s)) << pings_per_s;
    }
}

TEST(evidence, is_the_proof_of_the_relay_while_it_lasts) {
    for (const nic_fault fault : {cable, silent}) {
        closing_world world(2, {shared});
        world.has_relay = true;
        world.run(2s);
        world.lans[0].nics[1] = fault;
        EXPECT_TRUE(world.is_carried());
        world.lans[0].relay_loss_percent = 100;
        world.run(400ms);  // two of its probes may be lost
        EXPECT_TRUE(world.closes_in_time());
    }
}

TEST(evidence, needs_all_subnets_of_the_nodes_under_pacemaker) {
    for (const auto rule : {service_rule::close, service_rule::move}) {
        for (const bool is_shared_loss : {false, true}) {
            closing_world world(3, {of_cluster, of_clients});
            world.use(rule);
            world.distort = [](unsigned node, own_network& found) {
                found.has_uncarried_subnet = node == 2;
            };
            world.lans[0].nics[1] = cable;
            world.lans[0].of_switch = is_shared_loss ? cable : none;
            EXPECT_TRUE(world.closes_in_time()) << name_of(rule);
            EXPECT_EQ(world.choice(1, 2).cause.reason, closing_reason::uncarried_subnet);
        }
    }
}

TEST(evidence, on_proxmox_is_about_the_guests) {
    for (const auto proxmox : {proxmox_state::with_ha_guests, proxmox_state::none}) {
        lan guests;
        guests.has_guest = true;
        closing_world world(3, {{true, false, outsider::answers}, guests});
        world.proxmox = proxmox;
        world.lans[0].nics[1] = cable;
        if (proxmox != proxmox_state::none) {
            EXPECT_TRUE(world.is_carried());
            world.lans[1].nics[1] = cable;
        }
        EXPECT_TRUE(world.closes_in_time());
    }
}

TEST(shared_loss, is_carried_and_only_pauses_corosync_while_the_ports_return) {
    for (const unsigned nodes : {2U, 3U, 5U}) {
        for (const nic_fault fault : {cable, silent}) {
            closing_world world(nodes, {shared}, true);
            world.use_arbiter(quorum_arbiter::qdevice);  // so that a partition could have quorum
            world.set_switch(fault);
            EXPECT_TRUE(world.is_carried());
            for (unsigned id = nodes; id != 0; --id) {
                world.run(id == nodes ? 0s : 8000ms / nodes);
                world.lans[0].nics[id] = none;
            }
            world.without_link = {1};  // knet is slower than the probes
            world.run(bound);
            EXPECT_TRUE(world.is_whole()) << nodes;
        }
    }
}

TEST(shared_loss, ends_with_the_first_port_that_returns) {
    closing_world world(2, {shared});
    world.set_switch(cable);
    world.run(30s);
    world.lans[0].nics[2] = none;
    world.run(bound);
    EXPECT_TRUE(world.choice(1, 2).keeps_link);
    EXPECT_TRUE(world.stays_apart(60s));
    EXPECT_FALSE(world.choice(1, 2).keeps_link);
}

TEST(shared_loss, is_not_what_one_fault_looks_like_for_a_moment) {
    closing_world world(2, {shared});
    world.set_switch(cable);
    world.run(600ms);
    world.lans[0].nics[2] = none;
    EXPECT_TRUE(world.closes_in_time());
}

TEST(quorum_disk, votes_for_the_better_half_from_before_the_close) {
    for (const nic_fault fault : {cable, silent, firewall}) {
        for (const unsigned node : {1U, 2U}) {
            closing_world world(2, {shared});
            world.use_arbiter(quorum_arbiter::disk);
            world.lans[0].nics[node] = fault;
            world.run(2s);
            for (int second = 0; second < 60; ++second) {
                ASSERT_FALSE(world.decision(node).view->takes_over);
                ASSERT_TRUE(world.decision(3 - node).view->takes_over);
                ASSERT_TRUE(world.stays_apart(1s));
            }
        }
    }
}

// Its diskhb-quorumd still bids, and the split may come just then.
TEST(quorum_disk, votes_for_the_better_half_while_the_other_restarts_diskhbd) {
    for (const auto away : {500ms, 1500ms, 20'000ms}) {
        closing_world world(2, {shared});
        world.use_arbiter(quorum_arbiter::disk);
        world.lans[0].nics[1] = cable;
        world.run(5s);
        const auto takes_over_for = [&](milliseconds duration) {
            for (const auto end = world.now() + duration; world.now() < end;) {
                world.run(paths::path_policy::step_interval);
                ASSERT_TRUE(world.decision(2).view->takes_over) << away << ", at " << world.now();
            }
        };
        world.ring.set_all_of(1, 2, false);
        takes_over_for(away);
        world.restart(1);
        world.ring.set_all_of(1, 2, true);
        takes_over_for(10s);
    }
}

TEST(quorum_disk, decides_as_configured_when_the_network_returns_without_diskhbd) {
    closing_world world(2, {shared});
    world.use_arbiter(quorum_arbiter::disk);
    world.lans[0].nics[1] = cable;
    world.run(5s);
    world.ring.set_all_of(1, 2, false);
    world.run(5s);
    world.lans[0].nics[1] = none;
    for (int step = 0; step < 50; ++step) {
        world.run(paths::path_policy::step_interval);
        const auto& view = *world.decision(2).view;
        ASSERT_NE(view.takes_over, view.find(1)->has_network) << step;
    }
    EXPECT_FALSE(world.decision(2).view->takes_over);
}

TEST(quorum_disk, leaves_halves_joined_that_cannot_be_ranked) {
    closing_world world(2, {bare});
    world.use_arbiter(quorum_arbiter::disk);
    world.lans[0].nics[1] = silent;
    world.run(paths::path_policy::ranked_after + bound);
    EXPECT_TRUE(world.stays_whole(60s));
    world.lans[0].nics[1] = cable;
    EXPECT_TRUE(world.closes_in_time());
}

TEST(closing, drops_a_late_token_only_while_knet_has_no_network) {
    closing_world world(2, {shared});
    world.run(30s);
    EXPECT_FALSE(world.choice(2, 1).drops_token);
    world.lans[0].nics[1] = cable;
    world.run(500ms);
    EXPECT_TRUE(world.choice(2, 1).holds_back);
    EXPECT_FALSE(world.choice(2, 1).drops_token);
    world.run(2500ms);
    EXPECT_TRUE(world.choice(2, 1).drops_token);
    world.run(30s);
    world.lans[0].nics[1] = none;
    world.run(5s);
    EXPECT_TRUE(world.choice(2, 1).is_shut);
    EXPECT_FALSE(world.choice(2, 1).drops_token);
}

// knet keeps the link, and a few probes are answered.
TEST(heavy_loss, mutes_the_link_at_the_worse_node_until_it_is_clean) {
    for (const unsigned nodes : {2U, 3U}) {
        service_world world(nodes);
        world.use(service_rule::close);
        world.ports[1] = notes::port_state::unknown;
        for (unsigned other = 2; other <= nodes; ++other) {
            world.lossy.insert({{1, other}, {other, 1}});
        }
        world.run(60s);
        EXPECT_TRUE(world.choice(1, 2).is_shut);
        EXPECT_EQ(world.choice(1, 2).muted, 0) << "the probes alone may be wrong";
        world.ports[1] = notes::port_state::gateway_lost;
        world.run(200ms);
        world.faulty = world.lossy;
        world.run(200ms);
        world.faulty.clear();
        world.run(60s);
        EXPECT_EQ(world.choice(1, 2).muted, 1);
        EXPECT_EQ(world.choice(2, 1).muted, 0);
        world.ring = {};
        world.run(1s);
        EXPECT_EQ(world.choice(1, 2).muted, 0) << "the others may be gone";
        world.ring = graph::whole(nodes);
        world.lossy.clear();
        world.run(200ms);
        EXPECT_EQ(world.choice(1, 2).muted, 0);
    }
}

TEST(heavy_loss, mutes_no_link_that_only_flaps) {
    service_world world(2);
    world.use(service_rule::close);
    world.ports[1] = notes::port_state::unknown;
    world.lossy_links_flap = true;
    world.lossy = world.faulty = {{1, 2}, {2, 1}};
    world.run(60s);
    EXPECT_TRUE(world.choice(1, 2).is_shut);
    EXPECT_EQ(world.choice(1, 2).muted, 0);
}

TEST(heavy_loss, of_all_nodes_is_made_up_for) {
    service_world world(3);
    world.use(service_rule::close);
    world.ports.clear();
    world.lossy = world.faulty = {{1, 2}, {2, 1}, {1, 3}, {3, 1}, {2, 3}, {3, 2}};
    world.run(60s);
    EXPECT_NE(world.choice(1, 2).avoided, 0);
    EXPECT_EQ(world.choice(1, 2).muted, 0);
}

// The law, for drawn hosts: the ring is open only if no client would be better off without it.
bool could_control_serve(const closing_world& world) {
    for (unsigned node = 1; node <= world.count; ++node) {
        if (world.network.reached_by(node, world.count) >= world.votes.needed &&
            world.can_serve(node)) {
            return true;
        }
    }
    return false;
}

void draw_fault(closing_world& world, std::mt19937& random) {
    lan& where = world.lans[random() % world.lans.size()];
    const std::array faults{cable, silent, firewall, address};
    const auto kind = random() % 7;
    if (kind < faults.size()) {
        where.nics[static_cast<unsigned>(1 + random() % world.count)] = faults.at(kind);
    } else if (kind == 4) {
        where.of_switch = random() % 2 == 0 ? cable : silent;
    } else {
        where.blocks_nodes = true;
    }
}

std::string text_of(const closing_world& world) {
    std::ostringstream text;
    for (const lan& each : world.lans) {
        text << "\ncluster " << each.is_of_cluster << ", gateway " << static_cast<int>(each.gateway)
             << ", client " << static_cast<int>(each.client) << ", switch "
             << static_cast<int>(each.of_switch) << ", blocks " << each.blocks_nodes;
        for (const auto& [node, fault] : each.nics) {
            text << ", NIC " << node << " " << static_cast<int>(fault);
        }
    }
    return text.str();
}

std::vector<lan> draw_lans(std::mt19937& random) {
    std::vector<lan> lans(1 + random() % 3);
    for (lan& each : lans) {
        each = {random() % 2 == 0, false, static_cast<outsider>(random() % 3)};
    }
    lans[random() % lans.size()].is_of_cluster = true;
    lans[0].has_service = true;
    return lans;
}

// Hits the networks that the case names, and returns it.
paths::foreseen_case apply(paths::foreseen_fault fault, closing_world& world, std::size_t at) {
    paths::foreseen_case what{fault};
    for (lan& each : world.lans) {
        each.of_switch = fault == paths::foreseen_fault::switches ? cable : none;
        each.blocks_nodes = fault == paths::foreseen_fault::filter && each.is_of_cluster;
    }
    if (fault == paths::foreseen_fault::carrier) {
        world.lans[at].nics[1] = cable;
        const auto index_of = [](const sensor::network_facts& each) { return each.link.index; };
        what.lost = {std::ranges::find(world.states(1).networks, static_cast<int>(at) + 1, index_of)
                         ->view.key};
    }
    return what;
}

TEST(forecast, agrees_with_what_then_happens) {
    std::map<paths::foreseen_outcome, unsigned> seen;
    for (unsigned seed = 0; seed < 240 && !HasFailure(); ++seed) {
        std::mt19937 random(seed);
        closing_world world(2 + seed % 2, draw_lans(random));
        paths::view_map views;
        for (unsigned node = 1; node <= world.count; ++node) {
            views[node] = &world.decision(node).view.value();
        }
        const auto what = apply(static_cast<paths::foreseen_fault>(random() % 3), world,
                                random() % world.lans.size());
        const auto told = foresee(what, world.rules(1), views, world.votes, world.proxmox);
        ++seen[told];
        if (told == paths::foreseen_outcome::keeps_link) {
            EXPECT_TRUE(world.stays(&closing_world::is_as_network, 10s) && world.is_whole())
                << seed;
        } else {
            EXPECT_TRUE(moves_nothing(told) ? world.is_carried() : world.closes_in_time())
                << seed << text_of(world);
        }
    }
    EXPECT_EQ(seen.size(), 5U);
}

TEST(drawn_splits, stay_joined_only_where_no_client_is_worse_off) {
    std::array<unsigned, 2> outcomes{};
    for (unsigned seed = 0; seed < 300 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        std::vector<lan> lans(1 + random() % 3);
        for (lan& each : lans) {
            each = {random() % 2 == 0, false,
                    random() % 2 == 0 ? outsider::answers : outsider::none};
        }
        lans[random() % lans.size()].is_of_cluster = true;
        lans[0].has_service = true;
        lans[0].client = random() % 2 == 0 ? outsider::answers : outsider::none;
        closing_world world(2 + seed % 3, lans, random() % 2 == 0);
        if (seed % 5 == 0) {
            world.distort = [blind = 1 + random() % 2](unsigned node, own_network& found) {
                if (node == blind) {
                    found.contacts.clear();
                }
            };
        }
        draw_fault(world, random);
        if (random() % 2 == 0) {
            draw_fault(world, random);
        }
        world.run(proof_time);
        if (!world.network.is_transitive(world.count)) {
            continue;  // two nodes that only miss each other are no split
        }
        for (int second = 0; second < 20; ++second, world.run(1s)) {
            bool are_all_served = true;
            for (unsigned node = 1; node <= world.count; ++node) {
                are_all_served &= world.can_serve(node);
            }
            ASSERT_TRUE(world.is_as_network() || are_all_served || !could_control_serve(world))
                << "second " << second << text_of(world);
        }
        if (world.network.bits() != graph::whole(world.count).bits()) {
            ++outcomes.at(world.is_whole() ? 1 : 0);
        }
        EXPECT_TRUE(world.reach().is_transitive(world.count));
        world.repair();
        world.run(32s);
        EXPECT_TRUE(world.is_open());
    }
    EXPECT_GT(std::ranges::min(outcomes), 40U);
}

}  // namespace
}  // namespace diskhb::paths_sim::closing_tests
