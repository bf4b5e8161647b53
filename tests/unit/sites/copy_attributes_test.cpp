// SPDX-License-Identifier: BSD-3-Clause
// The node attributes that ocf:diskhb:copy derives from the status of diskhb-copyd.
#include "plugin/sites/commands/copy_attributes.hpp"

#include <gtest/gtest.h>

namespace diskhb::cli::copy_attributes_tests {
namespace {

control::copied_ring ring(const std::string& state, double behind_ms = 3,
                          const std::string& error = "") {
    control::copied_ring status;
    status.interface = "dhb0";
    status.source = "/dev/a";
    status.target = "/dev/b";
    status.state = state;
    status.error = error;
    status.behind_ms = behind_ms;
    status.lag_us_p50 = 2100;
    status.announced_ago_ms = 180.0;
    return status;
}
control::copy_daemon_status status_of(std::vector<control::copied_ring> rings) {
    control::copy_daemon_status status;
    status.rings = std::move(rings);
    return status;
}
std::string attributes_of(std::vector<control::copied_ring> rings, double behind_ms_max = 10'000) {
    return copy_attributes(status_of(std::move(rings)), behind_ms_max);
}

TEST(copy_attributes, are_healthy_while_replication_keeps_up) {
    EXPECT_EQ(attributes_of({ring("copying")}),
              "state=copying\nready=1\nbehind-ms=5\ndegraded=0\nreason=\n");
}

TEST(copy_attributes, treat_a_target_under_verification_as_healthy) {
    EXPECT_EQ(attributes_of({ring("proving", 0)}),
              "state=proving\nready=1\nbehind-ms=0\ndegraded=0\nreason=\n");
}

TEST(copy_attributes, report_why_a_ring_is_not_replicated) {
    EXPECT_EQ(attributes_of({ring("refused", 0, "/dev/b: is not a copy of /dev/a")}),
              "state=refused\nready=0\nbehind-ms=0\ndegraded=1\n"
              "reason=ring dhb0 is not being copied: refused: /dev/b: is not a copy of /dev/a\n");
}

TEST(copy_attributes, are_degraded_when_a_copy_is_too_far_behind) {
    EXPECT_EQ(attributes_of({ring("copying", 10'001)}),
              "state=copying\nready=0\nbehind-ms=20000\ndegraded=1\n"
              "reason=the copy of ring dhb0 is 10.0 s behind\n");
    EXPECT_EQ(attributes_of({ring("copying", 10'000)}),
              "state=copying\nready=1\nbehind-ms=10000\ndegraded=0\nreason=\n");
    EXPECT_EQ(attributes_of({ring("copying", 1e7)}, 0),
              "state=copying\nready=1\nbehind-ms=10000000\ndegraded=0\nreason=\n");
}

TEST(copy_attributes, reflect_the_worst_of_several_rings) {
    EXPECT_EQ(attributes_of({ring("copying", 700), ring("waiting_for_target"), ring("proving")}),
              "state=waiting_for_target\nready=0\nbehind-ms=1000\ndegraded=1\n"
              "reason=ring dhb0 is not being copied: waiting_for_target\n");
    EXPECT_EQ(
        attributes_of({ring("waiting_for_source"), ring("refused")}).rfind("state=refused", 0), 0U);
}

TEST(copy_attributes, treat_an_unknown_state_as_bad) {
    EXPECT_EQ(attributes_of({ring("copying"), ring("dozing")}),
              "state=dozing\nready=0\nbehind-ms=5\ndegraded=1\n"
              "reason=ring dhb0 is not being copied: dozing\n");
}

TEST(copy_attributes, are_set_without_a_daemon_or_without_replication) {
    EXPECT_EQ(copy_attributes_without_daemon("nobody"),
              "state=unreachable\nready=0\nbehind-ms=0\ndegraded=1\nreason=nobody\n");
    EXPECT_EQ(attributes_of({}).rfind("state=unreachable\n", 0), 0U);
}

TEST(copy_status_text, shows_a_ring_with_its_lag_and_its_error) {
    const auto text = copy_status_text(status_of({ring("refused", 3, "no copy")}));
    EXPECT_TRUE(text.contains("dhb0"));
    EXPECT_TRUE(text.contains("/dev/a to /dev/b\n  no copy\n"));
    EXPECT_TRUE(text.contains("3.0 ms behind; lag 2.1 ms (p50)"));
    EXPECT_TRUE(text.contains("last copied: 180 ms ago"));
    EXPECT_TRUE(
        copy_status_text(status_of({control::copied_ring()})).contains("last copied: never"));
}

}  // namespace
}  // namespace diskhb::cli::copy_attributes_tests
