// SPDX-License-Identifier: BSD-3-Clause
// The replication lag that `diskhb measure` takes from the status of diskhbd.
#include "plugin/volume/commands/copy_lag.hpp"

#include <gtest/gtest.h>

namespace diskhb::cli::copy_lag_tests {
namespace {

control::ring_peer_status peer(std::uint32_t node, double lag_us_p99, double lag_us_most) {
    control::ring_peer_status status;
    status.node = node;
    status.lag_us_p99 = lag_us_p99;
    status.lag_us_recent_most = lag_us_most;
    return status;
}

control::ring_daemon_status status_of_two_sites() {
    control::ring_daemon_status status;
    status.rings.resize(2);
    status.rings[0].interface = "dhb0";
    status.rings[0].volume = "/dev/shared";
    status.rings[0].peers = {peer(2, 90000, 95000)};
    status.rings[1].interface = "dhb1";
    status.rings[1].volume = "/dev/send";
    status.rings[1].receive.resize(1);
    status.rings[1].receive[0].nodes = {3, 4};
    status.rings[1].peers = {peer(2, 70000, 80000), peer(3, 1200.5, 5000), peer(4, 900, 30000)};
    return status;
}

TEST(copy_lag, is_that_of_the_slowest_node_read_from_a_replica) {
    const auto lag = find_copy_lag(status_of_two_sites(), "/dev/send");
    ASSERT_TRUE(lag);
    EXPECT_EQ(lag->ring, "dhb1");
    EXPECT_EQ(lag->nodes, (std::vector<std::uint32_t>{3, 4}));
    EXPECT_TRUE(lag->unheard.empty());
    EXPECT_EQ(lag->us_p99, 1201U);
    EXPECT_EQ(lag->us_max, 30000U);
}

TEST(copy_lag, finds_nothing_on_a_ring_with_one_volume_or_another_volume) {
    EXPECT_FALSE(find_copy_lag(status_of_two_sites(), "/dev/shared"));
    EXPECT_FALSE(find_copy_lag(status_of_two_sites(), "/dev/copy"));
    EXPECT_FALSE(find_copy_lag({}, "/dev/send"));
}

TEST(copy_lag, names_nodes_that_have_acknowledged_nothing) {
    auto status = status_of_two_sites();
    status.rings[1].peers[1] = peer(3, 0, 0);
    const auto lag = find_copy_lag(status, "/dev/send");
    ASSERT_TRUE(lag);
    EXPECT_EQ(lag->unheard, std::vector<std::uint32_t>{3});
    EXPECT_EQ(lag->us_max, 30000U);
}

TEST(copy_lag, is_unknown_if_no_daemon_answers) {
    EXPECT_FALSE(ask_copy_lag("/nowhere/diskhbd.sock", "/dev/send"));
}

TEST(copy_lag, tolerates_a_reply_from_another_version) {
    control::ring_daemon_status status;
    control::read_json(control::json::parse(R"({"rings": [{"volume": "/dev/send",
        "receive": [{"nodes": "all"}, 7], "peers": [{"node": "n2"}, 5]}]})"),
                       status);
    const auto lag = find_copy_lag(status, "/dev/send");
    ASSERT_TRUE(lag);
    EXPECT_TRUE(lag->nodes.empty());
    EXPECT_EQ(lag->us_max, 0U);
}

}  // namespace
}  // namespace diskhb::cli::copy_lag_tests
