// SPDX-License-Identifier: BSD-3-Clause
// When the resource agents must report without waiting for a monitor. Each attribute that changes
// makes Pacemaker plan again, and it then orders nothing until all running actions have ended. So
// the attributes of an outage go before its standby. A pure state machine; not thread-safe.
#pragma once

#include <set>

#include "plugin/rules/node_role.hpp"

namespace diskhb::rules {

class report_schedule {
  public:
    using time = std::chrono::nanoseconds;
    // The agents' usual dampening. It ends before Corosync's usual timeouts, so that the standby
    // has little left to wait for.
    static constexpr std::chrono::seconds early{5};
    // No dampening is longer.
    static constexpr std::chrono::seconds undampened{3600};

    // If a report is due, returns for how long a dampening its changes count as lasting.
    std::optional<std::chrono::seconds> step(const network_outlook& outlook,
                                             const std::set<std::uint32_t>& in_standby, time now);

  private:
    network_outlook former_;
    std::optional<time> early_at_;
};

}  // namespace diskhb::rules
