// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/mismatch_file.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "plugin/quorum/volume/state_file.hpp"

namespace diskhb::quorumd::mismatch_file_tests {
namespace {

class mismatch_file_test : public testing::Test {
  protected:
    void SetUp() override {
        ASSERT_NE(mkdtemp(folder_.data()), nullptr);
        path_ = folder_ + "/mismatch";
    }
    void TearDown() override { std::filesystem::remove_all(folder_); }

    std::string text() const {
        std::ifstream file(path_);
        return {std::istreambuf_iterator<char>(file), {}};
    }
    volume_mismatch read_from(const std::string& content) const {
        std::ofstream(path_) << content;
        return mismatch_file(path_).content();
    }

    std::string folder_ = testing::TempDir() + "/diskhb-mismatch-XXXXXX";
    std::string path_;
    volume_mismatch mismatch_{0xfedcba9876543210, {2, 10, 0xffffffff}};
};

TEST_F(mismatch_file_test, farewells_reach_only_the_next_daemon) {
    const std::set<std::uint64_t> stopped{7, 0xfedcba9876543210};
    EXPECT_FALSE(store_farewells(path_, stopped));
    EXPECT_EQ(take_farewells(path_), stopped);
    EXPECT_TRUE(take_farewells(path_).empty());
}

TEST_F(mismatch_file_test, farewells_of_earlier_releases_are_read) {
    std::ofstream(path_) << "0000000000000007 fedcba9876543210\n";  // as since 0.3.0
    EXPECT_EQ(take_farewells(path_), (std::set<std::uint64_t>{7, 0xfedcba9876543210}));
}

TEST_F(mismatch_file_test, outlives_the_daemon) {
    mismatch_file first(path_);
    EXPECT_EQ(first.content(), volume_mismatch{});
    EXPECT_FALSE(first.keep(mismatch_));
    EXPECT_EQ(text(), "fedcba9876543210 2 10 4294967295\n");
    EXPECT_EQ(mismatch_file(path_).content(), mismatch_);
    mismatch_.node_ids = {2};
    EXPECT_FALSE(first.keep(mismatch_));
    EXPECT_EQ(mismatch_file(path_).content(), mismatch_);
}

TEST_F(mismatch_file_test, exists_only_while_there_is_a_mismatch) {
    EXPECT_FALSE(mismatch_file(path_).keep({}));
    EXPECT_TRUE(std::filesystem::is_empty(folder_));
    EXPECT_FALSE(mismatch_file(path_).keep(mismatch_));
    EXPECT_FALSE(mismatch_file(path_).keep({}));
    EXPECT_TRUE(std::filesystem::is_empty(folder_));
}

TEST_F(mismatch_file_test, creates_its_folder) {
    path_ = folder_ + "/state/mismatch";
    EXPECT_FALSE(mismatch_file(path_).keep(mismatch_));
    EXPECT_EQ(mismatch_file(path_).content(), mismatch_);
}

TEST_F(mismatch_file_test, names_no_node_if_the_digest_is_damaged) {
    for (const std::string& content : {std::string(), std::string("\n"), std::string("xyz 2\n"),
                                       std::string(4096, '\0'), std::string(40, 'f') + " 2\n"}) {
        EXPECT_TRUE(read_from(content).node_ids.empty()) << content;
    }
}

TEST_F(mismatch_file_test, keeps_the_nodes_before_a_damaged_one) {
    for (const char* const content : {"1f 2", "1f 2 x 3\n", "1f 2 4294967296\n"}) {
        EXPECT_EQ(read_from(content), (volume_mismatch{0x1f, {2}})) << content;
    }
}

TEST_F(mismatch_file_test, replaces_a_damaged_file_and_the_rest_of_an_interrupted_write) {
    read_from("damaged");
    std::ofstream(path_ + ".new") << std::string(100, '7');
    EXPECT_FALSE(mismatch_file(path_).keep(mismatch_));
    EXPECT_EQ(mismatch_file(path_).content(), mismatch_);
}

TEST_F(mismatch_file_test, reports_an_error_once_and_leaves_the_old_content) {
    const volume_mismatch old = read_from("1f 2\n");
    std::filesystem::create_directory(path_ + ".new");
    mismatch_file file(path_);
    EXPECT_EQ(file.keep(mismatch_), std::errc::is_a_directory);
    EXPECT_FALSE(file.keep(mismatch_));
    EXPECT_EQ(mismatch_file(path_).content(), old);
}

}  // namespace
}  // namespace diskhb::quorumd::mismatch_file_tests
