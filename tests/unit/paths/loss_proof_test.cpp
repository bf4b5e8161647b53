// SPDX-License-Identifier: BSD-3-Clause
// What node 1 may report of node 2. Link 0 is the network, link 1 the ring. The times of each
// sequence are those of knet with the timers of the set-up.
#include "plugin/paths/loss_report.hpp"

#include <gtest/gtest.h>

namespace diskhb::paths::loss_proof_tests {
namespace {

using namespace std::chrono_literals;

constexpr notes::link_set ring = 2;

notes::path_view view_with(bool has_network) { return {false, {{1, has_network}}}; }

class loss_proof_test : public testing::Test {
  protected:
    loss_proof_test() {
        connect();
        pass(20s);
    }

    void connect() {
        peer.node_id = 2;
        peer.up = 1;
        peer.view = view_with(true);
        sight = {.is_member = true, .rings_up = ring};
        beats = answers = true;
    }
    // Returns what was reported at any time: "network", "ring", both, or "unknown".
    std::string pass(std::chrono::milliseconds span) {
        bool network = false;
        bool rings = false;
        for (const auto end = now + span; now < end;) {
            now += 100ms;
            peer.silent_for = beats ? 0ms : peer.silent_for.value_or(0ms) + 100ms;
            peer.unanswered_for = answers || !has_probes ? 0ms : peer.unanswered_for + 100ms;
            peer.answering = has_probes && peer.unanswered_for < 700ms ? 1 : 0;
            sight.rings_heard = peer.silent_for < 1s && !sight.has_stopped ? ring : 0;
            report.begin(corosync, is_volume_read, true);
            const auto lost = report.judge({1, ring, 10s}, peer, sight, now);
            if (!lost) {
                return "unknown";
            }
            network |= lost->network;
            rings |= lost->rings == std::vector{1U};
        }
        return std::string(network ? "network" : "") + (rings ? "ring" : "");
    }
    std::string end_corosync() {
        peer.up = 0;
        auto told = pass(700ms);
        peer.view.reset();
        told += pass(3s);
        sight.rings_up = 0;
        return told + pass(2s);
    }
    std::string start_corosync(bool does_ring_come_first = false) {
        peer.view = view_with(false);
        auto told = pass(2s);
        sight.is_member = true;
        (does_ring_come_first ? sight.rings_up : peer.up) = does_ring_come_first ? ring : 1;
        told += pass(3s);
        connect();
        return told + pass(20s);
    }

