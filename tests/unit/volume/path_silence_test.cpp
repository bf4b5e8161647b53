// SPDX-License-Identifier: BSD-3-Clause
// How long a volume stops responding when one of its paths is lost, computed from a simulated
// sysfs.
#include "plugin/volume/path_silence.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

namespace diskhb::volume::path_silence_tests {
namespace {

namespace fs = std::filesystem;

class path_silence_of : public testing::Test {
  protected:
    path_silence_of() : root_(fs::temp_directory_path() / "diskhb-sysfs-XXXXXX") {
        std::string name = root_.string();
        EXPECT_NE(mkdtemp(name.data()), nullptr);
        root_ = name;
        fs::create_directories(root_ / "dev/block");
    }
    ~path_silence_of() override { fs::remove_all(root_); }

    void put(const std::string& file, const std::string& text) {
        fs::create_directories((root_ / file).parent_path());
        std::ofstream(root_ / file) << text << "\n";
    }
    void link(const std::string& from, const std::string& to) {
        fs::create_directories((root_ / from).parent_path());
        fs::create_directories(root_ / to);
        fs::create_directory_symlink(root_ / to, root_ / from);
    }
    // Adds a disk behind an iSCSI session. `interval` and `timeout` are noop_out_interval and
    // noop_out_timeout of iscsid.conf; `recovery` is the session's recovery_tmo.
    std::string add_iscsi(unsigned number, const std::string& interval, const std::string& timeout,
                          const std::string& recovery) {
        const auto id = std::to_string(number);
        const auto session = "devices/platform/host" + id + "/session" + id;
        const auto connection = "connection" + id + ":0";
        put(session + "/iscsi_session/session" + id + "/recovery_tmo", recovery);
        put(session + "/" + connection + "/iscsi_connection/" + connection + "/recv_tmo", interval);
        put(session + "/" + connection + "/iscsi_connection/" + connection + "/persistent_address",
            "192.0.2." + id);
        put(session + "/" + connection + "/iscsi_connection/" + connection + "/ping_tmo", timeout);
        return session + "/target" + id + ":0:0/" + id + ":0:0:0/block/sd" + char('a' + number);
    }
    std::string add_fc(unsigned number, const std::string& fast, const std::string& loss) {
        const auto port = "rport-1:0-" + std::to_string(number);
        const auto host = "devices/pci0000:00/0000:00:03.0/host1/" + port;
        put(host + "/fc_remote_ports/" + port + "/fast_io_fail_tmo", fast);
        put(host + "/fc_remote_ports/" + port + "/dev_loss_tmo", loss);
        return host + "/target1:0:0/1:0:0:0/block/sd" + char('a' + number);
    }
    void add_controller(const std::string& name, const std::string& transport,
                        const std::string& keep_alive, const std::string& fast) {
        const auto folder = "devices/virtual/nvme-fabrics/ctl/" + name;
        put(folder + "/transport", transport);
        put(folder + "/kato", keep_alive);
        put(folder + "/fast_io_fail_tmo", fast);
        put(folder + "/ctrl_loss_tmo", "600");
        link("devices/virtual/nvme-subsystem/nvme-subsys0/" + name, folder);
    }
    std::vector<path_silence> look() const { return cli::path_silences("253:0", root_); }

    fs::path root_;
};

TEST_F(path_silence_of, a_path_with_the_longest_timeouts_of_the_kernel_is_not_short) {
    link("dev/block/253:0", "devices/virtual/block/dm-0");
    link("devices/virtual/block/dm-0/slaves/sdb", add_iscsi(1, "5", "5", "2147483647"));
    link("devices/virtual/block/dm-0/slaves/sdc", add_iscsi(2, "5", "5", "120"));
    const auto paths = look();
    EXPECT_EQ(paths.at(0).longest_ms, 2147483657000U);
    EXPECT_EQ(paths.at(0).target, "192.0.2.1");
    EXPECT_EQ(worst_of(paths), paths.data());
}

TEST_F(path_silence_of, iscsi_is_the_sum_of_noop_and_recovery) {
    link("dev/block/253:0", "devices/virtual/block/dm-0");
    link("devices/virtual/block/dm-0/slaves/sdb", add_iscsi(1, "5", "5", "3"));
    link("devices/virtual/block/dm-0/slaves/sdc", add_iscsi(2, "5", "5", "120"));
    const auto paths = look();
    ASSERT_EQ(paths.size(), 2U);
    EXPECT_EQ(paths[0].device, "sdb");
    EXPECT_EQ(paths[0].longest_ms, 13000U);
    EXPECT_EQ(worst_of(paths), &paths[1]);
    EXPECT_EQ(to_text(paths[1]),
              "130 s (iSCSI: noop_out_interval 5 s + noop_out_timeout 5 s + recovery_tmo 120 s)");
}

TEST_F(path_silence_of, a_session_without_keepalives_is_unbounded) {
    link("dev/block/253:0", add_iscsi(1, "0", "5", "3"));
    EXPECT_TRUE(look().at(0).is_known);
    EXPECT_EQ(look().at(0).longest_ms, std::nullopt);
    fs::remove_all(root_ / "dev/block/253:0");
    link("dev/block/253:0", add_iscsi(2, "1", "1", "off"));
    EXPECT_TRUE(look().at(0).is_known);
    EXPECT_EQ(look().at(0).longest_ms, std::nullopt);
    fs::remove_all(root_ / "devices/platform/host2/session2/iscsi_session");
    EXPECT_FALSE(look().at(0).is_known);
}

TEST_F(path_silence_of, fc_waits_for_the_shorter_timeout_that_is_set) {
    const auto disk = add_fc(1, "5", "60");
    put(disk + "/sdb3/partition", "3");
    link("dev/block/253:0", disk + "/sdb3");
    EXPECT_EQ(look().at(0).transport, "FC");
    EXPECT_EQ(look().at(0).longest_ms, 5000U);
    add_fc(1, "off", "60");
    EXPECT_EQ(look().at(0).longest_ms, 60000U);
}

TEST_F(path_silence_of, nvme_is_read_from_all_controllers_of_the_subsystem) {
    add_controller("nvme0", "tcp", "5", "off");
    add_controller("nvme1", "tcp", "1", "2");
    link("dev/block/253:0", "devices/virtual/nvme-subsystem/nvme-subsys0/nvme0n1");
    const auto paths = look();
    ASSERT_EQ(paths.size(), 2U);
    EXPECT_EQ(paths[0].longest_ms, 17000U);
    EXPECT_EQ(paths[0].last_path_ms, 617000U);
    EXPECT_EQ(paths[1].longest_ms, 5000U);
    EXPECT_EQ(paths[1].last_path_ms, 7000U);
    EXPECT_TRUE(paths[1].is_shared);
}

TEST_F(path_silence_of, a_local_disk_has_no_paths) {
    link("dev/block/253:0", "devices/pci0000:00/0000:00:05.0/virtio2/block/vda");
    EXPECT_THAT(look(), testing::IsEmpty());
    EXPECT_THAT(cli::path_silences("8:99", root_), testing::IsEmpty());
    EXPECT_THAT(cli::path_silences(cli::device_number("/dev/null"), root_), testing::IsEmpty());
    EXPECT_EQ(worst_of({}), nullptr);
}

}  // namespace
}  // namespace diskhb::volume::path_silence_tests
