// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include <filesystem>

#include "plan_fixture.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/drill/findings/drill_check.hpp"
#include "plugin/setup/conf_agreement.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/wanted_layout.hpp"
#include "support/source_path.hpp"

namespace diskhb::cli::setup_plan_tests {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

corosync::corosync_conf planned_conf(const plan::plan_facts& input) {
    return corosync::parse_corosync_conf(setup::plan_for(input).new_conf, "planned");
}

std::string refusal_of(const plan::plan_facts& input) {
    try {
        const auto obstacles = setup::plan_for(input).obstacles;
        return obstacles.empty()
                   ? ""
                   : fmt::format("{} {}", obstacles.front().exit_code(), obstacles.front().what());
    } catch (const setup_error& problem) {
        return fmt::format("{} {}", problem.exit_code(), problem.what());
    }
}

TEST(setup_plan, reloads_only_when_all_nodes_vote_and_creates_the_agents_last) {
    auto input = plain_cluster(3);
    input.pacemaker.runs = true;
    const auto plan = setup::plan_for(input);
    EXPECT_TRUE(plan.needs_all);
    EXPECT_THAT(
        actions_of(plan),
        ContainsRegex(
            "diskhb.toml\n.*quorumd.service\n.*corosync.conf\n.*diskhbd.service\n.*"
            "corosync-cfgtool -R\n.*watch.service\ncibadmin .*ring.*\ncibadmin .*quorum.*\n$"));
    const auto reload = std::ranges::find(plan.steps, true, &plan::setup_step::is_commit);
    ASSERT_NE(reload, plan.steps.end());
    EXPECT_EQ(reload->actions.back().command.front(), "corosync-cfgtool");
    EXPECT_EQ(reload->needs, plan::precondition::ready);
    EXPECT_EQ(plan.steps.back().needs, plan::precondition::protecting);
}

TEST(setup_plan, starts_the_attributes_unit_for_the_agents_but_never_unmasks_it) {
    auto input = plain_cluster(3);
    input.host.attributes_unit = plan::unit_state::stopped;
    EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("diskhb-attributes")));
    input.pacemaker.runs = true;
    EXPECT_THAT(actions_of(setup::plan_for(input)),
                HasSubstr("systemctl start diskhb-attributes.service\ncibadmin"));
    input.wish.without_agents = true;
    EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("diskhb-attributes")));
    input.wish.without_agents = false;
    for (const auto state :
         {plan::unit_state::running, plan::unit_state::absent, plan::unit_state::masked}) {
        input.host.attributes_unit = state;
        EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("diskhb-attributes")));
    }
}

// A reboot puts the file in force, as a reload does.
TEST(setup_plan, writes_the_device_only_when_all_nodes_vote) {
    const auto input = plain_cluster(3);
    const auto plan = setup::plan_for(input);
    const auto writes = std::ranges::find_if(plan.steps, [&](const auto& step) {
        return std::ranges::contains(step.actions, input.conf.path, &plan::setup_action::file);
    });
    ASSERT_NE(writes, plan.steps.end());
    EXPECT_EQ(writes->needs, plan::precondition::voting);
}

TEST(setup_plan, makes_the_key_before_it_seals_the_volume_and_requires_the_seal) {
    auto input = plain_cluster(3);
    input.volumes.uuids.clear();
    EXPECT_THAT(setup::plan_for(input).new_config, testing::Not(HasSubstr("[seal]")));
    input.seal.is_used = true;
    input.seal.authkey = "/etc/corosync/authkey";
    const auto plan = setup::plan_for(input);
    ASSERT_EQ(plan.format.size(), 1U);
    EXPECT_EQ(plan.format[0].authkey, input.seal.authkey);
    EXPECT_EQ(plan.format[0].command.back(), "--key=/etc/diskhb/key");
    EXPECT_THAT(actions_of(plan), HasSubstr("write /etc/diskhb/key\n"));
    EXPECT_THAT(plan.new_config, HasSubstr("[seal]\nrequired = true\n"));
}

TEST(setup_plan, is_refused_while_a_node_is_no_member) {
    auto input = plain_cluster(3);
    EXPECT_EQ(refusal_of(input), "");
    input.cluster.votes = control::vote_count{{{1, 1}, {2, 1}}, 2};
    EXPECT_THAT(refusal_of(input), HasSubstr("10 n3 is not a member"));
    input.cluster.votes.reset();
    EXPECT_THAT(refusal_of(input), HasSubstr("10 it is not known whether all nodes are members"));
}

