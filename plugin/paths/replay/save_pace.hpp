// SPDX-License-Identifier: BSD-3-Clause
// Which decisions of one kind are saved: the first of a storm, and then ever fewer. A pure state
// machine; not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>

namespace diskhb::ringd {

class save_pace {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr unsigned at_once = 3;
    static constexpr std::chrono::minutes first_pause{
        10};  // each further one is four times as long
    static constexpr std::chrono::days pause_most{30};
    static constexpr std::chrono::hours storm_ends_after{6};

    // Call for each decision.
    bool admits(time now) noexcept {
        if (now - decided_at_ >= storm_ends_after) {
            *this = {};
        }
        decided_at_ = now;
        if (saved_ >= at_once) {
            if (now - saved_at_ < pause_) {
                return false;
            }
            pause_ = std::min<time>(4 * pause_, pause_most);
        }
        ++saved_;
        saved_at_ = now;
        return true;
    }

  private:
    unsigned saved_ = 0;  // in this storm
    time saved_at_{0};
    time decided_at_{0};
    time pause_ = first_pause;
};

}  // namespace diskhb::ringd
