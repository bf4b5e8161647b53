// SPDX-License-Identifier: BSD-3-Clause
// The file of the episodes: what is read of a bad one, and when it is written.
#include "plugin/status/watch/record_store.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "base/content_of.hpp"
#include "base/crc32c.hpp"

namespace diskhb::history::record_store_tests {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

kept_record three_episodes() {
    kept_record record{{"boot", 1}, 9000, 7};
    for (const auto* const id : {"a", "b", "c"}) {
        record.episodes.push_back({{.id = id,
                                    .kind = control::episode_kind::fencing,
                                    .others = {2, 3},
                                    .began_ms = 5000,
                                    .ended_ms = 6000,
                                    .end = control::episode_end::over},
                                   2,
                                   true});
    }
    return record;
}

std::string line_of(const std::string& text) {
    crc32c sum;
    sum.update(std::as_bytes(std::span(text)));
    return fmt::format("{:08x} {}\n", sum.value(), text);
}

class record_file : public testing::Test {
  protected:
    record_file() { fs::create_directory(folder); }
    ~record_file() override { fs::remove_all(folder); }

    // One run of a watch, in which diskhbd tells `told`. Returns its problems.
    std::vector<std::string> run(const std::vector<control::episode>& told) const {
        episode_book book({"next boot", 1});
        status::record_store store(folder, status::record_store::clock::now());
        while (store.is_loading()) {
            store.finish(book);
        }
        book.take(told, 10'000);
        store.finish(book);
        return store.problems(status::record_store::clock::now());
    }

    const std::string folder = testing::TempDir() + fmt::format("diskhb-record-{}", getpid());
    const std::string path = folder + "/history";
    const std::string text = record_text(three_episodes());
};

TEST_F(record_file, is_read_as_it_was_written) {
    const auto saved = parse_record(text, path);
    EXPECT_EQ(saved.problem, "");
    EXPECT_EQ(record_text(saved.record), text);
    EXPECT_EQ(saved.record.episodes.at(2).episode, three_episodes().episodes.at(2).episode);
}

TEST_F(record_file, loses_only_the_lines_with_a_damaged_byte) {
    for (std::size_t at = 0; at < text.size(); ++at) {
        auto damaged = text;
        damaged[at] ^= 2;
        const auto saved = parse_record(damaged, path);
        EXPECT_THAT(saved.problem, HasSubstr(path + " was ")) << at;
        EXPECT_GE(saved.record.episodes.size(), text[at] == '\n' ? 1U : 2U) << at;
        for (const auto& kept : saved.record.episodes) {
            EXPECT_EQ(kept.episode.ended_ms, 6000) << at;
        }
    }
}

TEST_F(record_file, says_that_it_is_cut_off_empty_or_oversized) {
    for (std::size_t size = text.find('\n'); size < text.size() - 1; ++size) {
        EXPECT_THAT(parse_record(text.substr(0, size), path).problem, HasSubstr("cut off"));
    }
    EXPECT_THAT(parse_record(text.substr(0, text.size() - 9), path).problem,
                HasSubstr("2 of its 3"));
    EXPECT_THAT(parse_record("", path).problem, HasSubstr("was empty"));
    std::ofstream(path) << text;
    fs::resize_file(path, std::uintmax_t{1} << 32);
    EXPECT_THAT(load_record(folder).problem, HasSubstr("larger than 2 MiB, and only 3"));
}

TEST_F(record_file, may_lack_members_and_have_others) {
    const auto saved = parse_record(
        line_of(R"({"version":1,"episodes":1})") + line_of(R"({"id":"a","colour":"red"})"), path);
    EXPECT_EQ(saved.problem, "");
    EXPECT_EQ(saved.record.episodes.size(), 1U);
}

TEST_F(record_file, of_a_later_version_is_kept) {
    const auto later = line_of(R"({"version":2})") + "anything";
    std::ofstream(path) << later;
    EXPECT_THAT(run({}), ElementsAre(HasSubstr("later version")));
    EXPECT_EQ(content_of(path), later);
    run({{.id = "d"}});
    EXPECT_EQ(content_of(path + ".v2"), later);
    EXPECT_EQ(load_record(folder).record.episodes.size(), 1U);
}

TEST_F(record_file, is_not_read_through_a_link_or_from_a_fifo) {
    const auto other = folder + "/other";
    std::ofstream(other) << text;
    fs::create_symlink(other, path);
    EXPECT_THAT(load_record(folder).problem, HasSubstr("is a link"));
    run({{.id = "d"}});
    EXPECT_EQ(content_of(other), text);
    fs::create_directory_symlink(".", folder + "/link");
    EXPECT_NE(host::read_state_file(folder + "/link", "other", 99).error, 0);
    fs::remove(path);
    fs::create_hard_link(other, path);
    EXPECT_THAT(load_record(folder).record.episodes, IsEmpty());
    fs::remove(path);
    ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
    EXPECT_THAT(load_record(folder).problem, HasSubstr("no regular file"));
}

TEST_F(record_file, is_written_only_after_a_change) {
    EXPECT_THAT(run({}), IsEmpty());
    EXPECT_TRUE(fs::is_empty(folder));
    std::ofstream(path) << text;
    std::ofstream(folder + "/.history.abcdef") << "left by a reset";
    run({three_episodes().episodes.at(0).episode});
    EXPECT_EQ(content_of(path), text);
    EXPECT_THAT(run({{.id = "d"}}), IsEmpty());
    EXPECT_EQ(load_record(folder).record.episodes.size(), 4U);
    EXPECT_FALSE(fs::exists(folder + "/.history.abcdef"));
}

TEST(write_pace, is_prompt_in_an_outage_and_slow_in_a_storm) {
    using namespace std::chrono_literals;
    status::write_pace pace;
    status::write_pace::clock::time_point now;
    const auto writes_in = [&](std::chrono::seconds time) {
        unsigned writes = 0;
        for (const auto end = now + time; now < end; now += 250ms) {
            if (pace.allows(episode_book::change::episodes, now)) {
                pace.count_write(now);
                ++writes;
            }
        }
        return writes;
    };
    EXPECT_FALSE(pace.allows(episode_book::change::none, now));
    EXPECT_EQ(writes_in(15s), 30U);
    EXPECT_LT(writes_in(24h), 1500U);
    EXPECT_TRUE(pace.allows(episode_book::change::reports, now + 1s));
    now += 1h;
    EXPECT_EQ(writes_in(10s), 20U);
}

}  // namespace
}  // namespace diskhb::history::record_store_tests
