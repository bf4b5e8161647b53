// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/network_record.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/clock.hpp"

namespace diskhb::daemon::network_record_tests {
namespace {

// The daemon of an upgrade reads what the one before it has left.
class network_record_test : public testing::Test {
  protected:
    void SetUp() override { ASSERT_NE(mkdtemp(folder_.data()), nullptr); }
    void TearDown() override { std::filesystem::remove_all(folder_); }

    network_record read_from(const char* before_time, const char* after_time) const {
        std::ofstream(folder_ + "/diskhbd.network")
            << before_time << system_clock().now_ns() << after_time << '\n';
        return read_network_record(folder_ + "/diskhbd.sock");
    }

    std::string folder_ = testing::TempDir() + "/diskhb-record-XXXXXX";
};

TEST_F(network_record_test, reads_the_line_of_each_release) {
    network_record wanted{
        .is_cut_off = true, .had_gateway = true, .had_network = true, .alone_since_ns = 4711};
    EXPECT_EQ(read_from("1 0 1 0 1 4711 ", ""), wanted) << "0.3.0";
    wanted.gives_up = true;
    EXPECT_EQ(read_from("1 0 1 0 1 4711 ", " 1 0"), wanted) << "0.4.0 and 0.5.0";
    wanted.closing_reason = 3;
    wanted.closed_for = 1;
    wanted.is_lasting = true;
    wanted.closed = {2, 7};
    EXPECT_EQ(read_from("1 0 1 0 1 4711 ", " 1 0 3 1 1 2 7"), wanted) << "0.6.0";
}

}  // namespace
}  // namespace diskhb::daemon::network_record_tests