TEST(setup_plan, is_refused_at_once_while_any_node_is_in_maintenance) {
    auto input = after(plain_cluster(3), setup::plan_for(plain_cluster(3)));
    input.cluster.in_maintenance = {3};
    EXPECT_THAT(refusal_of(input), HasSubstr("10 a node is in maintenance"));
}

TEST(setup_plan, lets_a_shell_copy_a_link_but_never_the_device) {
    auto input = plain_cluster(3);
    input.pacemaker.runs = true;
    input.wish.shell = "crm";
    input.host.programs.insert("crm");
    EXPECT_TRUE(setup::plan_for(input).needs_all);
    input.wish.with_quorum = false;
    EXPECT_FALSE(setup::plan_for(input).needs_all);
    EXPECT_THAT(actions_of(setup::plan_for(input)), HasSubstr("crm corosync push"));
    input.pacemaker.runs = false;  // crmsh then fails to find the nodes
    EXPECT_TRUE(setup::plan_for(input).needs_all);
}

TEST(setup_plan, changes_nothing_the_second_time) {
    const auto input = plain_cluster(3, "    config_version: 7\n");
    const auto done = after(input, setup::plan_for(input));
    EXPECT_EQ(version_of(done.conf), 8U);
    EXPECT_FALSE(setup::plan_for(done).changes_anything()) << actions_of(setup::plan_for(done));
    auto unloaded = done;
    unloaded.cluster.votes = input.cluster.votes;
    EXPECT_TRUE(setup::plan_for(unloaded).needs_all);
    EXPECT_GT(setup::plan_for(unloaded).rank, setup::plan_for(input).rank);
}

TEST(setup_plan, finds_link_and_device_on_a_node_that_has_only_corosync_conf) {
    auto input = after(plain_cluster(3), setup::plan_for(plain_cluster(3)));
    input.config = {};
    input.wish.with_quorum = false;
    const auto plan = setup::plan_for(input);
    EXPECT_EQ(plan.link, 1U);
    EXPECT_FALSE(plan.needs_all);
    EXPECT_THAT(plan.new_config, HasSubstr("[quorum]"));
}

