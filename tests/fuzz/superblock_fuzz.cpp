// SPDX-License-Identifier: BSD-3-Clause
// An arbitrary first block of a device must be rejected, or decoded to a superblock whose geometry
// make_geometry accepts, and which does not change when it is encoded and decoded again.
#include "format/superblock.hpp"

#include "fuzz_target.hpp"

namespace diskhb::fuzz::superblock {
namespace {

void decode(std::span<const std::byte> block) {
    const auto found = format::decode_superblock(block, 0);
    if (!found) {
        return;
    }
    const auto& geometry = found->geometry;
    const auto made = format::make_geometry(geometry.block_bytes, geometry.slots,
                                            geometry.log_bytes, geometry.volume_bytes);
    fuzz::require(made && *made == geometry, "the measures are possible");
    fuzz::require(geometry.block_bytes <= block.size(), "the block is inside");
    fuzz::require(geometry.needed_bytes() <= geometry.volume_bytes, "the parts fit the volume");
    format::superblock expected = *found;
    if (!expected.is_sealed()) {
        expected.unknown_records = 0;  // unknown records are not encoded
    }
    std::vector<std::byte> again(geometry.block_bytes);
    format::encode_superblock(again, expected, 0);
    const auto same = format::decode_superblock(again, 0);
    fuzz::require(same && *same == expected, "what was decoded encodes to the same");
}

}  // namespace

void test(input bytes) {
    fuzz::with_and_without_repair(bytes, std::span<const char, 8>("DISKHBSB", 8), decode);
}

}  // namespace diskhb::fuzz::superblock
