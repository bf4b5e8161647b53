// SPDX-License-Identifier: BSD-3-Clause
// Parses the syntax of corosync.conf: lines, sections and keys (parse_section in exec/coroparse.c
// of Corosync 3.1.7). Pure functions; thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::corosync {

// What Corosync takes a line for. `line` has no line feed.
enum class line_kind { empty, comment, opening, item, closing, invalid };
line_kind kind_of_line(std::string_view line);

// Sets `path`, `items`, and the line of each node. Throws setup_error(exit_config) with the message
// "PATH:LINE: reason".
corosync_conf parse_conf_text(std::string_view text, const std::string& path);

// Parses a decimal integer like strtoll: accepts a leading sign, but no trailing characters.
std::uint32_t number_of(const conf_item& item, const std::string& path, std::uint32_t maximum);

[[noreturn]] void throw_conf_error(const std::string& path, unsigned line,
                                   const std::string& reason);

}  // namespace diskhb::corosync
