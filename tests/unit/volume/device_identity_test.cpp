// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/device_identity.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "support/volume_file.hpp"

namespace diskhb::quorumd::device_identity_tests {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

// A simulated sysfs and procfs in a temporary folder. identify() also makes a real device node
// there, with the number of the device to be identified.
class device_on_sysfs : public testing::Test {
  protected:
    device_on_sysfs() : root_(fs::temp_directory_path() / "diskhb-sysfs-XXXXXX") {
        std::string name = root_.string();
        EXPECT_NE(mkdtemp(name.data()), nullptr);
        root_ = name;
        put("proc/sys/kernel/random/boot_id", "0d8c1f7e-boot");
    }
    ~device_on_sysfs() override { fs::remove_all(root_); }

    void put(const std::string& file, const std::string& text) {
        fs::create_directories((root_ / file).parent_path());
        std::ofstream(root_ / file) << text << "\n";
    }
    // Adds a device with this minor number under sys/devices.
    void add(const std::string& name, unsigned minor_number) {
        const auto folder = root_ / "sys/devices" / name;
        fs::create_directories(folder);
        fs::create_directories(root_ / "sys/dev/block");
        fs::create_directory_symlink(folder, root_ / fmt_number("sys/dev/block/", minor_number));
    }
    void stack(const std::string& upper, const std::string& lower) {
        const auto slaves = root_ / "sys/devices" / upper / "slaves";
        fs::create_directories(slaves);
        fs::create_directory_symlink(root_ / "sys/devices" / lower,
                                     slaves / fs::path(lower).filename());
    }
    volume::device_report identify(unsigned minor_number) {
        const auto node = root_ / fmt_number("node-", minor_number);
        if (!fs::exists(node)) {
            can_make_nodes_ =
                mknod(node.c_str(), S_IFBLK | 0600, makedev(test_major, minor_number)) == 0;
        }
        return identify_device(node, root_ / "sys", root_ / "proc");
    }

    bool can_make_nodes_ = true;
    static constexpr unsigned test_major = 240;  // reserved for local and experimental use

  private:
    static std::string fmt_number(const std::string& before, unsigned minor_number) {
        return before + std::to_string(test_major) + ":" + std::to_string(minor_number);
    }
    fs::path root_;
};

TEST_F(device_on_sysfs, identifies_a_disk_by_its_wwid_wherever_it_is_attached) {
    add("sda", 1);
    put("sys/devices/sda/device/wwid", "naa.6000c29a");
    add("sdb", 2);
    put("sys/devices/sdb/device/wwid", "naa.6000c29a");
    add("sdc", 3);
    put("sys/devices/sdc/device/wwid", "naa.70000000");
    const auto first = identify(1);
    if (!can_make_nodes_) {
        GTEST_SKIP() << "making device nodes needs root";
    }
    EXPECT_NE(first.identity.domain, 0U);
    EXPECT_EQ(first.identity, identify(2).identity);
    EXPECT_TRUE(first.identity.is_other_than(identify(3).identity));
}

TEST_F(device_on_sysfs, sees_through_multipath) {
    add("sda", 1);
    put("sys/devices/sda/device/wwid", "naa.6000c29a");
    add("sdb", 2);
    put("sys/devices/sdb/device/wwid", "naa.6000c29a");
    add("dm-0", 3);
    put("sys/devices/dm-0/dm/uuid", "mpath-36000c29a");
    stack("dm-0", "sda");
    stack("dm-0", "sdb");
    const auto path = identify(1);
    if (!can_make_nodes_) {
        GTEST_SKIP() << "making device nodes needs root";
    }
    EXPECT_EQ(identify(3).identity, path.identity);
}

TEST_F(device_on_sysfs, distinguishes_logical_volumes_and_partitions_of_one_disk) {
    add("sda", 1);
    put("sys/devices/sda/device/wwid", "naa.6000c29a");
    add("sda/sda1", 2);
    put("sys/devices/sda/sda1/partition", "1");
    add("sda/sda2", 3);
    put("sys/devices/sda/sda2/partition", "2");
    add("dm-0", 4);
    put("sys/devices/dm-0/dm/uuid", "LVM-aaaa");
    stack("dm-0", "sda");
    const auto one = identify(2);
    if (!can_make_nodes_) {
        GTEST_SKIP() << "making device nodes needs root";
    }
    EXPECT_TRUE(one.identity.is_other_than(identify(3).identity));
    EXPECT_TRUE(one.identity.is_other_than(identify(1).identity));
    EXPECT_TRUE(one.identity.is_other_than(identify(4).identity));
}

// Partitions 1 and 2 of a disk, and partition 1 of its replica: each directly and over multipath.
class partitions_on_sysfs : public device_on_sysfs {
  protected:
    struct both_ways {
        volume::local_identity direct;
        volume::local_identity multipath;
    };
    void SetUp() override {
        add_disk("sda", "6000c29a");
        add_disk("sdb", "70000000");
        first_ = add_partition("sda", "6000c29a", "1");
        second_ = add_partition("sda", "6000c29a", "2");
        replica_ = add_partition("sdb", "70000000", "1");
        if (!can_make_nodes_) {
            GTEST_SKIP() << "making device nodes needs root";
        }
    }

