// SPDX-License-Identifier: BSD-3-Clause
// Limits the rate of I/O: each I/O has a price in time, and the next one waits until that is paid.
// A pure state machine; not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

namespace diskhb::engine {

class allowance {
  public:
    // The most that a pause saves up, so that a short exchange runs at full speed.
    static constexpr std::uint64_t burst_ns = 20'000'000;

    void spend(std::uint64_t price_ns, std::uint64_t now_ns) noexcept {
        free_ns_ = std::max(free_ns_, now_ns - std::min(now_ns, burst_ns)) + price_ns;
    }
    // When the next I/O may begin. Forgives the debt that would last beyond latest_ns.
    std::uint64_t free_by(std::uint64_t latest_ns) noexcept {
        free_ns_ = std::min(free_ns_, latest_ns);
        return free_ns_;
    }

  private:
    std::uint64_t free_ns_ = 0;
};

}  // namespace diskhb::engine