    loss_report report;
    corosync_sight corosync = corosync_sight::answers;
    peer_sight peer;
    loss_sight sight;
    bool beats = true;
    bool answers = true;
    bool has_probes = true;
    bool is_volume_read = true;
    std::chrono::nanoseconds now = 1h;
};

TEST_F(loss_proof_test, blames_nothing_for_a_corosync_that_stops_and_starts) {
    for (const bool is_varied : {false, true}) {
        has_probes = !is_varied;
        sight.is_member = false;
        EXPECT_EQ(end_corosync(), "");
        EXPECT_EQ(pass(1min), "");
        EXPECT_EQ(start_corosync(is_varied), "");
    }
}

TEST_F(loss_proof_test, blames_nothing_for_a_corosync_that_crashes_and_returns_as_a_member) {
    EXPECT_EQ(end_corosync(), "");
    EXPECT_EQ(start_corosync(), "");
}

TEST_F(loss_proof_test, blames_nothing_for_a_node_that_dies_and_boots) {
    beats = answers = false;
    EXPECT_EQ(pass(1500ms), "");
    peer.up = 0;
    EXPECT_EQ(pass(3s), "");
    sight.rings_up = 0;
    EXPECT_EQ(pass(2s), "");
    sight.is_member = false;
    EXPECT_EQ(pass(1min), "");
    ++peer.incarnation;
    peer.view.reset();
    beats = true;  // before its network is up
    EXPECT_EQ(pass(30s), "");
    answers = true;
    EXPECT_EQ(start_corosync(), "");
}

TEST_F(loss_proof_test, blames_nothing_for_a_death_that_knet_notices_only_after_totem) {
    beats = answers = false;
    EXPECT_EQ(pass(7s), "");
    sight.is_member = false;
    EXPECT_EQ(pass(1min), "");
}

TEST_F(loss_proof_test, does_not_blame_the_network_for_a_corosync_that_hangs) {
    peer.up = 0;
    EXPECT_EQ(pass(7s), "");
    sight = {};
    EXPECT_FALSE(pass(1min).contains("network"));
}

TEST_F(loss_proof_test, blames_nothing_for_its_own_start) {
    report = loss_report();
    corosync = corosync_sight::none;
    is_volume_read = false;
    peer.up = 0;
    sight = {};
    EXPECT_EQ(pass(2s), "");
    is_volume_read = true;
    EXPECT_EQ(pass(1min), "");
    corosync = corosync_sight::answers;
    EXPECT_EQ(start_corosync(), "");
}

TEST_F(loss_proof_test, proves_a_cut_before_knet_finds_it_and_keeps_it_while_the_ring_is_closed) {
    answers = false;
    EXPECT_EQ(pass(600ms), "network");
    peer.up = 0;
    EXPECT_EQ(pass(1min), "network");
    sight = {};
    EXPECT_EQ(pass(1min), "networkring");
    EXPECT_EQ(pass(100ms), "networkring");
    connect();
    EXPECT_EQ(pass(100ms), "");
}

TEST_F(loss_proof_test, proves_a_cut_without_probes) {
    has_probes = false;
    peer.up = 0;
    EXPECT_EQ(pass(1500ms), "network");
}

TEST_F(loss_proof_test, proves_a_cut_of_corosyncs_port_by_the_other_view) {
    peer.up = 0;
    peer.view = view_with(false);
    EXPECT_EQ(pass(100ms), "network");
}

TEST_F(loss_proof_test, proves_a_cut_to_a_member_without_a_view_after_totem_would_have_dropped_it) {
    peer.view.reset();
    peer.up = 0;
    EXPECT_EQ(pass(9s), "");
    EXPECT_EQ(pass(1s), "network");
}

TEST_F(loss_proof_test, proves_that_a_node_starts_without_its_network) {
    sight.is_member = false;
    end_corosync();
    peer.view = view_with(false);
    EXPECT_EQ(pass(9s), "");
    EXPECT_EQ(pass(2s), "network");
}

TEST_F(loss_proof_test, proves_the_loss_of_a_ring) {
    beats = false;
    EXPECT_EQ(pass(1100ms), "ring") << "the other node has lost its volume";
    connect();
    pass(1s);
    sight.rings_up = 0;
    EXPECT_EQ(pass(1500ms), "ring") << "a firewall";
    connect();
    pass(1s);
    beats = answers = false;
    sight.has_stopped = true;
    EXPECT_EQ(pass(1500ms), "ring") << "its diskhbd was stopped";
    connect();
    pass(1s);
    beats = answers = false;
    EXPECT_EQ(pass(11s), "ring") << "or killed";
}

TEST_F(loss_proof_test, gives_no_time_to_a_diskhbd_that_is_restarted_beside_its_corosync) {
    report = loss_report(true);
    corosync = corosync_sight::none;
    EXPECT_EQ(pass(100ms), "unknown");
    corosync = corosync_sight::answers;
    peer.up = sight.rings_up = 0;
    EXPECT_EQ(pass(100ms), "networkring");
}

TEST_F(loss_proof_test, cannot_tell_without_the_volume_or_without_access_to_corosync) {
    is_volume_read = false;
    EXPECT_EQ(pass(100ms), "unknown");
    is_volume_read = true;
    corosync = corosync_sight::refuses;
    EXPECT_EQ(pass(100ms), "unknown");
}

TEST(loss_patience, outlasts_totem_and_the_first_pings_of_knet) {
    config::path_config config;
    config.rules.token = 10s;
    config.rules.consensus = 12s;
    EXPECT_EQ(loss_report::patience_of(config), 25s);
    config.links[1].ping_gap = 10s;
    EXPECT_EQ(loss_report::patience_of(config), 40s);
}

}  // namespace
}  // namespace diskhb::paths::loss_proof_tests
