// SPDX-License-Identifier: BSD-3-Clause
#include <fmt/format.h>
#include <gmock/gmock.h>

#include "plugin/pacemaker/cib/pacemaker_resources.hpp"

namespace diskhb::pacemaker::stop_episodes_tests {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class stopped_resources : public testing::Test {
  protected:
    // The status -1 is that of an action which is pending.
    void act(const std::string& resource, const char* operation, int code = 0, int status = 0,
             const char* agent = "class='ocf' provider='heartbeat'") {
        resources_[resource] = fmt::format(
            "<lrm_resource id='{0}' {1}><lrm_rsc_op id='{0}_last_0' operation='{2}' rc-code='{3}' "
            "op-status='{4}' transition-key='{5}'/><lrm_rsc_op id='{0}_monitor_10000' "
            "operation='monitor' rc-code='0' op-status='0'/></lrm_resource>",
            resource, agent, operation, code, status, ++calls_);
        std::string all;
        for (const auto& [name, text] : resources_) {
            all += text;
        }
        const xml_node cib("<cib><status><node_state id='1'><lrm><lrm_resources>" + all +
                           "</lrm_resources></lrm></node_state></status></cib>");
        stops_.step(1, last_actions_in(cib, 1), now_ms_ += 100);
    }
    std::vector<std::string> told() const {
        std::vector<std::string> all;
        std::ranges::transform(stops_.episodes(), std::back_inserter(all),
                               &control::episode::detail);
        return all;
    }

    std::map<std::string, std::string> resources_;
    stop_episodes stops_;
    std::int64_t now_ms_ = 1'800'000'000'000;
    int calls_ = 0;
};

TEST_F(stopped_resources, are_told_apart_from_those_that_are_cleaned_up) {
    act("vip", "start");
    act("vip", "stop");
    stops_.add(control::episode_kind::failures_cleaned, 1, "db", now_ms_);
    stops_.add(control::episode_kind::failures_cleaned, 1, "web", now_ms_);
    EXPECT_THAT(told(), ElementsAre("vip", "db, web"));
    EXPECT_NE(stops_.episodes().front().id, stops_.episodes().back().id);
}

TEST_F(stopped_resources, are_those_that_ran_and_whose_stop_has_succeeded) {
    act("old", "stop");
    for (const char* const name : {"vip", "db", "stuck", "guest"}) {
        act(name, "start");
    }
    act("vip", "stop", 193, -1);
    act("stuck", "stop", 1);
    act("guest", "migrate_to");
    act("guest", "stop");
    EXPECT_THAT(told(), IsEmpty());
    act("vip", "stop");
    act("db", "stop");
    EXPECT_THAT(told(), ElementsAre("vip, db"));
}

TEST_F(stopped_resources, include_a_restart_whose_stop_was_never_read) {
    act("db", "monitor", 8);
    act("db", "start", 193, -1);
    act("db", "start");
    now_ms_ += 60'000;
    act("other", "start");
    EXPECT_THAT(told(), ElementsAre("db"));
    act("db", "start");
    EXPECT_THAT(told(), ElementsAre("db", "db"));
}

TEST_F(stopped_resources, are_no_fence_device_and_no_agent_of_diskhb) {
    for (const char* const agent : {"class='stonith'", "class='ocf' provider='diskhb'"}) {
        act("helper", "start", 0, 0, agent);
        act("helper", "stop", 0, 0, agent);
    }
    EXPECT_THAT(told(), IsEmpty());
}

TEST_F(stopped_resources, make_one_short_episode_of_many) {
    for (int count = 0; count < 60; ++count) {
        act(fmt::format("guest-{}", count), "start");
        act(fmt::format("guest-{}", count), "stop");
    }
    EXPECT_THAT(told(), ElementsAre(testing::AllOf(testing::EndsWith(" and more"),
                                                   testing::SizeIs(testing::Lt(200U)))));
}

}  // namespace
}  // namespace diskhb::pacemaker::stop_episodes_tests
