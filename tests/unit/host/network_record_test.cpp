// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/host/network_record.hpp"

#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/clock.hpp"
#include "base/content_of.hpp"

namespace diskhb::host::network_record_tests {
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

TEST_F(network_record_test, reads_the_line_of_version_0_6_0) {
    const network_record wanted{.is_cut_off = true,
                                .had_network = true,
                                .closing_reason = 3,
                                .closed_for = 1,
                                .closed = {2, 7}};
    EXPECT_EQ(read_from("1 0 1 1 1 4711 ", " 1 0 3 1 1 2 7"), wanted);
}

TEST_F(network_record_test, keeps_the_places_of_the_words) {
    const network_record record{true, true, true, true, 4, 2, {2, 7}, {{"eth1", "192.0.2.9"}}};
    ASSERT_EQ(write_network_record(folder_ + "/diskhbd.sock", record), "");
    EXPECT_THAT(content_of(folder_ + "/diskhbd.network"),
                testing::MatchesRegex("1 1 0 0 1 0 [0-9]+ 0 1 4 2 1 2 7 seen eth1 192.0.2.9\n"));
    EXPECT_EQ(read_network_record(folder_ + "/diskhbd.sock"), record);
}

}  // namespace
}  // namespace diskhb::host::network_record_tests
