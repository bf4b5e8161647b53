// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sensor/host_signs.hpp"

#include <algorithm>

namespace diskhb::sensor {

void host_signs::step(bool has_ping, bool has_traffic) noexcept {
    since_ping_ = has_ping ? 0 : std::min(since_ping_ + 1, ping_lasts);
    had_traffic_ = !has_ping && (had_traffic_ || (has_traffic && needs_traffic()));
    steps_ = std::min(steps_ + 1, patience);
    waited_ = unanswered_ == 0 ? 0 : std::min(waited_ + 1, patience);
}

bool host_signs::shows_network() const noexcept {
    const bool is_patient = steps_ != 0 && steps_ < patience && waited_ < 2;
    return !is_absent() && (is_heard() || is_patient);
}

}  // namespace diskhb::sensor
