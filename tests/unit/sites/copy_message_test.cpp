// SPDX-License-Identifier: BSD-3-Clause
// Copy requests from other nodes are decoded, or dropped if they are invalid.
#include "plugin/sites/copy_message.hpp"

#include <gtest/gtest.h>

#include "plugin/ring/datagram_topic.hpp"
#include "support/sim_random.hpp"

namespace diskhb::ringd::copy_message_tests {
namespace {

std::span<const std::byte> bytes_of(const std::string& text) {
    return std::as_bytes(std::span(text));
}

copy_message request() {
    copy_message message;
    message.cluster_name = "tide";
    message.from = 3;
    message.to = 1;
    message.link = 1;
    message.token = 0xfedcba9876543210;
    return message;
}

TEST(copy_message, survives_a_round_trip) {
    EXPECT_EQ(parse_copy_message(bytes_of(encode(request()))), request());
    auto reply = request();
    reply.is_reply = true;
    reply.error = "no such ring";
    EXPECT_EQ(parse_copy_message(bytes_of(encode(reply))), reply);
}

TEST(copy_message, fits_its_limit_whatever_the_error) {
    auto reply = request();
    reply.is_reply = true;
    reply.error.assign(100000, 'x');
    EXPECT_LE(encode(reply).size(), copy_message_bytes_max);
}

TEST(topic_of_datagram, finds_messages_among_ip_packets) {
    const std::byte ipv4{0x45};
    const std::byte ipv6{0x60};
    EXPECT_FALSE(ring::topic_of_datagram(std::span(&ipv4, 1)));
    EXPECT_FALSE(ring::topic_of_datagram(std::span(&ipv6, 1)));
    EXPECT_FALSE(ring::topic_of_datagram({}));
    EXPECT_EQ(ring::topic_of_datagram(bytes_of(encode(request()))), daemon_topic::copy);
}

TEST(copy_message, is_dropped_when_a_member_is_missing_or_out_of_range) {
    const auto broken = [](const std::string& what, const std::string& with) {
        auto text = encode(request());
        const auto at = text.find(what);
        EXPECT_NE(at, std::string::npos) << what;
        return !parse_copy_message(bytes_of(text.replace(at, what.size(), with)));
    };
    EXPECT_TRUE(broken("copy_request", "quit"));
    EXPECT_TRUE(broken("\"cluster\":\"tide\"", "\"cluster\":5"));
    EXPECT_TRUE(broken("\"from\":3", "\"from\":0"));
    EXPECT_TRUE(broken("\"to\":1", "\"to\":-1"));
    EXPECT_TRUE(broken("\"link\":1", "\"link\":8"));
    EXPECT_TRUE(broken("\"token\"", "\"tocken\""));
    EXPECT_TRUE(broken("{", "{{"));
}

TEST(copy_message, has_the_same_meaning_when_it_is_encoded_again) {
    test::sim_random random(7);
    for (int round = 0; round < 20000; ++round) {
        auto text = encode(request());
        for (std::uint64_t flips = random.between(1, 4); flips > 0; --flips) {
            text[random.below(text.size())] ^= static_cast<char>(1U << random.below(8));
        }
        text.resize(random.between(0, text.size()));
        if (const auto found = parse_copy_message(bytes_of(text))) {
            EXPECT_EQ(parse_copy_message(bytes_of(encode(*found))), found) << text;
        }
    }
}

constexpr std::uint64_t s = 1'000'000'000;
using decision = copy_request_gate::decision;

TEST(copy_request_gate, admits_one_request_per_node_and_link_per_second) {
    copy_request_gate gate;
    auto message = request();
    const auto act = [&](std::uint64_t now_ns) {
        const bool passes = gate.judge(message, message_path::ring, now_ns) == decision::act;
        if (passes) {
            gate.on_done(message, {});
        }
        return passes;
    };
    EXPECT_TRUE(act(10 * s));
    EXPECT_FALSE(act(15 * s)) << "the same request over another path";
    message.token = 2;
    EXPECT_TRUE(act(16 * s));
    message.token = 3;
    EXPECT_EQ(gate.judge(message, message_path::ring, 16 * s + s / 2), decision::ignore);
    message.link = 2;
    EXPECT_TRUE(act(16 * s + s / 2));
    message.from = 4;
    EXPECT_TRUE(act(16 * s + s / 2));
    message = request();
    message.token = 3;
    EXPECT_TRUE(act(17 * s)) << "a request that was not answered comes again";
}

TEST(copy_request_gate, gives_a_repeated_request_the_answer_of_the_first) {
    copy_request_gate gate;
    auto message = request();
    EXPECT_EQ(gate.judge(message, message_path::network, 1000), decision::act);
    EXPECT_EQ(gate.judge(message, message_path::ring, 1001), decision::ignore)
        << "nothing is known yet";
    gate.on_done(message, "no path to array 7");
    EXPECT_EQ(gate.judge(message, message_path::ring, 1002), decision::answer_again);
    EXPECT_EQ(gate.error_of(message), "no path to array 7");
}

TEST(copy_request_gate, acts_on_no_further_request_while_one_is_under_way) {
    copy_request_gate gate;
    auto message = request();
    const auto first = message;
    EXPECT_EQ(gate.judge(message, message_path::ring, 1000), decision::act);
    message.token = 2;
    constexpr std::uint64_t later_ns = 5 * copy_request_gate::interval_ns;
    EXPECT_EQ(gate.judge(message, message_path::ring, later_ns), decision::ignore);
    gate.on_done(first, {});
    EXPECT_EQ(gate.judge(message, message_path::ring, later_ns), decision::act);
}

TEST(copy_request_gate, limits_replies_per_node_and_in_total) {
    copy_request_gate gate;
    const auto answers = [&](std::uint32_t from, std::uint64_t from_ns, std::uint64_t to_ns) {
        unsigned count = 0;
        for (std::uint64_t now_ns = from_ns; now_ns < to_ns; now_ns += 1'000'000) {
            count += gate.may_answer(from, message_path::network, now_ns) ? 1U : 0U;
        }
        return count;
    };
    constexpr auto most =
        copy_request_gate::node_answers_at_once + copy_request_gate::node_answers_per_s;
    EXPECT_LE(answers(3, 10 * s, 11 * s), most);
    EXPECT_LE(answers(3, 11 * s, 12 * s), copy_request_gate::node_answers_per_s);
    EXPECT_GE(answers(3, 30 * s, 31 * s), copy_request_gate::node_answers_at_once);
    unsigned all = 0;
    for (std::uint32_t node = 1; node <= 100; ++node) {
        all += answers(node, 50 * s, 50 * s + s / 10);
    }
    EXPECT_LE(all, copy_request_gate::answers_at_once + 2);
    EXPECT_TRUE(gate.may_answer(3, message_path::ring, 50 * s + s / 10))
        << "the ring has answers of its own";
}

TEST(copy_request_gate, forged_datagrams_do_not_delay_requests_from_the_ring) {
    copy_request_gate gate;
    auto forged = request();
    EXPECT_EQ(gate.judge(forged, message_path::network, 10 * s), decision::act);
    for (std::uint64_t token = 100; token < 1100; ++token) {
        forged.token = token;
        EXPECT_EQ(gate.judge(forged, message_path::network, 10 * s + token), decision::ignore);
    }
    auto asked = request();
    asked.token = 7;
    EXPECT_EQ(gate.judge(asked, message_path::ring, 10 * s + 2000), decision::act);
    EXPECT_EQ(gate.judge(asked, message_path::network, 10 * s + 2001), decision::ignore);
}

}  // namespace
}  // namespace diskhb::ringd::copy_message_tests
