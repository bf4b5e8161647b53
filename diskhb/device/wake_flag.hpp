// SPDX-License-Identifier: BSD-3-Clause
// The wake-up of a queue's thread. That thread sleeps on this flag, or elsewhere while it waits for
// a device. Only raise() may be called by other threads.
#pragma once

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>

namespace diskhb::device {

class wake_flag {
  public:
    // Returns true if the thread sleeps elsewhere: the caller must then wake it there.
    bool raise() noexcept {
        const std::uint32_t before = state_.exchange(raised, std::memory_order_acq_rel);
        if (before == asleep_here) {
            syscall(SYS_futex, &state_, FUTEX_WAKE_PRIVATE, 1, nullptr, nullptr, 0);
        }
        return before == asleep_elsewhere;
    }

    // Whether the flag was raised. The thread then sees all that was stored before raise().
    bool lower() noexcept { return state_.exchange(awake, std::memory_order_acq_rel) == raised; }

    // Both return at once if the flag is raised, and leave it so.
    void sleep(std::chrono::nanoseconds longest) noexcept {
        const auto whole = std::chrono::duration_cast<std::chrono::seconds>(longest);
        const timespec limit{static_cast<time_t>(whole.count()),
                             static_cast<long>((longest - whole).count())};
        sleep_as(asleep_here, [&] {
            syscall(SYS_futex, &state_, FUTEX_WAIT_PRIVATE, asleep_here, &limit, nullptr, 0);
        });
    }
    template <class Sleep>
    void sleep_elsewhere(const Sleep& sleep_there) noexcept {
        sleep_as(asleep_elsewhere, sleep_there);
    }

  private:
    enum : std::uint32_t { awake, raised, asleep_here, asleep_elsewhere };

    template <class Sleep>
    void sleep_as(std::uint32_t asleep, const Sleep& sleep_so) noexcept {
        if (std::uint32_t expected = awake; state_.compare_exchange_strong(expected, asleep)) {
            sleep_so();
            state_.compare_exchange_strong(asleep, awake);
        }
    }

    std::atomic<std::uint32_t> state_{awake};
    static_assert(sizeof state_ == sizeof(std::uint32_t));
};

}  // namespace diskhb::device
