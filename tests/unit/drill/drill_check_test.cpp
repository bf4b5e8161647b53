// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/findings/drill_check.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "plugin/command/findings.hpp"
#include "plugin/pacemaker/facts/pacemaker_health.hpp"
#include "plugin/sensor/flow_judge.hpp"

namespace diskhb::cli::drill_check_tests {
namespace {

using namespace std::chrono_literals;
using drill::view;
using testing::HasSubstr;
using severity = finding::severity;

static_assert(2 * drill_spacing >=
              sensor::flow_judge::window * sensor::network_judge::probe_interval);

TEST(wait_before_cut, keeps_a_drill_from_looking_like_flapping) {
    control::ring_daemon_status status;
    auto& path = status.peers.emplace().paths.emplace_back();
    path.link = 0;
    status.paths.emplace().avoid_faulty_network = true;
    EXPECT_EQ(wait_before_cut(status), 0s);
    path.changes = 2;
    path.since_ms = 2'000;
    EXPECT_EQ(wait_before_cut(status), drill_spacing - 2s);
    status.paths->avoid_faulty_network = false;
    EXPECT_EQ(wait_before_cut(status), 0s);
}

TEST(pacemaker_health, names_failed_and_blocked_resources_and_nodes_to_be_fenced) {
    EXPECT_EQ(problem_in("<r><nodes><node name=\"n1\" online=\"true\" unclean=\"false\"/></nodes>"
                         "<resources><resource id=\"ip\" failed=\"false\"/></resources></r>"),
              "");
    EXPECT_EQ(problem_in("<r><nodes><node name=\"n2\" unclean=\"true\"/></nodes><resource "
                         "id=\"web\" blocked=\"false\" failed=\"true\"/></r>"),
              "node n2 is waiting to be fenced, resource web has failed");
}

TEST(pacemaker_health, is_unknown_without_a_reply) {
    constexpr const char* well = "<r><summary/><resource id=\"ip\" failed=\"false\"/></r>";
    const auto health = [](std::optional<int> exit_code, const char* output) {
        return health_of({exit_code, output, "", ""});
    };
    EXPECT_EQ(health(0, well).how_bad, severity::note);
    EXPECT_EQ(health(0, "<r><summary/><resource id=\"a\" failed=\"true\"/></r>").how_bad,
              severity::error);
    EXPECT_EQ(health(127, ""), (finding{severity::note, "is not installed here"}));
    EXPECT_EQ(health(102, "<status code=\"102\"/>"),
              (finding{severity::note, "is not running here"}));
    // crm_mon has not ended, has printed no status, or has failed.
    for (const auto& found :
         {health(std::nullopt, well), health(0, ""), health(1, well), health(4, "")}) {
        EXPECT_EQ(found.how_bad, severity::unknown) << found.text;
        EXPECT_THAT(found.text, HasSubstr("crm_mon"));
    }
}

class drill_check_test : public testing::Test {
  protected:
    drill_check_test() {
        facts_.conf.totem.token_ms = 5650;
        facts_.conf.totem.token_retransmit_ms = 550;
        for (unsigned link = 0; link < 2; ++link) {
            auto& timers = facts_.conf.links[link];
            timers.configured = true;
            timers.ping_interval_ms = 400;
            timers.ping_timeout_ms = 1200;
            timers.pong_count = 2;
        }
        facts_.ring_links = {1};
        facts_.state.corosync = watch::corosync_state::running;
        facts_.state.is_quorate = true;
        facts_.state.local_node_id = 1;
        facts_.state.members = {1, 2};
        for (std::uint32_t id : {1U, 2U}) {
            corosync::conf_node node;
            node.node_id = id;
            facts_.conf.nodes.push_back(node);
            facts_.names[id] = "n" + std::to_string(id);
            view seen;
            seen.corosync = watch::corosync_state::running;
            seen.is_quorate = true;
            seen.members = {1, 2};
            seen.others = {{3 - id, true, true, true}};
            seen.heard = {3 - id};
            seen.rings = {{1, true, 800, "dhb0", ""}};
            facts_.views[id] = seen;
        }
        facts_.limits = limits_of(facts_.conf, facts_.ring_links);
        facts_.pacemaker = {severity::note, "no failed resources"};
    }
    // The result of the check named `what`.
    severity answer_of(const std::string& what) const {
        for (const auto& each : check_drill(facts_)) {
            if (each.subject == what) {
                return each.how_bad;
            }
        }
        ADD_FAILURE() << "there is no check " << what;
        return severity::error;
    }
    // The texts of all checks that have not passed.
    std::string wrong() const {
        std::string text;
        for (const auto& each : check_drill(facts_)) {
            text += each.how_bad == severity::note ? "" : each.subject + ": " + each.text + "\n";
        }
        return text;
    }
    drill_facts facts_;
};

TEST_F(drill_check_test, a_healthy_cluster_is_safe) {
    EXPECT_EQ(wrong(), "");
    EXPECT_TRUE(is_safe(check_drill(facts_)));
    EXPECT_TRUE(facts_.limits.leave_room());
}

TEST_F(drill_check_test, reports_unsafe_conditions) {
    auto whole = facts_;
    facts_.views[2].others[0].on_ring = false;
    EXPECT_THAT(wrong(), HasSubstr("ring: not connected: n2 to n1"));
    facts_ = whole;
    facts_.views[2].others[0].on_network = false;
    EXPECT_THAT(wrong(), HasSubstr("network: not connected: n2 to n1"));
    facts_ = whole;
    facts_.views[1].heard.clear();
    EXPECT_THAT(wrong(), HasSubstr("volume: n1 does not hear n2"));
    facts_ = whole;
    facts_.views.erase(2);
    EXPECT_THAT(wrong(), HasSubstr("answers: no response from n2"));
    facts_ = whole;
    facts_.views[2].rings[0].round_trip_us = 2'000'000;
    EXPECT_THAT(wrong(), HasSubstr("rings: n2: ring dhb0 is too slow"));
    facts_ = whole;
    facts_.views[2].rings[0] = {1, false, 0, "dhb0", "diskhbd is not responding"};
    EXPECT_THAT(wrong(), HasSubstr("rings: n2: diskhbd is not responding"));
    facts_ = whole;
    facts_.state.members = {1};
    EXPECT_THAT(wrong(), HasSubstr("n2 is not in the membership"));
    facts_ = whole;
    facts_.pacemaker = {severity::error, "resource web has failed"};
    EXPECT_THAT(wrong(), HasSubstr("pacemaker: resource web has failed"));
    facts_ = whole;
    facts_.setup = {{finding::severity::error, "the ring goes before the network"}};
    EXPECT_THAT(wrong(), HasSubstr("set-up: the ring goes before the network"));
}

TEST_F(drill_check_test, a_check_that_could_not_be_made_is_not_safe) {
    const auto whole = facts_;
    facts_.pacemaker = {severity::unknown, "crm_mon did not respond"};
    EXPECT_EQ(answer_of("pacemaker"), severity::unknown);
    EXPECT_FALSE(is_safe(check_drill(facts_)));
    facts_ = whole;
    facts_.setup = {{finding::severity::unknown, "/dev/x: I/O error"}};
    EXPECT_EQ(answer_of("set-up"), severity::unknown);
    // Node 2 does not answer. What node 2 sees may differ from what node 1 sees, so these checks
    // have no result.
    facts_ = whole;
    facts_.for_all = true;
    facts_.views.erase(2);
    EXPECT_EQ(answer_of("answers"), severity::error);
    for (const char* const what : {"quorum", "network", "ring", "rings", "volume", "cut"}) {
        EXPECT_EQ(answer_of(what), severity::unknown) << what;
    }
    facts_ = whole;
    facts_.views[2].rings[0].works = false;
    facts_.views[2].heard.clear();
    EXPECT_EQ(answer_of("volume"), severity::unknown);
}

TEST_F(drill_check_test, only_affected_nodes_must_be_able_to_cut_their_network) {
    facts_.views[2].cut_refusal = "must not cut its network";
    EXPECT_EQ(wrong(), "");
    facts_.for_all = true;
    EXPECT_THAT(wrong(), HasSubstr("cut: n2: must not cut its network"));
}

TEST_F(drill_check_test, the_shortest_timers_of_the_set_up_leave_time_to_recover) {
    facts_.conf.totem.token_ms = 3000;
    facts_.conf.totem.token_retransmit_ms = 294;
    facts_.conf.links[0].ping_interval_ms = 200;
    facts_.conf.links[0].ping_timeout_ms = 800;
    EXPECT_TRUE(limits_of(facts_.conf, facts_.ring_links).leave_room());
}

TEST_F(drill_check_test, timers_that_leave_no_time_to_recover_are_unsafe) {
    facts_.conf.totem.token_ms = 3000;
    facts_.limits = limits_of(facts_.conf, facts_.ring_links);
    EXPECT_FALSE(facts_.limits.leave_room());
    EXPECT_THAT(wrong(), HasSubstr("timers: if the ring fails during the drill"));
}

}  // namespace
}  // namespace diskhb::cli::drill_check_tests
