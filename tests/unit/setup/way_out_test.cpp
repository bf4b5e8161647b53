// SPDX-License-Identifier: BSD-3-Clause
// The plans after a rename, an old corosync.conf, and a node that has taken the id of another.
#include <gmock/gmock.h>

#include "plan_fixture.hpp"
#include "plugin/ring/setup/former_rings.hpp"
#include "plugin/setup/former_name.hpp"
#include "plugin/setup/plan_obstacles.hpp"

namespace diskhb::cli::way_out_tests {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// n1 of two nodes, with a ring and a quorum disk on /dev/q.
plan::plan_facts sound_node() {
    auto input = plain_cluster(2);
    input = after(input, setup::plan_for(input));
    serve_rings(input);
    input.wish = {};
    return input;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
    for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
        text.replace(at, from.size(), to);
    }
    return text;
}

std::string first_obstacle(const plan::plan_facts& input) {
    const auto plan = setup::plan_for(input);
    return plan.obstacles.empty() ? "" : plan.obstacles.front().what();
}

class renamed_cluster : public testing::Test {
  protected:
    renamed_cluster() {
        set_conf(input, replaced(input.conf_text, "tide", "ebb"));
        input.wish.volumes = input.volumes.former = input.volumes.fresh = {"/dev/q"};
        input.volumes.uuids.clear();
    }

    plan::plan_facts input = sound_node();
};

TEST_F(renamed_cluster, knows_its_volume_by_file_and_key) {
    using enum setup::seal_proof;
    EXPECT_TRUE(setup::is_of_former_name(input, "/dev/q", "tide", own_key));
    EXPECT_FALSE(setup::is_of_former_name(input, "/dev/q", "tide", other_key));
    EXPECT_FALSE(setup::is_of_former_name(input, "/dev/r", "tide", own_key));
    input.config = {};
    EXPECT_FALSE(setup::is_of_former_name(input, "/dev/q", "tide", own_key));
}

TEST_F(renamed_cluster, knows_an_unsealed_volume_by_the_name_that_it_has_had) {
    EXPECT_TRUE(setup::is_of_former_name(input, "/dev/q", "tide", setup::seal_proof::unsealed));
    EXPECT_FALSE(
        setup::is_of_former_name(input, "/dev/q", "stranger", setup::seal_proof::unsealed));
    input.record.reset();
    EXPECT_FALSE(setup::is_of_former_name(input, "/dev/q", "tide", setup::seal_proof::unsealed));
    input.host.served_name = "tide";
    EXPECT_TRUE(setup::is_of_former_name(input, "/dev/q", "tide", setup::seal_proof::unsealed));
}

TEST_F(renamed_cluster, stops_the_daemons_of_all_nodes_formats_and_starts_them) {
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(plan.obstacles, IsEmpty());
    EXPECT_TRUE(plan.needs_all);
    EXPECT_EQ(plan.new_conf, input.conf_text);
    ASSERT_EQ(plan.stop.size(), 2U);
    EXPECT_THAT(plan.stop.back().command, ElementsAre("systemctl", "stop", "diskhbd.service"));
    ASSERT_EQ(plan.format.size(), 1U);
    EXPECT_THAT(daemon::command_line(plan.format.front().command),
                EndsWith("format /dev/q --cluster ebb --slots 16 --force"));
    EXPECT_THAT(actions_of(plan),
                testing::ContainsRegex("enable --now diskhb-quorumd.*"
                                       "enable --now diskhbd.*restart diskhb-watch"));
}

TEST_F(renamed_cluster, forces_no_other_volume) {
    input.wish.volumes = {"/dev/q", "/dev/new"};
    const auto plan = setup::plan_for(input);
    ASSERT_EQ(plan.format.size(), 2U);
    EXPECT_THAT(plan.format.back().command, Not(testing::Contains("--force")));
}

TEST_F(renamed_cluster, keeps_its_daemons_while_it_needs_ring_or_vote) {
    std::vector needy(3, input);
    needy[0].cluster.views[1].others[1].on_network = false;
    needy[1].cluster.votes.value().members.erase(2);
    needy[2].cluster.votes.value().needed = 3;
    EXPECT_THAT(first_obstacle(needy[0]), HasSubstr("depend on the ring"));
    EXPECT_THAT(first_obstacle(needy[1]), HasSubstr("n2 is not a member"));
    EXPECT_THAT(first_obstacle(needy[2]), HasSubstr("without the quorum device"));
}

TEST_F(renamed_cluster, needs_all_its_volumes_named) {
    input.config =
        parse_host_config(input.config.text.value_or("") +
                              "[[ring]]\ninterface = 'dhb1'\nlink = 2\nvolume = '/dev/r'\n",
                          input.config.path);
    input.volumes.problems.emplace("/dev/r", setup::renamed_error(input, "/dev/r", "tide"));
    EXPECT_THAT(first_obstacle(input),
                EndsWith(": diskhb setup --volume /dev/q --volume /dev/r --apply"));
}

TEST_F(renamed_cluster, is_told_a_command_that_keeps_its_layout) {
    input.config = parse_host_config(
        "[[ring]]\ninterface = 'dhb0'\nlink = 1\nsend_volume = '/dev/s'\nshared_with = [1]\n"
        "copy = 'storage'\n[[ring.receive]]\nnodes = [2]\nvolume = '/dev/c'\n"
        "[quorum]\nvolumes = ['/dev/third']\n",
        input.config.path);
    input.pacemaker.runs = true;
    EXPECT_THAT(setup::renamed_error(input, "/dev/s", "tide").what(),
                EndsWith("diskhb setup --volume /dev/s --copy-to storage --receive /dev/c "
                         "--quorum-volume /dev/third --quorum --no-agents --apply"));
}

