// SPDX-License-Identifier: BSD-3-Clause
// Helpers for the engine's threads: thread setup, retry delays, classification of errors.
#pragma once

#include <pthread.h>
#include <sys/prctl.h>

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "device/block_device.hpp"
#include "diskhb/node.hpp"

namespace diskhb::engine {

// The delay before reopening a volume that was rejected, lost or missing.
constexpr std::chrono::nanoseconds reopen_pause(bool is_refused) noexcept {
    return is_refused ? std::chrono::seconds(2) : std::chrono::milliseconds(250);
}
inline constexpr std::chrono::nanoseconds superblock_timeout = std::chrono::seconds(5);

constexpr std::uint64_t ns_of(std::chrono::nanoseconds duration) noexcept {
    return static_cast<std::uint64_t>(duration.count());
}

inline device::backend backend_of(io_backend wanted) noexcept {
    switch (wanted) {
        case io_backend::uring:
            return device::backend::uring;
        case io_backend::posix:
            return device::backend::posix;
        case io_backend::automatic:
            break;
    }
    return device::backend::automatic;
}

// Minimizes the timer slack (prctl(2)): the default of 50 us could prolong every sleep of a
// receiver that is polling at short intervals.
inline void set_up_thread(const char* name) noexcept {
    ::prctl(PR_SET_TIMERSLACK, 1UL, 0UL, 0UL, 0UL);
    ::pthread_setname_np(::pthread_self(), name);
}

// Time until at_ns, capped at 1 s so that a stop request is noticed even without a wake-up.
inline std::chrono::nanoseconds until(std::uint64_t at_ns, std::uint64_t now_ns) noexcept {
    constexpr std::chrono::nanoseconds longest = std::chrono::seconds(1);
    if (at_ns <= now_ns) {
        return std::chrono::nanoseconds(0);
    }
    return std::min(longest, std::chrono::nanoseconds(std::min<std::uint64_t>(
                                 at_ns - now_ns, static_cast<std::uint64_t>(longest.count()))));
}

// Whether the volume will remain unusable until an administrator intervenes. A missing volume, in
// contrast, can return at any time.
inline bool is_refusal(const boost::system::error_code& error) noexcept {
    return error.category() == error_category() && error != errc::timed_out &&
           error != errc::io_failed;
}

}  // namespace diskhb::engine
