// SPDX-License-Identifier: BSD-3-Clause
// Which events of `interconnect` are reported on node 1 of two.
#include "plugin/status/watch/alarm_gate.hpp"

#include <gtest/gtest.h>

namespace diskhb::watch::alarm_gate_tests {
namespace {

using texts = std::vector<std::string>;

class alarm_gate_test : public testing::Test {
  protected:
    alarm_gate_test() {
        step(quorum_report{true, {1, 2}});
        links(true, true);
    }

    texts step(const interconnect_input& input) {
        texts told;
        for (const auto& event : machine.step(input, {})) {
            if (const auto news = gate.take(event)) {
                told.emplace_back(name_of(news->kind));
            }
        }
        if (gate.is_waiting(machine.state())) {
            for (const auto& event : gate.release(machine.state(), proofs)) {
                told.emplace_back(name_of(event.kind));
            }
        }
        return told;
    }
    texts links(bool network, bool ring) {
        corosync::node_links other;
        other.node_id = 2;
        other.links[0].connected = network;
        other.links[1].connected = ring;
        return step(corosync::link_report{1, {other}, {}});
    }

    interconnect machine{{1}};
    status::alarm_gate gate;
    status::alarm_gate::proof_map proofs{{2, {false, false}}};
};

TEST_F(alarm_gate_test, reports_a_death_only_as_a_new_membership) {
    EXPECT_EQ(links(false, true), texts{});
    EXPECT_EQ(links(false, false), texts{});
    EXPECT_EQ(step(quorum_report{true, {1}}), texts{"members"});
    EXPECT_FALSE(gate.is_waiting(machine.state()));
}

TEST_F(alarm_gate_test, reports_no_return_of_a_path_whose_loss_it_has_not_reported) {
    links(false, false);
    EXPECT_EQ(links(true, true), texts{});
    EXPECT_FALSE(gate.is_waiting(machine.state()));
}

TEST_F(alarm_gate_test, reports_each_loss_once_when_it_is_proven) {
    links(false, true);
    proofs[2].network = true;
    EXPECT_EQ(step(tick{}), (texts{"network-lost", "on-ring"}));
    EXPECT_EQ(links(false, false), texts{"cut-off"});
    proofs[2].ring = true;
    EXPECT_EQ(step(tick{}), texts{"ring-lost"});
    EXPECT_EQ(step(tick{}), texts{});
    EXPECT_EQ(links(true, true), (texts{"ring-back", "network-back"}));
}

TEST_F(alarm_gate_test, holds_nothing_back_if_diskhbd_cannot_tell) {
    proofs.clear();
    EXPECT_EQ(links(false, false), (texts{"network-lost", "ring-lost", "cut-off"}));
}

}  // namespace
}  // namespace diskhb::watch::alarm_gate_tests
