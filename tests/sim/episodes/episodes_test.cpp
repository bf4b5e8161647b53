// SPDX-License-Identifier: BSD-3-Clause
// All nodes tell each fault alike, and tell nothing of planned work.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "episode_world.hpp"

namespace diskhb::paths_sim::episodes_tests {
namespace {

using control::episode_kind;
using testing::Contains;
using testing::ElementsAre;
using testing::IsEmpty;
using lines = std::vector<std::string>;

const lan shared{true, true, lan::outsider::answers};
const lan bare{true, true};
const lan of_cluster{true};
const lan of_clients{false, true, lan::outsider::answers};
constexpr auto all_kinds = episode_kind::fencing;

control::episode first_of(episode_world& world, unsigned node, episode_kind kind) {
    const auto all = world.episodes(node);
    const auto found = std::ranges::find(all, kind, &control::episode::kind);
    return found == all.end() ? control::episode() : *found;
}

// With two nodes, and with three.
class episodes : public testing::TestWithParam<unsigned> {
  protected:
    static void expect_on_all(episode_world& world, const lines& wanted,
                              episode_kind last = episode_kind::node_lost, unsigned from = 1) {
        for (unsigned node = from; node <= GetParam(); ++node) {
            EXPECT_THAT(world.told(node, last), testing::UnorderedElementsAreArray(wanted))
                << "on node " << node;
        }
    }
};
INSTANTIATE_TEST_SUITE_P(nodes, episodes, testing::Values(2U, 3U));

TEST_P(episodes, name_the_failed_nic_at_once_and_from_its_first_sign) {
    for (const auto& [fault, reason] :
         {std::pair(nic_fault::cable, "no_carrier"), std::pair(nic_fault::silent, "no_answers"),
          std::pair(nic_fault::firewall, "filtered")}) {
        SCOPED_TRACE(reason);
        episode_world world(GetParam(), {shared});
        const auto began = world.now();
        world.lans[0].nics[2] = fault;
        world.pass(2400ms);
        const std::string failed = std::string("nic_failed ") + reason + " n2 eth0";
        expect_on_all(world, {failed});
        const auto nic = first_of(world, 1, episode_kind::nic_failed);
        EXPECT_LE(std::abs(nic.began_ms - began.count()), 300);

        world.pass(20s);
        world.repair();
        world.pass(60s);
        expect_on_all(world, {failed + ": over", "node_lost kept_out n2 eth0: over"});
    }
}

TEST_P(episodes, tell_the_close_and_for_how_long_the_links_were_down) {
    episode_world world(GetParam(), {shared});
    world.lans[0].nics[2] = nic_fault::cable;
    world.pass(20s);
    world.repair();
    world.pass(3s);
    const std::string generation = world.generation(1);
    const auto opens_at = first_of(world, 1, episode_kind::ring_closed).ends_at_ms;
    world.pass(25s);
    EXPECT_EQ(world.generation(1), generation) << "a countdown is no change";
    world.pass(10s);
    for (unsigned node = 1; node <= GetParam(); ++node) {
        const auto down = first_of(world, node, episode_kind::links_down);
        EXPECT_EQ(down.node, 2U);
        EXPECT_EQ(down.others.size(), GetParam() - 1);
        EXPECT_EQ(down.limit_ms, episode_world::detection.count());
        EXPECT_LE(std::abs(down.longest_ms - 20'000), 300);
        const auto closed = first_of(world, node, episode_kind::ring_closed);
        EXPECT_LE(std::abs(closed.ended_ms.value_or(0) - opens_at.value_or(0)), 500);
        EXPECT_THAT(world.journals[node],
                    ElementsAre(testing::MatchesRegex("the ring between n2 .network on eth0. and "
                                                      "n.* is closed: clients could not reach n2"),
                                testing::EndsWith(" is open again")));
    }
}

TEST_P(episodes, blame_heavy_loss_and_a_lost_address_on_their_node) {
    for (const nic_fault fault : {nic_fault::loss, nic_fault::address}) {
        episode_world world(GetParam(), {shared});
        world.lans[0].nics[2] = fault;
        world.pass(8s);
        EXPECT_THAT(world.told(2),
                    Contains(fault == nic_fault::loss ? "nic_failed loss n2 eth0"
                                                      : "nic_failed address_lost n2 eth0"));
        world.pass(20s);
        for (unsigned node = 1; node <= GetParam(); ++node) {
            EXPECT_THAT(world.told(node), testing::Each(testing::HasSubstr(" n2 eth0")));
            EXPECT_THAT(world.told(node), Contains(testing::MatchesRegex("nic_failed[^:]*")));
        }
    }
}

// As `ifdown` deletes a bridge, a bond or a VLAN.
TEST_P(episodes, blame_a_deleted_interface_until_it_is_back) {
    episode_world world(GetParam(), {shared});
    world.lans[0].nics[2] = nic_fault::deleted;
    world.pass(20s);
    EXPECT_THAT(world.told(2), Contains("nic_failed address_lost n2 eth0"));
    EXPECT_THAT(world.told(1), Contains(testing::MatchesRegex("nic_failed [a-z_]* n2 eth0")));
    world.repair();
    world.pass(60s);
    EXPECT_THAT(world.told(2), Contains("nic_failed address_lost n2 eth0: over"));
    for (unsigned node = 1; node <= GetParam(); ++node) {
        EXPECT_THAT(world.told(node), testing::Each(testing::EndsWith(": over")));
    }
}

TEST_P(episodes, take_the_deletion_of_a_failed_interface_for_no_repair) {
    for (const unsigned at : {0U, 1U}) {
        episode_world world(GetParam(), {of_cluster, of_clients});
        world.lans[at].nics[1] = nic_fault::cable;
        world.pass(7s);
        world.lans[at].nics[1] = nic_fault::deleted;
        world.pass(10s);
        EXPECT_THAT(world.told(1),
                    Contains("nic_failed no_carrier n1 eth" + std::to_string(at) + ": superseded"));
        if (at == 0) {
            EXPECT_THAT(world.told(1), Contains("nic_failed address_lost n1 eth0"));
        }
    }
}

TEST_P(episodes, blame_no_nic_without_evidence) {
    for (const lan& network : {shared, bare}) {
        episode_world world(GetParam(), {network});
        world.lans[0].is_first_room_cut = true;
        world.pass(2400ms);
        expect_on_all(world, {"network_split n1 eth0"});
    }
    episode_world world(GetParam(), {shared});
    world.lans[0].of_switch = nic_fault::silent;
    world.pass(30s);
    for (unsigned node = 1; node <= GetParam(); ++node) {
        EXPECT_THAT(world.told(node), testing::Each(testing::StartsWith("network_split")));
        EXPECT_THAT(world.told(node), Contains("network_split n1 eth0"));
    }
}

TEST_P(episodes, tell_a_failed_switch_for_each_node) {
    episode_world world(GetParam(), {shared});
    world.lans[0].of_switch = nic_fault::cable;
    world.pass(15s);
    world.repair();
    world.pass(40s);
    lines wanted;
    for (unsigned node = 1; node <= GetParam(); ++node) {
        wanted.push_back("nic_failed no_carrier n" + std::to_string(node) + " eth0: over");
    }
    expect_on_all(world, wanted);
    EXPECT_THAT(world.told(1, all_kinds), Contains("on_ring n1 eth0: over"));
}

TEST_P(episodes, find_a_network_of_clients_and_one_of_two_links) {
    episode_world own(GetParam(), {of_cluster, of_clients});
    own.lans[1].nics[2] = nic_fault::cable;
    own.pass(20s);
    expect_on_all(own, {"nic_failed no_carrier n2 eth1"}, all_kinds);

    episode_world links(GetParam(), {of_cluster, shared});
    links.lans[0].nics[GetParam()] = nic_fault::silent;
    links.pass(20s);
    expect_on_all(links, {GetParam() == 2 ? "network_split n1 eth0" : "network_split n3 eth0"},
                  all_kinds);
}

TEST_P(episodes, take_a_death_for_nothing_else) {
    episode_world world(GetParam(), {shared});
    const auto began = world.now();
    world.switch_off(1);
    world.pass(40s);
    expect_on_all(world, {"node_lost fell_silent n1"}, all_kinds, 2);
    EXPECT_EQ(first_of(world, 2, episode_kind::node_lost).began_ms, began.count());
    world.switch_on(1);
    world.pass(30s);
    expect_on_all(world, {"node_lost fell_silent n1: over"}, all_kinds, 2);
    EXPECT_THAT(world.told(1, all_kinds), IsEmpty());
    world.switch_off(1);
    world.pass(20s);
    EXPECT_THAT(world.told(2), testing::SizeIs(2)) << "each death is its own episode";
}

TEST(episodes_of_a_pair, take_the_carrier_that_a_dead_node_has_taken_for_no_fault) {
    episode_world world(2, {of_cluster, of_clients});
    world.switch_off(1);
    world.lans[0].of_switch = nic_fault::cable;
    world.pass(30s);
    EXPECT_THAT(world.told(2), ElementsAre("node_lost fell_silent n1"));
}

TEST_P(episodes, keep_the_fault_of_a_node_that_boots_after_its_fencing) {
    for (const bool has_corosync : {true, false}) {
        episode_world world(GetParam(), {shared}, !has_corosync);
        world.lans[0].nics[1] = nic_fault::cable;
        world.pass(20s);
        world.switch_off(1);
        world.pass(10s);
        expect_on_all(world,
                      {"nic_failed no_carrier n1 eth0: unknown",
                       "node_lost kept_out n1 eth0: superseded", "node_lost fell_silent n1"},
                      episode_kind::node_lost, 2);
        world.switch_on(1, has_corosync);
        world.pass(20s);
        for (unsigned node = 1; node <= GetParam(); ++node) {
            // Without Corosync, n1 has no view that could tell the others why.
            EXPECT_THAT(world.told(node),
                        Contains(has_corosync || node == 1 ? "nic_failed no_carrier n1 eth0"
                                                           : "network_split n1 eth0"))
                << node;
            EXPECT_EQ(first_of(world, node, episode_kind::nic_failed).times, 1U);
        }
    }
}

TEST_P(episodes, tell_a_crash_and_a_lost_volume) {
    episode_world corosync(GetParam(), {shared});
    corosync.without_corosync.insert(1);
    corosync.pass(30s);
    expect_on_all(corosync, {"node_lost corosync_ended n1"}, all_kinds, 2);

    episode_world daemon(GetParam(), {shared});
    daemon.end_diskhbd(1, false);
    daemon.pass(30s);
    daemon.start_diskhbd(1);
    daemon.pass(10s);
    expect_on_all(daemon, {"daemon_silent n1: over"}, all_kinds, 2);

    episode_world volume(GetParam(), {shared});
    volume.without_volume = {1};
    volume.pass(30s);
    volume.without_volume.clear();
    volume.pass(10s);
    expect_on_all(volume, {"volume_lost n1: over"}, all_kinds);
}

TEST_P(episodes, never_continue_the_fault_of_a_switch_for_one_cable) {
    episode_world world(GetParam(), {shared});
    world.lans[0].of_switch = nic_fault::cable;
    world.pass(10s);
    world.lans[0].of_switch = nic_fault::none;
    world.pass(20s);
    world.lans[0].nics[2] = nic_fault::cable;
    world.pass(3s);
    for (const control::episode& each : world.episodes(1)) {
        EXPECT_TRUE(each.kind != episode_kind::nic_failed || each.times == 1);
    }
    EXPECT_THAT(world.told(1), testing::Contains("nic_failed no_carrier n2 eth0"));
}

TEST(episodes_of_three, date_a_second_failed_nic_from_its_own_fault) {
    for (const nic_fault fault : {nic_fault::cable, nic_fault::silent}) {
        episode_world world(3, {shared});
        world.lans[0].nics[2] = nic_fault::cable;
        world.pass(25s);
        const auto began = world.now();
        world.lans[0].nics[1] = fault;
        world.pass(25s);
        for (unsigned node = 1; node <= 3; ++node) {
            for (const auto& each : world.episodes(node)) {
                const bool is_second = each.kind == episode_kind::nic_failed && each.node == 1;
                EXPECT_TRUE(!is_second || each.began_ms >= began.count() - 300) << node;
            }
        }
        EXPECT_THAT(world.told(2), Contains(testing::MatchesRegex("nic_failed .* n1 eth0")));
    }
}

TEST_P(episodes, date_nothing_from_probes_that_were_dropped_before) {
    episode_world world(GetParam(), {shared});
    world.without_probes = {2};
    world.pass(30s);
    const auto began = world.now();
    world.lans[0].nics[2] = nic_fault::cable;
    world.pass(10s);
    for (const auto kind : {episode_kind::nic_failed, episode_kind::links_down}) {
        EXPECT_GE(first_of(world, 1, kind).began_ms, began.count());
    }
}

TEST_P(episodes, tell_a_clean_stop_during_a_fault) {
    episode_world world(GetParam(), {shared, of_clients});
    world.lans[1].nics[1] = nic_fault::cable;
    world.pass(10s);
    world.stop_corosync(1);
    world.pass(10s);
    EXPECT_EQ(first_of(world, 2, episode_kind::node_left).node, 1U);
    EXPECT_EQ(first_of(world, 2, episode_kind::node_lost).node, 0U);
}

TEST_P(episodes, tell_nothing_of_planned_work) {
    episode_world world(GetParam(), {shared});
    world.stop_corosync(1);
    world.pass(30s);
    world.without_corosync.clear();
    world.pass(30s);

    world.end_diskhbd(1, true);
    world.pass(60s);
    expect_on_all(world, {}, all_kinds, 2);
    world.start_diskhbd(1);
    world.pass(30s);

    world.stop_corosync(1);
    world.pass(1s);
    world.end_diskhbd(1, true);
    world.switch_off(1);
    world.lans[0].nics[1] = nic_fault::cable;
    world.pass(30s);
    world.switch_on(1);
    world.pass(1s);
    world.repair();
    world.pass(30s);

    world.is_drill = world.lans[0].blocks_nodes = true;
    world.pass(20s);
    world.repair();
    world.pass(2s);
    world.is_drill = false;
    world.pass(30s);
    expect_on_all(world, {}, all_kinds);
}

TEST_P(episodes, take_a_silent_router_and_dropped_probes_for_no_fault) {
    episode_world world(GetParam(), {shared});
    world.pass(7s);
    world.forget(2);  // so the nodes ask their witnesses at different moments
    world.pass(20s);
    world.lans[0].is_router_down = true;
    world.pass(50s);
    world.repair();
    world.pass(40s);
    world.without_probes = {1};
    world.pass(40s);
    expect_on_all(world, {}, episode_kind::on_ring);
}

TEST(episodes_of_a_pair, make_one_of_a_nic_that_flaps) {
    constexpr unsigned flaps = 60;
    episode_world world(2, {of_cluster, of_clients});
    for (unsigned flap = 0; flap < flaps; ++flap) {
        world.lans[0].nics[2] = nic_fault::cable;
        world.pass(4s);
        world.repair();
        world.pass(8s);
    }
    for (const unsigned node : {1U, 2U}) {
        EXPECT_THAT(world.told(node, all_kinds), ElementsAre("nic_failed no_carrier n2 eth0: over",
                                                             testing::StartsWith("links_down n2"),
                                                             testing::StartsWith("on_ring n2")));
        EXPECT_EQ(first_of(world, node, episode_kind::nic_failed).times, flaps);
        EXPECT_LT(first_of(world, node, episode_kind::links_down).longest_ms, 4500);
    }
}

}  // namespace
}  // namespace diskhb::paths_sim::episodes_tests
