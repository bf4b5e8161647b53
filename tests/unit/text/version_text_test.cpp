// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/text/version_text.hpp"

#include <gtest/gtest.h>

#include "control/ring_status.hpp"
#include "plugin/daemon/feature_report.hpp"

namespace diskhb::cli::version_text_tests {
namespace {

control::ring_peer_status peer(std::uint32_t id, const char* name, std::uint64_t version) {
    control::ring_peer_status node;
    node.node = id;
    node.name = name;
    node.state = "alive";
    daemon::set_statement(node, version, 0);
    return node;
}

TEST(version_lines, show_the_versions_and_the_nodes_that_features_wait_for) {
    control::ring_status ring;
    ring.peers = {peer(1, "n1", 0x0001000200000000), peer(2, "n2", 0x0001000100000000),
                  peer(3, "n3", 0)};
    const std::vector<format::feature_voice> others = {
        {2, true, 0x0001000100000000, 0}, {3, true, 0, 0}, {4, false, 0, 0}};
    daemon::set_features(ring, 1, others);
    EXPECT_EQ(ring.features, std::vector<std::string>{"set_datagrams"});
    EXPECT_TRUE(ring.features_in_use.empty());
    ASSERT_EQ(ring.features_waiting.size(), 1U);
    EXPECT_EQ(ring.features_waiting[0].feature, "set_datagrams");
    EXPECT_EQ(ring.features_waiting[0].nodes, (std::vector<std::uint32_t>{2, 3}));
    EXPECT_EQ(version_lines(ring, ring.peers, "  "),
              "  no version reported by 3 (n3)\n  version 1.1.0: 2 (n2)\n  version 1.2.0: 1 (n1)\n "
              " feature set_datagrams is off until these nodes support it: 2 (n2), 3 (n3)\n");
}

TEST(version_lines, omit_a_daemon_that_reports_no_version) {
    control::ring_status ring;
    EXPECT_EQ(version_lines(ring, ring.peers, ""), "");
    ring.peers.resize(1);
    ring.peers[0].state = "alive";
    EXPECT_EQ(version_lines(ring, ring.peers, ""), "");
}

}  // namespace
}  // namespace diskhb::cli::version_text_tests
