// SPDX-License-Identifier: BSD-3-Clause
// Sealed blocks of each kind, and the key file.
#include "format/batch.hpp"
#include "format/quorum_block.hpp"
#include "format/seal_key.hpp"
#include "format/superblock.hpp"
#include "format/table_block.hpp"
#include "fuzz_target.hpp"

namespace diskhb::fuzz {
namespace {

using format::block_kind;

constexpr std::array kinds = {block_kind::superblock, block_kind::table, block_kind::quorum,
                              block_kind::batch};

const format::shared_key& the_key() {
    static const auto key = format::parse_keys(std::string(64, 'a')).value().front();
    return key;
}

const format::sealer& sealed_volume() {
    static const format::sealer volume(cluster, the_key());
    return volume;
}

boost::system::error_code error_of(input block, block_kind kind, const format::sealer& volume) {
    switch (kind) {
        case block_kind::table:
            return format::decode_table(block, geometry(), volume, slot).error();
        case block_kind::quorum:
            return format::decode_quorum(block, geometry(), volume, slot).error();
        case block_kind::batch:
            return format::decode_batch(block, geometry(),
                                        {cluster, slot, incarnation, position, &volume})
                .error();
        case block_kind::superblock:
            break;
    }
    auto found = format::decode_superblock(block, 0);
    return found ? format::unlock_superblock(*found, {&the_key(), 1}) : found.error();
}

// The block in clear must have a right checksum.
buffer sealed(input block, const format::envelope& fields) {
    auto bytes = copy_of(block.first(fields.length_bytes));
    sealed_volume().close(bytes, fields, slot + 1);
    return bytes;
}

// In the order of `kinds`.
std::vector<buffer> clear_blocks() {
    auto content = format::decode_superblock(superblock::seeds().front(), 0).value();
    format::seal_superblock(content, the_key());
    return {content.sealed_block, table_block::seeds().at(2), quorum_block::seeds().at(2),
            batch::seeds().at(1)};
}

}  // namespace

// A writer without the key changes a sealed block, and repairs its checksum. The input is the kind
// (1), then changes: an offset (2), and the bits to flip there (1).
namespace sealed_change {

void test(input bytes) {
    static const auto originals = [] {
        auto all = clear_blocks();
        for (std::size_t index = 0; index < all.size(); ++index) {
            all[index] = sealed(all[index], format::unseal(all[index], kinds.at(index)).value());
        }
        return all;
    }();
    if (bytes.empty()) {
        return;
    }
    const auto index = load<std::uint8_t>(bytes, 0) % kinds.size();
    auto block = originals[index];
    for (std::size_t at = 1; at + 3 <= bytes.size(); at += 3) {
        block[load<std::uint16_t>(bytes, at) % block.size()] ^= bytes[at + 2];
    }
    const auto length = std::clamp<std::size_t>(load<std::uint32_t>(block, 12),
                                                format::envelope_bytes, block.size());
    format::write_checksum(std::span(block).first(length));
    const bool is_original = text_of(block) == text_of(originals[index]);
    require(!error_of(block, kinds[index], sealed_volume()) == is_original,
            "a sealed block is accepted only as it was written");
    // The decoders refuse many changes before they ask the seal.
    if (const auto fields = format::unseal(block, kinds[index]); fields && fields->slot <= slot) {
        require(sealed_volume().open(block, *fields).has_value() == is_original,
                "the seal covers each byte");
    }
}

std::vector<buffer> seeds() {
    std::vector<buffer> all;
    for (std::size_t index = 0; index < kinds.size(); ++index) {
        const auto kind = static_cast<std::byte>(index);
        all.push_back({kind});
        for (std::uint8_t offset = 0; offset <= format::envelope_bytes + 4; offset += 4) {
            all.push_back({kind, std::byte{offset}, std::byte{0}, std::byte{1}});
        }
    }
    return all;
}

}  // namespace sealed_change

// A writer with the key seals any content for this volume.
namespace sealed_content {

void check(input block, block_kind kind) {
    const auto fields = format::unseal(block, kind);
    if (!fields || fields->slot > slot || fields->volume_uuid != cluster) {
        return;
    }
    const auto closed = sealed(block, *fields);
    require(format::unseal(closed, kind) == fields, "the envelope needs no key");
    const auto opened = sealed_volume().open(closed, *fields);
    const auto content = [&](input whole) {
        return text_of(whole.first(fields->length_bytes).subspan(format::envelope_bytes));
    };
    require(opened && content(*opened) == content(block), "it opens as it was closed");
    const auto error = error_of(closed, kind, sealed_volume());
    require(kind == block_kind::superblock || error == error_of(block, kind, cluster),
            "the seal does not change what is valid");
}

void test(input bytes) {
    for (const auto kind : kinds) {
        if (format::peek_version(bytes, kind) != 0) {
            with_and_without_repair(bytes, std::span(text_of(bytes)).first<8>(),
                                    [&](input block) { check(block, kind); });
        }
    }
}

std::vector<buffer> seeds() { return clear_blocks(); }

}  // namespace sealed_content

namespace key_file {

std::string lines_of(std::string_view content) {
    std::string lines;
    if (const auto keys = format::parse_keys(content)) {
        for (const auto& key : *keys) {
            require(key->id() != 0, "a key has an id");
            lines += key->line();
        }
    }
    return lines;
}

void test(input bytes) {
    const auto lines = lines_of(text_of(bytes));
    if (lines.empty() || lines.size() > format::key_file_bytes_max) {
        return;
    }
    require(bytes.size() >= format::seal_key_bytes && bytes.size() <= format::key_file_bytes_max,
            "the size of a secret is within its limits");
    require(lines_of(lines) == lines, "the file that is made from it has the same keys");
    require(lines_of(lines + "typo\n").empty(), "a list with another line is refused");
}

std::vector<buffer> seeds() {
    const auto line = the_key()->line();
    std::vector all = {
        copy_of(line), buffer(256, std::byte{0x9c}),
        copy_of("\xef\xbb\xbf# old\r\n " + line + "\n" + std::string(64, 'B') + "\t# new\r\n")};
    for (const auto& seed : all) {
        require(!lines_of(text_of(seed)).empty(), "each seed has a key");
    }
    return all;
}

}  // namespace key_file
}  // namespace diskhb::fuzz
