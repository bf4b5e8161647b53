// SPDX-License-Identifier: BSD-3-Clause
// Logical volumes, reserved LUNs and exclusive use, on a simulated sysfs.
#include <gmock/gmock.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <map>

#include "../setup/plan_fixture.hpp"
#include "device/exclusive_hold.hpp"
#include "plugin/setup/setup_placement.hpp"
#include "plugin/volume/findings/placement_check.hpp"
#include "plugin/volume/tools/placement_reader.hpp"

namespace diskhb::volume::placement_tests {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// Two paths of one LUN, its multipath device with two partitions, a logical volume in the first of
// them, and another LUN.
class volume_place : public testing::Test {
  protected:
    volume_place() {
        std::string name = fs::temp_directory_path() / "diskhb-place-XXXXXX";
        EXPECT_NE(mkdtemp(name.data()), nullptr);
        root = name;
        add("sda", "device/wwid", "naa.1");
        add("sda/sda2", "partition", "2");
        add("sdb", "device/wwid", "naa.1");
        add("sdc", "device/wwid", "naa.2");
        add("map", "dm/uuid", "mpath-31", {"sda", "sdb"});
        add("part1", "dm/uuid", "part1-mpath-31", {"map"});
        add("part2", "dm/uuid", "part2-mpath-31", {"map"});
        add("ring", "dm/uuid", "LVM-" + std::string(32, 'g') + "nobavde5lzx5JcnTZdLpZgibLLRYvNgi",
            {"part1"});
    }
    ~volume_place() override { fs::remove_all(root); }

    void put(const fs::path& file, const std::string& text) const {
        fs::create_directories((root / file).parent_path());
        std::ofstream(root / file) << text << "\n";
    }
    void add(const fs::path& name, const char* attribute, const std::string& value,
             const std::vector<std::string>& slaves = {}) {
        const auto folder = root / "devices" / name;
        put(folder / attribute, value);
        const auto minor_number = minors.size();
        minors["/dev/" + name.filename().string()] = static_cast<unsigned>(minor_number);
        fs::create_directories(root / "dev/block");
        fs::create_symlink(folder, root / "dev/block" / ("240:" + std::to_string(minor_number)));
        fs::create_directories(folder / "slaves");
        for (const auto& slave : slaves) {
            fs::create_symlink(root / "devices" / slave, folder / "slaves" / slave);
        }
    }
    placement place(const std::string& path) { return placement_of(path, sources()); }
    placement_sources sources() {
        const auto number_of = [this](const std::string& device) {
            return minors.contains(device) ? "240:" + std::to_string(minors.at(device)) : "";
        };
        const auto list = [this] {
            ++listings;
            return listed;
        };
        return {root, root / "cluster", number_of, list};
    }
    // `fields`: those that lvs prints behind the names.
    std::string obstacle_with(const std::string& fields) {
        listed.output =
            "  G1h4CS-VadK-ZcYP-cxX5-WXGK-wZ1G-RSKJEK|pve|data|thin,pool|private||||3|1|1|0\n"
            "  nobavd-e5lz-x5Jc-nTZd-LpZg-ibLL-RYvNgi|san|ring|" +
            fields + "\n";
        return obstacle_in(place("/dev/ring")).value_or(finding()).line();
    }
    bool may_hold(const std::string& path) const {
        return device::may_hold_exclusively(makedev(240, minors.at(path)), root);
    }

