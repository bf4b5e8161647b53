// SPDX-License-Identifier: BSD-3-Clause
#include "format/format_1.hpp"

#include <algorithm>
#include <vector>

#include "base/bytes.hpp"
#include "format/program_version.hpp"

namespace diskhb::format {
namespace {

// Offsets in a block of format 1, and where format 2 has the fields that have moved.
namespace old_at {
constexpr std::size_t version = 8;
constexpr std::size_t length = 12;
constexpr std::size_t volume_uuid = 16;
constexpr std::size_t place = 48;
constexpr std::size_t incompatible_features = 128;  // the first field that differs
constexpr std::size_t formatted = 136;
constexpr std::size_t name = 144;
}  // namespace old_at
namespace new_at {
constexpr std::size_t formatted = 144;
constexpr std::size_t program_version = 152;
constexpr std::size_t name = 256;
}  // namespace new_at

// The bytes that the checksum covers. With the unused fields of the envelope at zero, both formats
// compute it alike.
result<std::span<const std::byte>> intact_part(std::span<const std::byte> block) noexcept {
    const auto length_bytes = load<std::uint32_t>(block, old_at::length);
    if (length_bytes < block_bytes_min) {
        return errc::malformed;
    }
    if (length_bytes > block.size()) {
        return errc::truncated;
    }
    const auto whole = block.first(length_bytes);
    if (!has_right_checksum(whole)) {
        return errc::torn;
    }
    return whole;
}

uuid uuid_in(std::span<const std::byte> block) noexcept {
    uuid found{};
    store_bytes(std::as_writable_bytes(std::span(found)), 0,
                block.subspan(old_at::volume_uuid, found.size()));
    return found;
}

// Moves the fields to their places in format 2, so that one decoder checks them all.
std::vector<std::byte> rearranged(std::span<const std::byte> old) {
    std::vector<std::byte> block(old.size());
    store_bytes(block, 0, old.first(old_at::incompatible_features));
    store(block, new_at::formatted, load<std::uint64_t>(old, old_at::formatted));
    store(block, new_at::program_version, pack_version("0.1.0"));  // no other has written format 1
    store_bytes(block, new_at::name, old.subspan(old_at::name, cluster_name_bytes_max));
    envelope fields;
    fields.length_bytes = static_cast<std::uint32_t>(block.size());
    fields.volume_uuid = uuid_in(old);
    fields.place = load<std::uint64_t>(old, old_at::place);
    seal(block, fields);
    return block;
}

}  // namespace

result<superblock> decode_any_superblock(std::span<const std::byte> block, std::uint64_t offset) {
    if (peek_version(block, block_kind::superblock) != 1) {
        return decode_superblock(block, offset);
    }
    const auto old = intact_part(block);
    if (!old) {
        return old.error();
    }
    if (load<std::uint64_t>(*old, old_at::incompatible_features) != 0) {
        return errc::other_version;
    }
    auto found = decode_superblock(rearranged(*old), offset);
    if (found) {
        found->version = load<std::uint16_t>(*old, old_at::version);
    }
    return found;
}

bool is_block_of_format_1(std::span<const std::byte> block, block_kind kind,
                          const uuid& volume_uuid) noexcept {
    return peek_version(block, kind) == 1 && intact_part(block) && uuid_in(block) == volume_uuid;
}

}  // namespace diskhb::format
