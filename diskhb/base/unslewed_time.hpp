// SPDX-License-Identifier: BSD-3-Clause
// The time of system_clock. No clock of the kernel is both free of NTP's slewing, which reaches
// 8.33 % with chrony's defaults, and advances during suspend; so this combines three. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <ctime>

namespace diskhb {

class unslewed_time {
  public:
    // read_ns(clockid_t) returns the time of one of the kernel's clocks.
    template <typename Read>
    std::uint64_t now_ns(Read read_ns) noexcept {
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
    std::atomic<std::int64_t> suspended_ns_ = 0;  // the longest total seen
};

}  // namespace diskhb
