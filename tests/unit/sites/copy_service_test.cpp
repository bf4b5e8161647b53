// SPDX-License-Identifier: BSD-3-Clause
// The copy services of two nodes. The test delivers each service's datagrams to the other service.
#include "plugin/sites/copy_service.hpp"

#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/null_sink.h>

#include <nlohmann/json.hpp>

namespace diskhb::ringd::copy_service_tests {
namespace {

using namespace std::chrono_literals;
using nlohmann::json;

class two_nodes : public testing::Test {
  protected:
    // Each node reads the other node's frames from a replica.
    struct node {
        daemon_config config;
        std::unique_ptr<copy_service> service;
    };

    two_nodes() : log_("test", std::make_shared<spdlog::sinks::null_sink_st>()) {
        for (std::uint32_t id = 1; id <= 2; ++id) {
            set_up(nodes_[id - 1], id);
        }
    }

    void set_up(node& one, std::uint32_t id) {
        one.config.cluster_name = "tide";
        one.config.node_id = id;
        one.config.copy_socket = "/nowhere/copyd.sock";
        ring_config ring;
        ring.interface = "dhb0";
        ring.link = 1;
        ring.roles.is_shared = false;
        ring.roles.receive_from = {{"/nowhere/volume", {3 - id}}};
        ring.roles.copy.mode = copy_mode::builtin;
        one.config.rings.push_back(ring);
        ring_access access;
        access.config = &one.config.rings.front();
        access.statistics = [] {
            diskhb::statistics now;
            now.slot = 0;
            return now;
        };
        // Delivers each message twice, because copy_service sends each message over the ring and
        // the network.
        access.send = [this, id](std::uint32_t to, packet_type type,
                                 std::span<const std::byte> bytes) {
            ++sent_[id - 1];
            EXPECT_EQ(type, packet_type::bulk) << "no message goes before Corosync's packets";
            nodes_[to - 1].service->on_ring_message(id, bytes);
            nodes_[to - 1].service->on_ring_message(id, bytes);
        };
        one.service = std::make_unique<copy_service>(loop_, one.config,
                                                     std::vector<ring_access>{access}, log_);
    }

    json ask(std::uint32_t node_id) {
        control::control_request request;
        request.verb = control::request_verb::copy;
        request.node_id = node_id;
        request.timeout = 2000ms;
        std::string reply;
        nodes_[0].service->handle(request, [&](const std::string& line) { reply = line; });
        const auto end = std::chrono::steady_clock::now() + 5s;
        while (reply.empty() && std::chrono::steady_clock::now() < end) {
            loop_.run_one_for(100ms);
        }
        return json::parse(reply, nullptr, false);
    }

    spdlog::logger log_;
    boost::asio::io_context loop_;
    std::array<node, 2> nodes_;
    std::array<unsigned, 2> sent_{};  // number of messages that each node has sent over the ring
};

TEST_F(two_nodes, an_error_of_the_other_node_is_not_overtaken_by_an_answer_to_the_same_request) {
    const auto reply = ask(2);
    ASSERT_TRUE(reply.is_object());
    EXPECT_FALSE(reply.value("ok", true)) << reply;
    EXPECT_TRUE(reply.value("error", "").contains("diskhb-copyd is not responding")) << reply;
    EXPECT_EQ(nodes_[1].service->report(nodes_[1].config.rings.front()).peer_requests, 1U);
}

// The same forged request arrives 1,000 times.
TEST_F(two_nodes, rate_limits_a_request_flood_and_still_serves_the_next_request) {
    copy_message forged;
    forged.cluster_name = "tide";
    forged.from = 1;
    forged.to = 2;
    forged.link = 1;
    forged.token = 99;
    const auto text = encode(forged);
    const auto flood = [&] {
        const auto begun = std::chrono::steady_clock::now();
        const auto before = sent_[1];
        for (int count = 0; count < 1000; ++count) {
            nodes_[1].service->on_ring_message(1, std::as_bytes(std::span(text)));
            loop_.poll();
            loop_.restart();
        }
        const auto seconds = (std::chrono::steady_clock::now() - begun) / 1s + 1;
        EXPECT_LE(sent_[1] - before,
                  1 + copy_request_gate::node_answers_at_once +
                      copy_request_gate::node_answers_per_s * static_cast<unsigned>(seconds));
    };
    flood();
    nodes_[1].config.rings.front().roles.copy.mode = copy_mode::storage;
    flood();
    const auto refused = ask(2);
    EXPECT_TRUE(refused.value("error", "").contains("the storage copies the volume itself"))
        << refused;
    nodes_[1].config.rings.front().roles.copy.mode = copy_mode::builtin;
    const auto asked = ask(2);
    EXPECT_TRUE(asked.value("error", "").contains("diskhb-copyd is not responding")) << asked;
}

}  // namespace
}  // namespace diskhb::ringd::copy_service_tests
