// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/service_plan.hpp"

#include <fmt/format.h>

#include "plugin/health/cib.hpp"
#include "plugin/model/xml.hpp"
#include "plugin/setup/wanted_layout.hpp"

namespace diskhb::cli {
namespace {

// Guests, and what has a minute or more to stop.
constexpr const char* slow_stop_xpath =
    "//primitive[not(@provider='diskhb')][@type='VirtualDomain' or @type='Xen' or @type='lxc' or "
    "operations/op[@name='stop'][number(translate(@timeout,'s',''))>=60 or "
    "(contains(@timeout,'m') and not(contains(@timeout,'ms')))]]/@id";

// Nodes that do not act as a team may all have found that it is missing.
setup_action create_in_cib(const std::string& scope, const std::string& xml,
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
setup_action create_location(const clone_location& where) {
    const auto xml = fmt::format(
        R"(<rsc_location id="{0}" rsc-pattern="^diskhb-(ring|quorum)-clone$" resource-discovery="{1}">)"
        R"(<rule id="{0}-rule" score="{2}">)"
        R"(<expression id="{0}-kind" attribute="#kind" operation="{3}" value="cluster"/>)"
        R"(</rule></rsc_location>)",
        where.id, where.discovery, where.score, where.operation);
    return create_in_cib("constraints", xml, fmt::format("//rsc_location[@id='{}']", where.id));
}

// The agents only watch, so a stop that fails is no reason to fence the node.
setup_action create_agent(const std::string& type) {
    const auto xml = fmt::format(
        R"(<clone id="diskhb-{0}-clone"><primitive id="diskhb-{0}" class="ocf" provider="diskhb" type="{0}">)"
        R"({1}<operations><op id="diskhb-{0}-monitor" name="monitor" interval="10s" timeout="60s"/>)"
        R"(<op id="diskhb-{0}-start" name="start" interval="0s" timeout="60s"/>)"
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

std::string price_of_rule(const plan_facts& input, const ringd::path_rules& rules) {
    const auto seconds = [](auto time) { return std::chrono::duration<double>(time).count(); };
    const net::network_use& use = input.host.network_use;
    if (!rules.moves_services()) {
        return "Services stay on a node that has lost its network.";
    }
    if (use.users == net::port_users::nodes_alone) {
        return fmt::format("Services stay if only Corosync's network fails, since {}.", use.reason);
    }
    if (input.master) {
        return fmt::format(
            "While there are HA guests, a node without network leaves the cluster, since {}. Its "
            "watchdog then resets it, {:.0f} s later than before.",
            use.reason, rules.on_ring_most ? seconds(*rules.on_ring_most) : seconds(rules.token));
    }
    const bool can_fence = property_against_stonith(input.pacemaker.cib).empty();
    return fmt::format(
        "After {:.1f} s without network, a node goes into standby, since {}. If it is not empty {} "
        "s later, it {}. Services return up to about {:.0f} s later, plus any start that is "
        "running.",
        seconds(rules.cut_off_wait()), use.reason, rules.stop_deadline.count(),
        can_fence ? "is fenced" : "leaves, which risks the same split brain as without diskhb",
        seconds(rules.stop_deadline + rules.cut_off_wait()) + 2);
}

// What the owner should know before the first fault.
void add_warnings(const plan_facts& input, const ringd::path_rules& rules, word_list& notes) {
    const net::network_use& use = input.host.network_use;
    if (!rules.moves_services() || use.users == net::port_users::nodes_alone) {
        return;
    }
    const bool has_qdevice = rules.arbiter == ringd::quorum_arbiter::qdevice ||
                             rules.arbiter == ringd::quorum_arbiter::qdevice_by_heuristics;
    if (use.users == net::port_users::clients && !use.has_gateway && !has_qdevice &&
        rules.all_votes() % 2 == 0) {
        notes.emplace_back(
            "Corosync's network has no gateway. If a NIC fails but keeps its carrier while no "
            "other host answers there, diskhb cannot tell whose it is, and services stay until the "
            "repair; a gateway, a QDevice or a third node would tell");
    }
    const auto slow = model::xml_node(input.pacemaker.cib).values(slow_stop_xpath);
    if (!slow.empty()) {
        notes.push_back(fmt::format(
            "{} may need more than {} s to stop. Keep that stop_deadline_s for a quick failover, "
            "raise it for a clean stop, or add --relay, with which services stay",
            slow.front(), rules.stop_deadline.count()));
    }
}

}  // namespace

bool deletes_former_rules(const plan_facts& input) {
    return input.pacemaker.runs && !input.wish.without_agents && will_move_services(input) &&
           input.pacemaker.effect_of_rules.empty() &&
           agents_in(input.pacemaker.cib).has_former_rules;
}

setup_step agent_step(const plan_facts& input, const word_list& wanted, bool has_acted) {
    const auto present = agents_in(input.pacemaker.cib);
    setup_step step{.what = present.types.empty() ? "create the resource agents"
                                                  : "bring agents and rules up to date",
                    .needs = precondition::protecting,
                    .is_for_one = true};
    if (!input.pacemaker.runs || input.wish.without_agents) {
        return step;
    }
    for (const auto& type : wanted) {
        if (std::ranges::count(present.types, type) == 0) {
            step.actions.push_back(create_agent(type));
        }
    }
    if (!present.has_placement && (!step.actions.empty() || !new_service_rule(input).empty())) {
        step.actions.insert(step.actions.begin(), create_location(off_remote_nodes));
    }
    if (present.is_opt_in && !present.has_admission && !wanted.empty()) {
        step.actions.push_back(create_location(on_cluster_nodes));
    }
    // An agent that has failed to start is not tried again.
    for (const auto& id : has_acted ? present.primitives : word_list()) {
        step.actions.push_back({{"crm_resource", "--cleanup", "--resource", id}, true});
    }
    if (deletes_former_rules(input)) {
        step.actions.push_back(
            {{"cibadmin", "--delete-all", "--force", "--xpath", former_rules_xpath}});
    }
    // The rule works only once the agents have run.
    if (!step.actions.empty() && will_move_services(input)) {
        step.actions.push_back({{"crm_resource", "--wait", "--timeout", "30s"}, true});
    }
    return step;
}

void describe_services(const plan_facts& input, const ringd::path_rules& rules, setup_plan& plan) {
    if (!new_service_rule(input).empty()) {
        plan.price.push_back(price_of_rule(input, rules));
        add_warnings(input, rules, plan.notes);
    } else if (lacks_service_rule(input) && has_declined_agents(input)) {
        plan.notes.emplace_back(
            "services follow the network only with the agents; install the package "
            "diskhb-resource-agents on every node and run this again, or add --no-agents");
    } else if (lacks_service_rule(input)) {
        plan.notes.emplace_back(
            "services do not follow the network yet; run this again when diskhbd and diskhb-watch "
            "of version 0.4.0 or later run on all nodes");
    } else if (rules.services == ringd::service_rule::unset && !rules.on_ring_most &&
               plan.new_conf != input.conf_text && is_first_setup(input)) {
        plan.notes.emplace_back(
            "a node without network keeps its services; see max_on_ring_s in diskhb.toml(5)");
    }
    if (rules.moves_services() && !input.pacemaker.effect_of_rules.empty()) {
        plan.notes.push_back(fmt::format(
            "the rules diskhb-follow-* are not needed, but without them Pacemaker would act ({}); "
            "set a resource-stickiness, and run this again",
            input.pacemaker.effect_of_rules));
    }
}

}  // namespace diskhb::cli
