// SPDX-License-Identifier: BSD-3-Clause
// Patterns for the messages of a log. They never backtrack, so any input takes linear time.
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string_view>

namespace diskhb::status {

// The length of the start of `text` that matches. Other characters than these match themselves:
//   blank    one or more blanks
//   #        digits
//   %        a name, such as web:0, n1.example.org or /var/x.bz2, without a final colon or period
//   ~        names with blanks or commas between them; so a colon, a bracket or a quote ends them
//   $        the end of the text
//   {a|b|}   the alternative with the longest match; they do not nest
std::optional<std::size_t> match_start(std::string_view pattern, std::string_view text);

}  // namespace diskhb::status
