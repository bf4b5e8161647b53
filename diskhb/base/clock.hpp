// SPDX-License-Identifier: BSD-3-Clause
// A node's clock and source of random numbers. Code that makes decisions gets both from its caller,
// so that tests can control them.
#pragma once

#include <cstdint>

namespace diskhb {

// A node's clock in nanoseconds: monotonic, includes time spent suspended, never 0. Thread-safe.
class clock {
  public:
    virtual ~clock() = default;
    virtual std::uint64_t now_ns() const noexcept = 0;
};

// Reads CLOCK_BOOTTIME, which, unlike CLOCK_MONOTONIC, advances during suspend. The time spent
// suspended therefore counts towards the age of queued frames.
class system_clock final : public clock {
  public:
    std::uint64_t now_ns() const noexcept override;
};

// The time of std::chrono::steady_clock in nanoseconds, for code that also uses the timers of Asio.
std::uint64_t steady_ns() noexcept;

// 64 random bits from getrandom(2), never 0. Throws setup_error if the call fails.
std::uint64_t random_incarnation();

// A step function returns this as the time of its next call if it has nothing to do until an event
// occurs.
inline constexpr std::uint64_t never_ns = UINT64_MAX;

}  // namespace diskhb
