// SPDX-License-Identifier: BSD-3-Clause
// Limits a thread to half of a processor, apart from short bursts. The kernel runs hardly any
// ordinary thread beside a busy real-time thread, not even its own workers that complete our I/O.
// A pure state machine; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

namespace diskhb {

class cpu_budget {
  public:
    // How long a thread that has been idle may run without a pause.
    static constexpr std::int64_t burst_ns = 10'000'000;
    // A much shorter sleep could end before the kernel has switched to another thread.
    static constexpr std::int64_t pause_ns_min = 500'000;
    // In a virtual machine, a stopped processor can count as time that the thread has used.
    static constexpr std::int64_t pause_ns_max = 10'000'000;
    // Polling slows down to this interval long before the budget is used up: at an eighth of a
    // processor. Otherwise polls that find nothing take the time of the programs that would send.
    static constexpr std::uint64_t loaded_poll_ns = 250'000;

    // Whether the budget may be used up. Until then, the caller can save the system call that reads
    // the thread's processor time.
    bool is_due(std::uint64_t now_ns) const noexcept {
        return static_cast<std::int64_t>(now_ns - at_ns_) >= credit_ns_;
    }

    // `used_ns`: the thread's processor time since its start. Returns how long it must sleep now.
    std::uint64_t step(std::uint64_t used_ns, std::uint64_t now_ns) noexcept {
        const auto busy_ns = static_cast<std::int64_t>(used_ns - used_ns_);
        const auto idle_ns = static_cast<std::int64_t>(now_ns - at_ns_) - busy_ns;
        credit_ns_ = std::clamp(credit_ns_ + idle_ns - busy_ns, -pause_ns_max, burst_ns);
        is_loaded_ = 7 * busy_ns > idle_ns;
        used_ns_ = used_ns;
        at_ns_ = now_ns;
        return credit_ns_ > 0 ? 0 : static_cast<std::uint64_t>(std::max(-credit_ns_, pause_ns_min));
    }

    // The shortest timeout for a wait of the thread, according to the last step.
    std::uint64_t shortest_wait_ns() const noexcept { return is_loaded_ ? loaded_poll_ns : 0; }

  private:
    bool is_loaded_ = false;
    std::int64_t credit_ns_ = 0;  // idle time minus busy time
    std::uint64_t used_ns_ = 0;
    std::uint64_t at_ns_ = 0;
};

}  // namespace diskhb
