// SPDX-License-Identifier: BSD-3-Clause
// The fencing history, from stonith_admin(8): Pacemaker 2.1 and 3.0.1 have no function for it in
// common.
#pragma once

#include <cstddef>

#include "plugin/control/pacemaker_status.hpp"

namespace diskhb::pacemaker {

inline constexpr std::size_t fencing_events_max = 32;

// The newest fencing_events_max events, newest first. Blocks until stonith_admin ends.
control::fencing_status ask_fencer();

}  // namespace diskhb::pacemaker
