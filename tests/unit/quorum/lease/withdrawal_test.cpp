// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/withdrawal.hpp"

#include <gtest/gtest.h>

#include "base/clock.hpp"

namespace diskhb::quorumd::withdrawal_tests {
namespace {

constexpr std::uint64_t retry_ns = 100;
constexpr std::uint64_t resend_ns = 1000;
constexpr membership_id ring{1, 4};

class withdrawal_test : public testing::Test {
  protected:
    withdrawal_actions at(std::uint64_t now_ns, const withdrawal_input& input = time_has_passed{}) {
        now_ns_ = now_ns;
        return withdrawal_.step(input, now_ns);
    }
    withdrawal_actions now(const withdrawal_input& input) { return at(now_ns_, input); }
    withdrawal_actions answer(bool cast_vote, std::optional<std::uint64_t> generation,
                              bool was_accepted = true) {
        return now(poll_was_answered{{ring, cast_vote, generation}, now_ns_, was_accepted});
    }
    // Casts a vote under generation 7 of the lease's decisions, and withdraws it under generation
    // 8. Returns the number of the marker that is sent after the withdrawal.
    std::uint64_t withdraw() {
        answer(true, 7);
        const auto actions = answer(false, 8);
        EXPECT_TRUE(actions.send);
        EXPECT_FALSE(actions.in_force);
        now(marker_was_sent{*actions.send});
        return *actions.send;
    }

    withdrawal withdrawal_{{retry_ns, resend_ns}};
    std::uint64_t now_ns_ = 5000;
};

TEST_F(withdrawal_test, a_no_vote_takes_effect_when_the_following_marker_returns) {
    const auto number = withdraw();
    EXPECT_FALSE(at(5500).in_force);
    EXPECT_EQ(now(marker_has_returned{number, false}).in_force, 8U);
}

TEST_F(withdrawal_test, a_vote_needs_no_marker) {
    EXPECT_FALSE(answer(true, 7).send);
    EXPECT_EQ(at(100000).wake_ns, never_ns);
}

TEST_F(withdrawal_test, a_refused_no_vote_is_not_a_withdrawal) {
    answer(true, 7);
    EXPECT_FALSE(answer(false, 8, false).send);
    EXPECT_EQ(now(time_has_passed{}).wake_ns, never_ns);
}

TEST_F(withdrawal_test, a_marker_of_an_earlier_withdrawal_proves_nothing) {
    const auto number = withdraw();
    answer(true, 9);
    const auto actions = answer(false, 10);
    ASSERT_TRUE(actions.send);
    now(marker_was_sent{*actions.send});
    EXPECT_FALSE(now(marker_has_returned{number, false}).in_force);
    EXPECT_EQ(now(marker_has_returned{*actions.send, false}).in_force, 10U);
}

TEST_F(withdrawal_test, a_marker_that_was_never_sent_proves_nothing) {
    const auto number = withdraw();
    EXPECT_FALSE(now(marker_has_returned{number + 1, false}).in_force);
}

TEST_F(withdrawal_test, a_marker_that_comes_back_after_a_new_vote_proves_nothing) {
    const auto number = withdraw();
    answer(true, 9);
    EXPECT_FALSE(now(marker_has_returned{number, false}).in_force);
}

TEST_F(withdrawal_test, a_marker_is_sent_again_if_refused_or_lost) {
    answer(true, 7);
    const auto first = answer(false, 8);
    EXPECT_EQ(first.wake_ns, now_ns_ + retry_ns);
    EXPECT_FALSE(at(5000 + retry_ns - 1).send);
    const auto second = at(5000 + retry_ns);
    ASSERT_TRUE(second.send);
    now(marker_was_sent{*second.send});
    EXPECT_FALSE(at(5000 + retry_ns + resend_ns - 1).send);
    ASSERT_TRUE(at(5000 + retry_ns + resend_ns).send);
    // Any marker that was sent after the "no" and has come back proves that the "no" was counted.
    EXPECT_EQ(now(marker_has_returned{*second.send, false}).in_force, 8U);
}

// A "yes" that is still going around the ring when votequorum accepts the "no" sets the vote flag
// again.
TEST_F(withdrawal_test, a_previous_yes_vote_that_reappears_is_withdrawn_again) {
    const auto number = withdraw();
    const auto actions = now(marker_has_returned{number, true});
    EXPECT_FALSE(actions.in_force);
    EXPECT_TRUE(actions.poll_again);
    const auto again = answer(false, std::nullopt);
    ASSERT_TRUE(again.send);
    now(marker_was_sent{*again.send});
    EXPECT_FALSE(now(marker_has_returned{number, false}).in_force);
    EXPECT_EQ(now(marker_has_returned{*again.send, false}).in_force, 8U);
}

TEST_F(withdrawal_test, a_vote_flag_set_after_a_no_vote_is_withdrawn_again) {
    const auto number = withdraw();
    now(marker_has_returned{number, false});
    EXPECT_FALSE(now(vote_flag_was_seen{false}).poll_again);
    EXPECT_TRUE(now(vote_flag_was_seen{true}).poll_again);
    EXPECT_TRUE(answer(false, std::nullopt).send);
}

TEST_F(withdrawal_test, a_vote_flag_set_after_a_yes_vote_needs_no_poll) {
    answer(true, 7);
    EXPECT_FALSE(now(vote_flag_was_seen{true}).poll_again);
}

TEST_F(withdrawal_test, a_withdrawal_by_the_thread_itself_ends_the_vote_of_its_order) {
    answer(true, 7);
    const auto actions = answer(false, std::nullopt);
    ASSERT_TRUE(actions.send);
    EXPECT_EQ(now(marker_has_returned{*actions.send, false}).in_force, 7U);
    // The lease decides on a "no" only later. No vote has been cast in the meantime, so this "no"
    // is in force at once.
    EXPECT_EQ(answer(false, 8).in_force, 8U);
}

TEST_F(withdrawal_test, a_no_vote_of_a_later_order_needs_no_new_marker) {
    const auto number = withdraw();
    answer(false, 9);
    EXPECT_EQ(now(marker_has_returned{number, false}).in_force, 9U);
}

}  // namespace
}  // namespace diskhb::quorumd::withdrawal_tests
