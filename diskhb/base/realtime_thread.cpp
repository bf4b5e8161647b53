// SPDX-License-Identifier: BSD-3-Clause
#include "base/realtime_thread.hpp"

#include <sched.h>

#include <chrono>
#include <ctime>
#include <thread>

#include "base/clock.hpp"

namespace diskhb {

realtime_thread::realtime_thread(int priority) noexcept {
    sched_param parameters{};
    parameters.sched_priority = priority;
    // On Linux, 0 is the calling thread.
    is_realtime_ = priority != 0 && ::sched_setscheduler(0, SCHED_RR, &parameters) == 0;
}

void realtime_thread::keep_budget() noexcept {
    if (!is_realtime_ || !budget_.is_due(steady_ns())) {
        return;
    }
    timespec used{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    const auto used_ns = static_cast<std::uint64_t>(used.tv_sec * 1'000'000'000LL + used.tv_nsec);
    std::this_thread::sleep_for(std::chrono::nanoseconds(budget_.step(used_ns, steady_ns())));
}

}  // namespace diskhb
