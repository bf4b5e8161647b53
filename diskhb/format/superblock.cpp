// SPDX-License-Identifier: BSD-3-Clause
#include "format/superblock.hpp"

#include <algorithm>
#include <bit>

#include "base/bytes.hpp"
#include "format/extension.hpp"
#include "format/seal_key.hpp"
#include "format/sealer.hpp"

namespace diskhb::format {

namespace {

constexpr std::size_t block_bytes_at = 96;
constexpr std::size_t slots_at = 100;
constexpr std::size_t name_bytes_at = 102;
constexpr std::size_t ring_bytes_at = 104;
constexpr std::size_t volume_bytes_at = 112;
constexpr std::size_t compatible_at = 120;
constexpr std::size_t read_only_at = 128;
constexpr std::size_t incompatible_at = 136;
constexpr std::size_t formatted_at = 144;
constexpr std::size_t program_version_at = 152;
constexpr std::size_t seal_kind_at = 160;
constexpr std::size_t seal_key_id_at = 164;
constexpr std::size_t extension_bytes_at = 168;
constexpr std::size_t name_at = 256;
constexpr std::size_t extension_at = 512;
static_assert(name_at + cluster_name_bytes_max <= extension_at);

// Adds the number of the lowest set bit to `kind`. REQUIRES: bits != 0.
boost::system::error_code unknown_feature(errc kind, std::uint64_t bits) noexcept {
    return static_cast<errc>(static_cast<int>(kind) + std::countr_zero(bits));
}

void load_plain_fields(superblock& found, std::span<const std::byte> block) noexcept {
    found.compatible_features = load<std::uint64_t>(block, compatible_at);
    found.read_only_features = load<std::uint64_t>(block, read_only_at);
    found.formatted_at_s = load<std::uint64_t>(block, formatted_at);
    found.program_version = load<std::uint64_t>(block, program_version_at);
    found.seal_kind = load<std::uint32_t>(block, seal_kind_at);
    found.seal_key_id = load<std::uint32_t>(block, seal_key_id_at);
}

bool load_extension(superblock& found, std::span<const std::byte> block) noexcept {
    const auto bytes = load<std::uint32_t>(block, extension_bytes_at);
    if (bytes > block.size() - extension_at) {
        return false;
    }
    const auto checked = check_extension(block.subspan(extension_at, bytes));
    if (checked) {
        found.unknown_records = checked->unknown_records;
    }
    return checked.has_value();
}

bool printable(const std::string& text) noexcept {
    return std::all_of(text.begin(), text.end(), [](char c) { return c >= 0x20 && c <= 0x7e; });
}

envelope envelope_of(const superblock& content, std::uint64_t offset) noexcept {
    envelope fields;
    fields.kind = block_kind::superblock;
    fields.length_bytes = content.geometry.block_bytes;
    fields.volume_uuid = content.volume_uuid;
    fields.place = offset;
    return fields;
}

// The seal of a superblock is that for offset 0, also in its copy.
void move_to(std::span<std::byte> block, std::uint64_t offset) noexcept {
    store(block, place_at, offset);
    write_checksum(block);
}

}  // namespace

void encode_superblock(std::span<std::byte> block, const superblock& content,
                       std::uint64_t offset) noexcept {
    const geometry& geometry = content.geometry;
    DISKHB_ASSERT(block.size() == geometry.block_bytes);
    DISKHB_ASSERT(!content.cluster_name.empty() &&
                  content.cluster_name.size() <= cluster_name_bytes_max);
    if (!content.sealed_block.empty()) {
        store_bytes(block, 0, content.sealed_block);
        move_to(block, offset);
        return;
    }
    store_zeros(block, 0, block.size());
    store(block, block_bytes_at, geometry.block_bytes);
    store(block, slots_at, geometry.slots);
    store(block, name_bytes_at, static_cast<std::uint16_t>(content.cluster_name.size()));
    store(block, ring_bytes_at, geometry.log_bytes);
    store(block, volume_bytes_at, geometry.volume_bytes);
    store(block, compatible_at, content.compatible_features);
    store(block, read_only_at, content.read_only_features);
    store(block, incompatible_at, content.incompatible_features);
    store(block, formatted_at, content.formatted_at_s);
    store(block, program_version_at, content.program_version);
    store(block, seal_kind_at, content.seal_kind);
    store(block, seal_key_id_at, content.seal_key_id);
    store_bytes(block, name_at, std::as_bytes(std::span(content.cluster_name)));
    seal(block, envelope_of(content, offset));
}

void seal_superblock(superblock& content, std::shared_ptr<const seal_key> key) {
    content.incompatible_features |= sealed_feature;
    content.seal_kind = aes_gcm_seal;
    content.seal_key_id = key->id();
    content.key = {std::move(key)};
    content.sealed_block.clear();
    std::vector<std::byte> block(content.geometry.block_bytes);
    encode_superblock(block, content, 0);
    sealer(content).close(block, envelope_of(content, 0));
    content.sealed_block = std::move(block);
}

boost::system::error_code unlock_superblock(superblock& content,
                                            std::span<const std::shared_ptr<const seal_key>> keys) {
    if (content.seal_kind != aes_gcm_seal) {
        return errc::unknown_seal;
    }
    errc error = errc::key_wrong;
    for (const auto& key : keys) {
        if (key->id() != content.seal_key_id) {
            continue;
        }
        if (sealer(content.volume_uuid, key).open(content.sealed_block, envelope_of(content, 0))) {
            content.key = {key};
            return {};
        }
        error = errc::forged;
    }
    return error;
}

result<superblock> decode_superblock(std::span<const std::byte> block, std::uint64_t offset) {
    const auto fields = unseal(block, block_kind::superblock);
    if (!fields) {
        const bool is_format_1 = fields.error() == errc::other_version &&
                                 peek_version(block, block_kind::superblock) == 1;
        return is_format_1 ? errc::format_1 : fields.error();
    }
    if (fields->slot != 0 || fields->place != offset) {
        return errc::misplaced;
    }
    if (fields->length_bytes < block_bytes_min) {
        return errc::malformed;
    }
    superblock found;
    found.volume_uuid = fields->volume_uuid;
    // Checked first: an unknown feature may change the meaning of all other fields.
    found.incompatible_features = load<std::uint64_t>(block, incompatible_at);
    if (const auto unknown = found.incompatible_features & ~known_incompatible_features;
        unknown != 0) {
        return unknown_feature(errc::unknown_incompatible_feature, unknown);
    }
    load_plain_fields(found, block);
    if (found.is_sealed() != ((found.incompatible_features & sealed_feature) != 0)) {
        return errc::malformed;
    }
    if (!load_extension(found, block.first(fields->length_bytes))) {
        return errc::malformed;
    }

    const auto volume_bytes = load<std::uint64_t>(block, volume_bytes_at);
    const auto geometry = make_geometry(load<std::uint32_t>(block, block_bytes_at),
                                        load<std::uint16_t>(block, slots_at),
                                        load<std::uint64_t>(block, ring_bytes_at), volume_bytes);
    if (!geometry || geometry->volume_bytes != volume_bytes ||
        geometry->block_bytes != fields->length_bytes) {
        return errc::malformed;
    }
    if (offset != 0 && offset != geometry->superblock_copy_offset()) {
        return errc::misplaced;
    }
    found.geometry = *geometry;

    const auto name_bytes = load<std::uint16_t>(block, name_bytes_at);
    if (name_bytes == 0 || name_bytes > cluster_name_bytes_max) {
        return errc::malformed;
    }
    const auto name = block.subspan(name_at, name_bytes);
    found.cluster_name.assign(reinterpret_cast<const char*>(name.data()), name.size());
    if (!printable(found.cluster_name)) {
        return errc::malformed;
    }
    if (found.is_sealed()) {
        found.sealed_block.assign(block.begin(), block.begin() + fields->length_bytes);
        move_to(found.sealed_block, 0);
    }
    return found;
}

boost::system::error_code check_writable(const superblock& content) noexcept {
    if (content.version != format_version) {
        return errc::format_1;
    }
    const std::uint64_t unknown = content.read_only_features & ~known_read_only_features;
    return unknown == 0 ? boost::system::error_code()
                        : unknown_feature(errc::unknown_read_only_feature, unknown);
}

std::string to_string(const uuid& value) {
    static constexpr char digits[] = "0123456789abcdef";
    std::string text;
    text.reserve(36);
    for (std::size_t i = 0; i < value.size(); ++i) {
        if (i == 4 || i == 6 || i == 8 || i == 10) {
            text += '-';
        }
        text += digits[value[i] >> 4];
        text += digits[value[i] & 0xf];
    }
    return text;
}

}  // namespace diskhb::format
