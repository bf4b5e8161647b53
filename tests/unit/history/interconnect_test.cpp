// SPDX-License-Identifier: BSD-3-Clause
// The events that the state machine `interconnect` reports after input from Corosync. There are
// three nodes; we are node 1, and link 1 is the ring.
#include "plugin/history/interconnect.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <syslog.h>

#include <chrono>

#include "plugin/history/event_text.hpp"

namespace diskhb::watch::interconnect_tests {
namespace {

using namespace std::chrono_literals;
using kind = interconnect_event_kind;
using nodes = std::vector<std::uint32_t>;

class interconnect_test : public testing::Test {
  protected:
    // Whether we are connected to another node over the network and over the ring.
    struct way {
        std::uint32_t node_id;
        bool network;
        bool ring;
    };
    corosync::link_report links(std::vector<way> ways) {
        corosync::link_report report;
        report.local_node_id = 1;
        for (const auto& each : ways) {
            corosync::node_links node;
            node.node_id = each.node_id;
            node.links[0].connected = each.network;
            node.links[1].connected = each.ring;
            report.others.push_back(node);
        }
        return report;
    }
    // The events of a step as text, for example "network-lost 2 3".
    std::vector<std::string> step(const interconnect_input& input) {
        std::vector<std::string> told;
        now_ += 100ms;
        for (const auto& event : machine_.step(input, now_)) {
            std::string text = name_of(event.kind);
            for (const auto node : event.node_ids) {
                text += fmt::format(" {}", node);
            }
            told.push_back(text);
        }
        return told;
    }
    void begin() {
        step(quorum_report{true, {3, 1, 2}});
        step(links({{2, true, true}, {3, true, true}}));
    }

    using texts = std::vector<std::string>;
    interconnect machine_{{1}};
    steady_time now_{1h};
};

TEST_F(interconnect_test, starts_when_links_and_quorum_are_known) {
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{});
    EXPECT_EQ(step(quorum_report{true, {1, 2, 3}}), texts{"started 1 2 3"});
    EXPECT_EQ(machine_.state().runs_on, carrier::network);
}

TEST_F(interconnect_test, reports_a_ring_in_maintenance_only_if_it_does_not_return) {
    begin();
    auto report = links({{2, true, false}, {3, true, false}});
    report.in_maintenance = {1};
    EXPECT_EQ(step(report), texts{});
    now_ += interconnect::settle_time;
    report.in_maintenance = {2};
    EXPECT_EQ(step(report), texts{"ring-lost 3"});
    report.in_maintenance.clear();
    EXPECT_EQ(step(report), texts{});
    now_ += interconnect::settle_time;
    EXPECT_EQ(step(report), texts{"ring-lost 2"});
}

TEST_F(interconnect_test, reports_network_loss_and_the_path_in_use) {
    begin();
    EXPECT_EQ(step(links({{2, false, true}, {3, false, true}})),
              (texts{"network-lost 2 3", "on-ring 2 3"}));
    EXPECT_EQ(machine_.state().runs_on, carrier::ring);
    EXPECT_EQ(step(links({{2, false, true}, {3, false, true}})), texts{});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{"network-back 2 3"});
    EXPECT_EQ(machine_.state().runs_on, carrier::network);
}

TEST_F(interconnect_test, runs_on_both_while_a_majority_is_on_the_network) {
    step(quorum_report{true, {1, 2, 3, 4}});
    step(links({{2, true, true}, {3, true, true}, {4, true, true}}));
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}, {4, false, true}})),
              (texts{"network-lost 4", "on-ring 4"}));
    EXPECT_EQ(machine_.state().runs_on, carrier::both);
    step(links({{2, true, true}, {3, false, true}, {4, false, true}}));
    EXPECT_EQ(machine_.state().runs_on, carrier::ring);
}

TEST_F(interconnect_test, reports_ring_loss_while_the_network_is_up) {
    begin();
    EXPECT_EQ(step(links({{2, true, false}, {3, true, true}})), texts{"ring-lost 2"});
    EXPECT_EQ(machine_.state().runs_on, carrier::network);
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{"ring-back 2"});
}

