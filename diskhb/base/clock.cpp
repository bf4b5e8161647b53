// SPDX-License-Identifier: BSD-3-Clause
#include "base/clock.hpp"

#include <sys/random.h>

#include <chrono>
#include <ctime>

#include "base/unslewed_time.hpp"
#include "diskhb/error.hpp"

namespace diskhb {

std::uint64_t system_clock::now_ns() const noexcept {
    static constinit unslewed_time time;
    return time.now_ns([](clockid_t which) {
        timespec now{};
        ::clock_gettime(which, &now);
        return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
    });
}

std::uint64_t steady_ns() noexcept {
    return static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch() /
                                      std::chrono::nanoseconds(1));
}

std::uint64_t random_incarnation() {
    std::uint64_t drawn = 0;
    while (drawn == 0 || drawn == UINT64_MAX) {  // the highest marks a reserved slot
        if (::getrandom(&drawn, sizeof drawn, 0) != static_cast<ssize_t>(sizeof drawn)) {
            throw setup_error(exit_failed,
                              "cannot get random numbers from the kernel: getrandom(2) failed");
        }
    }
    return drawn;
}

}  // namespace diskhb
