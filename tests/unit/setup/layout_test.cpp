// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "plan_fixture.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/plan/config_edit.hpp"
#include "plugin/quorum/facts/quorum_survey.hpp"
#include "plugin/setup/volume_survey.hpp"
#include "plugin/sites/setup/sites.hpp"

namespace diskhb::cli::layout_tests {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::ThrowsMessage;

// A quorum disk gets onto the first LUN only if it is there before the second.
plan::plan_facts with_two_luns(bool with_quorum = false) {
    auto input = plain_cluster(2);
    input.wish.with_quorum = with_quorum;
    if (with_quorum) {
        input = after(input, setup::plan_for(input));
    }
    input.wish.volumes = {"/dev/q", "/dev/r"};
    input = after(input, setup::plan_for(input));
    input.running.links = {{0, 1, 2}};
    serve_rings(input);
    return input;
}

TEST(two_luns, get_a_link_and_a_network_each) {
    const auto input = with_two_luns();
    EXPECT_THAT(input.config.links(), ElementsAre(1, 2));
    EXPECT_NE(input.conf.nodes[0].ring_address[1], input.conf.nodes[0].ring_address[2]);
    EXPECT_FALSE(setup::plan_for(input).changes_anything());
}

TEST(two_luns, are_replaced_only_while_no_node_needs_the_ring) {
    auto input = with_two_luns();
    input.wish.volumes = {"/dev/new", "/dev/r"};
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(parse_host_config(plan.new_config, "t").shared_volumes(),
                ElementsAre("/dev/new", "/dev/r"));
    EXPECT_EQ(plan.new_conf, input.conf_text);
    EXPECT_TRUE(plan.obstacles.empty());
    input.cluster.views[1].others[1].on_network = false;
    EXPECT_FALSE(setup::plan_for(input).obstacles.empty());
}

TEST(two_luns, keep_that_of_the_quorum_disk) {
    auto input = with_two_luns(true);
    input.wish.volumes = {"/dev/new", "/dev/r"};
    EXPECT_THAT([&] { setup::plan_for(input); },
                ThrowsMessage<setup_error>(HasSubstr("also a quorum volume")));
    input.wish = {};
    input.wish.remove = true;
    input.wish.volumes = {"/dev/q"};
    EXPECT_THROW(setup::plan_for(input), setup_error);
    input.wish.volumes = {"/dev/typo"};
    EXPECT_THROW(setup::plan_for(input), setup_error);
    input.wish.volumes = {"/dev/r"};
    EXPECT_THAT(setup::plan_for(input).new_conf, HasSubstr("model: disk"));
}

TEST(two_luns, keep_the_last_ring_that_works) {
    auto input = with_two_luns();
    input.wish = {};
    input.wish.remove = true;
    input.wish.volumes = {"/dev/q"};
    EXPECT_TRUE(setup::plan_for(input).obstacles.empty());
    std::vector damaged(3, input);
    damaged[0].cluster.notes[2].lost_links = {{1, 2, "dhb1"}};
    damaged[1].cluster.views[1].rings = {{1, true, 0, "dhb0", ""}, {2, false, 0, "dhb1", "lost"}};
    damaged[2].running.links = {{0, 1}};
    for (auto& each : damaged) {
        const auto obstacles = setup::plan_for(each).obstacles;
        ASSERT_EQ(obstacles.size(), 1U);
        EXPECT_THAT(obstacles.front().what(), HasSubstr("/dev/q has the last ring that works"));
        each.wish.volumes = {"/dev/r"};
        EXPECT_TRUE(setup::plan_for(each).obstacles.empty());
    }
}

TEST(two_luns, drop_a_ring_again_after_its_lun_is_unmapped) {
    auto input = with_two_luns();
    input.wish = {};
    input.wish.remove = true;
    input.wish.volumes = {"/dev/r"};
    input.config = parse_host_config(setup::plan_for(input).new_config, input.config.path);
    input.volumes.uuids.erase("/dev/r");
    EXPECT_NO_THROW(setup::plan_for(input));
    input.wish.volumes = {"/dev/mistyped"};
    EXPECT_THROW(setup::plan_for(input), setup_error);
}

TEST(two_luns, are_not_restarted_onto_a_volume_that_does_not_work) {
    auto input = with_two_luns();
    input.wish = {};
    input.config = parse_host_config(
        plan::with_ring_key(input.config.text.value_or(""), "t", 1, "volume", "'/dev/typo'"), "t");
    EXPECT_EQ(actions_of(setup::plan_for(input)), "");
    input.wish.relay = true;
    ASSERT_EQ(setup::plan_for(input).obstacles.size(), 1U);
    EXPECT_THAT(setup::plan_for(input).obstacles.front().what(), HasSubstr("/dev/typo"));
}

TEST(two_luns, agree_on_the_ring_that_only_some_nodes_have_written) {
    const auto theirs = with_two_luns().config;
    auto input = plain_cluster(2);
    input.wish.with_quorum = false;
    input = after(input, setup::plan_for(input));
    input.wish = {};
    input.others.configs = {theirs};
    const auto plan = setup::plan_for(input);
    EXPECT_EQ(daemon::parse_toml(plan.new_config, "t"), theirs.root);
    EXPECT_TRUE(plan.format.empty() && plan.needs_all);
}

// Real files, in the folder of the build.
class named_volumes : public testing::Test {
  protected:
    named_volumes() { std::filesystem::create_directory(folder_); }
    ~named_volumes() override { std::filesystem::remove_all(folder_); }