    fs::path root;
    std::map<std::string, unsigned> minors;
    daemon::program_result listed;
    unsigned listings = 0;
};

TEST_F(volume_place, asks_lvm_about_nothing_but_a_logical_volume) {
    for (const char* path : {"/dev/sdc", "/dev/map", "/dev/part1", "/missing"}) {
        EXPECT_THAT(placement_warnings(path, place(path), true), IsEmpty());
    }
    EXPECT_EQ(listings, 0U);
}

TEST_F(volume_place, finds_the_map_of_a_path) {
    EXPECT_EQ(place("/dev/sdb").multipath_map, "/dev/disk/by-id/dm-uuid-mpath-31");
    EXPECT_EQ(place("/dev/sda2").multipath_map, "/dev/disk/by-id/dm-uuid-part2-mpath-31");
    EXPECT_FALSE(place("/dev/sdb").has_twin);
    EXPECT_EQ(listings, 0U);
    add("sdd", "device/wwid", "naa.2");
    const auto found = placement_warnings("/dev/sdc", place("/dev/sdc"), false);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_THAT(found[0].line(), HasSubstr("let multipathd make a map"));
}

TEST_F(volume_place, refuses_an_image_of_ceph_with_the_exclusive_lock) {
    add("rbd3", "size", "1");
    add("rbd3/rbd3p1", "partition", "1");
    put("bus/rbd/devices/3/features", "0x000000000000003d");
    EXPECT_THAT(obstacle_in(place("/dev/rbd3p1")).value_or(finding()).line(),
                HasSubstr("exclusive lock"));
    put("bus/rbd/devices/3/features", "0x0000000000000001");
    EXPECT_FALSE(obstacle_in(place("/dev/rbd3p1")));
}

TEST_F(volume_place, limits_the_iops_of_a_cloud_disk) {
    const auto is_limited = [this](const std::string& path) {
        auto input = cli::plain_cluster(2);
        input.volumes.placements["/dev/q"] = place(path);
        return setup::plan_for(input).new_config.contains("max_iops = 500");
    };
    add("nvme1n1", "device/model", "Amazon Elastic Block Store   ");
    add("sde", "device/model", "Virtual Disk    ");
    EXPECT_TRUE(is_limited("/dev/nvme1n1"));
    EXPECT_FALSE(is_limited("/dev/sde"));
    put("class/dmi/id/chassis_asset_tag", "7783-7084-3265-9085-8269-3286-77");
    EXPECT_TRUE(is_limited("/dev/sde"));
    EXPECT_FALSE(is_limited("/dev/sdc"));
}

TEST_F(volume_place, accepts_a_plain_logical_volume_in_a_group_of_its_own) {
    EXPECT_EQ(obstacle_with("linear|public||||1|1|1|0"), "");
    EXPECT_EQ(obstacle_with("striped|public|none||pacemakers|1|1|1|0"), "");
    const auto found = placement_warnings("/dev/ring", place("/dev/ring"), false);
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].how_bad, finding::severity::note);
    EXPECT_THAT(found[0].fix, HasSubstr("add no other volume to the group san"));
}

TEST_F(volume_place, refuses_a_group_with_other_volumes) {
    EXPECT_THAT(obstacle_with("linear|public||||3|1|1|0"),
                AllOf(HasSubstr("group san with 2 other"), HasSubstr("use a LUN or a partition")));
    add("inner", "dm/uuid", "part1-LVM-x", {"ring"});
    EXPECT_TRUE(obstacle_in(place("/dev/inner")));
}

TEST_F(volume_place, refuses_each_kind_with_metadata_of_its_own) {
    for (const std::string kind :
         {"thin,sparse|public", "raid,raid1|public", "mirror|public", "cache|public",
          "linear|public,origin,thickorigin", "linear|public,snapshot,thicksnapshot"}) {
        EXPECT_THAT(obstacle_with(kind + "||||1|1|1|0"), HasSubstr("LVM corrupts")) << kind;
    }
}

TEST_F(volume_place, refuses_a_group_of_lvmlockd) {
    EXPECT_THAT(obstacle_with("linear|public|dlm|||1|1|1|0"), HasSubstr("lvmlockd"));
    EXPECT_THAT(obstacle_with("linear|public|sanlock|||1|1|1|0"), HasSubstr("lvmlockd"));
}

TEST_F(volume_place, refuses_a_group_that_belongs_to_one_node) {
    EXPECT_THAT(obstacle_with("linear|public||n1||1|1|1|0"), HasSubstr("(system ID n1)"));
    EXPECT_THAT(obstacle_with("linear|public|||a,pacemaker|1|1|1|0"), HasSubstr("(tag pacemaker)"));
}

TEST_F(volume_place, refuses_a_volume_that_no_boot_activates) {
    for (const std::string flags : {"0|1|0", "1|0|0", "1|1|1"}) {
        EXPECT_THAT(obstacle_with("linear|public||||1|" + flags),
                    HasSubstr("--setautoactivation y san/ring"));
    }
}

TEST_F(volume_place, refuses_what_lvm_does_not_describe) {
    EXPECT_THAT(obstacle_with("linear|public||||1"), HasSubstr("(lvs does not list it)"));
    listed.problem = "lvs: timed out";
    EXPECT_THAT(obstacle_with(""), HasSubstr("(lvs: timed out)"));
    EXPECT_EQ(obstacle_with("linear|public||||1|1|1|0"), "");
}

TEST_F(volume_place, sees_a_reservation_by_any_way_to_the_lun) {
    put("cluster/fence_scsi.dev", "/dev/gone\n/dev/sdb");
    for (const char* path : {"/dev/sda", "/dev/sda2", "/dev/map", "/dev/part2", "/dev/ring"}) {
        EXPECT_EQ(place(path).fence_agent, "fence_scsi") << path;
    }
    EXPECT_EQ(place("/dev/sdc").fence_agent, "");
    EXPECT_EQ(place("/missing").fence_agent, "");
    put("cluster/fence_scsi.dev", "/dev/sdc");
    put("cluster/mpath.devices", "/dev/map\t1");
    EXPECT_EQ(place("/dev/part2").fence_agent, "fence_mpath");
    put("cluster.dev", "/dev/map");
    EXPECT_EQ(place("/dev/part2").fence_agent, "fence_scsi");
}

