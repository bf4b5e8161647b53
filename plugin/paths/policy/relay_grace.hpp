// SPDX-License-Identifier: BSD-3-Clause
// For how long a node keeps its services once the relay no longer serves all its clients. Gaps add
// up, so a relay that works only now and then keeps none. A pure state machine that counts steps of
// 100 ms; not thread-safe.
#pragma once

#include <algorithm>
#include <optional>

#include "plugin/sensor/recorded.hpp"

namespace diskhb::ringd {

class relay_grace {
  public:
    enum class clients {
        relayed,
        unserved,
        on_own_nic,  // as after the repair, before the nodes have found each other
    };

    void step(clients now) noexcept {
        if (now == clients::relayed) {
            debt_ = std::max(debt_.value_or(0), 1U) - 1;
        } else if (debt_) {
            debt_ = std::min(*debt_ + (now == clients::unserved ? 10 : 3), debt_most);
        }
    }
    bool keeps_services() const noexcept { return debt_ && *debt_ < debt_most; }

  private:
    // 1.3 s; the proof itself takes 0.7 s to end.
    static constexpr unsigned debt_most = 130;

    std::optional<unsigned> debt_;  // unset until the relay has served the clients
    DISKHB_RECORDED_CLASS(relay_grace, debt_)
};

}  // namespace diskhb::ringd
