// SPDX-License-Identifier: BSD-3-Clause
// The bounds of the saved decisions, and disks that fail.
#include <sys/resource.h>
#include <sys/stat.h>

#include <csignal>

#include "base/content_of.hpp"
#include "saving_test.hpp"

namespace diskhb::replay::store_tests {

using paths::decision_kind;
using paths::decision_store;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

using stored_decision = saving_test;

void save(decision_store& store, decision_kind kind, std::chrono::seconds now) {
    store.save(kind, now, [&](const std::string&) { return std::to_string(now.count()); });
}

TEST_F(stored_decision, of_a_day_of_flapping_are_few_and_begin_with_the_first) {
    decision_store store(log(), folder());
    for (auto now = 0s; now < 24h; now += 5s) {
        save(store, decision_kind::relay, now);
        finish(store, now);
    }
    std::vector<std::string> times;
    std::ranges::transform(files("relay"), std::back_inserter(times), content_of);
    EXPECT_THAT(times, ElementsAre("0", "5", "10", "610", "3010", "12610", "51010"));
    save(store, decision_kind::close, 24h);
    finish(store, 24h);
    EXPECT_THAT(files("close"), SizeIs(1));
}

TEST_F(stored_decision, displaces_only_the_oldest_of_its_kind) {
    decision_store store(log(), folder());
    save(store, decision_kind::relay, 0s);
    for (int day = 0; day < 15; ++day) {
        save(store, decision_kind::close, day * 24h);
        finish(store, day * 24h);
    }
    ASSERT_THAT(files("close"), SizeIs(decision_store::files_most));
    EXPECT_EQ(content_of(files("close").front()), std::to_string(5 * 86400));
    EXPECT_THAT(files("relay"), SizeIs(1));
}

TEST_F(stored_decision, that_finds_no_folder_is_one_message) {
    decision_store store(log(), folder() + "/below");
    for (const auto now : {1s, 2s, 3s}) {
        save(store, decision_kind::close, now);
        finish(store, now);
    }
    EXPECT_THAT(lines_with("decision"), ElementsAre(HasSubstr("below: No such file or directory")));
}

TEST_F(stored_decision, that_cannot_be_written_leaves_nothing_and_displaces_nothing) {
    decision_store store(log(), folder());
    for (unsigned day = 0; day < decision_store::files_most; ++day) {
        save(store, decision_kind::close, day * 24h);
        finish(store, day * 24h);
    }
    const auto before = files("close");
    rlimit usual{};
    ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &usual), 0);
    const rlimit two_bytes{2, usual.rlim_max};
    (void)std::signal(SIGXFSZ, SIG_IGN);
    ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &two_bytes), 0);
    save(store, decision_kind::close, 1000h);
    save(store, decision_kind::relay, 1000h);
    finish(store, 1000h);
    ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &usual), 0);
    EXPECT_THAT(lines_with("cannot save"), ElementsAre(HasSubstr("File too large")));
    EXPECT_EQ(files("close"), before);
    EXPECT_FALSE(std::filesystem::exists(folder() + "/close.new"));
}

// To open a FIFO without a reader hangs.
TEST_F(stored_decision, that_hangs_holds_up_neither_steps_nor_the_stop) {
    std::filesystem::create_directory(folder());
    const std::string fifo = folder() + "/close.new";
    ASSERT_EQ(mkfifo(fifo.c_str(), 0600), 0);
    unsigned made = 0;
    {
        decision_store store(log(), folder());
        for (auto now = 0h; now < 1000h; now += 24h) {
            store.save(decision_kind::close, now,
                       [&](const std::string&) { return std::to_string(++made); });
            store.step(now);
        }
    }
    EXPECT_EQ(made, 1 + decision_store::waiting_most);
    EXPECT_THAT(lines_with("cannot save"), ElementsAre(HasSubstr("has not answered for 10 s")));
    EXPECT_EQ(content_of(fifo), "1");
    // The thread fails to sync a FIFO, and removes it.
    for (int round = 0; round < 20000 && std::filesystem::exists(fifo); ++round) {
        std::this_thread::sleep_for(1ms);
    }
    EXPECT_THAT(files("close"), IsEmpty());
}

}  // namespace diskhb::replay::store_tests
