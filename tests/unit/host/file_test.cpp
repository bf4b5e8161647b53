// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/file.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <thread>

#include "support/config_error.hpp"

namespace diskhb::cli::file_tests {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

class file_test : public testing::Test {
  protected:
    file_test() {
        std::string name = fs::temp_directory_path() / "diskhb-file-XXXXXX";
        EXPECT_NE(mkdtemp(name.data()), nullptr);
        folder_ = name;
    }
    ~file_test() override { fs::remove_all(folder_); }

    static std::string content(const fs::path& path) {
        std::ifstream file(path);
        return {std::istreambuf_iterator<char>(file), {}};
    }
    static mode_t mode(const fs::path& path) {
        struct stat facts{};
        EXPECT_EQ(stat(path.c_str(), &facts), 0);
        return facts.st_mode & 07777;
    }
    std::size_t files() const {
        return static_cast<std::size_t>(
            std::distance(fs::directory_iterator(folder_), fs::directory_iterator()));
    }

    fs::path folder_;
};

TEST_F(file_test, new_files_and_folders_ignore_the_umask) {
    const mode_t before = umask(0077);
    make_folder(folder_ / "a/b");
    replace_file(folder_ / "a/b/file", "text");
    umask(before);
    EXPECT_EQ(mode(folder_ / "a"), 0755U);
    EXPECT_EQ(mode(folder_ / "a/b"), 0755U);
    EXPECT_EQ(mode(folder_ / "a/b/file"), 0644U);
    EXPECT_EQ(content(folder_ / "a/b/file"), "text");
}

TEST_F(file_test, an_existing_file_keeps_its_mode_and_attributes) {
    const auto path = folder_ / "file";
    replace_file(path, "old", 0600);
    const bool has_attributes = setxattr(path.c_str(), "user.note", "kept", 4, 0) == 0;
    fs::permissions(path, static_cast<fs::perms>(0640));
    replace_file(path, "new");
    EXPECT_EQ(content(path), "new");
    EXPECT_EQ(mode(path), 0640U);
    std::string value(4, '\0');
    if (has_attributes) {
        EXPECT_EQ(getxattr(path.c_str(), "user.note", value.data(), value.size()), 4);
        EXPECT_EQ(value, "kept");
    }
    EXPECT_EQ(files(), 1U);
}

TEST_F(file_test, follows_symbolic_links_even_if_dangling) {
    fs::create_directory(folder_ / "to");
    fs::create_symlink("to/file", folder_ / "link");
    for (const auto* const text : {"first", "second"}) {
        replace_file(folder_ / "link", text);
        EXPECT_TRUE(fs::is_symlink(folder_ / "link"));
        EXPECT_EQ(content(folder_ / "to/file"), text);
    }
}

TEST_F(file_test, writes_to_a_device_or_fifo_instead_of_replacing_it) {
    replace_file("/dev/null", "text");
    EXPECT_TRUE(fs::is_character_file("/dev/null"));
    const auto path = folder_ / "fifo";
    ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
    std::string read;
    std::thread reader([&] { read = content(path); });
    replace_file(path, "text");
    reader.join();
    EXPECT_EQ(read, "text");
    EXPECT_TRUE(fs::is_fifo(path));
}

TEST_F(file_test, reports_an_error_and_leaves_nothing_behind) {
    EXPECT_THAT(test::config_error_of([] { replace_file("/dev/full", "text"); }, exit_failed),
                HasSubstr("/dev/full: cannot be written: No space left on device"));
    EXPECT_THAT(
        test::config_error_of([&] { replace_file(folder_ / "none/file", "text"); }, exit_failed),
        HasSubstr("No such file or directory"));
    fs::create_directory(folder_ / "target");
    EXPECT_THAT(
        test::config_error_of([&] { replace_file(folder_ / "target", "text"); }, exit_failed),
        HasSubstr("Is a directory"));
    EXPECT_EQ(files(), 1U);
}

TEST_F(file_test, replace_entry_does_not_follow_a_planted_link) {
    replace_file(folder_ / "precious", "kept", 0600);
    fs::create_symlink(folder_ / "precious", folder_ / "record");
    replace_entry(folder_ / "record", "new", 0644);
    EXPECT_EQ(content(folder_ / "precious"), "kept");
    EXPECT_EQ(content(folder_ / "record"), "new");
    EXPECT_EQ(mode(folder_ / "record"), 0644U);
}

}  // namespace
}  // namespace diskhb::cli::file_tests
