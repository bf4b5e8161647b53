// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/pacemaker/setup/wanted_services.hpp"

#include "plugin/config/path_rules.hpp"
#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/ring/setup/wanted_rings.hpp"

namespace diskhb::pacemaker {
namespace {

using config::service_rule;

std::string service_rule_in(const cli::host_config& config) {
    return config.root["paths"]["services"].value_or(std::string());
}

// The value of `services` with which this file means the same to diskhbd without its idle keys.
// Only a relay tells "move" from "close".
std::string acting_rule_in(const cli::host_config& config, bool has_relay) {
    auto written = service_rule_in(config);
    if (written == name_of(service_rule::move)) {
        return has_relay ? written : name_of(service_rule::close);
    }
    return written == "auto" || config.root["paths"]["max_on_ring_s"] ? name_of(service_rule::close)
                                                                      : written;
}

}  // namespace

bool has_manager(const plan::plan_facts& input) {
    return input.pacemaker.runs || !input.pacemaker.cib.empty() || input.master;
}

bool has_declined_agents(const plan::plan_facts& input) {
    const bool is_noted = input.config.text.value_or("").contains(no_agents_line);
    return (input.wish.without_agents || (is_noted && input.wish.is_repair())) &&
           agents_in(input.pacemaker.cib).types.empty();
}

std::string planned_service_rule(const plan::plan_facts& input) {
    if (input.wish.asks_to_close) {
        return name_of(service_rule::close);
    }
    const bool has_relay = input.wish.relay.value_or(input.config.has_relay());
    auto rule = acting_rule_in(input.config, has_relay);
    if (!rule.empty() || !has_manager(input) ||
        (input.wish.volumes.empty() && input.config.rings.empty())) {
        return rule;
    }
    // What the other nodes have chosen holds for this one too.
    for (const auto& theirs : input.others.configs) {
        if (rule = acting_rule_in(theirs, has_relay); !rule.empty()) {
            return rule;
        }
    }
    return name_of(service_rule::close);
}

bool changes_service_rule(const plan::plan_facts& input) {
    return planned_service_rule(input) != service_rule_in(input.config);
}

bool switches_service_rule(const plan::plan_facts& input) {
    return input.wish.asks_to_close && changes_service_rule(input) && !ring::is_first_setup(input);
}

bool will_follow_network(const plan::plan_facts& input) {
    const auto rule = planned_service_rule(input);
    return !rule.empty() && rule != name_of(service_rule::stay);
}

bool does_without_agents(const plan::plan_facts& input) {
    return will_follow_network(input) && agents_in(input.pacemaker.cib).types.empty() &&
           (!input.host.programs.contains("ocf:diskhb") || input.others.lack_agents);
}

}  // namespace diskhb::pacemaker