TEST_F(interconnect_test, reports_that_no_peer_is_reachable) {
    begin();
    EXPECT_EQ(step(links({{2, false, false}, {3, false, false}})),
              (texts{"network-lost 2 3", "ring-lost 2 3", "cut-off"}));
    EXPECT_EQ(step(quorum_report{false, {1}}), (texts{"members 1", "inquorate"}));
    EXPECT_EQ(machine_.state().runs_on, carrier::nothing);
    EXPECT_EQ(step(quorum_report{true, {1, 2, 3}}), (texts{"members 1 2 3", "quorate"}));
}

TEST_F(interconnect_test, detects_failover_to_a_ring_that_comes_up_after_network_loss) {
    begin();
    step(links({{2, true, false}, {3, true, true}}));
    EXPECT_EQ(step(links({{2, false, false}, {3, true, true}})), texts{"network-lost 2"});
    EXPECT_EQ(step(links({{2, false, true}, {3, true, true}})),
              (texts{"ring-back 2", "on-ring 2"}));
}

TEST_F(interconnect_test, reports_no_network_loss_for_a_node_that_has_left) {
    begin();
    EXPECT_EQ(step(quorum_report{true, {1, 2}}), texts{"members 1 2"});
    EXPECT_EQ(step(links({{2, true, true}, {3, false, false}})), texts{});
}

TEST_F(interconnect_test, a_new_member_has_time_to_connect_its_ring) {
    begin();
    step(quorum_report{true, {1, 2}});
    step(links({{2, true, true}, {3, false, false}}));
    EXPECT_EQ(step(quorum_report{true, {1, 2, 3}}), texts{"members 1 2 3"});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, false}})), texts{});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, false}})), texts{"ring-lost 3"});
}

TEST_F(interconnect_test, reports_a_new_member_whose_ring_stays_down) {
    begin();
    step(quorum_report{true, {1, 2}});
    step(links({{2, true, true}, {3, false, false}}));
    step(quorum_report{true, {1, 2, 3}});
    step(links({{2, true, true}, {3, true, false}}));
    now_ += interconnect::settle_time;
    EXPECT_EQ(step(links({{2, true, true}, {3, true, false}})), texts{"ring-lost 3"});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, false}})), texts{});
}

TEST_F(interconnect_test, reports_network_recovery_but_no_loss_after_a_start_on_the_ring) {
    step(quorum_report{true, {1, 2, 3}});
    EXPECT_EQ(step(links({{2, false, true}, {3, false, true}})), texts{"started 1 2 3"});
    EXPECT_EQ(machine_.state().runs_on, carrier::ring);
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{"network-back 2 3"});
}

TEST_F(interconnect_test, reports_once_that_corosync_does_not_answer) {
    begin();
    for (unsigned i = 1; i < interconnect::silence_ticks; ++i) {
        now_ += 200ms;
        EXPECT_EQ(step(tick{}), texts{});
    }
    now_ += 500ms;
    EXPECT_EQ(step(tick{}), texts{"corosync-silent"});
    EXPECT_EQ(step(tick{}), texts{});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{"corosync-back"});
}

TEST_F(interconnect_test, corosync_is_not_silent_before_peers_would_time_it_out) {
    step(totem_report{5650ms});
    begin();
    for (const auto began = now_; now_ - began < 5400ms;) {
        EXPECT_EQ(step(tick{}), texts{});
    }
    now_ += 300ms;
    EXPECT_EQ(step(tick{}), texts{"corosync-silent"});
    // With a token timeout shorter than silence_least, silence_least applies, since Corosync may be
    // silent for that long on a busy host.
    step(totem_report{1000ms});
    EXPECT_EQ(machine_.silence(), interconnect::silence_least);
}

TEST_F(interconnect_test, any_activity_ends_the_silence) {
    begin();
    for (unsigned i = 0; i < 100; ++i) {
        EXPECT_EQ(step(tick{}), texts{});
        EXPECT_EQ(step(i % 10 == 9 ? interconnect_input(sign_of_life{}) : tick{}), texts{});
    }
    for (unsigned i = 0; i < 20; ++i) {
        EXPECT_EQ(step(tick{}), texts{});
    }
    EXPECT_EQ(step(tick{}), texts{"corosync-silent"});
    // Corosync is alive, but its current state is unknown until the next report.
    EXPECT_EQ(step(sign_of_life{}), texts{});
    EXPECT_EQ(machine_.state().corosync, corosync_state::silent);
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{"corosync-back"});
}

