// SPDX-License-Identifier: BSD-3-Clause
// The value of --since. Thread-safe.
#pragma once

#include <ctime>
#include <string>

namespace diskhb::status {

// Takes an age such as "2h", "1h 30min" or "7 days ago"; "today" or "yesterday"; and a date, a time
// of today, or both, in local time unless "Z" or "UTC" follows. Throws setup_error(exit_usage),
// also for a time in the future.
std::time_t parse_since(const std::string& text, std::time_t now);

}  // namespace diskhb::status
