// SPDX-License-Identifier: BSD-3-Clause
// Sizes, colours and untrusted text in the input and output of the verbs. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/printable.hpp"

namespace diskhb::cli {

// For example "16 MiB", "4 KiB", "1000 B". Uses the largest unit that gives a whole number.
std::string size_text(std::uint64_t bytes);

// Parses a size such as "65536", "64K", "64KiB", "16M" or "1g"; units are powers of 1024. Throws
// setup_error(exit_usage) with a message that names the option.
std::uint64_t parse_size(const std::string& option, const std::string& text);

// The text as a TOML string, in quotes.
std::string toml_string(std::string_view text);

// in_colour() returns the text in bold, green (good) or red (bad). If stdout is not a terminal, or
// if NO_COLOR is set, it returns the text unchanged.
enum class colour { bold, good, bad };
std::string in_colour(colour which, const std::string& text);

}  // namespace diskhb::cli
