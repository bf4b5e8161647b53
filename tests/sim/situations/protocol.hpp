// SPDX-License-Identifier: BSD-3-Clause
// The talk with tests/lab/situations/simulator.py: a line as JSON in, and its runs as JSON out.
#pragma once

#include "world.hpp"

namespace diskhb::situations {

// Throws if the request is wrong.
line line_of(const std::string& request);

// One line of text. It has the member "refused" if the request is wrong or cannot be played, and
// "error" after an exception.
std::string reply_to(const std::string& request, const run_lengths& lengths);

}  // namespace diskhb::situations
