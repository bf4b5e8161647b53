// SPDX-License-Identifier: BSD-3-Clause
// Whether an idle Pacemaker is likely to stay idle. It is also idle between two commands of an
// administrator, and just after a change of the network. A pure state machine; not thread-safe.
#pragma once

#include <chrono>
#include <utility>

#include "plugin/paths/policy/network_outlook.hpp"

namespace diskhb::pacemaker {

class pause_watch {
  public:
    using time = std::chrono::nanoseconds;
    static constexpr std::chrono::seconds pause{2};
    // Some agents change the CIB so often that it never pauses.
    static constexpr std::chrono::seconds patience{60};

    // `changes` counts those of the CIB.
    bool step(unsigned long changes, const paths::network_outlook& outlook, time now) {
        if (std::exchange(changes_, changes) != changes) {
            restless_since_ = now - changed_at_ >= pause ? now : restless_since_;
            changed_at_ = now;
        }
        if (std::exchange(outlook_, outlook) != outlook) {
            settles_at_ = now + pause;
        }
        return now >= settles_at_ &&
               (now - changed_at_ >= pause || now - restless_since_ >= patience);
    }

  private:
    unsigned long changes_ = 0;
    time changed_at_{0};
    time restless_since_{0};
    paths::network_outlook outlook_;
    time settles_at_{0};
};

}  // namespace diskhb::pacemaker
