// SPDX-License-Identifier: BSD-3-Clause
// Decides when a receiver or a slot copier next reads the node table: often while data is flowing,
// then at intervals that double until they reach the idle interval, or the spare interval if there
// has been no work for a while. A pure state machine; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

namespace diskhb::engine {

struct poll_options {
    std::uint64_t hot_ns = 0;        // interval while frames are flowing; 0: back-to-back reads
    std::uint64_t hot_time_ns = 0;   // how long hot_ns applies after the last frames
    std::uint64_t idle_ns = 0;       // longest interval while at work
    std::uint64_t spare_ns = 0;      // longest interval otherwise; unused unless above idle_ns
    std::uint64_t work_time_ns = 0;  // how long idle_ns applies after the last work

    std::uint64_t longest_ns() const noexcept { return std::max(idle_ns, spare_ns); }
};

class poll_policy {
  public:
    explicit poll_policy(const poll_options& settings) noexcept : settings_(settings) {}

    // Call when work was received, or was sent and a reply may arrive soon.
    void on_activity(std::uint64_t now_ns) noexcept {
        hurry(now_ns);
        stay_at_work(now_ns);
    }
    // Call when data is expected soon, but is not known to be work.
    void hurry(std::uint64_t now_ns) noexcept { hot_until_ns_ = now_ns + settings_.hot_time_ns; }
    // Keeps the intervals at or below idle_ns for work_time_ns.
    void stay_at_work(std::uint64_t now_ns) noexcept {
        work_until_ns_ = now_ns + settings_.work_time_ns;
    }

    // Returns when to issue the next read after the one that was due at due_ns.
    std::uint64_t next_ns(std::uint64_t due_ns, std::uint64_t now_ns) noexcept {
        // Intervals are measured from the start of one read to the start of the next, so that the
        // idle load matches the settings. Doubling reaches the idle interval within a few reads.
        constexpr std::uint64_t first_step_ns = 100'000;
        const std::uint64_t wanted_ns =
            now_ns < hot_until_ns_ ? settings_.hot_ns : std::max(interval_ns_ * 2, first_step_ns);
        interval_ns_ = std::min(
            wanted_ns, now_ns < work_until_ns_ ? settings_.idle_ns : settings_.longest_ns());
        return std::max(now_ns, due_ns + interval_ns_);
    }

    // These describe the interval that next_ns() last chose. A spare ring is also idle.
    std::uint64_t interval_ns() const noexcept { return interval_ns_; }
    bool is_idle() const noexcept { return interval_ns_ >= settings_.idle_ns; }
    bool is_spare() const noexcept { return interval_ns_ > settings_.idle_ns; }

  private:
    poll_options settings_;
    std::uint64_t hot_until_ns_ = 0;
    std::uint64_t work_until_ns_ = 0;
    std::uint64_t interval_ns_ = 0;
};

}  // namespace diskhb::engine
