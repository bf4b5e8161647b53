// SPDX-License-Identifier: BSD-3-Clause
// Keeps Pacemaker from fencing a node again that we have had fenced. The fencer can announce its
// result only in the new membership, and waits 0.2 s if Corosync turns down its first message
// there. The DC would plan sooner than that. Main thread only.
#pragma once

#include <spdlog/fwd.h>

#include "plugin/pacemaker/unit/pacemaker_view.hpp"

namespace diskhb::pacemaker {

class transition_delay {
  public:
    transition_delay(spdlog::logger& log, pacemaker_view& view) : log_(log), view_(view) {}

    // Before a request to fence, which must not depend on its success.
    void set();
    // Removes the delay, also one that another node or an earlier process has set.
    void step(bool is_needed);

  private:
    spdlog::logger& log_;
    pacemaker_view& view_;
    moment look_at_{0};
};

}  // namespace diskhb::pacemaker