TEST_F(interconnect_test, does_not_blame_corosync_for_a_host_pause) {
    begin();
    now_ += 10 * interconnect::silence_least;
    EXPECT_EQ(step(tick{}), texts{});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), texts{});
}

TEST_F(interconnect_test, resets_its_state_when_corosync_exits) {
    EXPECT_EQ(step(corosync_gone{}), texts{"corosync-gone"});
    EXPECT_EQ(step(corosync_gone{}), texts{});
    begin();
    EXPECT_EQ(machine_.state().corosync, corosync_state::running);
    EXPECT_EQ(step(corosync_gone{}), texts{"corosync-gone"});
    EXPECT_FALSE(machine_.state().is_quorate);
    EXPECT_TRUE(machine_.state().members.empty());
    EXPECT_EQ(step(tick{}), texts{});
    step(quorum_report{true, {1, 2, 3}});
    EXPECT_EQ(step(links({{2, true, true}, {3, true, true}})), (texts{"corosync-back", "quorate"}));
}

TEST_F(interconnect_test, reports_no_loss_of_a_quorum_that_a_new_corosync_never_had) {
    begin();
    step(corosync_gone{});
    step(quorum_report{false, {1}});
    EXPECT_EQ(step(links({{2, false, false}, {3, false, false}})), texts{"corosync-back"});
    EXPECT_EQ(step(quorum_report{true, {1, 2}}), (texts{"members 1 2", "quorate"}));
}

TEST(event_text, logs_failures_at_warning_priority_or_above) {
    for (const auto each : {kind::network_lost, kind::cut_off}) {
        EXPECT_EQ(priority_of(each), LOG_ERR) << name_of(each);
    }
    for (const auto each :
         {kind::on_ring, kind::ring_lost, kind::corosync_silent, kind::inquorate}) {
        EXPECT_EQ(priority_of(each), LOG_WARNING) << name_of(each);
    }
    for (const auto each : {kind::started, kind::network_back, kind::quorate, kind::members}) {
        EXPECT_GT(priority_of(each), LOG_WARNING) << name_of(each);
    }
}

TEST(event_text, names_the_affected_nodes_and_the_path_in_use) {
    interconnect_state state;
    state.corosync = corosync_state::running;
    state.is_quorate = true;
    state.runs_on = carrier::ring;
    state.local_node_id = 1;
    state.members = {1, 2, 3};
    const node_names names{{2, "n2"}, {3, "bad\nname"}};
    const interconnect_event event{kind::network_lost, {2, 3}};
    EXPECT_EQ(
        event_text(event, state, names),
        "network-lost: n2, bad?name are not reachable over the network; quorate, on the ring");
    const auto output = output_of(event, state, names, wall_time(1500ms));
    EXPECT_EQ(output.event, "network-lost");
    EXPECT_EQ(output.time, "1970-01-01T00:00:01.500Z");
    ASSERT_TRUE(output.state);
    EXPECT_EQ(output.state->runs_on, "ring");
    const auto environment = event_environment(event, state, names, {});
    EXPECT_EQ(environment[0], "DISKHB_EVENT=network-lost");
    EXPECT_EQ(environment[2], "DISKHB_EVENT_NODES=2 3");
    EXPECT_EQ(output_of({kind::network_lost, {2}, "it is avoided"}, state, names, {}).text,
              "n2 is not reachable over the network; it is avoided");
}

TEST(state_text, says_what_the_cluster_runs_on_only_if_that_is_known) {
    interconnect_state state{corosync_state::running, carrier::ring, true, 1, {1, 2},
                             {{2, true, false, true}}};
    EXPECT_EQ(state_text(state, {{2, "n2"}}),
              "quorate, on the ring; not reachable over the network: n2");
    state.corosync = corosync_state::silent;
    EXPECT_EQ(state_text(state, {}), "the state is unknown: Corosync is silent");
}

}  // namespace
}  // namespace diskhb::watch::interconnect_tests