TEST_F(renamed_cluster, is_told_the_whole_format_command_for_a_foreign_volume) {
    const auto advice = [&](const std::string& key) {
        return std::string(setup::foreign_error(input, "/dev/r", "stranger", key).what());
    };
    const std::string command = ": diskhb format /dev/r --cluster ebb --force --slots 16";
    EXPECT_THAT(advice(""), EndsWith(command));
    EXPECT_THAT(advice("/etc/corosync/authkey"), EndsWith(command + " --seal"));
    EXPECT_THAT(advice(input.config.key.file), EndsWith(command + " --key=/etc/diskhb/key"));
}

// The ring has moved to link 2, and corosync.conf has only link 1 again.
class old_conf : public testing::Test {
  protected:
    old_conf() {
        input.config = parse_host_config(
            replaced(input.config.text.value_or(""), "link = 1", "link = 2"), input.config.path);
        input.running.rings.clear();
        serve_rings(input);
        input.cluster.notes[2].ring_use = "traffic to 10.255.77.1 uses the ring now";
        auto& carried = input.host.addresses.emplace_back();
        carried.address = net::parse_ip_address("10.255.77.1").value_or(net::ip_address());
        carried.interface = "dhb0r";
    }

    plan::plan_facts input = sound_node();
};

TEST_F(old_conf, loses_the_former_ring_in_a_repair) {
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(plan.obstacles, IsEmpty());
    EXPECT_TRUE(plan.needs_all);
    EXPECT_THAT(plan.new_conf, Not(HasSubstr("ring1_addr")));
    EXPECT_THAT(plan.new_conf, HasSubstr("ring2_addr"));
}

TEST_F(old_conf, is_as_before_diskhb_after_the_removal) {
    input.wish.remove = true;
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(plan.obstacles, IsEmpty());
    EXPECT_EQ(plan.new_conf, plain_cluster(2).conf_text);
}

TEST_F(old_conf, keeps_a_link_that_may_be_a_network) {
    EXPECT_THAT(ring::former_rings(input), ElementsAre(1));
    std::vector doubtful(6, input);
    doubtful[0].host.addresses.back().interface = "eth1";
    doubtful[1].conf.links[1].priority = 5;
    set_conf(doubtful[2], replaced(input.conf_text, "10.255.77.", "10.9.1."));
    doubtful[3].others.kept_links = {1};
    doubtful[4].others.configs = {sound_node().config};
    doubtful[5].conf.links[0].configured = false;
    for (const auto& each : doubtful) {
        EXPECT_THAT(ring::former_rings(each), IsEmpty()) << &each - doubtful.data();
    }
}

TEST_F(old_conf, knows_a_network_of_the_owners_choice_from_the_record) {
    set_conf(input, replaced(input.conf_text, "10.255.77.", "10.9.1."));
    input.record.value().with = input.conf_text;
    EXPECT_THAT(ring::former_rings(input), ElementsAre(1));
}

TEST_F(old_conf, is_loaded_after_an_interrupted_repair) {
    set_conf(input, setup::plan_for(input).new_conf);
    input.running.links = {{0, 1, 2}};
    EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("corosync-cfgtool -R")));
    input.host.link_addresses[1] = "10.255.77.1";
    EXPECT_THAT(actions_of(setup::plan_for(input)), HasSubstr("corosync-cfgtool -R"));
}

TEST_F(old_conf, stays_while_the_former_ring_is_all_that_joins_the_nodes) {
    health::local_answers answers;
    auto& links = answers.links.emplace();
    links.local_node_id = 1;
    auto& other = links.others.emplace_back();
    other.node_id = 2;
    other.links[0].enabled = other.links[1].enabled = other.links[1].connected = true;
    ring::overlook_former_rings(input, answers);
    EXPECT_THAT(first_obstacle(input), HasSubstr("n1 and n2 depend on the ring"));
    input.wish.remove = true;
    EXPECT_THAT(first_obstacle(input), HasSubstr("n1 and n2 depend on the ring"));
    other.links[0].connected = true;
    ring::overlook_former_rings(input, answers);
    EXPECT_EQ(first_obstacle(input), "");
}

TEST(successor, is_heard_although_it_does_not_write) {
    auto input = sound_node();
    input.cluster.local_node_id = 1;
    input.cluster.views[2].heard = {1};
    EXPECT_FALSE(setup::is_heard_without_writing(input));
    input.running.rings.at(1).condition = health::ring_condition::starting;
    EXPECT_TRUE(setup::is_heard_without_writing(input));
    input.running.rings.clear();
    EXPECT_FALSE(setup::is_heard_without_writing(input)) << "its daemon may only be slow to answer";
    input.host.running_units.clear();
    EXPECT_TRUE(setup::is_heard_without_writing(input));
    input.cluster.views[2].heard.clear();
    EXPECT_FALSE(setup::is_heard_without_writing(input));
}

TEST(successor, is_told_what_to_stop_and_can_still_remove_diskhb) {
    auto input = sound_node();
    input.volumes.is_slot_taken = true;
    EXPECT_THAT(first_obstacle(input), EndsWith("systemctl disable --now diskhbd diskhb-quorumd"));
    input.wish.remove = true;
    EXPECT_EQ(first_obstacle(input), "");
}

}  // namespace
}  // namespace diskhb::cli::way_out_tests
