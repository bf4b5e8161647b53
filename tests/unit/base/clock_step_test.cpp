// SPDX-License-Identifier: BSD-3-Clause
// A step of the wall clock lengthens no timed wait, neither of the library nor of a program that
// uses it. The host's clock stays: this program has its own copies of the C library's timed waits,
// which act as the kernel does if the clock is set back during a wait on CLOCK_REALTIME.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <array>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <future>
#include <mutex>
#include <shared_mutex>

#include "diskhb/node.hpp"

namespace {

using namespace std::chrono_literals;

constexpr auto asked = 100ms;
constexpr auto step = 10s;

// Calls the C library's function, with a deadline that is later by the step.
template <typename... Argument>
int set_back(const char* name, const timespec* deadline, Argument*... arguments) {
    const auto real =
        reinterpret_cast<int (*)(Argument*..., const timespec*)>(::dlsym(RTLD_NEXT, name));
    const timespec later{deadline->tv_sec + step.count(), deadline->tv_nsec};
    return real(arguments..., &later);
}

void expect_no_delay(const auto& wait) {
    const auto begin = std::chrono::steady_clock::now();
    wait();
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
    EXPECT_GE(took, asked);
    EXPECT_LT(took, step);
}

// The wait is that of another thread, since this one holds the mutex.
template <typename Mutex>
void expect_no_delay_for_lock() {
    Mutex mutex;
    const std::scoped_lock held(mutex);
    const auto waits = [&] { EXPECT_FALSE(mutex.try_lock_for(asked)); };
    expect_no_delay([&] { std::async(std::launch::async, waits).get(); });
}

}  // namespace

extern "C" {
int pthread_cond_timedwait(pthread_cond_t* changed, pthread_mutex_t* mutex, const timespec* end) {
    return set_back(__func__, end, changed, mutex);
}
int pthread_mutex_timedlock(pthread_mutex_t* mutex, const timespec* end) noexcept {
    return set_back(__func__, end, mutex);
}
int pthread_rwlock_timedwrlock(pthread_rwlock_t* mutex, const timespec* end) noexcept {
    return set_back(__func__, end, mutex);
}
}

TEST(clock_step, does_not_delay_the_timeout_of_a_node) {
    diskhb::node_options options;
    options.node_id = 1;
    options.peers = {2};
    diskhb::node node("/nonexistent", options);
    std::array<std::byte, 64> buffer{};
    expect_no_delay([&] { EXPECT_FALSE(node.receive(buffer, asked)); });
}

TEST(clock_step, does_not_delay_a_condition_variable) {
    std::mutex mutex;
    std::condition_variable changed;
    std::unique_lock held(mutex);
    expect_no_delay([&] { EXPECT_FALSE(changed.wait_for(held, asked, [] { return false; })); });
}

TEST(clock_step, does_not_delay_a_mutex) { expect_no_delay_for_lock<std::timed_mutex>(); }

TEST(clock_step, does_not_delay_a_shared_mutex) {
    expect_no_delay_for_lock<std::shared_timed_mutex>();
}
