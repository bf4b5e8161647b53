// SPDX-License-Identifier: BSD-3-Clause
// Two probe_rounds that exchange their datagrams as bytes, and step at their own times.
#include <gtest/gtest.h>

#include <deque>

#include "plugin/sensor/probe_rounds.hpp"
#include "support/sim_random.hpp"

namespace diskhb::paths_sim::probes_tests {
namespace {

using namespace std::chrono_literals;
using sensor::probe_datagram;
using sensor::probe_rounds;
using nanoseconds = std::chrono::nanoseconds;

class probing_pair : public testing::Test {
  protected:
    struct arrival {
        nanoseconds at;
        std::vector<std::byte> bytes;
    };
    struct node {
        net::ip_address other;
        probe_rounds rounds;
        nanoseconds next_step{0};
        std::deque<arrival> socket{};
        unsigned sent = 0;
        unsigned missed_most = 0;

        sensor::network_verdict verdict() const { return rounds.findings().at(other).verdict; }
    };

    probing_pair() {
        const std::array<std::uint8_t, 4> first{192, 0, 2, 1};
        const std::array<std::uint8_t, 4> second{192, 0, 2, 2};
        const std::array addresses{net::make_ip_address(first), net::make_ip_address(second)};
        for (unsigned index = 0; index < 2; ++index) {
            const net::ip_address& other = addresses.at(1 - index);
            nodes_.push_back({other, probe_rounds([count = 1000ULL * index]() mutable {
                                  return count += 0x123456789;
                              })});
            nodes_.back().rounds.set_paths({{2 - index, "", addresses.at(index), other, 0}}, true);
        }
        nodes_[1].next_step = 30ms;
    }

    void settle() {
        run(5s);
        for (node& each : nodes_) {
            each.sent = each.missed_most = 0;
        }
    }
    void run(nanoseconds duration) {
        const nanoseconds end = now_ + duration;
        while (std::min(nodes_[0].next_step, nodes_[1].next_step) < end) {
            const unsigned index = nodes_[0].next_step <= nodes_[1].next_step ? 0 : 1;
            step(nodes_[index], nodes_[1 - index]);
        }
        now_ = end;
    }

    std::vector<node> nodes_;
    std::size_t limit_ = 1472;
    nanoseconds one_way_ = 2ms;
    double late_share_ = 0;  // of the steps

  private:
    void step(node& own, node& other) {
        now_ = own.next_step;
        own.next_step += 100ms + (random_.chance(late_share_) ? 3ms : 0ms);
        for (; !own.socket.empty() && own.socket.front().at <= now_; own.socket.pop_front()) {
            const auto found = sensor::parse_probe_datagram(own.socket.front().bytes);
            ASSERT_TRUE(found && own.rounds.knows(found->probe));
            own.rounds.take(found.value_or(probe_datagram()), own.socket.front().at);
        }
        const auto send = [&](const auto&, const probe_datagram& datagram, std::uint32_t least) {
            auto bytes = encode(datagram, least);
            ++own.sent;
            if (bytes.size() <= limit_) {
                other.socket.push_back({now_ + one_way_, std::move(bytes)});
            }
            return probe_rounds::dispatch::sent;
        };
        own.rounds.begin_round({[](const auto&) { return false; },
                                [](const auto&) { return 1472U; }, [this] { return now_; }, send});
        own.missed_most = std::max(own.missed_most, own.verdict().missed);
    }

    test::sim_random random_{1};
    nanoseconds now_{0};
};

TEST_F(probing_pair, sends_one_datagram_a_round_and_times_only_the_network) {
    settle();
    run(10s);
    for (const node& each : nodes_) {
        EXPECT_EQ(each.sent, 100U);
        EXPECT_EQ(each.missed_most, 1U);
        EXPECT_EQ(each.verdict().round_trip, 2 * one_way_);
    }
}

TEST_F(probing_pair, loses_no_answer_while_the_steps_overtake_each_other) {
    late_share_ = 0.5;
    settle();
    for (int second = 0; second < 600; ++second) {
        run(1s);
        ASSERT_EQ(nodes_[0].verdict().loss_share + nodes_[1].verdict().loss_share, 0);
    }
    EXPECT_EQ(nodes_[0].missed_most, 2U);
    EXPECT_LE(nodes_[0].sent, 6010U);
}

TEST_F(probing_pair, answers_all_probes_after_a_stall) {
    settle();
    nodes_[1].next_step += 9s;
    run(9300ms);
    EXPECT_GE(nodes_[0].verdict().answered, 90U);
    EXPECT_EQ(nodes_[0].verdict().loss_share, 0);
    EXPECT_EQ(nodes_[0].verdict().dropped_bytes, 0U);
}

// The gate shuts at the fourth round without an answer.
TEST_F(probing_pair, shows_a_total_loss_within_four_rounds) {
    for (int turn = 0; turn < 200; ++turn) {
        nodes_[1].next_step += 1ms;
        run(2007ms);
        limit_ = 0;
        run(400ms + one_way_);
        ASSERT_GE(std::min(nodes_[0].verdict().missed, nodes_[1].verdict().missed), 4U) << turn;
        limit_ = 1472;
    }
}

TEST_F(probing_pair, finds_a_size_limit_and_then_loses_no_further_probe) {
    settle();
    limit_ = 1000;
    run(2400ms);
    EXPECT_EQ(nodes_[0].verdict().dropped_bytes, 1472U);
    EXPECT_EQ(nodes_[1].verdict().dropped_bytes, 1472U);
    run(30s);
    EXPECT_GT(nodes_[0].verdict().answered, 300U);
    EXPECT_EQ(nodes_[0].verdict().dropped_bytes, 1472U);
}

TEST_F(probing_pair, takes_no_probe_that_is_shorter_than_its_reply) {
    probe_datagram datagram{{false, nodes_[0].other, nodes_[1].other, 7}, 0, 9, {{{1, 2}, {3, 4}}}};
    const auto bytes = encode(datagram, 0);
    EXPECT_EQ(sensor::parse_probe_datagram(bytes), datagram);
    EXPECT_FALSE(
        sensor::parse_probe_datagram(std::span(bytes).first(probe_datagram::reply_bytes - 1)));
    datagram.answers = {};
    EXPECT_EQ(sensor::parse_probe_datagram(std::span(bytes).first(bytes.size() - 1)), datagram);
}

}  // namespace
}  // namespace diskhb::paths_sim::probes_tests
