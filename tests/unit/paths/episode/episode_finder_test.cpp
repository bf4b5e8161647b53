// SPDX-License-Identifier: BSD-3-Clause
// What the hosts of tests/sim/episodes do not have: a mesh, the relay, judged flows and the rings.
#include "plugin/paths/episode/episode_finder.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/paths/episode/ring_sights.hpp"

namespace diskhb::paths::episode_finder_tests {
namespace {

using namespace std::chrono_literals;
using notes::network_state;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// Node 2 of a mesh of three. The interface to node N is "toN", and the hash of that name is N.
class episode_finder_test : public testing::Test {
  protected:
    episode_finder_test() {
        paths.has_corosync = true;
        paths.votes = {.needed = 2, .is_quorate = true};
        decision.view.emplace();
        for (const std::uint32_t other : {1U, 3U}) {
            sensor::network_facts& nic = networks.emplace_back();
            nic.link.index = static_cast<int>(other);
            nic.link.name = "to" + std::to_string(other);
            nic.cluster_link = 0;
            nic.has_carrier = true;
            nic.view = nic_to(other);
            decision.view->entries.push_back({other, true});
            decision.peers[other];
            const notes::path_view view{
                .entries = {{2, true}, {4 - other, true}},
                .report = notes::network_report{{nic_to(2), nic_to(4 - other)}}};
            paths.peers.push_back(
                {.node_id = other, .silent_for = 0s, .view = view, .up = 1, .answering = 1});
            way_to(other).path.node_id = other;
            way_to(other).path.link = 0;
            way_to(other).verdict.is_proven = true;
        }
        input.members = {1, 2, 3};
        input.volume.is_read = true;
        EXPECT_THAT(after(20s), IsEmpty());
    }

    static notes::network_view nic_to(std::uint32_t node_id) {
        return {{1, static_cast<std::uint16_t>(node_id)}};
    }
    sensor::network_finding& way_to(std::uint32_t node_id) {
        return findings[{net::ip_family::v4, {10, 0, 0, static_cast<std::uint8_t>(node_id)}}];
    }
    notes::path_view& view_of(std::uint32_t node_id) {
        return paths.peers[node_id / 2].view.value();
    }
    void pull_between_1_and_2() {
        networks[0].has_carrier = decision.view.value().entries[0].has_network = false;
        networks[0].view.state = network_state::no_carrier;
        view_of(1).report.value().networks[0].state = network_state::no_carrier;
        view_of(1).entries[0].has_network = false;
        paths.peers[0].up = paths.peers[0].answering = 0;
        way_to(1).verdict.missed = 20;
    }
    std::vector<sighting> after(episode_time time) {
        std::vector<sighting> found;
        for (const auto end = now + time; now < end;) {
            found = finder.step(input, now += 100ms);
        }
        return found;
    }
    static auto is(episode_kind kind, std::uint32_t node_id) {
        return testing::AllOf(testing::Field(&sign::kind, kind),
                              testing::Field(&sign::node, node_id));
    }

    config::path_rules settings{.node_id = 2, .token = 3s, .votes = {}, .consensus = 4s};
    path_input paths;
    path_decision decision;
    sensor::network_findings findings;
    std::vector<sensor::network_facts> networks;
    episode_input input{settings, paths, decision, findings, networks};
    episode_finder finder;
    episode_time now{0};
};

TEST_F(episode_finder_test, blames_neither_end_of_one_cable_of_a_mesh) {
    pull_between_1_and_2();
    const auto found = after(2s);
    ASSERT_THAT(found,
                ElementsAre(is(episode_kind::network_split, 1), is(episode_kind::links_down, 1)));
    EXPECT_THAT(found[0].others, ElementsAre(2));
}

TEST_F(episode_finder_test, blames_the_node_of_a_mesh_that_has_lost_all_cables) {
    pull_between_1_and_2();
    way_to(1).verdict.missed = 1;
    for (const std::uint32_t node_id : {1U, 3U}) {
        view_of(node_id).report.value().networks[1].state = network_state::no_carrier;
        view_of(node_id).entries[1].has_network = false;
    }
    after(1s);
    way_to(1).verdict.missed = 20;
    auto found = after(5s);
    std::ranges::sort(found, {}, &sign::kind);
    ASSERT_THAT(found, ElementsAre(is(episode_kind::nic_failed, 1), is(episode_kind::links_down, 1),
                                   is(episode_kind::on_ring, 1)));
    EXPECT_EQ(found[0].network, "to3") << "the only one of its names that this node knows";
    EXPECT_THAT(found[1].others, ElementsAre(2, 3));
}

TEST_F(episode_finder_test, keeps_the_first_figure_of_a_loss_and_asks_the_third_node_whose_it_is) {
    way_to(3).flow.fault = sensor::network_fault::loss;
    way_to(3).flow.loss_share = way_to(3).verdict.loss_share = 0.05;
    decision.peers[3].avoided = 1;
    after(3s);
    way_to(3).flow.loss_share = 0.07;
    const auto found = after(3s);
    ASSERT_THAT(found,
                ElementsAre(is(episode_kind::network_faulty, 3), is(episode_kind::duplicates, 3)));
    EXPECT_EQ(found[0].detail, "5 %");
}

TEST_F(episode_finder_test, tells_why_services_cannot_count_on_the_relay_once_that_lasts) {
    control::relayed_port_status& port = input.relayed.emplace_back();
    port.node = 2;
    port.neighbour = 3;
    port.proven = true;
    EXPECT_THAT(after(400ms), IsEmpty()) << "no client has used it yet";
    ASSERT_THAT(after(200ms), ElementsAre(is(episode_kind::relay, 2)));
    port.shortfall = "it loses too many packets";
    EXPECT_EQ(after(500ms).at(0).detail, "");
    EXPECT_EQ(after(1s).at(0).detail, port.shortfall);
}

TEST_F(episode_finder_test, tells_a_repair_only_if_the_probes_are_answered_for_a_second) {
    for (const unsigned answered : {3U, 10U}) {
        sensor::network_verdict& probes = way_to(1).verdict;
        probes.missed = 20;
        paths.peers[0].up = 0;
        ASSERT_THAT(after(5s), testing::Contains(is(episode_kind::network_split, 1)));
        probes.missed = 0;
        probes.answered = answered;
        paths.peers[0].up = 1;
        std::optional<episode_end> end;
        for (int step = 0; step < 50; ++step) {
            for (const sighting& each : after(100ms)) {
                end = each.kind == episode_kind::network_split ? each.end : end;
            }
        }
        EXPECT_EQ(end, answered == 10 ? episode_end::over : episode_end::superseded);
    }
}

TEST_F(episode_finder_test, tells_a_lost_quorum_only_beside_a_fault) {
    paths.votes.is_quorate = false;
    EXPECT_THAT(after(10s), IsEmpty());
    pull_between_1_and_2();
    EXPECT_THAT(after(2s), testing::Contains(is(episode_kind::quorum_lost, 2)));
}

TEST_F(episode_finder_test, takes_a_volume_that_hangs_for_2_s_for_lost) {
    statistics ring;
    ring.state = ring_state::running;
    for (const auto pending : {1500ms, 2000ms}) {
        ring.io_pending = pending;
        input.volume = {};
        add_ring(ring, input);
        EXPECT_THAT(after(100ms), SizeIs(pending == 2s ? 1 : 0));
    }
    EXPECT_THAT(after(100ms), ElementsAre(is(episode_kind::volume_lost, 2)));
}

}  // namespace
}  // namespace diskhb::paths::episode_finder_tests
