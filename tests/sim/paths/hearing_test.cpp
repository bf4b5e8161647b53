// SPDX-License-Identifier: BSD-3-Clause
// What frames and pings prove on the network that has split.
#include <gtest/gtest.h>

#include "plugin/sensor/node_hearing.hpp"
#include "plugin/sensor/vlan_hearing.hpp"

namespace diskhb::paths_sim::hearing_tests {
namespace {

using sensor::answer;
using sensor::question_kind;

const net::ip_address other{net::ip_family::v4, {192, 0, 2, 2}};
constexpr int nic = 1;
constexpr int ring = 9;
const answer frame{question_kind::frame, nic, {}, 4711};

class split_network : public testing::Test {
  protected:
    // Whether the other node is heard after so many steps with these answers.
    bool run(unsigned steps, const std::vector<answer>& answers, bool has_carrier = true) {
        const std::array missed{sensor::missed_node{2, frame.token, other}};
        bool is_heard = false;
        for (unsigned step = 0; step < steps; ++step) {
            sensor::question_list questions;
            is_heard = !hearing_
                            .step({nic, other.family, true, true, false, has_carrier}, missed,
                                  answers, questions)
                            .empty();
        }
        return is_heard;
    }

  private:
    sensor::node_hearing hearing_;
};

TEST_F(split_network, takes_only_the_frames_of_that_node_on_that_nic) {
    EXPECT_FALSE(run(2, {{frame.kind, nic, {}, 1}, {frame.kind, ring, {}, frame.token}}));
    EXPECT_FALSE(run(2, {frame}));
    EXPECT_TRUE(run(1, {frame}));
    EXPECT_FALSE(run(4, {}));
}

TEST_F(split_network, gives_arp_its_time_when_the_carrier_returns) {
    run(1, {}, false);
    EXPECT_FALSE(run(12, {frame}));
    EXPECT_TRUE(run(3, {frame}));
}

TEST_F(split_network, gives_arp_its_time_when_a_silence_ends) {
    run(17, {});
    EXPECT_FALSE(run(12, {frame}));
    EXPECT_TRUE(run(3, {frame}));
}

TEST_F(split_network, remembers_pings_whose_replies_have_gone_into_the_ring) {
    EXPECT_FALSE(run(3, {frame, {question_kind::ping, ring, other}}));
    EXPECT_FALSE(run(100, {frame}));
}

// The other node has been heard for 2 s in the VLANs 30 and 40.
class proven_vlans : public split_network {
  protected:
    void SetUp() override { ASSERT_TRUE(stays_heard("++++++++++++++++++++", false)); }

    // A step for each sign, in which VLAN 40 passes a frame (+) or none (-).
    bool stays_heard(std::string_view steps, bool throughout = true) {
        bool is_heard = true;
        for (const char step : steps) {
            bool is_whole = vlans_.take({30, frame.token});
            is_whole |= step == '+' && vlans_.take({40, frame.token});
            const bool now = is_whole ? run(1, {frame}) : run(1, {});
            is_heard = now && (is_heard || !throughout);
        }
        return is_heard;
    }

  private:
    sensor::vlan_hearing vlans_{{30, 40}};
};

TEST_F(proven_vlans, are_lost_after_four_steps_without_a_frame_in_one) {
    EXPECT_TRUE(stays_heard("---"));
    EXPECT_FALSE(stays_heard("-"));
}

TEST_F(proven_vlans, need_seven_frames_a_second_in_each) {
    EXPECT_TRUE(stays_heard("++-++-++-+++-++-++-+++-++-++-+"));
    EXPECT_FALSE(stays_heard("-+-++-++-+"));
}

TEST(guests_vlans, must_all_pass_a_node_again_and_again) {
    sensor::vlan_hearing hearing({30, 40});
    EXPECT_FALSE(hearing.take({1, 4711}));
    EXPECT_FALSE(hearing.take({30, 4711}));
    EXPECT_FALSE(hearing.take({40, 4712})) << "that is another node";
    EXPECT_TRUE(hearing.take({40, 4711}));
    for (int step = 0; step < 10; ++step) {
        EXPECT_FALSE(hearing.take({30, 4711}));
    }
}

TEST(guests_vlans, of_another_node_get_frames_too) {
    sensor::vlan_hearing hearing({});
    EXPECT_TRUE(hearing.take({30, 4711}));
    EXPECT_EQ(hearing.called(), std::set<std::uint16_t>{30});
    for (std::uint16_t vlan_id = 1; vlan_id < 4000; ++vlan_id) {
        hearing.take({vlan_id, vlan_id});
    }
    EXPECT_EQ(hearing.called().size(), sensor::vlan_hearing::called_most);
}

}  // namespace
}  // namespace diskhb::paths_sim::hearing_tests
