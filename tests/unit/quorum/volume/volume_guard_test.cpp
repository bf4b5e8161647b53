// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume/volume_guard.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace diskhb::quorumd::volume_guard_tests {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr std::uint64_t ms = 1'000'000;
constexpr std::uint64_t our_incarnation = 0x1111;

class volume_guard_test : public testing::Test {
  protected:
    volume_guard_test() {
        ours_.volume_uuid = {1};
        ours_.cluster_name = "test";
        ours_.geometry = format::make_geometry(4096, 4, 256 * 1024, 64 << 20).value();
        foreign_ = ours_;
        foreign_.volume_uuid = {2};
    }
    static disk_options options() {
        disk_options made;
        made.path = "/dev/sdx";
        made.cluster_name = "test";
        made.node_id = 1;
        made.incarnation = our_incarnation;
        made.poll_interval = 100ms;
        made.reopen_interval = 500ms;
        return made;
    }
    // Runs a complete first request: reads the table, and finds that the superblock is ours.
    void open_at(std::uint64_t now_ns) {
        ASSERT_EQ(guard_.begin(volume_request::read, now_ns), volume_step::open);
        ASSERT_EQ(guard_.opened(ours_, {}), volume_step::read_table);
        ASSERT_EQ(guard_.read_table(table_, slots_, now_ns), volume_step::read_superblock);
        ASSERT_EQ(guard_.read_superblock(ours_, now_ns, now_ns), volume_step::done);
    }
    std::string failure_text() const { return guard_.failure() ? guard_.failure()->text : "none"; }

    format::superblock ours_;
    format::superblock foreign_;
    std::vector<sighting> table_{4};
    format::slot_map slots_{4};
    std::shared_ptr<volume_claims> claims_ = std::make_shared<volume_claims>(1);
    volume_guard guard_{options(), claims_};
};

