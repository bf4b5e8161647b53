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
#include "plugin/volume/storage_facts.hpp"

namespace diskhb::cli {

control::superblock_output output_of(const format::superblock& content);
control::statement_output output_of(const format::node_statement& statement);
// Parts of `dump` and `quorum dump`. The indented lines of a block that say "diskhb 1.2.3,
// features: ..., writes every ... ms", and count its unknown records.
std::string statement_lines(const format::node_statement& statement, std::uint32_t unknown_records);
// The line of a node without a block: `error` says why; if it is not set, the slot is reserved.
std::string no_block_line(std::uint32_t node_id, const boost::system::error_code& error);
std::string unused_slots_line(std::size_t count);  // empty for 0

std::string incarnation_text(std::uint64_t incarnation);  // 16 hex digits, zero-padded
std::string bits_text(std::uint64_t bits);                // 16 hex digits, zero-padded
std::string time_text(std::uint64_t seconds);             // RFC 3339, UTC

// The id of the node that `word` names, by its name in `names` or else by id; 0 if it is neither.
std::uint32_t node_named(const std::string& word,
                         const std::map<std::uint32_t, std::string>& names);

}  // namespace diskhb::cli
