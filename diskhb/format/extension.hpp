// SPDX-License-Identifier: BSD-3-Clause
// Extension areas: space in every block for records that older readers skip (doc/design/format.md,
// "Extensions"). Pure functions over spans; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "diskhb/error.hpp"

namespace diskhb::format {

// On-disk format: do not change or reuse the values.
enum class record_type : std::uint16_t {
    volume_set = 1,  // in a quorum block, see volume_set in quorum_block.hpp
    note = 2,        // in a table block, see node_note.hpp
    test = 0xfffe,   // known only to programs built with DISKHB_TEST_FEATURE
};
// Whether this program knows the type; records of other types are skipped and counted.
bool is_known(record_type type) noexcept;

// Offsets: 0 type u16, 2 reserved u16 (written as zero, ignored when read), 4 length u32; then the
// value, padded with zeros to a multiple of 8 bytes.
inline constexpr std::size_t record_header_bytes = 8;

struct record {
    record_type type{};
    std::span<const std::byte> value;
};

constexpr std::size_t record_bytes(std::size_t value_bytes) noexcept {
    return record_header_bytes + (value_bytes + 7) / 8 * 8;
}

// Appends a record at `offset` and advances `offset` past it. Returns false and writes nothing if
// the record does not fit.
bool append_record(std::span<std::byte> area, std::size_t& offset, const record& content) noexcept;

// Number of records in an extension area.
struct extension_summary {
    std::uint32_t records = 0;
    std::uint32_t unknown_records = 0;
};
// Checks the entire area: malformed if its size is not a multiple of 8 or a record extends beyond
// it.
result<extension_summary> check_extension(std::span<const std::byte> area) noexcept;

// The value of the first record of this type, nullopt if there is none. REQUIRES: the area has
// passed check_extension().
std::optional<std::span<const std::byte>> find_record(std::span<const std::byte> area,
                                                      record_type type) noexcept;

}  // namespace diskhb::format
