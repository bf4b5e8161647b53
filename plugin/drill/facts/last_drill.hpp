// SPDX-License-Identifier: BSD-3-Clause
// What a drill leaves on a node: the time of the last one that passed. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string>

#include "plugin/control/finding.hpp"

namespace diskhb::cli {

// Seconds since 1970; 0 if no drill has passed; nullopt if the record is damaged or unreadable.
using last_drill = std::optional<std::time_t>;

last_drill read_last_drill();
// Records the current time. Returns an empty string, or the reason why it is not recorded.
std::string record_passed_drill();

// Whether a scheduled drill should run: not right after that of another node. A pure function.
bool is_drill_due(last_drill last, std::time_t now) noexcept;
// The line in `setup --check`. It is never an error, which would refuse the next drill. A pure
// function.
finding last_drill_finding(last_drill last, std::time_t now);

}  // namespace diskhb::cli
