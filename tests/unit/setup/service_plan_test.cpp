// SPDX-License-Identifier: BSD-3-Clause
// Which value the set-up gives the key `services`, and what the plan says about it.
#include <fmt/ranges.h>
#include <gmock/gmock.h>

#include "plan_fixture.hpp"
#include "plugin/setup/config_edit.hpp"

namespace diskhb::cli::service_plan_tests {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

plan_facts new_cluster(unsigned nodes = 3) {
    auto input = plain_cluster(nodes);
    input.wish.with_quorum = false;
    input.pacemaker.runs = true;
    input.host.standby_unit = unit_state::stopped;
    return input;
}

host_config with_rule(const host_config& config, const std::string& rule) {
    return parse_host_config(
        with_key(config.text.value_or(""), config.path, "paths", "services", rule), config.path);
}

// Of this version, and without agents in the CIB. An empty `rule` leaves the key out.
plan_facts running_with(const std::string& rule) {
    auto input = new_cluster();
    input.pacemaker.runs = false;
    input = after(input, plan_for(input));
    input.pacemaker.runs = true;
    input.wish.volumes.clear();
    if (!rule.empty()) {
        input.config = with_rule(input.config, rule);
    }
    input.running.service_rule = rule;
    for (const auto& [node_id, name] : input.cluster.names) {
        auto& note = input.cluster.notes[node_id];
        note.knows_services = note.knows_closing = true;
    }
    return input;
}

std::string rule_of(const plan_facts& input) {
    return health::layout_in(parse_host_config(plan_for(input).new_config, "d.toml")).service_rule;
}

std::string words_of(const plan_facts& input) {
    const auto plan = plan_for(input);
    return fmt::format("{}\n{}", fmt::join(plan.price, "\n"), fmt::join(plan.notes, "\n"));
}

std::string obstacle_of(const plan_facts& input) {
    try {
        const auto obstacles = plan_for(input).obstacles;
        return obstacles.empty() ? "" : obstacles.front().what();
    } catch (const setup_error& problem) {
        return problem.what();
    }
}

TEST(service_plan, closes_by_default_and_names_both_exceptions) {
    auto input = new_cluster(2);
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_THAT(words_of(input), AllOf(HasSubstr("closes within 2 s"), HasSubstr("6.6 s again"),
                                       Not(HasSubstr("standby")), Not(HasSubstr("stay joined"))));
    input.wish.with_quorum = true;
    EXPECT_THAT(words_of(input), HasSubstr("stay joined"));
}

TEST(service_plan, closes_on_proxmox_whatever_the_mode) {
    auto input = new_cluster();
    input.pacemaker.runs = false;
    input.master = input.conf;
    EXPECT_EQ(rule_of(input), "close");
    input.wish.standby = true;
    EXPECT_EQ(rule_of(input), "auto");
    EXPECT_THAT(words_of(input), AllOf(HasSubstr("HA guests"), HasSubstr("closes within 2 s")));
}

TEST(service_plan, needs_the_agents_only_for_the_standby) {
    auto input = new_cluster();
    input.others.lack_agents = true;
    EXPECT_THAT(actions_of(plan_for(input)), Not(HasSubstr("cibadmin")));
    input.others.lack_agents = false;
    input.host.programs.erase("ocf:diskhb");
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_EQ(obstacle_of(input), "");
    EXPECT_THAT(actions_of(plan_for(input)),
                AllOf(Not(HasSubstr("cibadmin")), Not(HasSubstr("standby"))));
    EXPECT_THAT(words_of(input), HasSubstr("diskhb-resource-agents"));
    input.wish.standby = true;
    EXPECT_THAT(obstacle_of(input), HasSubstr("or leave out --standby"));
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

TEST(service_plan, never_changes_the_mode_in_a_repair) {
    for (const char* const rule : {"auto", "move", "stay", "close"}) {
        auto input = running_with(rule);
        EXPECT_EQ(rule_of(input), rule);
        EXPECT_THAT(actions_of(plan_for(input)), Not(HasSubstr("reload"))) << rule;
        input.wish.volumes = {"/dev/q"};
        EXPECT_EQ(rule_of(input), rule);
    }
}

TEST(service_plan, switches_all_nodes_together_and_makes_what_the_standby_needs) {
    auto input = running_with("close");
    const auto plain = plan_for(input).request;
    input.wish.standby = true;
    const auto plan = plan_for(input);
    EXPECT_EQ(rule_of(input), "auto");
    EXPECT_TRUE(plan.needs_all);
    EXPECT_NE(plan.request, plain);
    EXPECT_THAT(actions_of(plan),
                testing::ContainsRegex("toml\n.*reload diskhbd.*start diskhb-standby.*<clone"));
    EXPECT_THAT(words_of(input), HasSubstr("stop_deadline_s + token + consensus + 2 s"));
    input = running_with("move");
    input.wish.standby = true;
    EXPECT_EQ(rule_of(input), "move");
    input.wish.standby = false;
    EXPECT_EQ(rule_of(input), "close");
    EXPECT_TRUE(plan_for(input).needs_all);
}

TEST(service_plan, finishes_a_switch_that_was_interrupted_before_the_reload) {
    auto input = running_with("close");
    input.running.service_rule = "auto";
    input.host.programs.erase("ocf:diskhb");
    EXPECT_EQ(actions_of(plan_for(input)), "systemctl reload diskhbd.service\n");
}

TEST(service_plan, writes_close_only_when_all_nodes_understand_it) {
    auto input = running_with("");
    EXPECT_EQ(rule_of(input), "close");
    input.cluster.notes[3].knows_closing = false;
    EXPECT_EQ(rule_of(input), "");
    EXPECT_THAT(words_of(input), HasSubstr("0.6.0 or later run on n3"));
    input.config = with_rule(input.config, "auto");
    input.wish.standby = false;
    EXPECT_THAT(obstacle_of(input), HasSubstr("n3 may not understand services = \"close\""));
    input.cluster.votes = vote_count{{{1, 1}, {2, 1}}, 2};
    EXPECT_THAT(obstacle_of(input), HasSubstr("n3 is not a member"));
}

TEST(service_plan, gives_a_file_without_the_key_the_value_of_the_others) {
    auto input = running_with("");
    input.others.configs = {input.config, with_rule(input.config, "move")};
    EXPECT_EQ(rule_of(input), "move");
}

TEST(service_plan, refuses_a_choice_without_a_manager) {
    auto input = new_cluster();
    input.pacemaker.runs = false;
    input.wish.standby = false;
    EXPECT_THAT(obstacle_of(input), HasSubstr("--no-standby needs Pacemaker or Proxmox VE"));
    input = running_with("close");
    input.pacemaker.runs = false;
    input.wish.standby = true;
    EXPECT_EQ(rule_of(input), "auto") << "the way back to 0.5.0 stays open";
}

TEST(service_plan, says_that_closing_ignores_the_deadline) {
    auto input = running_with("auto");
    input.config =
        parse_host_config(input.config.text.value_or("") + "stop_deadline_s = 120\n", "d.toml");
    EXPECT_THAT(words_of(input), Not(HasSubstr("no effect")));
    input.wish.standby = false;
    EXPECT_THAT(words_of(input), HasSubstr("stop_deadline_s = 120 has no effect"));
}

}  // namespace
}  // namespace diskhb::cli::service_plan_tests
