// SPDX-License-Identifier: BSD-3-Clause
// Decides when the flusher writes, and why. A pure function of its input; call it only
// when no I/O is in flight.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/clock.hpp"
#include "diskhb/statistics.hpp"

namespace diskhb::engine {

// A leading frame waits this long for the frames that follow it: each write takes a whole block.
inline constexpr std::uint64_t leading_wait_ns = 500'000;

struct flush_options {
    bool when_idle = true;
    std::size_t fill_bytes = 0;
    std::uint64_t deadline_ns = 0;
    std::uint64_t beat_ns = 0;
};

struct flush_facts {
    std::size_t queued_bytes = 0;
    std::uint64_t oldest_ns = 0;      // submission time of the oldest queued frame, if any
    std::uint64_t last_write_ns = 0;  // when the table block was last written
    bool after_write = false;         // a write has just completed; affects only `reason`
    std::optional<std::uint64_t> acknowledge_by_ns;  // when an acknowledgement is due
    bool is_leading = false;                         // the newest queued frame is
};

struct flush_decision {
    std::optional<counter> reason;            // if set: write now and increment this counter
    std::uint64_t sleep_until_ns = never_ns;  // if `reason` is not set: when to decide again
};

inline flush_decision decide_flush(const flush_options& settings, const flush_facts& input,
                                   std::uint64_t now_ns) noexcept {
    flush_decision decision;
    const auto due = [&](std::uint64_t at_ns, counter reason) {
        if (now_ns >= at_ns) {
            decision.reason = decision.reason.value_or(reason);
        } else if (at_ns < decision.sleep_until_ns) {
            decision.sleep_until_ns = at_ns;
        }
    };
    if (input.queued_bytes > 0) {
        if (settings.when_idle && !input.is_leading) {
            decision.reason =
                input.after_write ? counter::wakes_write_done : counter::wakes_idle_device;
            return decision;
        }
        if (input.queued_bytes >= settings.fill_bytes) {
            decision.reason = counter::wakes_fill;
            return decision;
        }
        const std::uint64_t longest_ns = settings.when_idle ? leading_wait_ns : never_ns;
        due(input.oldest_ns + std::min(settings.deadline_ns, longest_ns), counter::wakes_deadline);
    }
    if (input.acknowledge_by_ns) {
        due(*input.acknowledge_by_ns, counter::wakes_acknowledge);
    }
    due(input.last_write_ns + settings.beat_ns, counter::wakes_beat);
    return decision;
}

}  // namespace diskhb::engine
