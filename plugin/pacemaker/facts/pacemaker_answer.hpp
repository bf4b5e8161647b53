// SPDX-License-Identifier: BSD-3-Clause
// The state of Pacemaker, as seen from this node: pacemakerd, the CIB and the fencing history. A
// helper program queries Pacemaker (unit/pacemaker_state.cpp, packaged with the resource agents),
// so that diskhb does not depend on Pacemaker's libraries.
#pragma once

#include <chrono>
#include <string>

#include "plugin/control/pacemaker_status.hpp"

namespace diskhb::cli {

// The helper below the prefix of this program if it is there, otherwise below /usr.
std::string default_pacemaker_helper();

// Runs the helper, and kills it after `timeout`. Always sets `error`, which is empty if the helper
// responds. Thread-safe.
control::pacemaker_status ask_pacemaker(const std::string& helper,
                                        std::chrono::milliseconds timeout);

// The result of ask_pacemaker as text. Pure.
std::string pacemaker_text(const control::pacemaker_status& answer);

}  // namespace diskhb::cli