TEST_F(volume_place, sees_sbd_in_another_partition_of_the_lun) {
    EXPECT_TRUE(share_lun("/dev/part1", "/dev/part2", sources()));
    EXPECT_FALSE(share_lun("/dev/part1", "/dev/sdc", sources()));
    EXPECT_FALSE(share_lun("/missing", "/missing", sources()));
}

TEST_F(volume_place, holds_no_device_that_multipath_may_want) {
    EXPECT_FALSE(may_hold("/dev/sda"));
    EXPECT_FALSE(may_hold("/dev/sda2"));
    EXPECT_TRUE(may_hold("/dev/map"));
    EXPECT_TRUE(may_hold("/dev/part2"));
    EXPECT_TRUE(may_hold("/dev/ring"));
}

placement among_guests() {
    logical_volume logical;
    logical.group = "san";
    logical.layout = "linear";
    logical.role = "public";
    logical.neighbours = 1;
    return {logical, "fence_scsi"};
}

TEST(placement_check, leaves_a_running_cluster_its_level) {
    for (const bool is_quorum_volume : {false, true}) {
        const auto found = placement_warnings("/dev/q", among_guests(), is_quorum_volume);
        ASSERT_EQ(found.size(), 2U);
        EXPECT_EQ(std::min(found[0].level(), found[1].level()), protection::full);
        EXPECT_THAT(found[1].text, HasSubstr(is_quorum_volume ? "no vote" : "no ring"));
    }
}

TEST(placement_plan, formats_no_volume_in_an_unsafe_place) {
    auto input = cli::plain_cluster(2);
    input.volumes.uuids.clear();
    input.volumes.placements["/dev/q"] = among_guests();
    setup::rule_out_unsafe(input.volumes);
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(plan.format, IsEmpty());
    ASSERT_THAT(plan.obstacles, Not(IsEmpty()));
    EXPECT_EQ(plan.obstacles.front().exit_code(), exit_volume);
    EXPECT_THAT(plan.obstacles.front().what(), HasSubstr("/dev/q: shares the volume group san"));
}

std::string quorum_refusal(unsigned nodes, const std::string& mode, const placement& place) {
    auto input = cli::plain_cluster(nodes);
    input.wish.quorum_mode = mode;
    input.volumes.placements["/dev/q"] = place;
    const auto obstacles = setup::plan_for(input).obstacles;
    return obstacles.empty() ? "" : obstacles.front().what();
}

TEST(placement_plan, adds_no_quorum_disk_on_a_reserved_lun) {
    const placement reserved{std::nullopt, "fence_scsi"};
    EXPECT_THAT(quorum_refusal(2, "tie-breaker", reserved), HasSubstr("no fence device names"));
    EXPECT_EQ(quorum_refusal(2, "tie-breaker", {}), "");
    EXPECT_EQ(quorum_refusal(2, "", reserved), "") << "a repair must work";
}

TEST(placement_plan, lets_no_majority_depend_on_the_lun_of_sbd) {
    placement beside;
    beside.is_beside_sbd = true;
    EXPECT_THAT(quorum_refusal(3, "last-man-standing", beside), HasSubstr("reset all nodes"));
    EXPECT_EQ(quorum_refusal(3, "last-man-standing", {}), "");
    EXPECT_EQ(quorum_refusal(4, "tie-breaker", beside), "");
    EXPECT_EQ(quorum_refusal(2, "last-man-standing", beside), "");
}

TEST(placement_plan, only_warns_of_a_volume_that_is_formatted) {
    auto input = cli::plain_cluster(2);
    input.volumes.uuids["/dev/q"] = "1";
    input.volumes.placements["/dev/q"] = input.volumes.placements["/dev/renamed"] = among_guests();
    input.volumes.former = {"/dev/renamed"};
    setup::rule_out_unsafe(input.volumes);
    EXPECT_THAT(input.volumes.problems, IsEmpty());
    input.volumes.former.clear();
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(plan.obstacles, IsEmpty());
    EXPECT_THAT(plan.notes, Contains(HasSubstr("/dev/q: shares the volume group san")));
    EXPECT_THAT(plan.notes, Contains(HasSubstr("/dev/q: fence_scsi reserves its LUN")));
    EXPECT_THAT(plan.notes, Not(Contains(HasSubstr("/dev/renamed"))));
}

}  // namespace
}  // namespace diskhb::volume::placement_tests
