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

// NTP does not slew this clock, so other nodes can rely on its rate; time in suspend counts. The
// kernel's timers are slewed: a sleep may end early, so read the clock again after it.
class system_clock final : public clock {
  public:
    std::uint64_t now_ns() const noexcept override;
};

// std::chrono::steady_clock in nanoseconds: slewed, like the timers of Asio and Corosync.
std::uint64_t steady_ns() noexcept;

// 64 random bits from getrandom(2), never 0. Throws setup_error if the call fails.
std::uint64_t random_incarnation();

// A step function returns this as the time of its next call if it has nothing to do until an event
// occurs.
inline constexpr std::uint64_t never_ns = UINT64_MAX;

}  // namespace diskhb