TEST(setup_plan, writes_no_timer_of_totem_or_of_a_network_for_a_fast_volume) {
    auto input = plain_cluster(3, "    token: 1000\n    consensus: 1700\n");
    const auto unmeasured = setup::plan_for(input).new_conf;
    input.volumes.measured = {60'000, 700'000};
    EXPECT_FALSE(corosync::is_slow_volume(13'000, *input.volumes.measured));
    EXPECT_TRUE(corosync::is_slow_volume(30'000, *input.volumes.measured));
    EXPECT_EQ(setup::plan_for(input).new_conf, unmeasured);
    for (const auto& item : planned_conf(input).items) {
        if (input.conf.find(item.path) != item.value) {
            EXPECT_THAT(item.path,
                        ContainsRegex("^quorum|ring1_addr|interface.1|linknumber|priority"));
        }
    }
}

TEST(setup_plan, keeps_a_token_with_which_a_drill_is_safe) {
    for (const unsigned nodes : {2U, 3U, 5U, 16U}) {
        auto input = plain_cluster(nodes);
        input.volumes.measured = {3'000, 30'000};
        const auto conf = planned_conf(input);
        EXPECT_EQ(conf.totem.token_ms, input.conf.totem.token_ms) << nodes;
        EXPECT_TRUE(limits_of(conf, {1}, true).leave_room()) << nodes;
    }
}

TEST(setup_plan, raises_a_token_that_is_too_short_for_the_volume) {
    auto slow = plain_cluster(3);
    slow.volumes.measured = {100'000, 900'000};
    slow.volumes.is_slow = true;
    EXPECT_THAT(setup::plan_for(slow).price, testing::Contains(HasSubstr("timers change")));
    EXPECT_GT(planned_conf(slow).totem.token_ms, 1000U + 4 * 900);
    EXPECT_TRUE(
        limits_of(planned_conf(plain_cluster(2, "    token: 1000\n")), {1}, true).leave_room());
}

TEST(setup_plan, lets_no_slow_volume_delay_a_failover_unless_the_owner_raises_the_token) {
    const auto with_slow_volume = [](const std::string& totem) {
        auto input = plain_cluster(3, totem);
        input.volumes.measured = {100'000, 900'000};
        input.volumes.is_slow = true;
        return input;
    };
    const auto token = planned_conf(with_slow_volume("")).find("totem.token").value_or("");
    const auto refused = setup::plan_for(with_slow_volume("")).obstacles;
    ASSERT_EQ(refused.size(), 1U);
    EXPECT_THAT(refused[0].what(), HasSubstr("instead of 8.0 s"));
    EXPECT_THAT(refused[0].what(), HasSubstr("token: " + token + " "));
    EXPECT_TRUE(setup::plan_for(with_slow_volume("    token: " + token + "\n")).obstacles.empty());
}

TEST(setup_plan, allows_a_drill_with_the_timers_of_the_owner) {
    const auto conf = planned_conf(
        plain_cluster(2, "interface {\nknet_ping_interval: 400\nknet_ping_timeout: 1200\n}\n"));
    EXPECT_EQ(conf.links[0].ping_timeout_ms, 1200U);
    EXPECT_TRUE(limits_of(conf, {1}, true).leave_room());
}

TEST(setup_plan, writes_the_master_of_proxmox_before_the_reload) {
    auto input =
        plain_cluster(3, "    config_version: 3\n    interface {\n        linknumber: 0\n    }\n");
    input.master = input.conf;
    input.master->path = corosync::proxmox_master_path;
    const auto plan = setup::plan_for(input);
    EXPECT_THAT(actions_of(plan), HasSubstr(" /etc/pve/corosync.conf 3\ncorosync-cfgtool -R\n"));
    EXPECT_EQ(version_of(planned_conf(input)), 4U);
    EXPECT_EQ(planned_conf(input).links[0].ping_timeout_ms, input.conf.links[0].ping_timeout_ms);

    // Somebody has edited only the copy.
    auto by_hand = after(input, plan);
    by_hand.master = input.master;
    set_conf(by_hand, with_version(by_hand.conf_text, "copy", 3));
    EXPECT_TRUE(setup::plan_for(by_hand).needs_all);
    EXPECT_EQ(version_of(planned_conf(by_hand)), 4U);

    input.master->items.push_back({"logging.debug", "on"});
    EXPECT_THAT(refusal_of(input),
                HasSubstr("differs from its master /etc/pve/corosync.conf in logging.debug"));
}

TEST(setup_plan, takes_no_text_of_another_node_that_changes_other_keys) {
    auto input = plain_cluster(3);
    const auto offered = setup::plan_for(plain_cluster(3, "    token: 9000\n")).new_conf;
    input.others.agreed = "# Theirs.\n" + offered;
    EXPECT_EQ(planned_conf(input).values(), corosync::parse_corosync_conf(offered, "").values());
    EXPECT_THAT(setup::plan_for(input).new_conf, Not(HasSubstr("Theirs")));
    for (const char* const stray : {"expected_votes: 1", "two_node: 1", "last_man_standing: 1",
                                    "device {\nheuristics {\nexec_x: 1\n}\n}"}) {
        input.others.agreed = fmt::format("{}quorum {{\n{}\n}}\n", offered, stray);
        EXPECT_THAT(refusal_of(input), HasSubstr("another node in quorum.")) << stray;
    }
    input.others.agreed = offered + "logging {\n    logfile: /etc/passwd\n}\n";
    EXPECT_THAT(refusal_of(input),
                HasSubstr("differs from that of another node in logging.logfile"));
}

TEST(setup_plan, explains_only_the_differences_of_an_unfinished_run) {
    const auto input = plain_cluster(3);
    const auto with = [&](const char* more) {
        return corosync::parse_corosync_conf(input.conf_text + more, "");
    };
    EXPECT_EQ(setup::foreign_difference(input.conf, planned_conf(input), {1}), "");
    EXPECT_EQ(setup::foreign_difference(input.conf, with("quorum {\nexpected_votes: 1\n}\n"), {1}),
              "quorum.expected_votes");
    EXPECT_EQ(setup::foreign_difference(input.conf, with("totem {\ntoken: 9000\n}\n"), {1}),
              "totem.token");
    EXPECT_EQ(setup::foreign_difference(with("uidgid {\nuid: root\n}\n"),
                                        with("uidgid {\nuid: nobody\nuid: root\n}\n"), {1}),
              "uidgid.uid");
    const auto* const port = "totem {\ninterface {\nlinknumber: 1\nmcastport: 6000\n}\n}\n";
    const auto with_port =
        corosync::parse_corosync_conf(setup::plan_for(input).new_conf + port, "");
    EXPECT_EQ(setup::foreign_difference(with_port, input.conf, {1}), "")
        << "a removal has taken it";
    EXPECT_EQ(setup::foreign_difference(with_port, planned_conf(input), {1}),
              "totem.interface.1.mcastport");
    // A node that has joined later takes the former values from one that has a record.
    EXPECT_EQ(setup::with_values_of(input.conf, setup::plan_for(input).new_conf, {1}),
              input.conf_text);
}

plan::plan_facts mending(unsigned nodes) {
    auto input = after(plain_cluster(nodes), setup::plan_for(plain_cluster(nodes)));
    input.wish.volumes.clear();
    input.wish.with_quorum = false;
    return input;
}

TEST(mending, adds_nothing_unasked_and_never_formats) {
    auto input = mending(3);
    input.config =
        parse_host_config("[[ring]]\nlink = 1\nvolume = \"/dev/q\"\n[quorum]\n", "d.toml");
    EXPECT_EQ(actions_of(setup::plan_for(input)), "");
    EXPECT_THAT(setup::plan_for(input).notes,
                testing::Each(Not(HasSubstr("avoid_faulty_network"))));
    input.volumes.uuids.clear();
    EXPECT_TRUE(setup::plan_for(input).format.empty());
    EXPECT_THAT(refusal_of(input), HasSubstr("only --volume formats"));
}

TEST(mending, keeps_the_relay_until_it_is_turned_off) {
    auto input = mending(3);
    const auto before = input.config.text;
    serve_rings(input);
    input.wish.relay = true;
    EXPECT_THAT(setup::plan_for(input).price, testing::Contains(HasSubstr("crosses the SAN")));
    input.config = parse_host_config(setup::plan_for(input).new_config, input.config.path);
    input.wish.relay.reset();
    EXPECT_THAT(actions_of(setup::plan_for(input)), HasSubstr("restart diskhbd"))
        << "it was interrupted";
    input.running.has_relay = input.host.has_relay_drop_in = true;
    EXPECT_EQ(actions_of(setup::plan_for(input)), "");
    input.wish.relay = false;
    EXPECT_EQ(setup::plan_for(input).new_config, before);
}

TEST(mending, admits_the_agents_to_the_nodes_of_an_opt_in_cluster) {
    auto input = mending(2);
    input.pacemaker.runs = true;
    const auto actions_with = [&](const std::string& symmetric, const std::string& constraint) {
        input.pacemaker.cib =
            R"(<configuration><crm_config><set><nvpair name="symmetric-cluster" value=")" +
            symmetric +
            R"("/></set></crm_config><resources><primitive id="r" provider="diskhb" type="ring"/>
            </resources><constraints><rsc_location id=")" +
            constraint + R"("/></constraints></configuration>)";
        return actions_of(setup::plan_for(input));
    };
    EXPECT_THAT(actions_with("false", "other"), HasSubstr("diskhb-admitted-nodes"));
    EXPECT_THAT(actions_with("true", "other"), Not(HasSubstr("diskhb-admitted-nodes")));
    EXPECT_THAT(actions_with("false", "diskhb-admitted-nodes"),
                Not(HasSubstr("diskhb-admitted-nodes")));
}

TEST(mending, replaces_former_rules_if_nothing_moves) {
    auto input = mending(2);
    input.pacemaker.runs = true;
    input.pacemaker.cib =
        R"(<configuration><resources><primitive id="r" provider="diskhb" type="ring"/></resources>
        <constraints><rsc_location id="diskhb-follow-web" rsc="web">
        <rule><expression attribute="diskhb-cut-off"/></rule></rsc_location></constraints></configuration>)";
    EXPECT_TRUE(setup::plan_for(input).needs_all);
    EXPECT_THAT(actions_of(setup::plan_for(input)), ContainsRegex("reload diskhbd.*--delete-all"));
    input.pacemaker.effect_of_rules = "Move web";
    EXPECT_THAT(setup::plan_for(input).new_config, HasSubstr("services = \"close\""));
    EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("--delete")));
    EXPECT_THAT(setup::plan_for(input).notes, testing::Contains(HasSubstr("Move web")));
}

