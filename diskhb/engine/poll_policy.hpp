// SPDX-License-Identifier: BSD-3-Clause
// Decides when a receiver or a slot copier next reads the node table: often while data is flowing,
// then at intervals that grow until they reach the idle interval, or the spare interval if there
// has been no work for a while. Without a budget they double. With one, they follow the rhythm of
// the frames, and each read must be paid for. A pure state machine; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/poll_price.hpp"
#include "engine/allowance.hpp"
#include "engine/rhythm.hpp"

namespace diskhb::engine {

struct poll_options {
    std::uint64_t hot_ns = 0;        // interval while frames are flowing; 0: back-to-back reads
    std::uint64_t hot_time_ns = 0;   // how long hot_ns applies after the last frames
    std::uint64_t idle_ns = 0;       // longest interval while at work
    std::uint64_t spare_ns = 0;      // longest interval otherwise; unused unless above idle_ns
    std::uint64_t work_time_ns = 0;  // how long idle_ns applies after the last work
    std::uint64_t io_price_ns = 0;   // a second divided by max_iops; 0: no budget
    std::uint64_t slowest_ns = 0;    // the budget may stretch any interval to this

    std::uint64_t longest_ns() const noexcept { return std::max(idle_ns, spare_ns); }
    std::uint64_t stretched_ns() const noexcept { return std::max(longest_ns(), slowest_ns); }
};

// What a poll has cost, and whether it was worth it.
struct poll_outcome {
    std::uint64_t table_ns = 0;  // the duration of its read of the table
    std::uint64_t ios = 0;       // all of this node's I/O on the volume since the previous poll
    std::size_t nodes = 0;       // that poll this volume
    bool has_data = false;
};

class poll_policy {
  public:
    explicit poll_policy(const poll_options& settings) noexcept : settings_(settings) {}

    // Call with what each node has written, this one included.
    void on_work(format::slot_index sender, log::work_set seen, bool is_bulk,
                 std::uint64_t now_ns) noexcept {
        if ((seen & moving) != 0) {
            rhythm_.on_work(sender, seen, is_bulk, now_ns);
            rhythm_.on_movement(now_ns);
            interval_ns_ = 0;
            // Hot polls would take the device and the processor from our stream.
            if ((seen & log::work::stream) == 0) {
                hurry(now_ns);
            }
        }
        if ((seen & log::work::any) != 0) {
            stay_at_work(now_ns);
        }
    }
    // Call when work of no known kind was received, or was sent and a reply may arrive soon.
    void on_activity(std::uint64_t now_ns) noexcept {
        hurry(now_ns);
        stay_at_work(now_ns);
    }
    // Call when data is expected soon, but is not known to be work.
    void hurry(std::uint64_t now_ns) noexcept {
        hot_until_ns_ = now_ns + settings_.hot_time_ns;
        rhythm_.on_movement(now_ns);
    }
    // Keeps the intervals at or below idle_ns for work_time_ns.
    void stay_at_work(std::uint64_t now_ns) noexcept {
        work_until_ns_ = now_ns + settings_.work_time_ns;
    }

    void pay(const poll_outcome& poll, std::uint64_t now_ns) noexcept {
        if (!has_budget()) {
            return;
        }
        // Follows the median, so that one stall does not slow the polls that follow it.
        read_ns_ = read_ns_ == 0 ? poll.table_ns
                                 : std::clamp(poll.table_ns, read_ns_ - read_ns_ / 8,
                                              read_ns_ + read_ns_ / 8 + 1);
        all_io_.spend(poll.ios * settings_.io_price_ns, now_ns);
        if (!poll.has_data) {
            empty_polls_.spend(empty_poll_price_ns(poll.nodes, read_ns_), now_ns);
        }
    }

    // Returns when to issue the next read after the one that was due at due_ns.
    std::uint64_t next_ns(std::uint64_t due_ns, std::uint64_t now_ns) noexcept {
        // Intervals are measured from the start of one read to the start of the next, so that the
        // idle load matches the settings.
        interval_ns_ = std::min(wanted_ns(now_ns), longest_ns(now_ns));
        return std::max(earliest_ns(due_ns, now_ns), due_ns + interval_ns_);
    }
    // The same after we have sent work, which may have shortened the interval.
    std::uint64_t next_after_sending_ns(std::uint64_t due_ns, std::uint64_t now_ns) noexcept {
        return has_budget() ? next_ns(due_ns, now_ns) : now_ns;
    }
    // The first time from now on at which the budget allows that read.
    std::uint64_t earliest_ns(std::uint64_t due_ns, std::uint64_t now_ns) noexcept {
        const std::uint64_t latest_ns = due_ns + std::max(longest_ns(now_ns), settings_.slowest_ns);
        return std::max({now_ns, all_io_.free_by(latest_ns), empty_polls_.free_by(latest_ns)});
    }

    // The work of `own` that would shorten the present interval enough to be worth a wake-up.
    log::work_set wakes_for(format::slot_index own) const noexcept {
        if (is_spare()) {
            return log::work::any;
        }
        if (has_budget() ? interval_ns_ > rhythm::brisk_ns : is_idle()) {
            return moving;
        }
        return has_budget() && rhythm_.last_sender() != own ? log::work::data : 0;
    }

    // These describe the interval that next_ns() last chose. A spare ring is also idle.
    std::uint64_t interval_ns() const noexcept { return interval_ns_; }
    bool is_idle() const noexcept { return interval_ns_ >= settings_.idle_ns; }
    bool is_spare() const noexcept { return interval_ns_ > settings_.idle_ns; }

  private:
    static constexpr log::work_set moving = log::work::data | log::work::filler;

    bool has_budget() const noexcept { return settings_.io_price_ns != 0; }
    std::uint64_t longest_ns(std::uint64_t now_ns) const noexcept {
        return now_ns < work_until_ns_ ? settings_.idle_ns : settings_.longest_ns();
    }
    std::uint64_t wanted_ns(std::uint64_t now_ns) const noexcept {
        constexpr std::uint64_t first_step_ns = 100'000;
        if (now_ns < hot_until_ns_) {
            return settings_.hot_ns;
        }
        return has_budget() ? std::max(rhythm_.interval_ns(now_ns), settings_.hot_ns)
                            : std::max(interval_ns_ * 2, first_step_ns);
    }

    poll_options settings_;
    rhythm rhythm_;
    allowance all_io_;
    allowance empty_polls_;
    std::uint64_t read_ns_ = 0;  // the typical duration of a read of the table
    std::uint64_t hot_until_ns_ = 0;
    std::uint64_t work_until_ns_ = 0;
    std::uint64_t interval_ns_ = 0;
};

}  // namespace diskhb::engine
