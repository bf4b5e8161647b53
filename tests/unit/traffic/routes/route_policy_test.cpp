// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/routes/route_policy.hpp"

#include <gtest/gtest.h>

namespace diskhb::ringd::route_policy_tests {
namespace {

using namespace std::chrono_literals;
using action = route_policy::action;

class route_policy_test : public testing::Test {
  protected:
    // Runs `count` probes of the gateway with the same result. Returns the action that follows the
    // last probe.
    std::optional<action> probes(unsigned count, bool answered) {
        std::optional<action> last;
        for (unsigned number = 0; number < count; ++number) {
            last = policy_.step({answered, usable_}, now_ += 500ms);
        }
        return last;
    }
    std::optional<action> look() { return policy_.step({std::nullopt, usable_}, now_ += 50ms); }

    route_policy policy_{{3, 5, {2, 3}}};
    std::vector<std::uint32_t> usable_{3, 2};
    std::chrono::nanoseconds now_ = 1000s;
};

TEST_F(route_policy_test, uses_the_gateway_until_enough_probes_fail) {
    EXPECT_EQ(probes(20, true), std::nullopt);
    EXPECT_EQ(probes(2, false), std::nullopt);
    EXPECT_EQ(policy_.current().carrier, 0U);
    EXPECT_EQ(probes(1, false), (action{2, false}));
    EXPECT_EQ(policy_.since(), now_);
}

TEST_F(route_policy_test, ignores_isolated_losses) {
    for (int round = 0; round < 10; ++round) {
        EXPECT_EQ(probes(2, false), std::nullopt);
        EXPECT_EQ(probes(1, true), std::nullopt);
    }
}

TEST_F(route_policy_test, returns_after_enough_consecutive_replies) {
    probes(3, false);
    EXPECT_EQ(probes(4, true), std::nullopt);
    EXPECT_EQ(probes(1, false), std::nullopt);
    EXPECT_EQ(probes(4, true), std::nullopt);
    EXPECT_EQ(policy_.current().carrier, 2U);
    EXPECT_EQ(probes(1, true), (action{0, true}));
    EXPECT_EQ(policy_.changes(), 2U);
}

TEST_F(route_policy_test, picks_the_first_carrier_in_configuration_order) {
    usable_ = {3};
    EXPECT_EQ(probes(3, false), (action{3, false}));
}

TEST_F(route_policy_test, keeps_its_carrier_when_a_better_one_appears) {
    usable_ = {3};
    probes(3, false);
    usable_ = {2, 3};
    EXPECT_EQ(look(), std::nullopt);
    usable_ = {2};
    EXPECT_EQ(look(), (action{2, false}));
}

TEST_F(route_policy_test, reports_when_no_carrier_is_left_and_when_one_appears) {
    usable_ = {};
    EXPECT_EQ(probes(3, false), (action{0, false}));
    EXPECT_EQ(policy_.changes(), 0U);  // the route still uses the gateway
    EXPECT_EQ(probes(10, false), std::nullopt);
    usable_ = {3};
    EXPECT_EQ(look(), (action{3, false}));
    usable_ = {};
    EXPECT_EQ(look(), (action{0, false}));
    EXPECT_EQ(probes(5, true), (action{0, true}));
}

TEST_F(route_policy_test, uses_only_configured_carriers) {
    usable_ = {7};
    EXPECT_EQ(probes(3, false), (action{0, false}));
}

TEST(route_word, is_valid_until_withdrawn_or_expired) {
    route_word word;
    EXPECT_FALSE(word.holds(5s));
    word.update(true, 5s, 3s);
    EXPECT_TRUE(word.holds(5s));
    EXPECT_TRUE(word.holds(7999ms));
    EXPECT_FALSE(word.holds(8s));
    word.update(true, 8s, 3s);
    word.update(false, 9s, 3s);
    EXPECT_FALSE(word.holds(9s));
}

}  // namespace
}  // namespace diskhb::ringd::route_policy_tests
