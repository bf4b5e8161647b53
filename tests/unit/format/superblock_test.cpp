// SPDX-License-Identifier: BSD-3-Clause
#include "format/superblock.hpp"

#include "unit/format/format_samples.hpp"

namespace diskhb::format::superblock_tests {
namespace {

using samples::bytes;

superblock sample_content() {
    superblock content;
    content.volume_uuid = samples::cluster;
    content.cluster_name = "production";
    content.geometry = samples::geometry();
    content.formatted_at_s = 1700000000;
    content.program_version = 0x0001000200030000;
    return content;
}

bytes sample_block(const superblock& content = sample_content(), std::uint64_t offset = 0) {
    bytes block(content.geometry.block_bytes, std::byte{0xee});
    encode_superblock(block, content, offset);
    return block;
}

std::string decoded(const bytes& block) { return samples::verdict(decode_superblock(block, 0)); }

TEST(superblock, survives_a_round_trip) {
    for (const std::uint32_t block_bytes : {4096U, 8192U, 65536U}) {
        superblock content = sample_content();
        content.geometry = samples::geometry(block_bytes, slots_most(block_bytes));
        const auto found = decode_superblock(sample_block(content), 0);
        ASSERT_TRUE(found);
        EXPECT_EQ(*found, content);
    }
}

TEST(superblock, holds_names_of_every_length) {
    for (std::size_t size = 1; size <= cluster_name_bytes_max; ++size) {
        superblock content = sample_content();
        content.cluster_name.assign(size, '~');
        const auto found = decode_superblock(sample_block(content), 0);
        ASSERT_TRUE(found) << size;
        ASSERT_EQ(found->cluster_name, content.cluster_name);
    }
}

TEST(superblock, has_a_copy_that_records_its_location) {
    const superblock content = sample_content();
    const std::uint64_t end = content.geometry.superblock_copy_offset();
    const bytes copy = sample_block(content, end);
    EXPECT_TRUE(decode_superblock(copy, end));
    EXPECT_EQ(samples::verdict(decode_superblock(copy, 0)), "misplaced");
    EXPECT_EQ(samples::verdict(decode_superblock(sample_block(), end)), "misplaced");
    const bytes elsewhere = sample_block(content, 8192);
    EXPECT_EQ(samples::verdict(decode_superblock(elsewhere, 8192)), "misplaced");
}

TEST(superblock, may_be_decoded_from_a_longer_buffer) {
    bytes block = sample_block();
    block.resize(block_bytes_max, std::byte{0xff});
    EXPECT_EQ(decoded(block), "accepted");
}

TEST(superblock, rejects_every_single_bit_flip) {
    const auto counted = samples::flip_every_bit(sample_block(), 0, 4096, decoded);
    EXPECT_EQ(counted, samples::after_each_flip(4096));
}

TEST(superblock, rejects_every_truncation) {
    const auto counted = samples::truncate_everywhere(sample_block(), decoded);
    EXPECT_EQ(counted, (samples::tally{{"truncated", 4096}}));
}

TEST(superblock, refuses_unknown_incompatible_features_by_their_number) {
    // Bit 0 is the seal, which needs a kind.
    EXPECT_EQ(decoded(samples::with(sample_block(), 136, sealed_feature)), "malformed");
    for (unsigned bit = 1; bit < 64; ++bit) {
        const std::uint64_t feature = 1ULL << bit;
        const auto refused = decode_superblock(samples::with(sample_block(), 136, feature), 0);
        ASSERT_FALSE(refused);
        EXPECT_EQ(unknown_feature_bit(refused.error()), bit);
        EXPECT_STREQ(error_name(static_cast<errc>(refused.error().value())),
                     "unknown_incompatible_feature");
        EXPECT_TRUE(refused.error().message().contains("feature bit " + std::to_string(bit) + ","));
    }
}

TEST(superblock, may_be_read_with_unknown_read_only_features_and_not_written) {
    EXPECT_FALSE(check_writable(sample_content()));
    for (unsigned bit = 0; bit < 64; ++bit) {
        const std::uint64_t feature = 1ULL << bit;
        const auto found = decode_superblock(samples::with(sample_block(), 128, feature), 0);
        ASSERT_TRUE(found);
        EXPECT_EQ(found->read_only_features, feature);
        const auto refused = check_writable(*found);
        EXPECT_EQ(unknown_feature_bit(refused), bit);
        EXPECT_STREQ(error_name(static_cast<errc>(refused.value())), "unknown_read_only_feature");
    }
}

TEST(superblock, keeps_unknown_compatible_features) {
    for (unsigned bit = 0; bit < 64; ++bit) {
        const std::uint64_t feature = 1ULL << bit;
        const auto found = decode_superblock(samples::with(sample_block(), 120, feature), 0);
        ASSERT_TRUE(found);
        EXPECT_EQ(found->compatible_features, feature);
        EXPECT_FALSE(check_writable(*found));
    }
}

TEST(superblock, skips_and_counts_unknown_records) {
    bytes block = sample_block();
    const bytes record = samples::unknown_record(100);
    std::copy(record.begin(), record.end(), block.begin() + 512);
    block = samples::with(block, 168, static_cast<std::uint32_t>(record.size()));
    const auto found = decode_superblock(block, 0);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->unknown_records, 1U);
    for (const std::uint32_t size : {1U, 8U, 104U, 3585U, 0x7ffffff8U, 0xffffffffU}) {
        EXPECT_EQ(decoded(samples::with(block, 168, size)), "malformed") << size;
    }
}

TEST(superblock, ignores_reserved_bytes) {
    for (std::size_t at = 172; at < 256; ++at) {
        EXPECT_EQ(decoded(samples::with(sample_block(), at, std::uint8_t{0xff})), "accepted") << at;
    }
}

TEST(superblock, refuses_a_seal_kind_without_the_feature) {
    EXPECT_EQ(decoded(samples::with(sample_block(), 160, std::uint32_t{1})), "malformed");
    // Without a seal, the key id is ignored.
    EXPECT_EQ(decoded(samples::with(sample_block(), 164, std::uint32_t{1})), "accepted");
}

TEST(superblock, of_format_1_is_recognised_and_refused) {
    EXPECT_EQ(decoded(samples::with(sample_block(), 8, std::uint16_t{1})), "format_1");
    EXPECT_EQ(decoded(samples::with(sample_block(), 8, std::uint16_t{3})), "other_version");
}

TEST(superblock, refuses_an_invalid_geometry) {
    const bytes block = sample_block();
    const auto volume = sample_content().geometry.volume_bytes;
    EXPECT_EQ(decoded(samples::with(block, 96, std::uint32_t{8192})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 96, std::uint32_t{0})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 100, std::uint16_t{1})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 100, std::uint16_t{129})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 104, std::uint64_t{12345})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 104, std::uint64_t{1} << 63)), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 112, std::uint64_t{0})), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 112, volume - 1)), "malformed");
    EXPECT_EQ(decoded(samples::with(block, 112, ~std::uint64_t{0})), "malformed");
}