    std::string make(const char* name, std::uintmax_t mib, const std::string& start = "") const {
        const auto path = folder_ / name;
        std::ofstream(path) << start;
        std::filesystem::resize_file(path, mib << 20);
        return path;
    }

    std::string refusal() {
        input.wish.with_quorum = false;
        setup::survey_volumes(input);
        const auto obstacles = setup::plan_for(input).obstacles;
        return obstacles.empty() ? "" : obstacles.front().what();
    }

    plan::plan_facts input = plain_cluster(2);

  private:
    const std::filesystem::path folder_ =
        std::filesystem::absolute(fmt::format("named-volumes-{}", getpid()));
};

TEST_F(named_volumes, are_all_refused_before_one_is_formatted) {
    input.wish.volumes = {make("a", 32), make("b", 32)};
    EXPECT_EQ(refusal(), "");
    make("b", 32, "somebody's data");
    EXPECT_THAT(refusal(), HasSubstr("/b: holds unknown data"));
    make("b", 1);
    EXPECT_THAT(refusal(), HasSubstr("too few for 16 slots"));
    input.wish.volumes.pop_back();
    input.wish.receive = make("copy", 32);
    input.wish.copy_to = make("remote", 24);
    EXPECT_THAT(refusal(), HasSubstr("/remote: is smaller than"));
}

std::string command_for(const std::string& table) {
    auto input = plain_cluster(2);
    input.host.firewall.tables = daemon::parse_nft(table);
    return setup::plan_for(input).firewall_command;
}

TEST(firewall, gets_one_command_for_both_interfaces) {
    const auto closed = [](const char* table, const char* chain) {
        return fmt::format(
            "table {0} {{\n\tchain input {{\n\t\ttype filter hook input priority 0; policy drop;\n"
            "\t\tjump {1}\n\t}}\n\tchain {1} {{\n\t\tiifname \"eth0\" accept\n\t}}\n}}\n",
            table, chain);
    };
    EXPECT_THAT(command_for(closed("inet firewalld", "zones")),
                testing::ContainsRegex("interface=eth0 .* --change-interface=dhb0 "
                                       "--change-interface=dhb0r$"));
    EXPECT_EQ(command_for(""), "");
}

void expect_to_ask_for_a_third(const plan::plan_facts& input, const std::string& mode) {
    EXPECT_THAT([&] { setup::plan_for(input); },
                ThrowsMessage<setup_error>(HasSubstr(
                    "--volume /dev/q --volume /dev/r --quorum=" + mode + " --quorum-volume ")))
        << "a quorum disk in one of two rooms was accepted";
}

TEST(two_luns, get_a_new_quorum_disk_only_on_a_third) {
    for (const char* const mode : {"tie-breaker", "last-man-standing"}) {
        auto input = plain_cluster(2);
        input.wish.volumes = {"/dev/q", "/dev/r"};
        input.wish.quorum_mode = mode;
        expect_to_ask_for_a_third(input, mode);

        input = with_two_luns();
        input.wish.volumes = {"/dev/q"};
        input.wish.with_quorum = true;
        input.wish.quorum_mode = mode;
        expect_to_ask_for_a_third(input, mode);
        input.wish.volumes.clear();
        expect_to_ask_for_a_third(input, mode);
        input.wish.quorum_volume = "/dev/r";
        expect_to_ask_for_a_third(input, mode);
        input.wish.quorum_volume = "/dev/third";
        EXPECT_THAT(setup::plan_for(input).notes, Not(Contains(HasSubstr("room"))));
    }
}

TEST(two_luns, with_the_quorum_disk_on_one_are_told_but_not_refused) {
    auto input = with_two_luns(true);
    EXPECT_THAT(setup::plan_for(input).notes, Contains(HasSubstr("lies only on /dev/q")));
    input.wish = {};
    EXPECT_THAT(setup::plan_for(input).notes, Contains(HasSubstr("lies only on /dev/q")));

    auto without_table = input;
    const auto text = input.config.text.value_or("");
    without_table.config =
        parse_host_config(text.substr(0, text.find("[quorum]")), input.config.path);
    EXPECT_THAT(setup::plan_for(without_table).new_config, HasSubstr("[quorum]"));

    input.wish.without_quorum = true;
    EXPECT_THAT(setup::plan_for(input).new_conf, Not(HasSubstr("model: disk")));
    input.wish = {};
    input.wish.remove = true;
    EXPECT_THAT(setup::plan_for(input).new_conf, Not(HasSubstr("model: disk")));
}

TEST(quorum_in_one_room, needs_several_rings_and_no_other_quorum_volume) {
    const auto is_found = [](const std::string& second, const std::string& volumes) {
        return quorum_in_one_room(parse_host_config("ring = [{link = 1, volume = '/dev/a'}" +
                                                        second + "]\nquorum.volumes = [" + volumes +
                                                        "]",
                                                    "t"))
            .has_value();
    };
    const std::string second = ", {link = 2, volume = '/dev/b'}";
    EXPECT_TRUE(is_found(second, "'/dev/b'"));
    EXPECT_FALSE(is_found(second, "'/dev/c'"));
    EXPECT_FALSE(is_found(second, "'/dev/a', '/dev/b', '/dev/c'"));
    EXPECT_FALSE(is_found("", "'/dev/a'"));
}

TEST(two_luns, hand_over_the_keys_of_peers) {
    const auto text = plan::without_ring(
        "[[ring]]\nlink = 1\npeers = true\n[ring.peer_addresses]\n1 = ['a']\n[[ring]]\nlink = 2\n",
        "t", 0);
    EXPECT_EQ(
        daemon::parse_toml(text, "t"),
        daemon::parse_toml("ring = [{link = 2, peers = true, peer_addresses.1 = ['a']}]", "t"));
}

TEST(sites, follow_from_who_sees_which_volume) {
    const std::vector<sites::site_view> right{
        {1, "n1", "A", "B", "A"}, {2, "n2", "B", "A", "B"}, {7, "n7", "A", "B", "A"}};
    EXPECT_THAT(sites::site_of(right, "A"), ElementsAre(1, 7));
    EXPECT_NO_THROW(sites::refuse_misfit({{1, "n1", "A", "", "A"}, {2, "n2", "", "A", ""}}));
    for (const sites::site_view& wrong : {sites::site_view{7, "n7", "A", "A", "B"},
                                          {7, "n7", "A", "", "A"},
                                          {7, "n7", "A", "B", ""},
                                          {7, "n7", "C", "A", "C"}}) {
        EXPECT_THAT([&] { sites::site_of({right[0], right[1], wrong}, "A"); },
                    ThrowsMessage<setup_error>(HasSubstr("n7")));
    }
    EXPECT_THROW(sites::site_of({right[0], right[2]}, "A"), setup_error);
}

TEST(sites, take_a_new_array_beside_the_copy_of_the_lost_one) {
    EXPECT_NO_THROW(sites::refuse_misfit({{1, "n1", "", "", "A"}, {2, "n2", "B", "A", ""}}));
    EXPECT_THROW(sites::refuse_misfit({{1, "n1", "", "", "B"}, {2, "n2", "B", "B", ""}}),
                 setup_error);
    EXPECT_THROW(sites::refuse_misfit({{1, "n1", "", "", "C"}, {2, "n2", "B", "A", ""}}),
                 setup_error);
    EXPECT_THAT(
        [] {
            sites::refuse_misfit({{1, "n1", "", "", "", 1 << 20}, {2, "n2", "", "", "", 2 << 20}});
        },
        ThrowsMessage<setup_error>(HasSubstr("another size")));
    EXPECT_THAT(sites::site_by_send_volumes({{1, "A"}, {2, "B"}, {5, "A"}}, "A", "B"),
                ElementsAre(1, 5));
    EXPECT_TRUE(sites::site_by_send_volumes({{1, "A"}, {2, "B"}, {5, "C"}}, "A", "B").empty());
}

TEST(host_list, stands_for_a_nodelist) {
    const auto read = [](const std::string& second) {
        return config::host_list_in(
            daemon::parse_toml("ring = [{link = 1}]\n[cluster]\nname = 'c'\nnodes = [{id = 1, name "
                               "= 'a', address = '192.0.2.1'}, " +
                                   second + "]",
                               "t"),
            "t");
    };
    EXPECT_EQ(read("{id = 9, name = 'b', address = '192.0.2.2'}").nodes.at(1).ring_address[1],
              "198.18.1.9");
    for (const char* const wrong :
         {"", "{name = 'b', address = '192.0.2.2'}", "{id = 1, name = 'b', address = '192.0.2.2'}",
          "{id = 2, name = 'b}', address = '192.0.2.2'}", "{id = 2, name = 'b', address = 'b'}",
          "{id = 2, name = 'b', address = 'fd00::2'}",
          "{id = 2, name = 'b', address = '198.18.1.7'}"}) {
        EXPECT_THROW(read(wrong), setup_error) << wrong;
    }
}

}  // namespace
}  // namespace diskhb::cli::layout_tests
