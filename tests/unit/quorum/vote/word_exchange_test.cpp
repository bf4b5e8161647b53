// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/vote/word_exchange.hpp"

#include <gtest/gtest.h>

#include <vector>

#include "base/bytes.hpp"

namespace diskhb::quorumd::word_exchange_tests {
namespace {

using word_map = std::map<std::uint32_t, volume_word>;

class word_exchange_test : public testing::Test {
  protected:
    word_exchange_test() {
        word_.volumes.phase = format::volume_set_phase::leaving;
        word_.volumes.count = 3;
        word_.volumes.generation = 4;
        word_.volumes.digest = 0x1122334455667788;
        word_.volumes.other = 5;
        word_.has_voted = true;
        theirs_.set_own(word_);
    }
    std::vector<std::byte> message() const {
        const auto due = theirs_.due().value_or(word_exchange::message{});
        return {due.begin(), due.end()};
    }

    corosync::group_member sender_{2, 200};
    volume_word word_;
    word_exchange ours_;
    word_exchange theirs_;
};

// Other versions read these bytes.
TEST_F(word_exchange_test, has_a_fixed_layout) {
    std::vector<std::byte> expected;
    for (const char letter : std::string_view("DISKHBQW")) {
        expected.push_back(static_cast<std::byte>(letter));
    }
    expected.resize(40);
    store(std::span(expected), 8, std::uint16_t{3});
    store(std::span(expected), 10, std::uint16_t{3});
    store(std::span(expected), 12, std::uint32_t{1});
    store(std::span(expected), 16, std::uint64_t{4});
    store(std::span(expected), 24, std::uint64_t{0x1122334455667788});
    store(std::span(expected), 32, std::uint64_t{5});
    EXPECT_EQ(message(), expected);
}

TEST_F(word_exchange_test, keeps_the_last_word_of_each_node) {
    EXPECT_TRUE(ours_.hear(sender_, message()));
    EXPECT_EQ(ours_.by_node(), (word_map{{2, word_}}));
    word_.has_voted = false;
    theirs_.set_own(word_);
    EXPECT_TRUE(ours_.hear(sender_, message()));
    EXPECT_TRUE(ours_.hear({3, 200}, message()));
    EXPECT_EQ(ours_.by_node(), (word_map{{2, word_}, {3, word_}}));
}

TEST_F(word_exchange_test, accepts_a_longer_message) {
    auto longer = message();
    longer.resize(100, std::byte{0xff});
    EXPECT_TRUE(ours_.hear(sender_, longer));
    EXPECT_EQ(ours_.by_node(), (word_map{{2, word_}}));
}

TEST_F(word_exchange_test, ignores_every_truncation) {
    const auto whole = message();
    for (std::size_t size = 0; size < whole.size(); ++size) {
        EXPECT_FALSE(ours_.hear(sender_, std::span(whole).first(size))) << size;
    }
    EXPECT_TRUE(ours_.by_node().empty());
}

TEST_F(word_exchange_test, ignores_another_magic_and_an_unknown_phase) {
    ours_.hear(sender_, message());
    for (std::size_t at = 0; at < 10; ++at) {
        auto damaged = message();
        damaged[at] ^= std::byte{4};
        EXPECT_FALSE(ours_.hear(sender_, damaged)) << at;
    }
    EXPECT_EQ(ours_.by_node(), (word_map{{2, word_}}));
}

TEST_F(word_exchange_test, takes_impossible_values_for_no_statement) {
    const auto relation_with = [&](std::size_t at, auto value) {
        auto odd = message();
        store(std::span(odd), at, value);
        ours_.hear(sender_, odd);
        return relation_of(word_.volumes, ours_.by_node()[2].volumes);
    };
    EXPECT_EQ(relation_with(10, std::uint16_t{3}), volume_relation::same);
    EXPECT_EQ(relation_with(8, std::uint16_t{0}), volume_relation::unstated);
    EXPECT_EQ(relation_with(10, std::uint16_t{0}), volume_relation::unstated);
    EXPECT_EQ(relation_with(10, std::uint16_t{0xffff}), volume_relation::unstated);
    EXPECT_EQ(relation_with(16, ~std::uint64_t{0}), volume_relation::unstated);
    EXPECT_EQ(relation_with(24, std::uint64_t{0}), volume_relation::unstated);
}

TEST_F(word_exchange_test, forgets_the_word_of_a_process_that_has_left_the_group) {
    ours_.hear(sender_, message());
    ours_.hear({3, 300}, message());
    const std::vector<corosync::group_member> after_restart{{2, 201}, {3, 300}};
    ours_.change_members(after_restart);
    EXPECT_EQ(ours_.by_node(), (word_map{{3, word_}}));
}

TEST_F(word_exchange_test, sends_a_known_set_when_it_or_the_group_changes) {
    ours_.change_members({});
    EXPECT_TRUE(ours_.due());  // that it has no volumes yet
    ours_.was_sent();
    EXPECT_FALSE(ours_.due());
    ours_.set_own(word_);
    EXPECT_TRUE(ours_.due());
    ours_.set_own(word_);
    EXPECT_TRUE(ours_.due());
    ours_.was_sent();
    ours_.set_own(word_);
    EXPECT_FALSE(ours_.due());
    ours_.change_members({});
    EXPECT_TRUE(ours_.due());
    ours_.was_sent();
    word_.has_voted = false;
    ours_.set_own(word_);
    EXPECT_TRUE(ours_.due());
}

}  // namespace
}  // namespace diskhb::quorumd::word_exchange_tests
