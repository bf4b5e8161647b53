// SPDX-License-Identifier: BSD-3-Clause
// Which value the set-up gives the key `services`, and what the plan says about it.
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "plan_fixture.hpp"
#include "plugin/plan/config_edit.hpp"

namespace diskhb::cli::service_plan_tests {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

plan::plan_facts new_cluster(unsigned nodes = 3) {
    auto input = plain_cluster(nodes);
    input.wish.with_quorum = false;
    input.pacemaker.runs = true;
    input.host.attributes_unit = plan::unit_state::stopped;
    return input;
}

host_config with_rule(const host_config& config, const std::string& rule) {
    return parse_host_config(
        plan::with_key(config.text.value_or(""), config.path, "paths", "services", rule),
        config.path);
}

// Of this version, and without agents in the CIB. An empty `rule` leaves the key out.
plan::plan_facts running_with(const std::string& rule) {
    auto input = new_cluster();
    input.pacemaker.runs = false;
    input = after(input, setup::plan_for(input));
    input.pacemaker.runs = true;
    input.wish.volumes.clear();
    if (!rule.empty()) {
        input.config = with_rule(input.config, rule);
    }
    input.running.service_rule = rule;
    return input;
}

std::string rule_of(const plan::plan_facts& input) {
    return health::layout_in(parse_host_config(setup::plan_for(input).new_config, "d.toml"))
        .service_rule;
}

std::string words_of(const plan::plan_facts& input) {
    const auto plan = setup::plan_for(input);
    return fmt::format("{}\n{}", fmt::join(plan.price, "\n"), fmt::join(plan.notes, "\n"));
}

TEST(first_plan, warns_of_a_ping_rule_with_a_short_dampening) {
    auto input = new_cluster();
    input.pacemaker.cib =
        "<cib><configuration><resources><primitive id='gw' provider='pacemaker' type='ping'>"
        "<operations><op name='monitor' interval='10s'/></operations></primitive></resources>"
        "<constraints><rule score-attribute='pingd'/></constraints></configuration></cib>";
    EXPECT_THAT(words_of(input), HasSubstr("crm_resource -r gw -p dampen -v 15s"));
}

std::string obstacle_of(const plan::plan_facts& input) {
    try {
        const auto obstacles = setup::plan_for(input).obstacles;
        return obstacles.empty() ? "" : obstacles.front().what();
    } catch (const setup_error& problem) {
        return problem.what();
    }
}

TEST(service_plan, closes_by_default_and_names_both_exceptions) {
    auto input = new_cluster(2);
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_THAT(words_of(input), AllOf(HasSubstr("shuts at once"), HasSubstr("6.6 s later"),
                                       Not(HasSubstr("stay joined"))));
    input.wish.with_quorum = true;
    EXPECT_THAT(words_of(input), HasSubstr("stay joined"));
}

TEST(service_plan, closes_on_proxmox) {
    auto input = new_cluster();
    input.pacemaker.runs = false;
    input.master = input.conf;
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_THAT(words_of(input), AllOf(HasSubstr("HA guests"), HasSubstr("shuts at once")));
}

TEST(service_plan, closes_without_the_package_of_the_agents) {
    auto input = new_cluster();
    input.others.lack_agents = true;
    EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("cibadmin")));
    input.others.lack_agents = false;
    input.host.programs.erase("ocf:diskhb");
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_EQ(obstacle_of(input), "");
    EXPECT_THAT(actions_of(setup::plan_for(input)),
                AllOf(Not(HasSubstr("cibadmin")), Not(HasSubstr("diskhb-attributes"))));
    EXPECT_THAT(words_of(input), HasSubstr("diskhb-resource-agents"));
}

TEST(service_plan, closes_without_agents_and_a_repair_does_not_bring_them) {
    auto input = new_cluster();
    input.wish.without_agents = true;
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_THAT(actions_of(setup::plan_for(input)), Not(HasSubstr("cibadmin")));
    input = after(input, setup::plan_for(input));
    input.wish.without_agents = false;
    auto repair = input;
    repair.wish.volumes.clear();
    EXPECT_EQ(actions_of(setup::plan_for(repair)), "");
    EXPECT_THAT(actions_of(setup::plan_for(input)), HasSubstr("<clone"))
        << "--volume asks for them";
    repair.config = parse_host_config(setup::plan_for(input).new_config, "d.toml");
    EXPECT_THAT(actions_of(setup::plan_for(repair)), HasSubstr("<clone")) << "they were lost";
}

