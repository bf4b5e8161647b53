// SPDX-License-Identifier: BSD-3-Clause
// What a node reports about itself. Its table block and its quorum block contain this data in the
// same layout (doc/design/format.md, "What a node states"). Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace diskhb::format {

// Offsets: 0 program version u64, 8 features u64, 16 write interval us u32, 20 poll interval us
// u32, 24 digest u64. All values are valid; 0 means "not reported".
inline constexpr std::size_t node_statement_bytes = 32;

struct node_statement {
    std::uint64_t program_version = 0;    // see program_version.hpp; 0: nothing is reported
    std::uint64_t features = 0;           // node_feature bits that the node supports
    std::uint32_t write_interval_us = 0;  // maximum time between writes of this block
    std::uint32_t poll_interval_us = 0;   // maximum time between the node's reads of the table
    std::uint64_t digest = 0;             // digest of the settings that must match on all nodes
    bool operator==(const node_statement&) const = default;
};

void store_statement(std::span<std::byte> block, std::size_t offset,
                     const node_statement& statement) noexcept;
node_statement load_statement(std::span<const std::byte> block, std::size_t offset) noexcept;

}  // namespace diskhb::format
