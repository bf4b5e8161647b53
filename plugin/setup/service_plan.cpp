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

bool gets_rule(const plan_facts& input, const service& each) {
    return creates_ring_agent(input) && input.effect_of_rules.empty() && each.lacks_rule();
}

}  // namespace

std::string paths_section(const plan_facts& input, bool with_quorum) {
    const bool leaves =
        input.services.has_ha_guests && (input.conf.nodes.size() > 2 || with_quorum);
    return "\n[paths]\navoid_faulty_network = true\n" +
           (leaves ? fmt::format("max_on_ring_s = {}\n", on_ring_s) : "");
}

bool creates_ring_agent(const plan_facts& input) {
    return input.has_pacemaker && !input.wish.without_agents &&
           std::ranges::count(agents_in(input.cib).types, "ring") == 0;
}

std::vector<setup_action> create_rules(const plan_facts& input) {
    std::vector<setup_action> actions;
    for (const service& each : input.services.services) {
        if (gets_rule(input, each)) {
            actions.push_back({{"cibadmin", "--create", "--scope", "constraints", "--xml-text",
                                each.rule_xml()}});
        }
    }
    return actions;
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
    if (plan.new_conf == input.conf_text) {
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
