// SPDX-License-Identifier: BSD-3-Clause
// How diskhbd interprets the replies of diskhb-copyd, valid or not.
#include "plugin/sites/copy_report.hpp"

#include <gtest/gtest.h>

namespace diskhb::ringd::copy_report_tests {
namespace {

TEST(copy_report, treats_a_copy_as_done_only_if_the_reply_confirms_it) {
    EXPECT_EQ(builtin_copy_error(R"({"ok":true,"copied":true})"), std::nullopt);
    EXPECT_EQ(builtin_copy_error(R"({"ok":false,"error":"no volume"})"), "no volume");
    for (const char* const reply :
         {"", "x", "[]", "1", "{}", R"({"ok":1})", R"({"ok":"true"})", R"({"ok":null,"error":7})",
          R"({"ok":false,"error":["no"]})", R"({"error":""})"}) {
        EXPECT_EQ(builtin_copy_error(reply), "diskhb-copyd gave no reason") << reply;
    }
}

TEST(copy_report, reports_why_a_daemon_returns_no_status) {
    const auto report = builtin_report(R"({"ok":false,"error":"still waiting"})", {}, "r0");
    EXPECT_EQ(report.state, "no_daemon");
    EXPECT_EQ(report.error, "still waiting");
}

TEST(copy_report, survives_any_status) {
    for (const char* const reply :
         {"", "[]", R"({"ok":true,"rings":1})", R"({"ok":true,"rings":[1,null,[]]})",
          R"({"ok":true,"rings":[{"interface":3}]})",
          R"({"ok":true,"rings":[{"interface":"r0","counters":[],"behind_ms":"x","state":1}]})",
          R"({"ok":true,"rings":[{"interface":"r0","counters":{"blocks_announced":-1}}]})"}) {
        const auto report = builtin_report(reply, {}, "r0");
        EXPECT_EQ(report.blocks_announced, 0U) << reply;
        EXPECT_EQ(report.behind_ms, 0) << reply;
    }
    EXPECT_EQ(builtin_report(R"({"ok":true,"rings":[{"interface":"r0",
        "counters":{"blocks_announced":18446744073709551615}}]})",
                             {}, "r0")
                  .blocks_announced,
              UINT64_MAX);
}

}  // namespace
}  // namespace diskhb::ringd::copy_report_tests
