// SPDX-License-Identifier: BSD-3-Clause
// Which results diskhb-attributes cleans up after an outage, and when: from the CIB to the command.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "plugin/pacemaker/cib/pacemaker_resources.hpp"

namespace diskhb::pacemaker::history_tests {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

struct result {
    std::chrono::seconds ago{0};
    std::chrono::milliseconds took{20};
    std::string operation = "start";
    std::string kind = "last_failure";
    int status = 0;
    int transition = 5;
    int code = 2;
};

// The ring has just begun to replace the network to two nodes.
class failed_starts : public testing::Test {
  protected:
    failed_starts() { policy.note(2, now); }

    void add(const std::string& resource, const result& what = {}, unsigned node = 1) {
        history[node][resource] = fmt::format(
            "<lrm_resource id='{0}'><lrm_rsc_op id='{0}_{1}_0' operation='{2}' op-status='{3}' "
            "last-rc-change='{4}' exec-time='{5}' "
            "transition-key='9:{6}:0:x' rc-code='{7}'/></lrm_resource>",
            resource, what.kind, what.operation, what.status, (now - what.ago).count(),
            what.took.count(), what.transition, what.code);
    }
    bool has(const std::string& resource) { return history[1].contains(resource); }

    void live(std::chrono::seconds duration) {
        for (const auto end = now + duration; now < end; ++now) {
            if (!policy.is_round_due(now)) {
                continue;
            }
            const xml_node found = cib();
            const xml_node state(fmt::format(
                "<r><resources><resource id='{}'><node id='2'/></resource></resources></r>",
                running));
            for (const auto& each :
                 policy.sweep(open_operations_in(state, found, 1), can_fence, is_idle, now)) {
                cleaned.push_back(
                    fmt::format("{}", fmt::join(cleanup_command(found, each, 1), " ")));
                attributes.clear();
                if (each.kind != cleanup_kind::fail_count) {
                    history[1].erase(each.resource);
                }
            }
        }
    }

    xml_node cib() const {
        std::string status;
        for (const auto& [node, resources] : history) {
            status += fmt::format(
                "<node_state id='{}'><transient_attributes><set>{}</set></transient_attributes>"
                "<lrm><lrm_resources>",
                node, attributes);
            for (const auto& each : resources) {
                status += each.second;
            }
            status += "</lrm_resources></lrm></node_state>";
        }
        return xml_node(
            "<cib><configuration><nodes><node id='1' uname='n1'/></nodes><resources><group>"
            "<primitive id='member'/></group></resources></configuration><status>" +
            status + "</status></cib>");
    }

    std::chrono::seconds now{1'800'000'000};
    outage_cleanup policy;
    std::map<unsigned, std::map<std::string, std::string>> history;
    std::string attributes;
    std::string running;  // on node 2
    bool can_fence = true;
    bool is_idle = true;
    std::vector<std::string> cleaned;
};

TEST_F(failed_starts, are_cleaned_up_when_the_network_returns_but_only_here) {
    add("vip");
    add("member");
    add("monitored", {.operation = "monitor"});
    add("started", {.kind = "last"});
    add("theirs", {}, 2);
    live(60s);
    EXPECT_THAT(cleaned, IsEmpty());
    policy.note(0, now);
    live(1s);
    EXPECT_EQ(cleaned.size(), 2U);
    live(20s);
    EXPECT_THAT(
        cleaned,
        ElementsAre("crm_resource --cleanup --operation start --resource member --node n1 --force",
                    "crm_resource --cleanup --operation start --resource vip --node n1"));
    EXPECT_FALSE(policy.current());
}

TEST_F(failed_starts, lose_their_fail_count_first_if_only_that_bans_them) {
    add("vip", {.code = 1});
    attributes = "<nvpair name='fail-count-vip#start_0'/>";
    policy.note(0, now);
    live(10s);
    EXPECT_THAT(cleaned, ElementsAre("attrd_updater --delete --name fail-count-vip#start_0"));
    live(3s);
    EXPECT_FALSE(has("vip"));
}

TEST_F(failed_starts, stay_if_they_are_older_than_the_outage) {
    add("older", {20s});
    add("hung", {20s, 20s});
    policy.note(0, now);
    live(20s);
    EXPECT_TRUE(has("older"));
    EXPECT_FALSE(has("hung"));
}

TEST_F(failed_starts, do_not_wait_for_a_node_that_stays_away) {
    add("vip");
    policy.note(1, now);
    live(1s);
    EXPECT_FALSE(has("vip"));
    live(60s);
    add("vip");
    live(60s);
    EXPECT_TRUE(has("vip"));
    policy.note(0, now);  // also if that node dies
    live(1s);
    EXPECT_FALSE(has("vip"));
}

TEST_F(failed_starts, are_cleaned_up_just_after_the_return_too) {
    policy.note(0, now);
    live(7s);
    add("vip");
    live(2s);
    EXPECT_FALSE(has("vip"));
}

TEST_F(failed_starts, of_a_resource_that_runs_elsewhere_wait_for_the_end) {
    add("moved");
    running = "moved";
    policy.note(0, now);
    live(10s);
    EXPECT_TRUE(has("moved"));
    policy = outage_cleanup(policy.current());  // a new process finishes the work
    live(3s);
    EXPECT_FALSE(has("moved"));
}

TEST_F(failed_starts, interrupt_pacemaker_only_for_a_resource_that_is_down) {
    add("down");
    add("moved");
    add("pardoned", {.code = 1});
    running = "moved";
    is_idle = false;
    policy.note(0, now);
    live(40s);
    EXPECT_FALSE(has("down"));
    EXPECT_EQ(cleaned.size(), 1U);
    is_idle = true;
    live(outage_cleanup::round);
    EXPECT_EQ(cleaned.size(), 2U) << "one at a time";
    is_idle = false;
    live(outage_cleanup::patience);
    EXPECT_EQ(cleaned.size(), 3U);
    EXPECT_FALSE(policy.current());
}

TEST_F(failed_starts, go_first_on_the_node_that_had_the_resource) {
    add("ours");
    add("theirs");
    add("ours", {.transition = 6}, 2);
    add("theirs", {.transition = 4}, 2);
    policy.note(0, now);
    live(1s);
    EXPECT_FALSE(has("ours"));
    EXPECT_TRUE(has("theirs"));
    live(2s);
    EXPECT_FALSE(has("theirs"));
}

TEST_F(failed_starts, are_waited_for_unless_they_begin_later) {
    add("database", {.kind = "last", .status = -1});
    policy.note(0, now);
    live(14s);
    add("later");
    add("database", {14s, 14s});
    live(3s);
    EXPECT_FALSE(has("database"));
    EXPECT_TRUE(has("later"));
    EXPECT_FALSE(policy.current());
}

TEST_F(failed_starts, wait_while_the_network_has_failed_again) {
    add("vip");
    running = "vip";
    policy.note(0, now);
    live(3s);
    policy.note(2, now);
    live(60s);
    EXPECT_TRUE(has("vip"));
    running.clear();
    policy.note(0, now);
    live(1s);
    EXPECT_FALSE(has("vip"));
}

TEST_F(failed_starts, include_stops_only_without_stonith) {
    add("mount", {.operation = "stop"});
    running = "mount";
    policy.note(0, now);
    live(2s);
    EXPECT_THAT(cleaned, IsEmpty());
    can_fence = false;
    live(2s);
    EXPECT_THAT(cleaned,
                ElementsAre("crm_resource --cleanup --operation stop --resource mount --node n1"));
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
