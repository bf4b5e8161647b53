// SPDX-License-Identifier: BSD-3-Clause
// A clock that NTP does not slew, and that advances while the machine is suspended. The lease waits
// for timers on other nodes; if its own clock could be fast as well, it would have to wait longer.
// Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <ctime>

#include "base/clock.hpp"

namespace diskhb::quorumd {

class unslewed_clock final : public clock {
  public:
    std::uint64_t now_ns() const noexcept override {
        // In this order, a delay between the two reads can only make the difference too small.
        const std::int64_t boot_ns = read_ns(CLOCK_BOOTTIME);
        const std::int64_t suspended_ns = boot_ns - read_ns(CLOCK_MONOTONIC);
        std::int64_t known_ns = suspended_ns_;
        while (known_ns < suspended_ns &&
               !suspended_ns_.compare_exchange_weak(known_ns, suspended_ns)) {
        }
        return static_cast<std::uint64_t>(read_ns(CLOCK_MONOTONIC_RAW) + suspended_ns_);
    }

  private:
    static std::int64_t read_ns(clockid_t which) noexcept {
        timespec now{};
        ::clock_gettime(which, &now);
        return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
    }

    mutable std::atomic<std::int64_t> suspended_ns_ = 0;  // the longest total seen
};

}  // namespace diskhb::quorumd
