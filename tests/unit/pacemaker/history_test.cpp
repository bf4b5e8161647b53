// SPDX-License-Identifier: BSD-3-Clause
// Which results diskhb-attributes cleans up after an outage, and when: from the CIB to the command.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "control/record.hpp"
#include "plugin/pacemaker/cib/pacemaker_resources.hpp"
#include "plugin/pacemaker/findings/ban_check.hpp"

namespace diskhb::pacemaker::history_tests {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using enum paths::outage_phase;

struct result {
    std::string operation = "start";
    int interval_ms = 0;
    int code = 1;
    int count = 1'000'000;
    int ago_s = 0;
    int took_s = 0;
    int transition = 5;
    std::string then = "stop";  // what has succeeded since
};

result monitor(int code, int count = 1) { return {"monitor", 10'000, code, count}; }

// Node 1 of a cluster, whose Pacemaker gives `effect` as its answer.
class outage_failures : public testing::Test {
  protected:
    void fail(const std::string& resource, const result& what = {}, unsigned node = 1) {
        history[node][resource] = fmt::format(
            "<lrm_resource id='{0}'><lrm_rsc_op id='{0}_last_0' operation='{1}' op-status='0' "
            "rc-code='0'/><lrm_rsc_op id='{0}_last_failure_0' operation='{2}' interval='{3}' "
            "rc-code='{4}' last-rc-change='{5}' exec-time='{6}' transition-key='9:{7}:0:x' "
            "call-id='{8}'/></lrm_resource>",
            resource, what.then, what.operation, what.interval_ms, what.code, now - what.ago_s,
            what.took_s * 1000, what.transition, ++calls);
        const auto name = fmt::format("{}#{}_{}", resource, what.operation, what.interval_ms);
        attributes[node]["fail-count-" + name] =
            what.count == 1'000'000 ? "INFINITY" : std::to_string(what.count);
        attributes[node]["last-failure-" + name] = std::to_string(now - what.ago_s + what.took_s);
    }

    // Returns the resources that are cleaned up in that time. The CIB goes on showing them.
    std::vector<std::string> live(paths::outage_phase phase, int seconds) {
        std::vector<std::string> cleaned;
        const xml_node found = cib();
        const auto failures = failures_in(found, 1);
        const auto revision = revision_of(found);
        for (const auto end = now + seconds; now < end; ++now) {
            policy.note(phase, now);
            policy.see(failures, can_fence, revision, now);
            if (const auto order = policy.next(now)) {
                ++questions;
                simulated = cib_after(found, *order, 1);
                if (policy.decide(*order, effect, now)) {
                    cleaned.push_back(order->resource);
                    for (const auto& each : cleanup_commands(found, *order, 1)) {
                        commands.push_back(fmt::format("{}", fmt::join(each, " ")));
                    }
                }
            }
        }
        return cleaned;
    }

    void restart() {
        cleanup_memory memory;
        control::read_json(control::as_json(policy.memory()), memory);
        policy = outage_cleanup(memory);
    }

    xml_node cib() {
        std::string status;
        for (const unsigned node : {1U, 2U}) {
            status +=
                fmt::format("<node_state id='{}' crmd='online'><transient_attributes><set>", node);
            for (const auto& [name, value] : attributes[node]) {
                status += fmt::format("<nvpair name='{}' value='{}'/>", name, value);
            }
            status += "</set></transient_attributes><lrm><lrm_resources>";
            for (const auto& each : history[node]) {
                status += each.second;
            }
            status += "</lrm_resources></lrm></node_state>";
        }
        return xml_node(fmt::format(
            "<cib><configuration><nodes><node id='1' uname='n1'/></nodes><resources><group>"
            "<primitive id='member'/></group>{}</resources><op_defaults>{}</op_defaults>"
            "</configuration><status>{}</status></cib>",
            resources, defaults, status));
    }

    std::int64_t now = 1'800'000'000;
    outage_cleanup policy;
    std::map<unsigned, std::map<std::string, std::string>> history;
    std::map<unsigned, std::map<std::string, std::string>> attributes;
    std::string resources;
    std::string defaults;
    bool can_fence = true;
    cleanup_effect effect = cleanup_effect::harmless;
    int calls = 0;
    int questions = 0;
    std::string simulated;
    std::vector<std::string> commands;
};

TEST_F(outage_failures, are_cleaned_up_once_when_the_network_returns) {
    live(carried, 5);
    fail("vip", monitor(5));
    fail("member");
    fail("theirs", {}, 2);
    fail("found", {.operation = "monitor", .code = 0, .count = 0});
    EXPECT_THAT(live(carried, 60), IsEmpty());
    EXPECT_THAT(live(parted, 60), IsEmpty());
    EXPECT_THAT(live(elsewhere, 2), SizeIs(2));
    EXPECT_THAT(live(none, 60), IsEmpty());
    EXPECT_THAT(commands, ElementsAre("crm_resource --cleanup --resource member --node n1 "
                                      "--operation start --interval 0ms --force",
                                      "crm_resource --cleanup --resource vip --node n1 "
                                      "--operation monitor --interval 10000ms"));
    EXPECT_THAT(policy.bans(), IsEmpty());
}

// Another node's cable is pulled, and this spare node has a broken configuration.
TEST_F(outage_failures, stay_on_a_node_that_has_its_network) {
    live(elsewhere, 8);
    fail("redis");
    EXPECT_THAT(live(elsewhere, 2), IsEmpty());
    EXPECT_THAT(live(none, 200), IsEmpty());
    EXPECT_EQ(questions, 0);
    EXPECT_THAT(policy.bans(), IsEmpty());
}

TEST_F(outage_failures, stay_if_the_ring_was_closed) {
    live(carried, 3);
    live(parted, 3);
    fail("vip");
    live(parted, 3);
    EXPECT_THAT(live(none, 30), IsEmpty());
}

TEST_F(outage_failures, stay_if_they_are_older_than_the_outage) {
    fail("older", {.ago_s = 3});
    fail("noticed_late", {.ago_s = 1});
    live(none, 1);
    fail("hung", {.ago_s = 20, .took_s = 20});
    live(carried, 5);
    EXPECT_THAT(live(none, 20), ElementsAre("hung", "noticed_late"));
    EXPECT_THAT(commands, SizeIs(2)) << "their counts are not taken for older ones";
}

TEST_F(outage_failures, include_what_begins_just_after_the_return) {
    live(carried, 5);
    live(none, 9);
    fail("vip");
    EXPECT_THAT(live(none, 91), ElementsAre("vip"));
    fail("slow", {.ago_s = 90, .took_s = 90});
    fail("later", {.ago_s = 89});
    EXPECT_THAT(live(none, 20), ElementsAre("slow"));
}

TEST_F(outage_failures, leave_the_older_part_of_a_count) {
    fail("vip", monitor(7, 2));
    live(none, 60);
    restart();
    fail("vip", monitor(5, 3));
    live(carried, 5);
    live(none, 5);
    EXPECT_THAT(
        commands,
        ElementsAre(HasSubstr("crm_resource --cleanup"),
                    "attrd_updater --name last-failure-vip#monitor_10000 --update 1800000000",
                    "attrd_updater --name fail-count-vip#monitor_10000 --update 2"));
    EXPECT_THAT(xml_node(simulated).values("//nvpair/@value"), ElementsAre("2", "1800000000"));
}

TEST_F(outage_failures, include_a_count_whose_result_was_replaced) {
    live(carried, 5);
    fail("vip", monitor(7));
    fail("vip");
    fail("vip", {.transition = 6}, 2);
    EXPECT_THAT(live(none, 1), ElementsAre("vip"));
    EXPECT_THAT(commands,
                ElementsAre("attrd_updater --name last-failure-vip#monitor_10000 --delete",
                            "attrd_updater --name fail-count-vip#monitor_10000 --delete",
                            HasSubstr("--operation start")));
    EXPECT_THAT(failures_in(xml_node(simulated), 1), IsEmpty());
    EXPECT_THAT(failures_in(xml_node(simulated), 2), SizeIs(1));
}

TEST_F(outage_failures, of_a_resource_that_runs_here_lose_only_their_count) {
    live(carried, 5);
    fail("vip", {.operation = "monitor", .interval_ms = 10'000, .count = 1, .then = "start"});
    live(none, 5);
    EXPECT_THAT(commands, ElementsAre(HasSubstr("--delete"), HasSubstr("--delete")));
    EXPECT_TRUE(xml_node(simulated).has("//lrm_resource"));
}

TEST_F(outage_failures, stay_owed_while_their_cleanup_would_move_a_resource) {
    live(carried, 5);
    fail("vip");
    effect = cleanup_effect::disturbs;
    EXPECT_THAT(live(none, 5000), IsEmpty());
    attributes[2]["pingd"] = "1000";
    live(none, 60);
    EXPECT_EQ(questions, 1);
    restart();
    EXPECT_THAT(policy.bans(), ElementsAre("vip"));
    live(none, 60);
    history[2]["vip"] = "<lrm_resource id='vip'/>";
    effect = cleanup_effect::harmless;
    EXPECT_THAT(live(none, 1), ElementsAre("vip"));
    EXPECT_THAT(policy.bans(), IsEmpty());
}

TEST_F(outage_failures, are_no_longer_owed_after_the_owners_cleanup) {
    live(carried, 5);
    fail("vip");
    effect = cleanup_effect::disturbs;
    live(none, 60);
    history.clear();
    attributes.clear();
    live(none, 4000);
    EXPECT_EQ(policy.memory(), cleanup_memory());
}

TEST_F(outage_failures, are_tried_again_if_a_tool_fails) {
    live(carried, 5);
    fail("vip");
    fail("counted", monitor(7));
    effect = cleanup_effect::unknown;
    EXPECT_THAT(live(none, 10), IsEmpty());
    EXPECT_EQ(questions, 2);
    EXPECT_THAT(policy.bans(), ElementsAre("vip"));
    effect = cleanup_effect::harmless;
    EXPECT_THAT(live(none, 2), SizeIs(2));
}

TEST_F(outage_failures, are_not_cleaned_up_on_an_outdated_answer) {
    live(carried, 5);
    const std::vector<failure> found{{.resource = "vip", .began_s = now, .ended_s = now}};
    policy.note(none, now);
    policy.see(found, true, 1, now);
    auto order = policy.next(now).value_or(cleanup_order());
    policy.see(found, true, 2, now);
    EXPECT_FALSE(policy.decide(order, effect, now));
    order = policy.next(now).value_or(cleanup_order());
    EXPECT_EQ(order.resource, "vip");
    policy.note(carried, now);
    EXPECT_FALSE(policy.decide(order, effect, now));
}

TEST_F(outage_failures, go_first_on_the_node_that_had_the_resource) {
    live(carried, 5);
    fail("ours");
    fail("theirs");
    fail("ours", {.transition = 6}, 2);
    fail("theirs", {.transition = 4}, 2);
    live(carried, 5);
    EXPECT_THAT(live(none, 3), ElementsAre("ours"));
    EXPECT_THAT(live(none, 1), ElementsAre("theirs"));
}

TEST_F(outage_failures, include_stops_only_without_stonith) {
    live(carried, 5);
    fail("mount", {.operation = "stop"});
    EXPECT_THAT(live(none, 5), IsEmpty());
    can_fence = false;
    EXPECT_THAT(live(none, 1), ElementsAre("mount"));
}

TEST_F(outage_failures, stay_if_the_operation_has_its_own_on_fail) {
    resources = R"(
        <primitive id="blocks"><operations id="o"><op name="stop" on-fail="block"/></operations></primitive>
        <primitive id="refers"><operations id-ref="o"/></primitive>
        <template id="t"><operations><op name="start"><meta_attributes>
          <nvpair name="on-fail" value="ignore"/></meta_attributes></op></operations></template>
        <primitive id="ignores" template="t"/>
        <primitive id="usual"><operations><op name="start" on-fail="restart"/>
          <op name="stop" on-fail="block"/></operations></primitive>)";
    can_fence = false;
    live(carried, 5);
    fail("blocks", {.operation = "stop"});
    fail("refers", {.operation = "stop"});
    fail("ignores");
    fail("usual");
    EXPECT_THAT(live(none, 5), ElementsAre("usual"));
    EXPECT_THAT(policy.bans(), ElementsAre("blocks", "refers"));
    defaults = "<meta_attributes><nvpair name='on-fail' value='standby'/></meta_attributes>";
    fail("vip", monitor(7));
    EXPECT_THAT(live(none, 5), IsEmpty());
}

TEST_F(outage_failures, are_judged_as_after_the_maintenance) {
    resources =
        "<primitive id='vip'><set><nvpair name='is-managed' value='false'/></set></primitive>";
    EXPECT_FALSE(xml_node(cib_after(cib(), {}, 1)).has("//nvpair"));
}

// Of the cleanup of vip on n1. The lines are those of crm_simulate.
cleanup_effect effect_by(const std::string& anyway, const std::string& cleaned) {
    const auto read = [](const std::string& lines) {
        return planned_actions_in(
                   xml_node("<r><actions>" + lines + "</actions><status code='0'/></r>"))
            .value_or(std::vector<planned_action>());
    };
    return effect_of("vip", "n1", read(anyway), read(cleaned));
}

TEST(cleanup_effects, are_harmless_without_a_further_stop) {
    using enum cleanup_effect;
    const std::string move = "<rsc_action action='move' resource='vip' source='n2' dest='n1'/>";
    EXPECT_EQ(effect_by("", ""), harmless);
    EXPECT_EQ(effect_by("", "<rsc_action action='start' resource='vip' node='n1'/>"), harmless);
    EXPECT_EQ(effect_by("", "<rsc_action action='promote' resource='vip:0' source='n2'/>"),
              harmless);
    EXPECT_EQ(effect_by("<rsc_action action='stop' resource='vip' node='n2'/>", move), harmless);
    EXPECT_EQ(effect_by("", move), disturbs);
    EXPECT_EQ(effect_by("", "<rsc_action action='demote' resource='db:1' source='n2'/>"), disturbs);
    EXPECT_EQ(effect_by("", "<rsc_action action='restart' resource='db' source='n1'/>"), disturbs);
    EXPECT_FALSE(planned_actions_in(xml_node("<r><status code='78'/></r>")));
    EXPECT_FALSE(planned_actions_in(xml_node("")));
}

TEST(cleanup_effects, are_unsettled_while_pacemaker_acts) {
    using enum cleanup_effect;
    const std::string start = "<rsc_action action='start' resource='vip' node='n1'/>";
    EXPECT_EQ(effect_by("<rsc_action action='start' resource='vip' node='n2'/>", start), unsettled);
    EXPECT_EQ(effect_by("<rsc_action action='stop' resource='vip' node='n1'/>", start), unsettled);
    EXPECT_EQ(effect_by(start, start), unsettled);
    EXPECT_EQ(effect_by("<rsc_action action='promote' resource='vip:0' dest='n2'/>",
                        "<rsc_action action='start' resource='vip:1' node='n2'/>"),
              unsettled);
    EXPECT_EQ(
        effect_by("<rsc_action action='stop' resource='vip' node='n1' blocked='true'/>", start),
        harmless);
}

TEST(left_bans, lower_the_level_and_name_their_remedy) {
    const auto found = check_bans({"vip@n1", "damaged"});
    ASSERT_THAT(found, SizeIs(1));
    EXPECT_EQ(found.front().level(), protection::degraded);
    EXPECT_EQ(found.front().fix,
              "when Pacemaker may move vip, run crm_resource --cleanup --resource vip --node n1");
}

TEST(stranded_address, goes_only_when_pacemaker_has_given_it_up) {
    using pacemaker::address_fate;
    const auto fate = [](const char* how, unsigned node, bool is_stranded) {
        const xml_node state(
            fmt::format("<r><resources><resource id='vip' resource_agent='ocf:heartbeat:IPaddr2' "
                        "role='Started' "
                        "{}><node id='{}'/></resource></resources></r>",
                        how, node));
        return fate_of_address(place_of_address(state, "vip", 1), is_stranded);
    };
    const char* const well = "managed='true' failed='false'";
    EXPECT_EQ(fate(well, 1, true), address_fate::watch);
    EXPECT_EQ(fate(well, 1, false), address_fate::keep);
    EXPECT_EQ(fate(well, 2, true), address_fate::remove);
    EXPECT_EQ(fate(well, 2, false), address_fate::remove);
    EXPECT_EQ(fate("managed='true' failed='true'", 1, true), address_fate::remove);
    EXPECT_EQ(fate("managed='true' failed='true'", 1, false), address_fate::watch);
    EXPECT_EQ(fate("managed='false' failed='false'", 1, true), address_fate::watch);
}

}  // namespace
}  // namespace diskhb::pacemaker::history_tests