TEST(mending, changes_votes_only_by_removing_the_device_under_its_guard) {
    std::vector inputs(2, mending(4));
    inputs[0].wish.quorum_mode = "tie-breaker";
    set_conf(inputs[1], with_value(inputs[1].conf_text, "", "quorum.device.votes", "4"));
    for (const auto& input : inputs) {
        const auto plan = setup::plan_for(input);
        ASSERT_TRUE(plan.next && plan.needs_all);
        EXPECT_THAT(plan.new_conf, Not(HasSubstr("device")));
        EXPECT_THAT(
            actions_of(plan),
            ContainsRegex(
                "write [^\n]*next-diskhb\nwrite [^\n]*conf\n.*-R\nsystemctl stop [^\n]*\n$"));
        EXPECT_THAT(plan.next->new_conf,
                    testing::AllOf(HasSubstr("model: disk"), Not(HasSubstr("votes: 4"))));
    }
    auto odd = mending(3);
    odd.wish.quorum_mode = "tie-breaker";
    EXPECT_THROW(setup::plan_for(odd), setup_error);
}

TEST(setup_plan, takes_no_other_product_for_ours) {
    auto input = plain_cluster(2);
    input.host.programs.insert("pcs");
    input.host.qdevice = health::qdevice_unit::real;
    EXPECT_THAT(refusal_of(input), HasSubstr("remove the real one"));
    input.host.qdevice = health::qdevice_unit::shim;
    EXPECT_EQ(refusal_of(input), "");

    set_conf(
        input,
        input.conf_text +
            "quorum {\n device {\n model: disk\n votes: 1\n disk {\n device: wwn:1\n }\n }\n}\n");
    EXPECT_THAT(refusal_of(input), HasSubstr("(model disk) of another product"));
    input.wish.with_quorum = false;
    auto done = after(input, setup::plan_for(input));
    EXPECT_THAT(done.config.text.value_or(""), Not(HasSubstr("[quorum]")));
    done.wish.remove = true;
    done.wish.volumes.clear();
    EXPECT_EQ(setup::plan_for(done).new_conf, input.conf_text);
}

