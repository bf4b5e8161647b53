// SPDX-License-Identifier: BSD-3-Clause
// The output of `diskhb history` for a person. Pure, except that times are local.
#pragma once

#include "plugin/control/history_output.hpp"

namespace diskhb::history {

// The lines are not folded.
std::string history_text(const control::history_output& output);

// When it began, how long it lasted, and its summary; without a newline.
std::string outage_line(const control::outage_output& told);

}  // namespace diskhb::history
