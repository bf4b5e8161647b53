// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/setup/service_plan.hpp"

#include <fmt/format.h>

#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/pacemaker/findings/warnings.hpp"
#include "plugin/pacemaker/setup/wanted_services.hpp"
#include "plugin/ring/setup/wanted_rings.hpp"

namespace diskhb::pacemaker {
namespace {

// Nodes that do not act as a team may all have found that it is missing.
plan::setup_action create_in_cib(const std::string& scope, const std::string& xml,
                                 const std::string& xpath) {
    return {.command = {"cibadmin", "--create", "--scope", scope, "--xml-text", xml},
            .is_done_if = {"cibadmin", "--query", "--xpath", xpath}};
}

// Pacemaker 3 allows only one rule in a constraint.
struct clone_location {
    const char* id;
    const char* discovery;
    const char* score;
    const char* operation;  // compares the kind of a node with "cluster"
};
constexpr clone_location off_remote_nodes{placement_id, "never", "-INFINITY", "ne"};
constexpr clone_location on_cluster_nodes{admission_id, "always", "0", "eq"};

// A pattern lets it exist before the clones, which would fail on a Remote node at once.
plan::setup_action create_location(const clone_location& where) {
    const auto xml = fmt::format(
        R"(<rsc_location id="{0}" rsc-pattern="^diskhb-(ring|quorum)-clone$" resource-discovery="{1}">)"
        R"(<rule id="{0}-rule" score="{2}">)"
        R"(<expression id="{0}-kind" attribute="#kind" operation="{3}" value="cluster"/>)"
        R"(</rule></rsc_location>)",
        where.id, where.discovery, where.score, where.operation);
    return create_in_cib("constraints", xml, fmt::format("//rsc_location[@id='{}']", where.id));
}

// The agents only watch, so no failure of theirs may fence or empty the node, whatever op_defaults
// say.
plan::setup_action create_agent(const std::string& type) {
    const auto xml = fmt::format(
        R"(<clone id="diskhb-{0}-clone"><primitive id="diskhb-{0}" class="ocf" provider="diskhb" type="{0}">)"
        R"({1}<operations><op id="diskhb-{0}-monitor" name="monitor" interval="10s" timeout="60s" on-fail="restart"/>)"
        R"(<op id="diskhb-{0}-start" name="start" interval="0s" timeout="60s" on-fail="restart"/>)"
        R"(<op id="diskhb-{0}-stop" name="stop" interval="0s" timeout="60s" on-fail="block"/>)"
        R"(</operations></primitive></clone>)",
        type,
        type != "ring"
            ? ""
            : R"(<instance_attributes id="diskhb-ring-parameters">)"
              R"(<nvpair id="diskhb-ring-follow" name="follow" value="true"/></instance_attributes>)");
    return create_in_cib("resources", xml,
                         fmt::format("//primitive[@provider='diskhb'][@type='{}']", type));
}

double seconds_of(std::chrono::duration<double> time) { return time.count(); }

plan::word_list price_of_closing(const plan::plan_facts& input, const config::path_rules& rules) {
    const double wait_s = seconds_of(rules.token + rules.consensus);
    plan::word_list price{
        fmt::format("If the network fails but clients still reach {}, nothing moves.",
                    input.master ? "the HA guests" : "the services"),
        fmt::format("If not, or in doubt, the ring shuts at once, and {} acts as today.",
                    input.master                                           ? "the watchdog"
                    : input.pacemaker.cib.empty() && !input.pacemaker.runs ? "the cluster"
                                                                           : "Pacemaker"),
        fmt::format(
            "If a port stays down after a reboot of the switch, the failover is {:.1f} s later.",
            wait_s)};
    if (rules.arbiter == config::quorum_arbiter::disk && rules.all_votes() % 2 == 0) {
        price.emplace_back("If diskhb cannot tell which half the clients reach, both stay joined.");
    }
    return price;
}

plan::word_list price_of_rule(const plan::plan_facts& input, const config::path_rules& rules) {
    if (!will_follow_network(input)) {
        return {"Services stay on a node that has lost its network."};
    }
    const net::network_use& use = input.host.network_use;
    auto price = price_of_closing(input, rules);
    if (use.users == net::port_users::nodes_alone) {
        price.push_back(
            fmt::format("Services stay if only Corosync's network fails, since {}.", use.reason));
    }
    return price;
}

}  // namespace

bool deletes_former_rules(const plan::plan_facts& input) {
    return input.pacemaker.runs && !input.wish.without_agents && will_follow_network(input) &&
           input.pacemaker.effect_of_rules.empty() &&
           agents_in(input.pacemaker.cib).has_former_rules;
}

plan::setup_step agent_step(const plan::plan_facts& input, const plan::word_list& wanted,
                            bool has_acted) {
    const auto present = agents_in(input.pacemaker.cib);
    plan::setup_step step{.what = present.types.empty() ? "create the resource agents"
                                                        : "bring agents and rules up to date",
                          .needs = plan::precondition::protecting,
                          .is_for_one = true};
    if (!input.pacemaker.runs || input.wish.without_agents) {
        return step;
    }
    for (const auto& type : wanted) {
        if (!std::ranges::contains(present.types, type)) {
            step.actions.push_back(create_agent(type));
        }
    }
    if (!present.has_placement &&
        (!step.actions.empty() || (changes_service_rule(input) && !present.types.empty()))) {
        step.actions.insert(step.actions.begin(), create_location(off_remote_nodes));
    }
    if (present.is_opt_in && !present.has_admission && !wanted.empty()) {
        step.actions.push_back(create_location(on_cluster_nodes));
    }
    // An agent that has failed to start is not tried again.
    for (const auto& id : has_acted ? present.primitives : plan::word_list()) {
        step.actions.push_back({{"crm_resource", "--cleanup", "--resource", id}, true});
    }
    if (deletes_former_rules(input)) {
        step.actions.push_back(
            {{"cibadmin", "--delete-all", "--force", "--xpath", former_rules_xpath}});
    }
    // The rule works only once the agents have run.
    if (!step.actions.empty() && will_follow_network(input)) {
        step.actions.push_back({{"crm_resource", "--wait", "--timeout", "30s"}, true});
    }
    return step;
}

void describe_services(const plan::plan_facts& input, const config::path_rules& rules,
                       plan::setup_plan& plan) {
    if (changes_service_rule(input)) {
        std::ranges::move(price_of_rule(input, rules), std::back_inserter(plan.price));
        if (const auto race = fence_race_warning(input.conf, rules, input.pacemaker.cib);
            race && !input.master) {
            plan.notes.push_back(race->line());
        }
    } else if (planned_service_rule(input).empty() && plan.new_conf != input.conf_text &&
               ring::is_first_setup(input)) {
        plan.price.emplace_back(
            "No node leaves with its network, unless a node has a virtual IP or a guest.");
        plan.price.emplace_back(
            R"(If other services must fail over, set services = "close" in diskhb.toml.)");
    }
    if (plan.new_conf != input.conf_text && ring::is_first_setup(input)) {
        std::ranges::transform(ping_warnings(input.pacemaker.cib), std::back_inserter(plan.notes),
                               &finding::line);
    }
    if (input.pacemaker.runs && !input.wish.is_repair() && !input.wish.without_agents &&
        does_without_agents(input)) {
        plan.notes.push_back(
            no_agents_warning("a node lacks the package diskhb-resource-agents").line());
    }
    if (will_follow_network(input) && !input.pacemaker.effect_of_rules.empty()) {
        plan.notes.push_back(former_rules_warning(input.pacemaker.effect_of_rules).line());
    }
}

}  // namespace diskhb::pacemaker
