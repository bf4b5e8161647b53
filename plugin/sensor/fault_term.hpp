// SPDX-License-Identifier: BSD-3-Clause
// How long a network counts as faulty. Times are numbers of steps of 100 ms. A pure state machine;
// not thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>

#include "plugin/sensor/recorded.hpp"

namespace diskhb::sensor {

class fault_term {
  public:
    // A fault lasts this long after its last sign, twice as long each time that it soon returns.
    static constexpr unsigned least = 300;
    static constexpr unsigned most = 32 * least;
    static constexpr unsigned forget_after = 6000;

    void take_sign(std::uint64_t now) noexcept {
        if (is_over(now)) {
            const bool is_back = end_ != 0 && now < end_ + forget_after;
            length_ = is_back ? std::min(2 * length_, most) : least;
        }
        end_ = now + length_;
    }
    bool is_over(std::uint64_t now) const noexcept { return now >= end_; }
    unsigned left(std::uint64_t now) const noexcept {
        return is_over(now) ? 0 : static_cast<unsigned>(end_ - now);
    }

  private:
    unsigned length_ = least;
    std::uint64_t end_ = 0;
    DISKHB_RECORDED_CLASS(fault_term, length_, end_)
};

}  // namespace diskhb::sensor
