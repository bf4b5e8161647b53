// SPDX-License-Identifier: BSD-3-Clause
#include "measuring.hpp"

#include <pthread.h>
#include <sched.h>
#include <sys/prctl.h>
#include <time.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "diskhb/error.hpp"

namespace diskhb::bench {
namespace {

double at_share_us(const std::vector<std::uint64_t>& sorted_ns, double share) {
    const auto last = static_cast<double>(sorted_ns.size() - 1);
    return static_cast<double>(sorted_ns[static_cast<std::size_t>(share * last + 0.5)]) / 1000;
}

constexpr std::uint64_t stall_ns = 1'000'000;

// A real-time thread on each processor sleeps for stall_ns at a time, and records how late it
// wakes.
class stall_watch {
  public:
    stall_watch() {
        cpu_set_t allowed{};
        ::sched_getaffinity(0, sizeof allowed, &allowed);
        for (unsigned processor = 0; processor < CPU_SETSIZE; ++processor) {
            if (CPU_ISSET(processor, &allowed)) {
                start(processor);
            }
        }
    }
    // The longest delay since the last call.
    std::uint64_t take_longest_ns() noexcept { return longest_ns_.exchange(0); }

  private:
    void start(unsigned processor) {
        auto& thread = threads_.emplace_back([this](std::stop_token stop) { watch(stop); });
        cpu_set_t only{};
        CPU_SET(processor, &only);
        const sched_param highest{::sched_get_priority_max(SCHED_FIFO)};
        if (::pthread_setaffinity_np(thread.native_handle(), sizeof only, &only) != 0 ||
            ::pthread_setschedparam(thread.native_handle(), SCHED_FIFO, &highest) != 0) {
            throw setup_error(exit_failed, "cannot start a real-time thread: run as root");
        }
    }
    void watch(const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            const std::uint64_t due_ns = now_ns() + stall_ns;
            std::this_thread::sleep_for(std::chrono::nanoseconds(stall_ns));
            const std::uint64_t late_ns = now_ns() - due_ns;
            for (auto known_ns = longest_ns_.load();
                 known_ns < late_ns && !longest_ns_.compare_exchange_weak(known_ns, late_ns);) {
            }
        }
    }

    std::atomic<std::uint64_t> longest_ns_ = 0;
    std::vector<std::jthread> threads_;
};

}  // namespace

std::uint64_t now_ns() noexcept {
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    return static_cast<std::uint64_t>(now.tv_sec) * 1'000'000'000 +
           static_cast<std::uint64_t>(now.tv_nsec);
}

void wait_until_ns(std::uint64_t at_ns) noexcept {
    constexpr std::uint64_t spin_ns = 150'000;
    if (at_ns > now_ns() + spin_ns) {
        const std::uint64_t wake_ns = at_ns - spin_ns;
        const timespec until{static_cast<time_t>(wake_ns / 1'000'000'000),
                             static_cast<long>(wake_ns % 1'000'000'000)};
        ::clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, nullptr);
    }
    while (now_ns() < at_ns) {
    }
}

void expect_exact_sleeps() noexcept { ::prctl(PR_SET_TIMERSLACK, 1UL); }

nlohmann::json summary(std::vector<std::uint64_t> times_ns) {
    nlohmann::json row = {{"count", times_ns.size()}};
    if (times_ns.empty()) {
        return row;
    }
    std::sort(times_ns.begin(), times_ns.end());
    row["p50_us"] = at_share_us(times_ns, 0.50);
    row["p90_us"] = at_share_us(times_ns, 0.90);
    row["p99_us"] = at_share_us(times_ns, 0.99);
    row["p999_us"] = at_share_us(times_ns, 0.999);
    row["max_us"] = at_share_us(times_ns, 1);
    return row;
}

nlohmann::json curve_us(std::vector<std::uint64_t> times_ns) {
    auto points = nlohmann::json::array();
    std::sort(times_ns.begin(), times_ns.end());
    for (int step = 0; step <= 200 && !times_ns.empty(); ++step) {
        points.push_back(at_share_us(times_ns, step / 200.0));
    }
    return points;
}

nlohmann::json run_rounds(unsigned wanted, const std::function<nlohmann::json()>& measure) {
    auto found = nlohmann::json::array();
    stall_watch watch;
    for (unsigned calm = 0; calm < wanted && found.size() < 2 * std::size_t{wanted};) {
        watch.take_longest_ns();
        nlohmann::json round = measure();
        const std::uint64_t gap_ns = watch.take_longest_ns();
        round["longest_gap_us"] = gap_ns / 1000;
        round["stalled"] = gap_ns > stall_ns;
        calm += gap_ns > stall_ns ? 0 : 1;
        found.push_back(std::move(round));
    }
    return found;
}

}  // namespace diskhb::bench