    // What a daemon of version 0.1.0 writes for `first_`. It compares by is_other_than().
    static constexpr format::device_identity released_direct{0xa27d22f5c261a85e,
                                                             0x6bbb1071b8e3fd18};
    static constexpr format::device_identity released_multipath{0xa27d22f5c261a85e,
                                                                0x1d982cff677e352b};
    both_ways first_;
    both_ways second_;
    both_ways replica_;

  private:
    void add_disk(const std::string& disk, const std::string& wwid) {
        put("sys/devices/" + disk + "/device/wwid", "naa." + wwid);
        put("sys/devices/dm-" + disk + "/dm/uuid", "mpath-3" + wwid);
        stack("dm-" + disk, disk);
    }
    both_ways add_partition(const std::string& disk, const std::string& wwid,
                            const std::string& number) {
        const auto direct = disk + "/" + disk + number;
        const auto mapped = "dm-" + disk + number;
        add(direct, ++minor_);
        put("sys/devices/" + direct + "/partition", number);
        add(mapped, ++minor_);
        put("sys/devices/" + mapped + "/dm/uuid", "part" + number + "-mpath-3" + wwid);
        stack(mapped, "dm-" + disk);
        return {identify(minor_ - 1).identity, identify(minor_).identity};
    }
    unsigned minor_ = 0;
};

TEST_F(partitions_on_sysfs, are_the_same_with_and_without_multipath) {
    EXPECT_FALSE(first_.direct.contradicts(first_.multipath));
    EXPECT_FALSE(first_.multipath.contradicts(first_.direct));
    EXPECT_FALSE(first_.multipath.contradicts(first_.multipath));
    EXPECT_EQ(first_.multipath.text, "partition 1;naa.6000c29a");
}

TEST_F(partitions_on_sysfs, differ_from_other_partitions_and_replicas_both_ways) {
    for (const auto& ours : {first_.direct, first_.multipath}) {
        for (const auto& theirs :
             {second_.direct, second_.multipath, replica_.direct, replica_.multipath}) {
            EXPECT_TRUE(ours.contradicts(theirs)) << ours.text << " and " << theirs.text;
        }
    }
}

TEST_F(partitions_on_sysfs, are_no_copy_for_a_released_daemon) {
    EXPECT_EQ(first_.direct, released_direct);
    EXPECT_FALSE(first_.multipath.is_other_than(released_multipath));
    EXPECT_FALSE(first_.multipath.is_other_than(released_direct));
}

TEST_F(partitions_on_sysfs, are_compared_with_those_of_a_released_daemon) {
    EXPECT_FALSE(first_.multipath.contradicts(released_multipath));
    EXPECT_FALSE(first_.multipath.contradicts(released_direct));
    EXPECT_TRUE(replica_.multipath.contradicts(released_multipath));
    EXPECT_TRUE(replica_.multipath.contradicts(released_direct));
}

TEST_F(device_on_sysfs, refuses_node_local_mirrors) {
    add("drbd0", 1);
    add("md0", 2);
    put("sys/devices/md0/md/level", "raid1");
    add("dm-0", 3);
    put("sys/devices/dm-0/dm/uuid", "LVM-bbbb");
    stack("dm-0", "md0");
    const auto drbd = identify(1);
    if (!can_make_nodes_) {
        GTEST_SKIP() << "making device nodes needs root";
    }
    EXPECT_THAT(drbd.refusal, HasSubstr("is a DRBD device"));
    EXPECT_THAT(identify(2).refusal, HasSubstr("is an md device"));
    EXPECT_THAT(identify(3).refusal, HasSubstr("is an md device"));
}

TEST_F(device_on_sysfs, distinguishes_unnamed_devices_only_within_one_host) {
    add("vda", 1);
    add("vdb", 2);
    const auto first = identify(1);
    if (!can_make_nodes_) {
        GTEST_SKIP() << "making device nodes needs root";
    }
    EXPECT_TRUE(first.identity.is_other_than(identify(2).identity));
    put("proc/sys/kernel/random/boot_id", "another boot");
    EXPECT_FALSE(first.identity.is_other_than(identify(2).identity));
}

TEST_F(device_on_sysfs, identifies_a_file_by_inode_even_through_a_loop_device) {
    test::volume_file file;
    test::volume_file other;
    const auto of_file = identify_device(file.path());
    EXPECT_NE(of_file.identity.domain, 0U);
    EXPECT_EQ(of_file.identity, identify_device(file.path()).identity);
    EXPECT_TRUE(of_file.identity.is_other_than(identify_device(other.path()).identity));

    add("loop0", 1);
    put("sys/devices/loop0/loop/backing_file", file.path());
    const auto loop = identify(1);
    if (!can_make_nodes_) {
        GTEST_SKIP() << "making device nodes needs root";
    }
    // Both paths lead to the same file, but the simulated procfs has the boot id of another host,
    // where the same number may belong to another file.
    EXPECT_EQ(loop.identity.value, of_file.identity.value);
    EXPECT_NE(loop.identity.domain, of_file.identity.domain);
}

TEST_F(device_on_sysfs, returns_no_identity_for_a_missing_path) {
    const auto report = identify_device("/nonexistent/volume");
    EXPECT_EQ(report.identity, format::device_identity{});
    EXPECT_TRUE(report.refusal.empty());
}

}  // namespace
}  // namespace diskhb::quorumd::device_identity_tests
