// SPDX-License-Identifier: BSD-3-Clause
#include "base/realtime_thread.hpp"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>

#include <fstream>
#include <iterator>
#include <thread>

#include "base/priority_mutex.hpp"
#include "support/real_node.hpp"

namespace diskhb::realtime_thread_tests {
namespace {

bool may_be_realtime() {
    bool is_permitted = false;
    std::jthread([&] { is_permitted = realtime_thread(1).is_realtime(); }).join();
    return is_permitted;
}

// Field 18 of proc_pid_stat(5), which includes an inherited priority: -1 - priority for real time.
int effective_priority() {
    std::ifstream file("/proc/thread-self/stat");
    return std::stoi(*std::next(std::istream_iterator<std::string>(file), 17));
}

TEST(realtime_thread_test, changes_only_its_own_thread_and_makes_it_sleep) {
    if (!may_be_realtime()) {
        GTEST_SKIP() << "real-time scheduling is not permitted";
    }
    std::jthread([] {
        EXPECT_FALSE(realtime_thread(0).is_realtime());
        realtime_thread scheduling(1);
        EXPECT_EQ(sched_getscheduler(0), SCHED_RR);
        const auto sleeps = [] {
            rusage usage{};
            getrusage(RUSAGE_THREAD, &usage);
            return usage.ru_nvcsw;
        };
        const auto wanted = sleeps() + 10;
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(10);
        while (sleeps() < wanted && std::chrono::steady_clock::now() < end) {
            scheduling.keep_budget();
        }
        EXPECT_GE(sleeps(), wanted);
    }).join();
    EXPECT_NE(sched_getscheduler(0), SCHED_RR);
}

TEST(priority_mutex_test, lends_its_owner_the_priority_of_a_waiting_thread) {
    if (!may_be_realtime()) {
        GTEST_SKIP() << "real-time scheduling is not permitted";
    }
    priority_mutex mutex;
    std::unique_lock owner(mutex);
    const std::jthread waiter([&] {
        const realtime_thread scheduling(7);
        const std::lock_guard guard(mutex);
    });
    EXPECT_TRUE(test::eventually([] { return effective_priority() == -8; }));
    owner.unlock();
}

}  // namespace
}  // namespace diskhb::realtime_thread_tests