TEST(service_plan, recommends_the_tie_breaker_to_two_nodes_that_could_both_fence) {
    auto input = new_cluster(2);
    const auto advice = HasSubstr("either node may fence the other");
    EXPECT_THAT(words_of(input), Not(advice));
    set_conf(input, with_value(input.conf_text, "", "quorum.two_node", "1"));
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_THAT(words_of(input), advice);
    input.wish.with_quorum = true;
    input.wish.quorum_mode = "tie-breaker";
    EXPECT_THAT(words_of(input), Not(advice));
}

// The text of [paths] after a repair.
std::string repaired(const std::string& paths) {
    const std::string ring = "[[ring]]\nlink = 1\nvolume = '/dev/q'\npeers = true\n";
    const bool has_head = paths.starts_with('[');
    auto input = running_with("close");
    input.config = parse_host_config(has_head ? ring + paths : paths + ring, "d.toml");
    const auto plan = setup::plan_for(input);
    EXPECT_FALSE(plan.needs_all) << "a node of version 0.6.0 would have nothing to do";
    auto text = plan.new_config;
    if (text != input.config.text) {
        EXPECT_THAT(actions_of(plan), HasSubstr("reload diskhbd")) << paths;
    }
    return text.erase(text.find(ring), ring.size());
}

TEST(service_plan, writes_what_the_file_acts_as_and_removes_the_idle_keys) {
    for (const std::string keys :
         {"services = 'auto'", "services = 'move'", "max_on_ring_s = 60", "stop_deadline_s = 5",
          "services = 'stay'\nmax_on_ring_s = 60", "services = \"close\"\ncut_off_after_s = 3"}) {
        EXPECT_EQ(repaired("[paths]\n" + keys + "\n"), "[paths]\nservices = \"close\"\n") << keys;
    }
    for (const std::string kept :
         {"[paths]\nservices = 'stay'\n", "[paths]\nrelay = true\nservices = 'move'\n"}) {
        EXPECT_EQ(repaired(kept), kept);
        EXPECT_EQ(repaired(kept + "stop_deadline_s = 5\n"), kept);
    }
}

TEST(service_plan, keeps_comments_and_layout) {
    EXPECT_EQ(repaired("[paths] # a\n# b\nstop_deadline_s = 5 # c\n\n  services='auto'\t# d\r\n"),
              "[paths] # a\n# b\n# c\n\n  services=\"close\"\t# d\r\n");
    EXPECT_EQ(repaired("paths.services = 'auto'\npaths.cut_off_after_s = 3\n"),
              "paths.services = \"close\"\n");
}

TEST(service_plan, lets_a_time_limit_close_the_ring_under_any_manager) {
    auto input = running_with("");
    input.pacemaker.runs = false;
    EXPECT_EQ(rule_of(input), "");
    input.config =
        parse_host_config(input.config.text.value_or("") + "max_on_ring_s = 60\n", "d.toml");
    EXPECT_EQ(rule_of(input), "close");
}

TEST(service_plan, switches_all_nodes_together) {
    auto input = running_with("stay");
    const auto plain = setup::plan_for(input).request;
    input.wish.asks_to_close = true;
    const auto plan = setup::plan_for(input);
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_TRUE(plan.needs_all);
    EXPECT_EQ(plan.request, plain + " --no-standby");
    EXPECT_THAT(actions_of(plan),
                testing::ContainsRegex("toml\n.*reload diskhbd.*start diskhb-attributes.*<clone"));
    input.cluster.votes = control::vote_count{{{1, 1}, {2, 1}}, 2};
    EXPECT_THAT(obstacle_of(input), HasSubstr("n3 is not a member"));
}

TEST(service_plan, finishes_a_switch_that_was_interrupted_before_the_reload) {
    auto input = running_with("close");
    input.running.service_rule = "stay";
    input.host.programs.erase("ocf:diskhb");
    EXPECT_EQ(actions_of(setup::plan_for(input)), "systemctl reload diskhbd.service\n");
}

TEST(service_plan, gives_a_file_without_the_key_the_value_of_the_others) {
    auto input = running_with("");
    EXPECT_EQ(rule_of(input), "close");
    input.others.configs = {input.config, with_rule(input.config, "stay")};
    EXPECT_EQ(rule_of(input), "stay");
    input.others.configs = {with_rule(input.config, "auto")};
    EXPECT_EQ(rule_of(input), "close");
}

TEST(service_plan, refuses_a_choice_without_a_manager) {
    auto input = new_cluster();
    input.pacemaker.runs = false;
    input.wish.asks_to_close = true;
    EXPECT_THAT(obstacle_of(input), HasSubstr("--no-standby needs Pacemaker or Proxmox VE"));
}

}  // namespace
}  // namespace diskhb::cli::service_plan_tests
