// SPDX-License-Identifier: BSD-3-Clause
// The conversion of a volume of format 1, with a loss of power at every point.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "base/bytes.hpp"
#include "base/crc32c.hpp"
#include "device/volume_format.hpp"
#include "format/format_1.hpp"
#include "support/sim_device.hpp"

namespace diskhb::device::volume_upgrade_tests {
namespace {

class volume_of_format_1 : public testing::Test {
  protected:
    using image = std::vector<std::byte>;
    static constexpr std::chrono::seconds timeout{1};
    static constexpr std::uint64_t device_bytes = 1540 << 10;
    static constexpr format::geometry geometry{4096, 2, 256 << 10, device_bytes};
    static constexpr format::uuid volume_uuid{9, 8, 7};
    static constexpr std::uint64_t copy_at = device_bytes - 4096;

    volume_of_format_1() {
        for (const std::uint64_t offset : {std::uint64_t{0}, copy_at}) {
            const auto block = bytes().subspan(offset, 4096);
            store(block, 96, geometry.block_bytes);
            store(block, 100, geometry.slots);
            store(block, 102, std::uint16_t{4});
            store(block, 104, geometry.log_bytes);
            store(block, 112, geometry.volume_bytes);
            store(block, 136, std::uint64_t{1'700'000'000});
            store_bytes(block, 144, std::as_bytes(std::span("tide", 4)));
            seal_old("DISKHBSB", offset);
        }
        seal_old("DISKHBNT", geometry.table_offset(1));
        seal_old("DISKHBQT", geometry.quorum_offset(1));
        seal_old("DISKHBBA", geometry.log_offset(1));
    }

    std::span<std::byte> bytes() { return memory->bytes(); }
    image snapshot() { return {bytes().begin(), bytes().end()}; }

    void seal_old(const char* magic, std::uint64_t offset) {
        const auto block = bytes().subspan(offset, 4096);
        store_bytes(block, 0, std::as_bytes(std::span(magic, 8)));
        store(block, 8, std::uint16_t{1});
        store(block, 12, std::uint32_t{4096});
        store_bytes(block, 16, std::as_bytes(std::span(volume_uuid)));
        store(block, 48, offset);
        store(block, 64, std::uint32_t{0});
        crc32c sum;
        sum.update(block);
        store(block, 64, sum.value());
    }

    superblock_pair superblocks() {
        return read_superblocks(**source.open(), timeout, format::decode_any_superblock);
    }

    // Returns the content of the device before the upgrade, and at each flush.
    std::vector<image> upgrade() {
        std::vector<image> states{snapshot()};
        format_options options;
        options.flush = [&] {
            states.push_back(snapshot());
            return boost::system::error_code();
        };
        const auto found = superblocks();
        EXPECT_TRUE(found.best()) << "no superblock is left";
        if (found.best()) {
            EXPECT_FALSE(upgrade_volume(**source.open(), found, options));
        }
        return states;
    }

    bool has_old_blocks() { return !all_zero(bytes().subspan(4096, copy_at - 4096)); }

    // Of the bytes that change between two flushes, any first or last part reaches the disk.
    void expect_repeatable() {
        const auto states = upgrade();
        for (std::size_t step = 1; step < states.size(); ++step) {
            std::vector<std::size_t> changed;
            for (std::size_t at = 0; at < device_bytes; ++at) {
                if (states[step][at] != states[step - 1][at]) {
                    changed.push_back(at);
                }
            }
            for (const bool is_reversed : {false, true}) {
                image cut = states[step - 1];
                for (std::size_t count = 0; count < changed.size(); ++count) {
                    const std::size_t at =
                        changed[is_reversed ? changed.size() - 1 - count : count];
                    cut[at] = states[step][at];
                    std::ranges::copy(cut, bytes().begin());
                    ASSERT_FALSE(open_volume(source, "tide", timeout) && has_old_blocks());
                    ASSERT_TRUE(upgrade().back() == states.back()) << step << " " << at;
                }
            }
        }
    }

    test::sim_clock clock;
    std::shared_ptr<test::sim_volume> memory =
        std::make_shared<test::sim_volume>(clock, device_bytes);
    test::sim_source source{std::make_shared<test::sim_port>(memory, 1)};
};

TEST_F(volume_of_format_1, is_read_by_tools_but_not_by_daemons) {
    const auto found = superblocks();
    ASSERT_TRUE(found.first && found.copy);
    EXPECT_EQ(*found.first, *found.copy);
    EXPECT_EQ(found.first->version, 1);
    EXPECT_EQ(format::check_writable(*found.first), errc::format_1);
    EXPECT_EQ(open_volume(source, "tide", timeout).error(), errc::format_1);
    const auto table = bytes().subspan(geometry.table_offset(1));
    EXPECT_TRUE(format::is_block_of_format_1(table, format::block_kind::table, volume_uuid));
    EXPECT_FALSE(format::is_block_of_format_1(table, format::block_kind::table, {1}));
}

TEST_F(volume_of_format_1, keeps_its_identity_in_an_upgrade) {
    upgrade();
    const auto opened = open_volume(source, "tide", timeout);
    ASSERT_TRUE(opened) << opened.error().message();
    EXPECT_EQ(opened->superblock.volume_uuid, volume_uuid);
    EXPECT_EQ(opened->superblock.geometry, geometry);
    EXPECT_EQ(opened->superblock.formatted_at_s, 1'700'000'000U);
    EXPECT_EQ(*superblocks().copy, opened->superblock);
    EXPECT_FALSE(has_old_blocks());
}

TEST_F(volume_of_format_1, is_upgraded_after_a_loss_of_power_at_any_point) { expect_repeatable(); }

TEST_F(volume_of_format_1, is_so_too_if_only_its_copy_is_intact) {
    bytes()[200] ^= std::byte{1};
    expect_repeatable();
}

TEST_F(volume_of_format_1, keeps_what_nodes_have_written_since_its_upgrade) {
    upgrade();
    bytes()[geometry.table_offset(0)] = std::byte{1};
    const auto wanted = snapshot();
    bytes()[200] ^= std::byte{1};
    EXPECT_TRUE(upgrade().back() == wanted);
}

TEST_F(volume_of_format_1, is_refused_with_a_field_out_of_range) {
    for (const std::size_t at : {12U, 13U, 97U, 100U, 103U, 106U, 128U, 144U}) {
        const auto before = snapshot();
        bytes()[at] = std::byte{0x80};
        if (at >= 96) {
            seal_old("DISKHBSB", 0);
        }
        EXPECT_FALSE(superblocks().first) << at;
        std::ranges::copy(before, bytes().begin());
    }
}

}  // namespace
}  // namespace diskhb::device::volume_upgrade_tests
