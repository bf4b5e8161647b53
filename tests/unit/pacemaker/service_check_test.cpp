// SPDX-License-Identifier: BSD-3-Clause
// What the check and the status say about closing, and about idle keys.
#include "plugin/pacemaker/findings/service_check.hpp"

#include <gmock/gmock.h>

#include "plugin/text/path_text.hpp"

namespace diskhb::pacemaker::service_check_tests {
namespace {

using testing::AllOf;
using testing::HasSubstr;

// No finding of these may change the state of a cluster that was only upgraded.
std::string harmless(const std::vector<finding>& found) {
    std::string text;
    for (const auto& each : found) {
        EXPECT_EQ(each.level(), protection::full) << each.text;
        text += std::string(name_of(each.how_bad)) + ": " + each.line();
    }
    return text;
}

TEST(service_check, notes_where_no_evidence_could_be_had) {
    control::services_status services;
    services.rule = "close";
    services.closes = true;
    EXPECT_EQ(harmless(service_notes(services)), "");
    services.no_evidence = "eth0 has no gateway";
    EXPECT_THAT(harmless(service_notes(services)),
                testing::MatchesRegex("note: .*would close: eth0 has no gateway"));
    control::paths_status paths;
    paths.services = services;
    EXPECT_THAT(text::path_lines(paths), testing::ContainsRegex("the ring closes .*no gateway"));
}

TEST(service_check, only_notes_idle_keys) {
    const auto said = [](const std::string& keys) {
        return harmless(check_idle_keys(cli::parse_host_config("[paths]\n" + keys, "d.toml")));
    };
    for (const char* const keys : {"", "services = 'close'", "services = 'move'"}) {
        EXPECT_EQ(said(keys), "");
    }
    EXPECT_THAT(
        said("services = 'auto'\nstop_deadline_s = 120\ncut_off_after_s = 5\nmax_on_ring_s = 60"),
        AllOf(HasSubstr("note: services = \"auto\" acts as \"close\"; diskhb setup --apply"),
              HasSubstr("note: stop_deadline_s has no effect"),
              HasSubstr("note: cut_off_after_s has no effect"),
              HasSubstr("note: max_on_ring_s sets no time")));
}

}  // namespace
}  // namespace diskhb::pacemaker::service_check_tests
