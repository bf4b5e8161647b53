// SPDX-License-Identifier: BSD-3-Clause
// Each rule of doc/design/path-choice.md, with its times.
#include <gtest/gtest.h>

#include "path_world.hpp"

namespace diskhb::paths_sim {
namespace {

constexpr milliseconds token = path_world::token;

class three_nodes : public testing::Test {
  protected:
    void SetUp() override { world_.run(10s); }
    void cut_node_1() {
        world_.network.set_all_of(1, 3, false);
        world_.run(2s);
    }
    void set_ring(unsigned node, bool is_there) { world_.ring.set_all_of(node, 3, is_there); }
    void stall(unsigned node, milliseconds duration) {
        set_ring(node, false);
        world_.run(duration);
        set_ring(node, true);
    }
    bool is_whole() const { return world_.reach().bits() == graph::whole(3).bits(); }
    bool is_node_1_apart() const { return world_.reach().reached_by(1, 3) == 1; }
    // The time until all nodes reach each other.
    milliseconds wait_for_whole() {
        milliseconds waited{0};
        do {
            world_.run(100ms);
            waited += 100ms;
        } while (!is_whole() && waited < 1h);
        return waited;
    }

    path_world world_{3};
};

TEST_F(three_nodes, change_nothing_for_a_clean_cut) {
    cut_node_1();
    world_.run(60s);
    EXPECT_TRUE(is_whole());
    EXPECT_EQ(world_.changes(), 0U);
}

TEST_F(three_nodes, split_at_once_if_a_node_with_network_has_long_had_no_ring) {
    set_ring(3, false);
    world_.run(10s);
    world_.network.set_all_of(1, 3, false);
    world_.run(600ms);
    EXPECT_TRUE(is_node_1_apart());
    EXPECT_EQ(world_.choice(2, 1).stands_back, stand_back::partial);
    EXPECT_EQ(world_.choice(2, 1).gap, paths::node_pair(3, 1));
    EXPECT_TRUE(world_.choice(1, 2).is_in_effect);
    world_.network = graph::whole(3);
    world_.run(200ms);
    EXPECT_FALSE(world_.stands_back(1, 2));
}

TEST_F(three_nodes, split_before_the_token_is_lost_if_a_ring_goes_during_a_cut) {
    cut_node_1();
    set_ring(3, false);
    world_.run(token - 700ms);
    EXPECT_TRUE(is_node_1_apart());
}

TEST_F(three_nodes, change_nothing_for_a_restart_of_diskhbd) {
    cut_node_1();
    for (const unsigned node : {1U, 2U, 3U}) {
        set_ring(node, false);
        world_.restart(node);  // a daemon that has ended counts no stalls
        world_.run(3s);
        world_.restart(node);
        world_.run(900ms);
        set_ring(node, true);
        world_.run(1s);
    }
    EXPECT_EQ(world_.changes(), 0U);
}

TEST_F(three_nodes, stay_apart_while_a_diskhbd_restarts) {
    set_ring(3, false);
    cut_node_1();
    world_.run(10s);
    world_.restart(1);
    for (int step = 0; step < 100; ++step) {
        world_.run(100ms);
        ASSERT_TRUE(is_node_1_apart()) << step;
    }
}

TEST_F(three_nodes, keep_the_ring_between_the_survivors_of_a_death) {
    world_.network = {};
    world_.run(2s);
    world_.ring.set(1, 3, false);
    world_.run(100ms);
    set_ring(1, false);
    for (int step = 0; step < 100; ++step) {
        world_.run(100ms);
        ASSERT_TRUE(world_.reach().has(2, 3)) << step;
    }
}

TEST_F(three_nodes, use_the_ring_toward_a_node_without_a_view) {
    path_world world(3);
    world.old = {1};
    world.network.set_all_of(1, 3, false);
    world.run(10s);
    world.ring.set_all_of(1, 3, false);
    world.run(9s);
    world.ring.set_all_of(1, 3, true);
    world.ring.set_all_of(3, 3, false);
    world.run(10s);
    EXPECT_FALSE(world.stands_back(1, 2));
}

TEST_F(three_nodes, wait_longer_after_each_stall_that_outlasts_the_token) {
    cut_node_1();
    stall(1, token - 500ms);
    EXPECT_LE(wait_for_whole(), 300ms);
    for (const int tokens : {3, 12, 48}) {
        stall(1, 9s);
        const milliseconds waited = wait_for_whole();
        EXPECT_GE(waited, tokens * token - 500ms);
        EXPECT_LE(waited, tokens * token + 500ms);
    }
}

TEST_F(three_nodes, stay_apart_while_the_storage_of_either_side_stutters) {
    for (const unsigned node : {1U, 3U}) {
        cut_node_1();
        for (int round = 0; round < 10; ++round) {
            stall(node, 9s);
            for (int step = 0; step < 50; ++step) {
                world_.run(100ms);
                ASSERT_TRUE(is_node_1_apart()) << node << " " << round << " " << step;
            }
        }
        EXPECT_TRUE(world_.choice(1, 2).is_in_effect);
        world_.network = graph::whole(3);
        world_.run(1s);
    }
}

TEST_F(three_nodes, add_up_stalls_that_are_each_shorter_than_the_token) {
    cut_node_1();
    stall(1, 4s);
    world_.run(2s);
    EXPECT_EQ(world_.changes(), 0U);
    for (int round = 0; round < 20; ++round) {
        stall(1, 4s);
        world_.run(2s);
        ASSERT_TRUE(is_node_1_apart()) << round;
    }
}

TEST_F(three_nodes, forgive_short_stalls_that_are_rare_or_leave_no_quorum) {
    cut_node_1();
    for (int round = 0; round < 20; ++round) {
        stall(1, 3s);
        world_.run(30s);
    }
    world_.network = {};
    world_.run(1s);
    for (int round = 0; round < 20; ++round) {
        stall(1, 4s);
        world_.run(2s);
    }
    EXPECT_EQ(world_.changes(), 0U);
}

TEST_F(three_nodes, stay_apart_while_a_diskhbd_keeps_crashing) {
    cut_node_1();
    for (int round = 0; round < 20; ++round) {
        stall(3, 5s);
        world_.restart(3);
        world_.old = {3};  // its first beats have no view
        world_.run(500ms);
        world_.old = {};
        world_.run(4s);
        ASSERT_TRUE(round == 0 || is_node_1_apart()) << round;
    }
}

TEST_F(three_nodes, forget_a_stall_beside_a_working_network) {
    stall(1, 20s);
    world_.run(200ms);
    cut_node_1();
    EXPECT_TRUE(is_whole());
}

TEST_F(three_nodes, tell_nothing_about_a_node_that_dies_and_returns) {
    world_.network.set_all_of(1, 3, false);
    stall(1, 60s);
    EXPECT_FALSE(world_.choice(2, 1).is_in_effect);
    world_.restart(1);
    world_.run(2s);
    EXPECT_FALSE(world_.choice(2, 1).is_in_effect);
    world_.network = graph::whole(3);
    world_.run(200ms);
    EXPECT_FALSE(world_.stands_back(1, 2));
}

TEST_F(three_nodes, return_to_a_ring_that_is_all_that_a_quorum_has) {
    world_.network = {};
    world_.run(2s);
    for (int round = 0; round < 3; ++round) {
        stall(1, 9s);
        EXPECT_LE(wait_for_whole(), 300ms);
    }
}

TEST(two_nodes, distrust_the_ring_only_if_one_has_the_vote_of_the_device) {
    for (const bool has_vote : {false, true}) {
        path_world world(2);
        world.votes = {2, 1, false};
        world.with_vote = has_vote ? std::set{2U} : std::set<unsigned>();
        world.network = {};
        world.run(10s);
        world.ring = {};
        world.run(9s);
        world.ring = graph::whole(2);
        world.run(1s);
        EXPECT_EQ(world.stands_back(1, 2), has_vote);
    }
}

TEST_F(three_nodes, avoid_a_network_at_both_ends_that_one_end_finds_faulty) {
    world_.faulty = {{1, 2}};
    world_.run(200ms);
    EXPECT_EQ(world_.choice(1, 2).avoided, 1);
    EXPECT_EQ(world_.choice(2, 1).avoided, 1);
    EXPECT_FALSE(world_.avoids(1, 3));
    world_.faulty.clear();
    world_.run(200ms);
    EXPECT_FALSE(world_.avoids(1, 2));
}

TEST_F(three_nodes, copy_only_to_a_node_that_acknowledges) {
    world_.faulty = {{1, 2}, {2, 1}, {1, 3}};
    world_.without_tap = {2};
    world_.run(200ms);
    EXPECT_FALSE(world_.choice(1, 2).may_copy || world_.avoids(1, 2));
    EXPECT_TRUE(world_.choice(1, 3).may_copy && world_.avoids(1, 3));
    world_.is_ring_sound = false;
    world_.run(100ms);
    EXPECT_FALSE(world_.avoids(1, 3));
}

TEST_F(three_nodes, copy_nothing_while_the_ring_falters) {
    stall(1, paths::path_policy::falter);
    EXPECT_FALSE(world_.choice(1, 2).may_copy);
    world_.run(100ms);
    EXPECT_TRUE(world_.choice(1, 2).may_copy);
}

TEST_F(three_nodes, take_no_long_stall_of_a_sealed_volume_for_a_reboot) {
    cut_node_1();
    stall(3, 3 * token);
    world_.are_notes_hidden = true;
    world_.run(200ms);
    world_.are_notes_hidden = false;
    world_.run(2s);
    EXPECT_TRUE(is_node_1_apart());
}

TEST_F(three_nodes, count_an_avoided_network_as_a_network) {
    world_.use(config::service_rule::close);
    world_.faulty = {{1, 2}, {1, 3}};
    world_.run(1s);
    const unsigned changes = world_.changes();
    world_.run(60s);
    EXPECT_EQ(world_.changes(), changes);
}

TEST_F(three_nodes, tell_nothing_about_a_node_that_dies_during_a_stand_back) {
    world_.use(config::service_rule::close);
    cut_node_1();
    world_.run(20s);
    ASSERT_TRUE(world_.choice(1, 3).is_in_effect);
    world_.network = {};
    stall(3, 20s);
    EXPECT_FALSE(world_.choice(1, 3).is_in_effect);
}

TEST_F(three_nodes, let_no_node_leave_that_a_quorum_needs) {
    world_.use(config::service_rule::close);
    world_.votes.needed = 3;
    cut_node_1();
    world_.run(60s);
    EXPECT_EQ(world_.changes(), 0U);
}

TEST(path_view, has_the_documented_bytes_and_refuses_others) {
    const notes::path_view view{
        true, {{0x0102, true, notes::ring_offer::no, stand_back::time_limit, 0x81, 12}}, true};
    const node_note note = encode(view);
    const std::array<std::uint8_t, 9> expected{'v', '1', 3, 1, 0x02, 0x01, 0x1d, 0x81, 12};
    EXPECT_TRUE(std::ranges::equal(note.bytes(), std::as_bytes(std::span(expected))));
    EXPECT_EQ(notes::parse_path_view(note.bytes()), view);
    for (std::size_t size = 0; size < expected.size() - 1; ++size) {
        EXPECT_FALSE(notes::parse_path_view(note.bytes().first(size))) << size;
    }
    notes::path_view large;
    large.entries.resize(notes::path_view::entries_max);
    EXPECT_EQ(notes::parse_path_view(encode(large).bytes()), large);
    large.entries.emplace_back();
    EXPECT_TRUE(encode(large).bytes().empty());
}

TEST(path_view, ends_with_as_much_of_the_report_as_fits) {
    const notes::told_witness gateway{
        {net::ip_family::v4, {10, 0, 0, 254}}, notes::witness_proof::ping, true};
    const notes::network_view network{{1, 0x0203, true},
                                      net::client_sign::certain,
                                      notes::network_state::filtered,
                                      40,
                                      {gateway}};
    notes::path_view view;
    view.report = {{network}, notes::network_state::answers};
    const std::array<std::uint8_t, 23> expected{'v', '1', 0, 0,    'n', 5, 1, 0,  0, 1, 0,  0,
                                                0,   3,   2, 0x32, 40,  1, 6, 10, 0, 0, 254};
    const node_note note = notes::encode(view);
    EXPECT_TRUE(std::ranges::equal(note.bytes(), std::as_bytes(std::span(expected))));
    EXPECT_EQ(notes::parse_path_view(note.bytes()), view);
    for (std::size_t size = 4; size < expected.size(); ++size) {
        EXPECT_EQ(notes::parse_path_view(note.bytes().first(size)), notes::path_view()) << size;
    }
    view.report->networks.resize(64, network);
    const auto shortened = notes::parse_path_view(notes::encode(view).bytes());
    view.report->networks.resize(16);
    EXPECT_EQ(shortened, view);
}

}  // namespace
}  // namespace diskhb::paths_sim
