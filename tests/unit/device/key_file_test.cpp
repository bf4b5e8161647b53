// SPDX-License-Identifier: BSD-3-Clause
#include "device/key_file.hpp"

#include <gtest/gtest.h>
#include <sys/prctl.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "support/sealed_volume.hpp"
#include "support/volume_file.hpp"

namespace diskhb::device {
namespace {

class key_file_test : public testing::Test {
  protected:
    ~key_file_test() override { std::filesystem::remove(path_); }

    // The keys as lines, or the name of the error.
    static std::string keys_from(const volume_key& source) {
        const auto keys = read_keys(source);
        if (!keys) {
            return error_name(static_cast<errc>(keys.error().value()));
        }
        std::string lines;
        for (const auto& each : *keys) {
            lines += each->line();
        }
        return lines;
    }
    std::string keys_in(const std::string& content) const {
        std::ofstream(path_, std::ios::binary) << content;
        return keys_from({path_});
    }

    std::string path_ = testing::TempDir() + "diskhb-key-" + std::to_string(getpid());
    std::string one_ = test::key_from(1)->line().substr(0, 64);
    std::string two_ = test::key_from(0xa0)->line().substr(0, 64);
};

TEST_F(key_file_test, lists_keys_however_an_editor_has_saved_them) {
    std::string capitals = two_;
    std::ranges::transform(two_, capitals.begin(), ::toupper);
    for (const std::string& content :
         {one_ + "\n" + two_ + "\n", one_ + "\n" + capitals, one_ + "\r\n" + two_ + "\r\n",
          "\xef\xbb\xbf" + one_ + "\n" + two_,
          "# cl\xc3\xa9s\n\n\t" + one_ + " # old\n \r\n " + two_ + "#new\n\n"}) {
        EXPECT_EQ(keys_in(content), one_ + "\n" + two_ + "\n") << content;
    }
}

TEST_F(key_file_test, derives_the_key_of_seal_reference_py_from_a_binary_secret) {
    std::string secret(256, '\0');
    std::iota(secret.begin(), secret.end(), '\0');
    const std::string key = "85fb9aeb57608fe6ff149a1bc7070a05f09fe1f476330bf6fe2a086fa8402109\n";
    EXPECT_EQ(keys_in(secret), key);
    EXPECT_EQ(keys_from({"/no/such/file", secret}), key);
    secret.back() = '\0';
    EXPECT_NE(keys_in(secret), key);
}

TEST_F(key_file_test, takes_a_binary_secret_that_begins_like_a_comment) {
    EXPECT_EQ(keys_in("#" + std::string(127, '\x81')).size(), 65U);
}

TEST_F(key_file_test, refuses_a_list_without_a_key_or_with_a_mistyped_one) {
    EXPECT_EQ(keys_in("# Put the keys here, one on each line.\n"), "key_invalid");
    EXPECT_EQ(keys_in(std::string(40, '\n')), "key_invalid");
    EXPECT_EQ(keys_in(one_ + "\n" + two_.substr(1) + "\n"), "key_invalid");
    EXPECT_EQ(keys_in("old key:\n" + one_ + "\n"), "key_invalid");
}

TEST_F(key_file_test, has_32_to_65536_bytes) {
    for (const std::size_t size : {0U, 31U, 65537U}) {
        EXPECT_EQ(keys_in(std::string(size, 'x')), "key_invalid") << size;
    }
    for (const std::size_t size : {32U, 65536U}) {
        EXPECT_EQ(keys_in(std::string(size, 'x')).size(), 65U) << size;
    }
    EXPECT_EQ(keys_from({"/dev/zero"}), "key_invalid");
}

TEST_F(key_file_test, may_be_missing_or_unreadable) {
    EXPECT_EQ(keys_from({}), "key_missing");
    EXPECT_EQ(keys_from({path_}), "key_missing");
    EXPECT_EQ(keys_from({testing::TempDir()}), "key_denied");
}

TEST_F(key_file_test, keeps_the_process_from_writing_a_core_file) {
    ASSERT_EQ(prctl(PR_SET_DUMPABLE, 1, 0, 0, 0), 0);
    keys_in(one_);
    EXPECT_EQ(prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), 0);
}

TEST_F(key_file_test, requires_a_seal_unless_told_otherwise) {
    format::superblock unsealed = test::small_superblock();
    EXPECT_EQ(unlock(unsealed, {"", one_}), errc::not_sealed);
    EXPECT_EQ(unlock(unsealed, {path_}), errc::not_sealed);
    EXPECT_FALSE(unlock(unsealed, {"", one_, true}));
    EXPECT_FALSE(unlock(unsealed, {}));
}

}  // namespace
}  // namespace diskhb::device
