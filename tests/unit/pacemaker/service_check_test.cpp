// SPDX-License-Identifier: BSD-3-Clause
// What the check and the status say about closing, and about the keys of the standby.
#include "plugin/pacemaker/findings/service_check.hpp"

#include <gmock/gmock.h>

#include "plugin/text/path_text.hpp"

namespace diskhb::health::service_check_tests {
namespace {

using testing::AllOf;
using testing::HasSubstr;

control::services_status closing(const std::string& rule) {
    control::services_status services{rule, true, "", true};
    services.closes = true;
    return services;
}

// No finding of these may change the state of a cluster that was only upgraded.
std::string harmless(const std::vector<finding>& found) {
    std::string text;
    for (const auto& each : found) {
        EXPECT_EQ(each.level(), protection::full) << each.text;
        text += std::string(name_of(each.how_bad)) + ": " + each.line();
    }
    return text;
}

TEST(service_check, misses_the_resource_only_if_the_owner_wants_the_standby) {
    EXPECT_TRUE(check_services(closing("close"), true).empty());
    EXPECT_THAT(check_services(closing("auto"), true).at(0).line(),
                AllOf(HasSubstr("the ring would close"), HasSubstr("diskhb setup --apply")));
}

TEST(service_check, notes_the_new_default_where_there_is_a_standby) {
    for (const char* const rule : {"auto", "move"}) {
        EXPECT_THAT(harmless(service_notes(closing(rule), true)),
                    testing::MatchesRegex("note: .*--no-standby --apply"));
        EXPECT_EQ(harmless(service_notes(closing(rule), false)), "");
    }
    for (const char* const rule : {"", "stay", "close"}) {
        EXPECT_EQ(harmless(service_notes(closing(rule), true)), "");
    }
}

TEST(service_check, notes_where_no_evidence_could_be_had) {
    auto services = closing("close");
    services.no_evidence = "eth0 has no gateway";
    EXPECT_THAT(harmless(service_notes(services, true)),
                testing::MatchesRegex("note: .*would close: eth0 has no gateway"));
    control::paths_status paths;
    paths.services = services;
    EXPECT_THAT(cli::path_lines(paths), testing::ContainsRegex("the ring closes .*no gateway"));
}

TEST(service_check, degrades_a_cluster_in_which_a_node_cannot_close) {
    std::vector<control::ring_status> rings(1);
    auto& peer = rings.front().peers.emplace_back();
    peer.state = "alive";
    peer.program_version = std::string("0.6.0");
    EXPECT_TRUE(check_older_nodes(closing("close"), rings).empty());
    peer.program_version = std::string("0.5.0");
    EXPECT_EQ(check_older_nodes(closing("close"), rings).at(0).level(), protection::degraded);
    auto standby = closing("auto");
    standby.has_standby_process = true;
    EXPECT_TRUE(check_older_nodes(standby, rings).empty());
}

TEST(service_check, names_each_key_that_the_mode_ignores) {
    EXPECT_EQ(harmless(check_idle_keys({"close"}, false)), "");
    EXPECT_EQ(harmless(check_idle_keys({"auto", 120, 5}, false)), "");
    EXPECT_THAT(harmless(check_idle_keys({"close", 120, 5}, false)),
                AllOf(HasSubstr("advice: stop_deadline_s = 120 has no effect"),
                      HasSubstr("advice: cut_off_after_s = 5 has no effect")));
    EXPECT_EQ(check_idle_keys({"auto", 120, 5}, true).size(), 2U);
    EXPECT_EQ(check_idle_keys({"stay", 120, 5}, false).size(), 1U);
}

}  // namespace
}  // namespace diskhb::health::service_check_tests
