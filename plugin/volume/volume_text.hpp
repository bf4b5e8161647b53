// SPDX-License-Identifier: BSD-3-Clause
// Formats the parts of a volume for display, in the same way for each verb. Pure functions;
// thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "format/node_statement.hpp"
#include "format/superblock.hpp"
#include "plugin/control/volume_output.hpp"

namespace diskhb::cli {

control::superblock_output output_of(const format::superblock& content);
control::statement_output output_of(const format::node_statement& statement);
// "diskhb 1.2.3, features: ..., writes every ... ms", or "reports no version".
std::string statement_text(const format::node_statement& statement);

std::string incarnation_text(std::uint64_t incarnation);  // 16 hex digits, zero-padded
std::string bits_text(std::uint64_t bits);                // 16 hex digits, zero-padded
std::string time_text(std::uint64_t seconds);             // RFC 3339, UTC

// "ok", or the name of the block's or device's error.
std::string block_state_text(const boost::system::error_code& error);

// The id of the node that `word` names, by its name in `names` or else by id; 0 if it is neither.
std::uint32_t node_named(const std::string& word,
                         const std::map<std::uint32_t, std::string>& names);

}  // namespace diskhb::cli
