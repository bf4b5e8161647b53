// SPDX-License-Identifier: BSD-3-Clause
// Formatting a volume and finding its superblock, on simulated devices.
#include "device/volume.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>

#include "device/volume_error.hpp"
#include "device/volume_format.hpp"
#include "support/sim_device.hpp"

namespace diskhb::device::volume_tests {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t mib = 1 << 20;

format::superblock make(std::uint32_t block_bytes, std::uint64_t device_bytes) {
    const auto geometry =
        format::make_geometry(block_bytes, 4, smallest_ring_bytes(block_bytes), device_bytes);
    return make_superblock("west", *geometry, {1, 2, 3}, 1'700'000'000);
}

class volume_on : public testing::TestWithParam<std::uint32_t> {
  protected:
    static constexpr std::uint64_t device_bytes = 4 * mib + 12 * 1024;

    test::sim_clock clock;
    std::shared_ptr<test::sim_volume> memory =
        std::make_shared<test::sim_volume>(clock, device_bytes);
    std::shared_ptr<test::sim_port> port = std::make_shared<test::sim_port>(memory, 1);
    test::sim_source source{port};
    format::superblock content = make(GetParam(), device_bytes);

    boost::system::error_code write(const format_options& options = {}) {
        return write_volume(**source.open(), content, options);
    }
    void damage(std::uint64_t offset) { memory->bytes()[offset + 200] ^= std::byte{1}; }
};

TEST_P(volume_on, is_found_after_it_was_written) {
    ASSERT_FALSE(write());
    const auto opened = open_volume(source, "west", 1s);
    ASSERT_TRUE(opened) << opened.error().message();
    EXPECT_EQ(opened->superblock, content);
    const auto pair = read_superblocks(*opened->device, 1s);
    EXPECT_EQ(*pair.first, content);
    EXPECT_EQ(*pair.copy, content);
}

TEST_P(volume_on, is_found_by_its_copy_when_the_first_superblock_is_damaged) {
    ASSERT_FALSE(write());
    damage(0);
    const auto opened = open_volume(source, "", 1s);
    ASSERT_TRUE(opened) << opened.error().message();
    EXPECT_EQ(opened->superblock, content);
    const auto pair = read_superblocks(*opened->device, 1s);
    EXPECT_EQ(pair.first.error(), errc::torn);
    EXPECT_EQ(*pair.best(), content);
}

TEST_P(volume_on, is_found_without_its_copy) {
    ASSERT_FALSE(write());
    damage(content.geometry.superblock_copy_offset());
    EXPECT_TRUE(open_volume(source, "", 1s));
    const auto pair = read_superblocks(**source.open(), 1s);
    EXPECT_EQ(*pair.first, content);
    EXPECT_EQ(pair.copy.error(), errc::torn);
}

TEST_P(volume_on, is_not_found_without_either_superblock) {
    EXPECT_EQ(open_volume(source, "", 1s).error(), errc::empty_block);
    ASSERT_FALSE(write());
    damage(0);
    damage(content.geometry.superblock_copy_offset());
    EXPECT_EQ(open_volume(source, "", 1s).error(), errc::torn);
}

// Both superblocks are as a later version of diskhb would write them, with a correct checksum.
TEST_P(volume_on, that_needs_an_unknown_feature_is_refused_with_the_bit_number) {
    content.incompatible_features = std::uint64_t{1} << 5;
    for (const std::uint64_t offset :
         {std::uint64_t{0}, content.geometry.superblock_copy_offset()}) {
        const auto block = std::span(memory->bytes()).subspan(offset, GetParam());
        format::encode_superblock(block, content, offset);
    }
    for (const auto use : {volume_use::reading, volume_use::writing}) {
        const auto opened = open_volume(source, "", 1s, use);
        ASSERT_FALSE(opened);
        EXPECT_EQ(unknown_feature_bit(opened.error()), 5U);
        const auto line = volume_error("/dev/x", opened.error());
        EXPECT_EQ(line.exit_code(), exit_format);
        EXPECT_STREQ(line.what(),
                     "/dev/x: The volume needs feature bit 5, which diskhb " DISKHB_VERSION
                     " does not know: upgrade diskhb.");
    }
}

// A superblock copy left by an earlier format run must not make the volume usable.
TEST_P(volume_on, that_needs_an_unknown_feature_is_refused_whatever_its_copy_says) {
    ASSERT_FALSE(write());
    content.incompatible_features = 2;
    format::encode_superblock(std::span(memory->bytes()).first(GetParam()), content, 0);
    EXPECT_EQ(unknown_feature_bit(open_volume(source, "", 1s).error()), 1U);
    EXPECT_EQ(unknown_feature_bit(read_superblocks(**source.open(), 1s).best().error()), 1U);
}

TEST_P(volume_on, with_an_unknown_read_only_feature_is_read_and_not_written) {
    content.read_only_features = std::uint64_t{1} << 9;
    ASSERT_FALSE(write());
    const auto opened = open_volume(source, "", 1s, volume_use::reading);
    ASSERT_TRUE(opened);
    EXPECT_EQ(opened->superblock, content);
    const auto refused = open_volume(source, "", 1s);
    ASSERT_FALSE(refused);
    EXPECT_EQ(unknown_feature_bit(refused.error()), 9U);
    EXPECT_STREQ(volume_error("/dev/x", refused.error()).what(),
                 "/dev/x: This version of diskhb (" DISKHB_VERSION
                 ") can read the volume but must not write to it, because it does not know feature "
                 "bit 9: upgrade diskhb.");
}

TEST_P(volume_on, with_unknown_compatible_features_is_used) {
    content.compatible_features = ~std::uint64_t{0};
    ASSERT_FALSE(write());
    EXPECT_TRUE(open_volume(source, "", 1s));
}

TEST_P(volume_on, of_format_1_is_refused_with_one_line) {
    ASSERT_FALSE(write());
    memory->bytes()[8] = std::byte{1};
    const auto refused = open_volume(source, "", 1s);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error(), errc::format_1);
    const auto line = volume_error("/dev/x", refused.error());
    EXPECT_EQ(line.exit_code(), exit_format);
    EXPECT_TRUE(std::string(line.what()).contains("diskhb format --upgrade"));
}

TEST_P(volume_on, refuses_another_cluster_name) {
    ASSERT_FALSE(write());
    EXPECT_EQ(open_volume(source, "east", 1s).error(), errc::wrong_cluster);
}

TEST_P(volume_on, clears_previous_contents) {
    std::ranges::fill(memory->bytes(), std::byte{0xee});
    ASSERT_FALSE(write());
    const auto& geometry = content.geometry;
    const auto is_zero = [&](std::uint64_t offset, std::uint64_t bytes) {
        return std::ranges::all_of(memory->bytes().subspan(offset, bytes),
                                   [](std::byte each) { return each == std::byte{0}; });
    };
    EXPECT_TRUE(is_zero(geometry.table_offset(), 2 * geometry.table_bytes()));
    for (format::slot_index slot = 0; slot < geometry.slots; ++slot) {
        EXPECT_TRUE(is_zero(geometry.log_offset(slot), geometry.block_bytes));
    }
    EXPECT_TRUE(is_zero(geometry.superblock_copy_offset() - 64 * 1024, 64 * 1024));
}

TEST_P(volume_on, is_invalid_after_an_interrupted_format) {
    ASSERT_FALSE(write());
    format_options options;
    int steps = 0;
    options.flush = [&] {
        port->set_rate(test::sim_fault::write_error, 1);
        ++steps;
        return boost::system::error_code();
    };
    EXPECT_EQ(write(options).value(), EIO);
    EXPECT_EQ(steps, 1);
    EXPECT_FALSE(read_superblocks(**source.open(), 1s).first);
}

TEST_P(volume_on, fails_to_format_if_the_read_back_differs) {
    std::ranges::fill(memory->bytes(), std::byte{0xee});
    port->set_rate(test::sim_fault::lost, 1);
    EXPECT_EQ(write(), errc::io_failed);
    port->set_all_rates(0);
    port->set_rate(test::sim_fault::bit_flip, 1);
    EXPECT_EQ(write(), errc::io_failed);
}

TEST_P(volume_on, reports_a_device_that_fails_or_hangs) {
    ASSERT_FALSE(write());
    port->set_rate(test::sim_fault::read_error, 1);
    EXPECT_EQ(open_volume(source, "", 1s).error().value(), EIO);
    port->set_all_rates(0);
    port->set_hanging(true);
    // At most four hanging reads exist at the same time. Further attempts to open the volume must
    // time out, too, instead of waiting for the device.
    for (int attempt = 0; attempt < 6; ++attempt) {
        EXPECT_EQ(open_volume(source, "", 1ms).error(), errc::timed_out);
    }
    port->set_hanging(false);
    clock.advance_to(clock.now_ns() + 10'000'000);
    EXPECT_TRUE(open_volume(source, "", 1s));
    port->set_open_error(ENXIO);
    EXPECT_EQ(open_volume(source, "", 1s).error().value(), ENXIO);
}

TEST_P(volume_on, reports_progress_until_completion) {
    format_options options;
    options.fill_rings = true;
    std::uint64_t last = 0;
    std::uint64_t all = 0;
    options.progress = [&](std::uint64_t done_bytes, std::uint64_t all_bytes) {
        EXPECT_GT(done_bytes, last);
        last = done_bytes;
        all = all_bytes;
    };
    ASSERT_FALSE(write(options));
    EXPECT_EQ(last, all);
    EXPECT_GT(all, 2 * 4 * content.geometry.log_bytes);
}

INSTANTIATE_TEST_SUITE_P(blocks, volume_on, testing::Values(4096, 16384, 65536));

TEST(check_superblock, refuses_a_device_that_shrank_or_has_larger_blocks) {
    const auto content = make(4096, 4 * mib);
    EXPECT_FALSE(check_superblock(content, 4 * mib, 512, ""));
    EXPECT_FALSE(check_superblock(content, 8 * mib, 4096, "west"));
    EXPECT_EQ(check_superblock(content, 4 * mib - 4096, 512, ""), errc::truncated);
    EXPECT_EQ(check_superblock(content, 4 * mib, 8192, ""), errc::malformed);
}

TEST(open_volume, reports_a_device_too_small_for_a_superblock) {
    test::sim_clock clock;
    test::sim_source source(
        std::make_shared<test::sim_port>(std::make_shared<test::sim_volume>(clock, 2048, 512), 1));
    EXPECT_EQ(open_volume(source, "", 1s).error(), errc::bad_magic);
}

TEST(largest_ring_bytes, takes_the_largest_power_of_two_that_fits) {
    EXPECT_EQ(largest_ring_bytes(4096, 16, 1024 * mib), 16 * mib);
    EXPECT_EQ(largest_ring_bytes(4096, 16, 64 * mib), 2 * mib);
    const std::uint64_t least = needed_bytes(4096, 16, 256 * 1024);
    EXPECT_EQ(least, mib + 4 * mib + 4096);
    EXPECT_EQ(largest_ring_bytes(4096, 16, least), 256U * 1024);
    EXPECT_EQ(largest_ring_bytes(4096, 16, least - 1), std::nullopt);
}

TEST(smallest_ring_bytes, grows_with_the_blocks) {
    EXPECT_EQ(smallest_ring_bytes(4096), 256U * 1024);
    EXPECT_EQ(smallest_ring_bytes(65536), 512U * 1024);
}

TEST(make_superblock, generates_a_version_4_uuid) {
    const auto text = format::to_string(make(4096, 4 * mib).volume_uuid);
    EXPECT_EQ(text[14], '4');
    EXPECT_TRUE(std::string("89ab").contains(text[19]));
}

}  // namespace
}  // namespace diskhb::device::volume_tests