TEST_F(volume_guard_test, counts_a_table_only_if_the_superblock_read_after_it_is_ours) {
    open_at(1000 * ms);
    EXPECT_TRUE(guard_.is_open());
    EXPECT_EQ(guard_.begin(volume_request::read, 1050 * ms), volume_step::read_table);
    EXPECT_EQ(guard_.read_table(table_, slots_, 1051 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(foreign_, 1051 * ms, 1052 * ms), volume_step::failed);
    EXPECT_FALSE(guard_.is_open());
    EXPECT_THAT(failure_text(), HasSubstr("/dev/sdx: is not the same volume as before"));
    EXPECT_TRUE(guard_.failure()->is_lasting);
}

TEST_F(volume_guard_test, writes_only_if_the_last_check_began_within_a_polling_interval) {
    open_at(1000 * ms);
    EXPECT_EQ(guard_.begin(volume_request::write, 1100 * ms), volume_step::write_block);
    EXPECT_EQ(guard_.written(), volume_step::done);
    EXPECT_EQ(guard_.begin(volume_request::write, 1101 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(ours_, 1101 * ms, 1111 * ms), volume_step::write_block);
    // The read took 10 ms and ended at 1111. Writes are allowed for one polling interval (100 ms)
    // after that.
    EXPECT_EQ(guard_.begin(volume_request::write, 1211 * ms), volume_step::write_block);
    EXPECT_EQ(guard_.begin(volume_request::write, 1212 * ms), volume_step::read_superblock);
}

TEST_F(volume_guard_test, does_not_write_to_a_device_that_holds_another_volume) {
    open_at(1000 * ms);
    EXPECT_EQ(guard_.begin(volume_request::write, 2000 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(foreign_, 2000 * ms, 2001 * ms), volume_step::failed);
    EXPECT_EQ(guard_.begin(volume_request::write, 2002 * ms), volume_step::failed);
}

TEST_F(volume_guard_test, does_not_write_to_a_volume_with_a_different_geometry) {
    open_at(1000 * ms);
    format::superblock other = ours_;
    other.geometry = format::make_geometry(4096, 8, 256 * 1024, 64 << 20).value();
    EXPECT_EQ(guard_.begin(volume_request::write, 2000 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(other, 2000 * ms, 2001 * ms), volume_step::failed);
    EXPECT_THAT(failure_text(), HasSubstr("was reformatted with different sizes"));
}

TEST_F(volume_guard_test, periodically_reopens_a_lost_volume) {
    open_at(1000 * ms);
    EXPECT_EQ(guard_.begin(volume_request::read, 1100 * ms), volume_step::read_table);
    const boost::system::error_code error(EIO, boost::system::system_category());
    EXPECT_EQ(guard_.io_failed(error, 1100 * ms), volume_step::failed);
    EXPECT_FALSE(guard_.failure()->is_lasting);
    EXPECT_EQ(guard_.begin(volume_request::write, 1599 * ms), volume_step::failed);
    EXPECT_THAT(failure_text(), HasSubstr("Input/output error"));
    EXPECT_EQ(guard_.begin(volume_request::write, 1600 * ms), volume_step::open);
    EXPECT_EQ(guard_.opened(ours_, {}), volume_step::read_table);
    EXPECT_FALSE(guard_.is_open());
    EXPECT_EQ(guard_.read_table(table_, slots_, 1601 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(ours_, 1601 * ms, 1602 * ms), volume_step::write_block);
    EXPECT_EQ(failure_text(), "none");
}

// The guard must not keep the uuid that it read first: otherwise, it would reject all nodes'
// blocks.
TEST_F(volume_guard_test, reopens_a_volume_that_was_replaced_while_being_opened) {
    EXPECT_EQ(guard_.begin(volume_request::read, 1000 * ms), volume_step::open);
    EXPECT_EQ(guard_.opened(foreign_, {}), volume_step::read_table);
    EXPECT_EQ(guard_.read_table(table_, slots_, 1001 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(ours_, 1001 * ms, 1002 * ms), volume_step::failed);
    EXPECT_THAT(failure_text(),
                HasSubstr("was replaced by another volume while it was being opened"));
    EXPECT_FALSE(guard_.failure()->is_lasting);
    open_at(1502 * ms);
    EXPECT_EQ(guard_.superblock().volume_uuid, ours_.volume_uuid);
}

TEST_F(volume_guard_test, refuses_the_volume_of_another_cluster) {
    foreign_ = ours_;
    foreign_.cluster_name = "other";
    EXPECT_EQ(guard_.begin(volume_request::open, 1000 * ms), volume_step::open);
    EXPECT_EQ(guard_.opened(foreign_, {}), volume_step::read_table);
    EXPECT_EQ(guard_.read_table(table_, slots_, 1000 * ms), volume_step::read_superblock);
    EXPECT_EQ(guard_.read_superblock(foreign_, 1000 * ms, 1000 * ms), volume_step::failed);
    EXPECT_EQ(guard_.failure()->exit_code, exit_cluster);
}

TEST_F(volume_guard_test, accepts_an_alias_of_its_device_and_names_any_other_identity) {
    format::quorum_block block;
    block.node_id = 2;
    block.device = {8, 0xbb};
    table_[1].block = &block;
    guard_.begin(volume_request::read, 1000 * ms);
    guard_.opened(ours_, {{7, 0xaa}, {{8, 0xbb}}, "serial-a"});
    EXPECT_EQ(guard_.read_table(table_, slots_, 1000 * ms), volume_step::read_superblock);
    block.device = {8, 0xcc};
    EXPECT_EQ(guard_.read_table(table_, slots_, 1000 * ms), volume_step::failed);
    EXPECT_THAT(failure_text(),
                HasSubstr("00000000000000cc, but this device is 00000000000000aa (serial-a)"));
    EXPECT_THAT(failure_text(), HasSubstr("the same WWID or serial on all nodes"));
}

TEST_F(volume_guard_test, stops_when_its_slot_belongs_to_another_node) {
    open_at(1000 * ms);
    slots_.note(0, {100, format::slot_content::reserved});
    guard_.begin(volume_request::read, 1100 * ms);
    guard_.read_table(table_, slots_, 1100 * ms);
    EXPECT_EQ(guard_.read_superblock(ours_, 1100 * ms, 1100 * ms), volume_step::failed);
    EXPECT_THAT(failure_text(), HasSubstr("slot 0 no longer belongs to node 1"));
}

TEST_F(volume_guard_test, needs_the_same_slot_on_all_volumes) {
    claims_->claim_slot(3);
    guard_.begin(volume_request::write, 1000 * ms);
    guard_.opened(ours_, {});
    guard_.read_table(table_, slots_, 1000 * ms);
    EXPECT_EQ(guard_.read_superblock(ours_, 1000 * ms, 1000 * ms), volume_step::failed);
    EXPECT_THAT(failure_text(), HasSubstr("node 1 has slot 0 here, but slot 3 on another"));
}

TEST_F(volume_guard_test, reads_its_slot_before_an_overdue_write) {
    open_at(1000 * ms);
    EXPECT_EQ(guard_.begin(volume_request::write, 3000 * ms), volume_step::read_table);
}

}  // namespace
}  // namespace diskhb::quorumd::volume_guard_tests
