// SPDX-License-Identifier: BSD-3-Clause
// Reads as much of a volume of format 1 as `diskhb info` and the upgrade need
// (doc/design/format.md, "Format 1"). Pure functions over spans; thread-safe.
#pragma once

#include <span>

#include "format/superblock.hpp"

namespace diskhb::format {

// Like decode_superblock(), but for format 1 and 2. The result has the version that was found.
result<superblock> decode_any_superblock(std::span<const std::byte> block, std::uint64_t offset);

// Whether `block` is an intact block of format 1, of this kind and this volume.
bool is_block_of_format_1(std::span<const std::byte> block, block_kind kind,
                          const uuid& volume_uuid) noexcept;

}  // namespace diskhb::format
