// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/service_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/health/cib.hpp"
#include "plugin/health/drill_check.hpp"

namespace diskhb::cli {
namespace {

// Outlasts the renegotiation of a port, and is short beside the two minutes of a recovery by HA.
constexpr unsigned on_ring_s = 20;

// The description of the ring's agent lists them, so that a rule that was deleted stays deleted.
constexpr std::string_view ruled_prefix = "diskhb setup has made rules for: ";

std::string ruled_before(const plan_facts& input) {
    for (const auto& each : elements_of(input.cib)) {
        if (each["description"].starts_with(ruled_prefix)) {
            return each["description"];
        }
    }
    return std::string(ruled_prefix);
}

bool creates_ring_agent(const plan_facts& input) {
    return input.has_pacemaker && !input.wish.without_agents && !input.wish.mends &&
           std::ranges::count(agents_in(input.cib).types, "ring") == 0;
}

bool gets_rule(const plan_facts& input, const service& each) {
    return input.effect_of_rules.empty() &&
           std::ranges::count(services_to_rule(input), each.id, &service::id) != 0;
}

// The agents only watch, so a stop that fails is no reason to fence the node.
setup_action create_agent(const std::string& type, const char* interval) {
    const auto xml = fmt::format(
        R"(<clone id="diskhb-{0}-clone"><primitive id="diskhb-{0}" class="ocf" provider="diskhb" type="{0}">)"
        R"({2}<operations><op id="diskhb-{0}-monitor" name="monitor" interval="{1}" timeout="60s"/>)"
        R"(<op id="diskhb-{0}-start" name="start" interval="0s" timeout="60s"/>)"
        R"(<op id="diskhb-{0}-stop" name="stop" interval="0s" timeout="60s" on-fail="block"/>)"
        R"(</operations></primitive></clone>)",
        type, interval,
        type != "ring"
            ? ""
            : R"(<instance_attributes id="diskhb-ring-parameters">)"
              R"(<nvpair id="diskhb-ring-follow" name="follow" value="true"/></instance_attributes>)");
    return {{"cibadmin", "--create", "--scope", "resources", "--xml-text", xml}};
}

}  // namespace

std::string paths_section(const plan_facts& input, bool with_quorum) {
    const bool leaves =
        input.services.has_ha_guests && (input.conf.nodes.size() > 2 || with_quorum);
    return "\n[paths]\navoid_faulty_network = true\n" +
           (leaves ? fmt::format("max_on_ring_s = {}\n", on_ring_s) : "");
}

std::vector<service> services_to_rule(const plan_facts& input) {
    const bool follows =
        creates_ring_agent(input) ||
        (input.has_pacemaker && input.services.must_follow && !input.wish.without_agents);
    const auto before = ruled_before(input);
    auto found = input.services.services;
    std::erase_if(found, [&](const service& each) {
        return !follows || !each.lacks_rule() ||
               before.find(" " + each.id + ";") != std::string::npos;
    });
    return found;
}

setup_step agent_step(const plan_facts& input, bool with_quorum, bool has_acted) {
    const auto present = agents_in(input.cib);
    setup_step step{.what = present.types.empty() ? "create the resource agents"
                                                  : "bring agents and rules up to date",
                    .needs = precondition::protecting,
                    .is_for_one = true};
    if (!input.has_pacemaker || input.wish.without_agents) {
        return step;
    }
    auto ruled = ruled_before(input);
    for (const service& each : input.services.services) {
        if (gets_rule(input, each)) {
            step.actions.push_back({{"cibadmin", "--create", "--scope", "constraints", "--xml-text",
                                     each.rule_xml()}});
            ruled += each.id + "; ";
        }
    }
    const bool has_rules = !step.actions.empty();
    if (creates_ring_agent(input)) {
        step.actions.push_back(create_agent("ring", "5s"));
    }
    if (with_quorum && std::ranges::count(present.types, "quorum") == 0 &&
        (!input.wish.mends || !present.types.empty())) {
        step.actions.push_back(create_agent("quorum", "10s"));
    }
    std::string agent = "diskhb-ring";
    for (std::size_t index = 0; index < present.primitives.size(); ++index) {
        agent = present.types[index] == "ring" ? present.primitives[index] : agent;
        // An agent that has failed to start is not tried again.
        if (has_acted) {
            step.actions.push_back(
                {{"crm_resource", "--cleanup", "--resource", present.primitives[index]}, true});
        }
    }
    if (has_rules) {
        step.actions.push_back(
            {{"cibadmin", "--modify", "--scope", "resources", "--xml-text",
              fmt::format(R"(<primitive id="{}" description="{}"/>)", agent, ruled)}});
    }
    // The rules work only once the agents run.
    if (!step.actions.empty() && !input.services.services.empty()) {
        step.actions.push_back({{"crm_resource", "--wait", "--timeout", "30s"}, true});
    }
    return step;
}

void describe_services(const plan_facts& input, const host_config& config,
                       const corosync::corosync_conf& conf, setup_plan& plan) {
    word_list ruled;
    for (service each : input.services.services) {
        if (gets_rule(input, each)) {
            ruled.push_back(each.id);
            each.has_rule = true;
        } else if (each.lacks_rule() && !input.effect_of_rules.empty()) {
            each.risk = fmt::format("it would act at once ({})", input.effect_of_rules);
        }
        std::ranges::transform(
            findings_of(each, input.services.has_pcs && input.wish.shell != "crm"),
            std::back_inserter(plan.notes), &finding::line);
    }
    if (!ruled.empty()) {
        plan.price.push_back(fmt::format("A rule for {} prefers nodes with diskhb-cut-off ne 1.",
                                         fmt::join(ruled, ", ")));
    }
    if (plan.new_conf == input.conf_text || input.wish.mends) {
        return;
    }
    const auto limit_s = config.root["paths"]["max_on_ring_s"].value<std::uint32_t>();
    if (limit_s && input.master) {
        plan.price.push_back(fmt::format(
            "A node without network leaves the cluster. If it has HA guests, its watchdog then "
            "resets it, {} s later than before.",
            *limit_s + (limits_of(conf, config.links()).detection_ms + 999) / 1000));
    } else if (!limit_s && input.cib.empty() && (!input.master || input.services.has_ha_guests)) {
        plan.notes.emplace_back(
            "a node without network keeps its services; see max_on_ring_s in diskhb.toml(5)");
    }
    if ((!ruled.empty() || limit_s) && conf.nodes.size() % 2 == 0) {
        plan.price.emplace_back(
            "If neither carrier nor gateway shows which half has lost its network, services stay "
            "where they are.");
    }
}

}  // namespace diskhb::cli