TEST(setup_plan, refuses_a_volume_that_diskhb_toml_does_not_name) {
    auto input = plain_cluster(2);
    input.config = parse_host_config("[[ring]]\nlink = 1\nvolume = \"/dev/other\"\n", "d.toml");
    input.volumes.uuids["/dev/other"] = "it works";
    EXPECT_THAT(refusal_of(input),
                HasSubstr("3 d.toml: the ring dhb0 has the volume /dev/other, not /dev/q"));
}

TEST(setup_plan, avoids_the_networks_of_the_other_nodes) {
    auto input = plain_cluster(2);
    input.others.networks = {net::parse_ip_prefix("10.255.77.0/24").value_or(net::ip_prefix())};
    EXPECT_EQ(planned_conf(input).nodes[0].ring_address[1], "10.254.77.1");
}

TEST(setup_plan, advises_a_large_cluster_against_a_slow_volume) {
    using testing::Contains;
    EXPECT_THAT(setup::plan_for(plain_cluster(8)).notes, Not(Contains(HasSubstr("IOPS"))));
    EXPECT_THAT(setup::plan_for(plain_cluster(16)).notes,
                Contains(ContainsRegex("^16 nodes need 864 IOPS.* over 1.2 ms")));
}

TEST(setup_plan, writes_down_that_the_owner_wants_no_peers) {
    auto input = plain_cluster(3);
    input.wish.without_peers = true;
    EXPECT_THAT(setup::plan_for(input).new_config, HasSubstr("peers = false\n"));
}

TEST(setup_plan, writes_the_settings_of_the_examples) {
    auto input = plain_cluster(4);
    input.pacemaker.runs = true;
    // The deadline is measured. The other keys name the usual paths, or are not diskhbd's.
    const auto settings_of = [](const toml::table& root) {
        auto all = config::settings_in(root);
        std::erase_if(all, [](const auto& each) {
            return each.first.ends_with(".read_deadline_ms") || each.first.starts_with("quorum.") ||
                   each.second == fmt::format("\"{}\"", corosync_path_default) ||
                   each.second == fmt::format("\"{}\"", ringd::socket_path_default);
        });
        return all;
    };
    unsigned count = 0;
    for (const auto& file :
         std::filesystem::directory_iterator(source_path("ha-configs/examples"))) {
        const auto example =
            file.path().extension() == ".toml" ? read_host_config(file.path()) : host_config();
        if (example.rings.empty()) {
            continue;
        }
        auto layout = health::layout_in(example);
        layout.quorum.reset();
        layout.service_rule = pacemaker::planned_service_rule(input);
        EXPECT_EQ(settings_of(example.root),
                  settings_of(daemon::parse_toml(setup::planned_config(input, layout), "d.toml")))
            << file.path();
        ++count;
    }
    EXPECT_EQ(count, 3U);
}

TEST(setup_plan, closes_the_ring_only_under_a_manager) {
    auto input = plain_cluster(3);
    EXPECT_THAT(setup::plan_for(input).new_config, Not(HasSubstr("services")));
    input.pacemaker.runs = true;
    EXPECT_THAT(setup::plan_for(input).new_config, HasSubstr("services = \"close\""));
    EXPECT_THAT(actions_of(setup::plan_for(input)), ContainsRegex("#kind.*<clone"));
}

}  // namespace
}  // namespace diskhb::cli::setup_plan_tests
