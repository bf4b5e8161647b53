// SPDX-License-Identifier: BSD-3-Clause
// The decisions that diskhbd has saved for a replay, as parts of a report. Blocks while the disk
// hangs. Thread-safe.
#pragma once

#include "plugin/control/report_output.hpp"

namespace diskhb::status {

inline constexpr std::size_t decisions_bytes_max = 8 << 20;  // of all files together

// The newest first. A file that is not taken has a problem.
std::vector<control::report_part> saved_decisions(const std::string& folder);

}  // namespace diskhb::status
