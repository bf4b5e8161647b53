// SPDX-License-Identifier: BSD-3-Clause
// The IOPS that a cluster needs, against what tests/bench has counted.
#include "plugin/corosync/conf/iops_advice.hpp"

#include <gmock/gmock.h>

namespace diskhb::corosync::iops_advice_tests {
namespace {

TEST(iops_advice, is_near_what_clusters_use) {
    EXPECT_NEAR(iops_needed(3, false).spare, 3 * 32, 10);
    EXPECT_NEAR(iops_needed(32, false).spare, 32 * 63, 600);
    EXPECT_NEAR(iops_needed(3, false).on_ring, 3 * 2400, 1500);
    EXPECT_NEAR(iops_needed(8, false).on_ring, 8 * 1200, 2000);
}

TEST(iops_advice, finds_a_disk_of_8_ms_just_enough_for_three_nodes_and_a_quorum_disk) {
    const iops_needs needs = iops_needed(3, true);
    EXPECT_EQ(judge_iops(needs, iops_given(8000, 8000)), iops_supply::slow_on_ring);
    EXPECT_EQ(judge_iops(iops_needed(4, true), iops_given(8000, 8000)), iops_supply::too_few);
    EXPECT_EQ(judge_iops(needs, iops_given(0, 0)), iops_supply::enough);
    EXPECT_THAT(iops_text(needs, 100),
                testing::AllOf(testing::HasSubstr("need 120 IOPS"), testing::HasSubstr("gave 100"),
                               testing::HasSubstr("too few")));
}

}  // namespace
}  // namespace diskhb::corosync::iops_advice_tests