TEST(superblock, refuses_names_that_are_not_printable) {
    const bytes block = sample_block();
    for (const std::uint16_t size : std::vector<std::uint16_t>{0, 256, 4096, 65535}) {
        EXPECT_EQ(decoded(samples::with(block, 102, size)), "malformed") << size;
    }
    for (const std::uint8_t letter : std::vector<std::uint8_t>{0, 10, 27, 31, 127, 128, 255}) {
        EXPECT_EQ(decoded(samples::with(block, 256, letter)), "malformed") << int{letter};
    }
}

TEST(superblock, survives_every_value_in_every_field) {
    const auto counted = samples::set_every_value(sample_block(), 8, 272, decoded);
    for (const char* kind : {"accepted", "other_version", "malformed", "misplaced", "truncated"}) {
        EXPECT_GT(counted.count(kind), 0U) << kind;
    }
}

TEST(superblock, is_never_accepted_after_modification) {
    samples::expect_no_edit_to_pass(sample_block(), 2000, decoded);
}

TEST(superblock, shows_its_uuid_as_text) {
    EXPECT_EQ(to_string(samples::cluster), "10111213-1415-1617-1819-1a1b1c1d1e1f");
    EXPECT_EQ(to_string(uuid{}), "00000000-0000-0000-0000-000000000000");
}

}  // namespace
}  // namespace diskhb::format::superblock_tests
