// SPDX-License-Identifier: BSD-3-Clause
#include "diskhb/error.hpp"

#include <gtest/gtest.h>

#include <map>

namespace diskhb::error_tests {
namespace {

// The names and numbers of all errors. Other programs rely on both, so neither may change.
const std::map<std::string, std::pair<errc, int>> every_error = {
    {"empty_block", {errc::empty_block, 1}},
    {"bad_magic", {errc::bad_magic, 2}},
    {"other_version", {errc::other_version, 3}},
    {"truncated", {errc::truncated, 4}},
    {"torn", {errc::torn, 5}},
    {"foreign", {errc::foreign, 6}},
    {"misplaced", {errc::misplaced, 7}},
    {"malformed", {errc::malformed, 8}},
    {"stale", {errc::stale, 9}},
    {"lapped", {errc::lapped, 10}},
    {"forged", {errc::forged, 11}},
    {"full", {errc::full, 20}},
    {"too_long", {errc::too_long, 21}},
    {"window_shut", {errc::window_shut, 22}},
    {"no_such_node", {errc::no_such_node, 23}},
    {"not_reachable", {errc::not_reachable, 24}},
    {"timed_out", {errc::timed_out, 25}},
    {"closed", {errc::closed, 26}},
    {"not_joined", {errc::not_joined, 27}},
    {"slot_in_use", {errc::slot_in_use, 40}},
    {"slot_stolen", {errc::slot_stolen, 41}},
    {"volume_changed", {errc::volume_changed, 42}},
    {"wrong_cluster", {errc::wrong_cluster, 43}},
    {"io_failed", {errc::io_failed, 44}},
    {"same_volume", {errc::same_volume, 45}},
    {"other_measures", {errc::other_measures, 46}},
    {"format_1", {errc::format_1, 47}},
    {"slot_reassigned", {errc::slot_reassigned, 48}},
    {"key_missing", {errc::key_missing, 50}},
    {"key_denied", {errc::key_denied, 51}},
    {"key_invalid", {errc::key_invalid, 52}},
    {"key_wrong", {errc::key_wrong, 53}},
    {"not_sealed", {errc::not_sealed, 54}},
    {"unknown_seal", {errc::unknown_seal, 55}},
    {"no_cipher", {errc::no_cipher, 56}},
};

TEST(error, keeps_its_name_and_number) {
    for (const auto& [name, value] : every_error) {
        EXPECT_EQ(error_name(value.first), name);
        EXPECT_EQ(static_cast<int>(value.first), value.second) << name;
    }
}

TEST(error, has_a_unique_one_sentence_message) {
    std::map<std::string, std::string> seen;
    for (const auto& [name, value] : every_error) {
        const boost::system::error_code code = value.first;
        EXPECT_STREQ(code.category().name(), "diskhb");
        const std::string message = code.message();
        EXPECT_TRUE(message.size() > 10 && message.back() == '.') << name;
        EXPECT_TRUE(seen.emplace(message, name).second) << name << " repeats " << seen[message];
        char buffer[8];
        EXPECT_EQ(code.message(buffer, sizeof buffer), message);
    }
}

TEST(error, with_an_unknown_value_is_reported_as_unknown) {
    for (const int value : {0, 12, 19, 28, 49, 57, 255, 384, -1}) {
        EXPECT_STREQ(error_name(static_cast<errc>(value)), "unknown") << value;
        EXPECT_EQ(error_category().message(value), "Unknown error.");
    }
}

TEST(error, names_the_bit_of_an_unknown_feature) {
    for (const unsigned bit : {0U, 63U}) {
        const auto text = "feature bit " + std::to_string(bit);
        for (const auto kind :
             {errc::unknown_incompatible_feature, errc::unknown_read_only_feature}) {
            const boost::system::error_code code =
                static_cast<errc>(static_cast<int>(kind) + static_cast<int>(bit));
            EXPECT_EQ(unknown_feature_bit(code), bit);
            EXPECT_TRUE(code.message().contains(text)) << code.message();
            EXPECT_STREQ(error_name(static_cast<errc>(code.value())), error_name(kind));
            char buffer[256];
            EXPECT_EQ(code.message(buffer, sizeof buffer), code.message());
        }
    }
    EXPECT_FALSE(unknown_feature_bit(errc::torn));
    EXPECT_FALSE(unknown_feature_bit({256, boost::system::system_category()}));
}

TEST(setup_error, carries_its_message_and_exit_code) {
    const setup_error error(exit_in_use, "the volume is mounted");
    EXPECT_EQ(error.exit_code(), 7);
    EXPECT_STREQ(error.what(), "the volume is mounted");
}

}  // namespace
}  // namespace diskhb::error_tests
