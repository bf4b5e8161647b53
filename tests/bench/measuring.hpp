// SPDX-License-Identifier: BSD-3-Clause
// Shared by all measurements: exact waiting, statistics of times, and rounds. All times are
// CLOCK_MONOTONIC, which all processes of a machine share. All functions may be called from any
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <random>
#include <vector>

namespace diskhb::bench {

std::uint64_t now_ns() noexcept;

// Sleeps, then spins for the last 150 us, so that the lateness of the timer (50 us and more) does
// not count as latency. Measurements and their baselines both wait with this function.
void wait_until_ns(std::uint64_t at_ns) noexcept;

// Makes the calling thread's sleeps accurate to about 10 us.
void expect_exact_sleeps() noexcept;

// Send times with a given mean interval. Each interval is between 0.5 and 1.5 times the mean, so
// that the schedule does not synchronize with any polling. The sequence is the same in every run.
class schedule {
  public:
    schedule(std::uint64_t start_ns, std::uint64_t interval_ns) noexcept
        : at_ns_(start_ns), spread_(interval_ns / 2, interval_ns + interval_ns / 2) {}
    std::uint64_t next_ns() { return at_ns_ += spread_(random_); }

  private:
    std::uint64_t at_ns_;
    std::mt19937_64 random_{1};
    std::uniform_int_distribution<std::uint64_t> spread_;
};

// {"count", "p50_us", "p90_us", "p99_us", "p999_us", "max_us"}; only "count" if there are no times.
nlohmann::json summary(std::vector<std::uint64_t> times_ns);
// The times at 201 evenly spaced quantiles, in us: a curve to plot.
nlohmann::json curve_us(std::vector<std::uint64_t> times_ns);

// Calls `measure` until `wanted` rounds had no stall, at most twice that often, and returns all
// rounds. A stall is a time of more than 1 ms in which a processor did not run a real-time thread;
// /proc/stat's steal time misses these. Adds "stalled" and "longest_gap_us" to each round. Throws
// setup_error without the permission for real-time scheduling.
nlohmann::json run_rounds(unsigned wanted, const std::function<nlohmann::json()>& measure);

}  // namespace diskhb::bench
