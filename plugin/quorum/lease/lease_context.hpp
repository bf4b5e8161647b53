// SPDX-License-Identifier: BSD-3-Clause
// What the parts of lease_safety share: the options, the time of the current step, and the output.
#pragma once

#include <cstdint>
#include <vector>

#include "plugin/quorum/lease/lease_types.hpp"

namespace diskhb::quorumd {

// The lease's timeouts in nanoseconds, and values derived from them.
struct lease_times {
    explicit lease_times(const timings& times) noexcept
        : interval_ns(to_ns(times.interval)),
          drop_ns(to_ns(times.drop)),
          take_ns(to_ns(times.take)),
          brief_take_ns(to_ns(brief_take(times))),
          settle_ns(to_ns(times.settle)),
          margin_ns(to_ns(times.margin)),
          answer_ns(to_ns(times.answer)),
          message_ns(to_ns(slewed(times.detection) + times.margin)),
          poll_ns(to_ns(slewed(times.device_timeout)) + message_ns),
          device_timeout_ns(to_ns(times.device_timeout)),
          hold_ns(to_ns(times.hold)) {}

    std::uint64_t interval_ns, drop_ns, take_ns, brief_take_ns, settle_ns, margin_ns, answer_ns;
    // Maximum time until a votequorum message has gone around the token ring, or the membership has
    // changed.
    std::uint64_t message_ns;
    // How long votequorum may continue to count a vote after the last poll that included it.
    std::uint64_t poll_ns;
    std::uint64_t device_timeout_ns;
    std::uint64_t hold_ns;
};

struct lease_counters {
    std::uint64_t blocks_disappeared = 0;  // our blocks that a volume no longer returns
    std::uint64_t clock_standstills = 0;   // number of times our clock was stopped
    std::uint64_t grants_overruled = 0;    // our grants and votes ended by a later grant
};

struct lease_context {
    explicit lease_context(const lease_options& chosen)
        : options(chosen),
          times(chosen.times),
          majority(first_volumes(chosen.volumes), chosen.new_volumes) {}

    // Reports an event that the other nodes must read at once.
    void announce(lease_event event) {
        events.push_back(event);
        has_news = true;
    }

    lease_options options;
    lease_times times;
    volume_majority majority;
    electorate voters;
    std::uint64_t now_ns = 0;
    std::vector<lease_event> events;
    bool has_news = false;  // the next block is due immediately
    lease_counters counters;
};

}  // namespace diskhb::quorumd
