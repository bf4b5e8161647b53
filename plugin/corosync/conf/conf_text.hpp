// SPDX-License-Identifier: BSD-3-Clause
// Parses the syntax of corosync.conf: lines, sections and keys (parse_section in exec/coroparse.c
// of Corosync 3.1.7). Pure functions; thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::corosync {

// Sets `path`, `items`, and the line of each node. Throws setup_error(exit_config) with the message
// "PATH:LINE: reason".
corosync_conf parse_conf_text(std::string_view text, const std::string& path);

// Parses a decimal integer like strtoll: accepts a leading sign, but no trailing characters.
std::uint32_t number_of(const conf_item& item, const std::string& path, std::uint32_t maximum);

[[noreturn]] void throw_conf_error(const std::string& path, unsigned line,
                                   const std::string& reason);

}  // namespace diskhb::corosync
