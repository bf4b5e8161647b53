// SPDX-License-Identifier: BSD-3-Clause
// The timeouts that `diskhb setup --quorum` writes.
#include "plugin/quorum/setup/setup_quorum.hpp"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include "plan_fixture.hpp"
#include "plugin/quorum/keys/sbd_settings.hpp"
#include "plugin/quorum/lease/timing.hpp"

namespace diskhb::cli::setup_quorum_tests {
namespace {

using std::chrono::milliseconds;

// The times of a daemon with the planned corosync.conf, which has `token_ms` as its token.
quorumd::timings planned_times(unsigned nodes, std::uint32_t token_ms) {
    const auto input = plain_cluster(nodes, fmt::format("    token: {}\n", token_ms));
    const auto conf = corosync::parse_corosync_conf(setup::plan_for(input).new_conf, "c.conf");
    const auto time_of = [&](const char* key) {
        return milliseconds(std::stoi(std::string(conf.find(key).value_or("0"))));
    };
    quorumd::timings times;
    times.device_timeout = time_of("quorum.device.timeout");
    times.sync_timeout = time_of("quorum.device.sync_timeout");
    // Corosync adds token_coefficient for each node beyond two, and consensus is 1.2 x token.
    times.detection = milliseconds((token_ms + (nodes - 2) * 650) * 22 / 10);
    return quorumd::complete(times);
}

class setup_quorum : public testing::Test {
  protected:
    void SetUp() override {
        if (!quorumd::sbd_settings().empty()) {
            GTEST_SKIP() << "the plan depends on the SBD of this host";
        }
    }
};

TEST_F(setup_quorum, writes_a_sync_timeout_that_outlasts_the_wait_for_a_failed_node) {
    for (const unsigned nodes : {2U, 3U, 5U, 16U}) {
        for (const std::uint32_t token_ms : {3000U, 10000U, 30000U}) {
            const auto times = planned_times(nodes, token_ms);
            const auto needed =
                nodes == 2 ? quorumd::sync_timeout_min(times) : quorumd::sync_timeout_ample(times);
            EXPECT_EQ(times.sync_timeout.count(), std::max(milliseconds(15000), needed).count())
                << nodes << " nodes, token " << token_ms;
        }
    }
    EXPECT_EQ(planned_times(3, 3000).sync_timeout.count(), 23000);
}

TEST_F(setup_quorum, writes_a_device_timeout_with_which_a_death_does_not_wait_for_take) {
    for (const corosync::ring_times volume :
         {corosync::ring_times{1000, 2000}, corosync::ring_times{50'000, 500'000}}) {
        for (const unsigned nodes : {2U, 3U, 5U, 16U}) {
            for (const auto token_ms : {3000U, corosync::advise_timers(volume, nodes).token_ms}) {
                const auto times = planned_times(nodes, token_ms);
                EXPECT_LE(times.device_timeout.count(), quorumd::device_timeout_max(times).count())
                    << nodes << " nodes, token " << token_ms;
            }
        }
    }
}

}  // namespace
}  // namespace diskhb::cli::setup_quorum_tests
