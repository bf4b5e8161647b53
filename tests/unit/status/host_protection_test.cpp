// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/findings/host_protection.hpp"

#include <gmock/gmock.h>

namespace diskhb::health::host_protection_tests {
namespace {

using testing::EndsWith;
using testing::StartsWith;

// Healthy, as the first of them sees it.
struct listed_hosts {
    explicit listed_hosts(std::uint32_t count) {
        status.node = 1;
        status.rings.emplace_back().state = "running";
        status.peers.emplace();
        status.paths.emplace().services.emplace();
        for (std::uint32_t id = 1; id <= count; ++id) {
            conf.nodes.push_back({"n" + std::to_string(id), id, {}});
        }
        for (std::uint32_t id = 2; id <= count; ++id) {
            auto& peer = status.rings.front().peers.emplace_back();
            auto& path = status.peers->paths.emplace_back();
            peer.node = path.node = id;
            peer.state = "alive";
            peer.hears_us = path.network_answers = true;
        }
    }

    std::string reason() const {
        ring_answer answer;
        answer.status = status;
        return status::judge_hosts(conf, answer).reason;
    }

    corosync::corosync_conf conf;
    control::ring_daemon_status status;
};

TEST(host_protection, promises_two_hosts_less_without_a_gateway) {
    EXPECT_THAT(listed_hosts(3).reason(), EndsWith("none could go on alone"));
    listed_hosts two(2);
    two.status.paths->port = "gateway_answers";
    EXPECT_THAT(two.reason(), EndsWith("none could go on alone"));
    for (const char* port : {"unknown", "gateway_lost"}) {
        two.status.paths->port = port;
        EXPECT_THAT(two.reason(), EndsWith("since no gateway answers"));
    }
    two.status.paths->services->rule = "stay";
    EXPECT_THAT(two.reason(), EndsWith("if the network fails"));
}

TEST(host_protection, names_first_the_host_that_keeps_the_ring_off) {
    listed_hosts three(3);
    for (auto& path : three.status.peers->paths) {
        path.network_answers = false;
    }
    EXPECT_THAT(three.reason(), StartsWith("n2 answers no probes"));
    three.status.rings.front().peers.back().state = "dead";
    EXPECT_THAT(three.reason(), StartsWith("n3 is not reached in time over a volume"));
}

TEST(host_protection, blames_this_host_for_its_own_volume_and_address) {
    listed_hosts hosts(3);
    hosts.status.rings.front().volume = "/dev/q";
    hosts.status.rings.front().io_pending_ms = 5000;
    hosts.status.rings.front().peers.clear();
    EXPECT_THAT(hosts.reason(),
                EndsWith("/dev/q does not respond on this host; check the storage"));
    hosts.conf.nodes.front().ring_address[0] = "192.0.2.1";
    ring_answer answer;
    answer.status = hosts.status;
    const auto other = net::parse_ip_address("192.0.2.9").value_or(net::ip_address());
    EXPECT_THAT(status::judge_hosts(hosts.conf, answer, {other}).reason,
                StartsWith("this host lacks 192.0.2.1"));
}

}  // namespace
}  // namespace diskhb::health::host_protection_tests
