// SPDX-License-Identifier: BSD-3-Clause
// Each change of path is one event, which names the cause and its figure.
#include "plugin/paths/path_report.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/daemon/message_ids.hpp"

namespace diskhb::daemon::path_report_tests {
namespace {

class path_report_test : public testing::Test {
  protected:
    // The event for the present choice about node 2; empty if there is none. The same choice must
    // give no further event.
    std::string event(const char* message_id = "") {
        const auto events = report.take(2, choice, facts, findings);
        EXPECT_THAT(report.take(2, choice, facts, findings), testing::IsEmpty());
        EXPECT_LE(events.size(), 1U);
        if (events.empty()) {
            return {};
        }
        EXPECT_STREQ(events.front().message_id, message_id);
        return (events.front().is_warning ? "warning: " : "") + events.front().text;
    }
    control::node_path_status shown() const { return report.status().at(0); }

    void find(std::uint32_t node_id, const char* address, sensor::network_fault fault,
              double figure) {
        const auto parsed = net::parse_ip_address(address).value_or(net::ip_address());
        sensor::network_finding& found = findings[parsed];
        found.path.address = parsed;
        found.path.node_id = node_id;
        found.path.link = 0;
        found.interface = "eth0";
        found.flow.fault = fault;
        found.flow.loss_share = 0.12;
        found.flow.figure = figure;
    }
    std::string on_standing_back(notes::stand_back why, bool is_theirs) {
        report = {};
        choice.stands_back = why;
        choice.is_theirs = is_theirs;
        choice.is_in_effect = true;
        return event(daemon::message_id::ring_stands_back);
    }

    paths::path_report report;
    paths::peer_choice choice;
    paths::path_facts facts{"n2", true, true, 1};
    sensor::network_findings findings;
};

TEST_F(path_report_test, follows_the_links_of_knet_without_an_event) {
    EXPECT_EQ(event(), "");
    EXPECT_EQ(shown().way, "network");
    facts.networks_up = 0;
    EXPECT_EQ(event(), "");
    EXPECT_EQ(shown().way, "ring");
    facts.is_ring_link_up = false;
    EXPECT_EQ(event(), "");
    EXPECT_EQ(shown().way, "none");
    facts.has_corosync = false;
    EXPECT_EQ(event(), "");
    EXPECT_EQ(shown().way, "unknown");
    EXPECT_EQ(shown().changes, 0U);
}

TEST_F(path_report_test, tells_once_that_a_link_is_avoided_and_once_that_it_is_back) {
    find(2, "192.0.2.2", sensor::network_fault::loss, 12);
    choice.avoided = 1;
    EXPECT_EQ(event(daemon::message_id::network_avoided),
              "warning: the ring makes up for link 0 to node 2 (n2): the network from eth0 to "
              "192.0.2.2 loses 12 % "
              "of Corosync's packets");
    EXPECT_EQ(shown().way, "ring");
    EXPECT_EQ(shown().cause, "loss");
    EXPECT_EQ(shown().avoided_links, std::vector<unsigned>{0});

    find(2, "192.0.2.2", sensor::network_fault::size, 1472);
    EXPECT_EQ(event(), "") << "another cause is no other path";
    EXPECT_THAT(shown().detail, testing::HasSubstr("1472 bytes"));

    choice.avoided = 0;
    EXPECT_EQ(event(daemon::message_id::network_is_back),
              "the ring no longer makes up for link 0 to node 2 (n2)");
    EXPECT_EQ(shown().cause + shown().detail, "");
    EXPECT_EQ(shown().changes, 2U);
}

TEST_F(path_report_test, names_only_the_link_that_has_changed) {
    choice.avoided = 0b001;
    event(daemon::message_id::network_avoided);
    choice.avoided = 0b101;
    EXPECT_THAT(event(daemon::message_id::network_avoided), testing::HasSubstr("for link 2 to"));
    choice.avoided = 0b100;
    EXPECT_THAT(event(daemon::message_id::network_is_back), testing::HasSubstr("for link 0 to"));
}

TEST_F(path_report_test, takes_no_figure_from_the_network_to_another_node) {
    find(3, "192.0.2.3", sensor::network_fault::delay, 300);
    choice.avoided = 1;
    EXPECT_THAT(event(daemon::message_id::network_avoided),
                testing::EndsWith(": node 2 finds it faulty"));
    EXPECT_EQ(shown().cause, "reported");
}

TEST_F(path_report_test, tells_that_the_ring_stands_back_only_from_a_node_that_runs) {
    facts.networks_up = 0;
    choice.stands_back = notes::stand_back::partial;
    choice.gap = {1, 3};
    EXPECT_EQ(event(), "");
    EXPECT_FALSE(shown().ring_stands_back);

    choice.is_in_effect = true;
    EXPECT_THAT(event(daemon::message_id::ring_stands_back),
                testing::StartsWith("warning: the ring stands back from node 2 (n2): it does not "
                                    "join nodes 1 and 3"));
    EXPECT_EQ(shown().way, "none");
    EXPECT_EQ(shown().cause, "partial");

    choice = {};
    EXPECT_EQ(event(daemon::message_id::ring_is_back),
              "the ring no longer stands back from node 2 (n2)");
    EXPECT_EQ(shown().changes, 2U);
}

TEST_F(path_report_test, names_each_cause_and_the_node_that_found_it) {
    using testing::HasSubstr;
    choice.stall = std::chrono::milliseconds(6500);
    choice.steady_needed = std::chrono::seconds(17);
    EXPECT_THAT(on_standing_back(notes::stand_back::unsteady, false),
                HasSubstr("stalled for 6.5 s, and must be steady for 17 s"));
    EXPECT_EQ(shown().cause, "unsteady");
    EXPECT_THAT(on_standing_back(notes::stand_back::unsteady, true),
                HasSubstr("node 2 saw it stall"));
    EXPECT_THAT(on_standing_back(notes::stand_back::partial, true),
                HasSubstr("that node 2 reaches"));
    EXPECT_THAT(on_standing_back(notes::stand_back::time_limit, true),
                HasSubstr("node 2 is cut off"));
    EXPECT_EQ(shown().cause, "time_limit");
}

TEST_F(path_report_test, leaves_a_close_for_lack_of_evidence_to_the_episodes) {
    choice.stands_back = notes::stand_back::time_limit;
    choice.is_in_effect = choice.is_shut = true;
    choice.cause = {paths::closing_reason::unserved, 2};
    facts.closing = paths::closing_text(choice, {{2, "n2"}});
    EXPECT_EQ(event(), "");
    EXPECT_EQ(shown().detail, "clients could not reach n2");
    choice = {};
    facts.closing.clear();
    EXPECT_EQ(event(), "");
    EXPECT_EQ(shown().changes, 2U);
}

TEST(evidence_text, names_the_node_only_with_its_fault) {
    EXPECT_EQ(
        paths::evidence_text({.node_id = 1, .cause = paths::shortfall::no_carrier}, {{1, "n1"}}),
        "n1 has no carrier");
    EXPECT_EQ(paths::evidence_text({.is_apart = true, .node_id = 1}, {{1, "n1"}}), "");
}

TEST_F(path_report_test, forgets_a_node_that_was_removed) {
    event();
    report.keep_only({{}, {{2, {}}}});
    EXPECT_EQ(report.status().size(), 1U);
    report.keep_only({{}, {{3, {}}}});
    EXPECT_EQ(report.status().size(), 0U);
}

}  // namespace
}  // namespace diskhb::daemon::path_report_tests
