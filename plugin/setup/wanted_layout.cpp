// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/wanted_layout.hpp"

#include <fmt/format.h>

#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/pacemaker/findings/service_check.hpp"
#include "plugin/paths/keys/path_rules.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/quorum/setup/wanted_quorum.hpp"
#include "plugin/ring/setup/ring_place.hpp"

namespace diskhb::cli {
namespace {

using ringd::service_rule;

std::string service_rule_in(const host_config& config) {
    return config.root["paths"]["services"].value_or(std::string());
}

bool has_manager(const plan_facts& input) {
    return input.pacemaker.runs || !input.pacemaker.cib.empty() || input.master;
}

// For a file that lacks the key. What the other nodes have chosen holds for this one too.
std::string first_service_rule(const plan_facts& input) {
    for (const auto& theirs : input.others.configs) {
        if (auto rule = service_rule_in(theirs); !rule.empty()) {
            return rule;
        }
    }
    if (has_declined_agents(input)) {
        return {};
    }
    const bool stays =
        input.wish.without_agents || agents_in(input.pacemaker.cib).lets_services_stay;
    return name_of(stays ? service_rule::stay : service_rule::close);
}

void refuse_idle_choice(const plan_facts& input, const health::layout& wanted) {
    if (!input.wish.standby) {
        return;
    }
    const char* const flag = *input.wish.standby ? "--standby" : "--no-standby";
    if (wanted.rings.empty()) {
        throw setup_error(exit_config, fmt::format("{} needs a ring; add --volume", flag));
    }
    if (!has_manager(input) && wanted.service_rule.empty()) {
        throw setup_error(exit_config,
                          fmt::format("{} needs Pacemaker or Proxmox VE, but this node has "
                                      "neither; start Pacemaker, or leave the option out",
                                      flag));
    }
}

// In a repair, an agent that is missing counts as declined, unless services follow the network.
word_list wanted_agents(const plan_facts& input, bool has_device) {
    const bool is_asked = !input.wish.is_repair();
    const bool has_agents = !agents_in(input.pacemaker.cib).types.empty();
    const bool is_new_device = !input.conf.has_our_device() && !input.config.has_quorum;
    word_list types;
    if (does_without_agents(input)) {
        return types;
    }
    if (is_asked || will_follow_network(input)) {
        types.emplace_back("ring");
    }
    if (has_device && (is_asked || (has_agents ? is_new_device : !types.empty()))) {
        types.emplace_back("quorum");
    }
    return types;
}

}  // namespace

health::layout wanted_layout(const plan_facts& input) {
    const auto& wish = input.wish;
    if (wish.remove) {
        return kept_layout(input);
    }
    auto wanted = health::layout_in(input.config);
    wanted.rings = wanted_rings(input);
    edit_quorum(input, wanted);
    wanted.uuids = input.volumes.uuids;
    wanted.fresh = input.volumes.fresh;
    wanted.has_relay = wish.relay.value_or(wanted.has_relay);
    refuse_idle_choice(input, wanted);
    wanted.service_rule = planned_service_rule(input);
    wanted.agents = wanted_agents(input, wanted.has_device);
    wanted.units = health::units_for(wanted);
    wanted.units.insert("diskhb-watch");
    if (std::ranges::count(agents_in(input.pacemaker.cib).types, "copy") != 0) {
        wanted.units.erase("diskhb-copyd");  // Pacemaker starts it
    }
    return wanted;
}

health::layout kept_layout(const plan_facts& input) {
    const auto& wish = input.wish;
    if (wish.remove && !wish.drops_ring()) {
        health::layout nothing;
        // A device that diskhb.toml does not configure belongs to another product.
        nothing.has_device = input.conf.has_our_device() && !input.config.has_quorum;
        return nothing;
    }
    auto kept = health::layout_in(input.config);
    kept.units = {"diskhb-watch"};
    if (wish.remove) {
        kept.rings = wanted_rings(input);
        kept.has_device = input.conf.has_our_device();
    } else if (!wants_device(input)) {
        kept.quorum.reset();
    }
    return kept;
}

health::node_state present_state(const plan_facts& input) {
    auto has = health::state_of(input.config, input.conf, input.cluster, input.running);
    has.own_id = input.node.value_or(corosync::conf_node()).node_id;
    if (input.is_config_borrowed) {
        has.written.rings.clear();
    }
    has.written.units = input.host.active_units;
    has.is_device_unfit = !input.wish.remove && drops_device(input);
    return has;
}

// The link may have come from another node already.
bool is_first_setup(const plan_facts& input) {
    const auto& volumes = input.wish.volumes;
    if (input.wish.remove || volumes.empty() || input.is_config_borrowed ||
        input.config.rings.size() > 1 || (volumes.size() > 1 && input.config.text)) {
        return false;
    }
    return !is_used(input.conf, wanted_rings(input).front().link) ||
           (input.host.interfaces.empty() && !input.record &&
            !input.host.active_units.contains("diskhbd"));
}

bool has_declined_agents(const plan_facts& input) {
    return input.wish.is_repair() && !input.wish.without_agents && !input.master &&
           !input.host.programs.contains("ocf:diskhb") &&
           std::ranges::count(agents_in(input.pacemaker.cib).types, "ring") == 0;
}

bool lacks_service_rule(const plan_facts& input) {
    return has_manager(input) && !input.config.root["paths"]["services"] &&
           (!input.wish.volumes.empty() || !input.config.rings.empty());
}

std::string planned_service_rule(const plan_facts& input) {
    auto written = service_rule_in(input.config);
    if (const auto standby = input.wish.standby) {
        return !*standby                           ? name_of(service_rule::close)
               : health::asks_for_standby(written) ? written
                                                   : name_of(service_rule::by_host);
    }
    if (!lacks_service_rule(input)) {
        return written;
    }
    const auto rule = first_service_rule(input);
    return nodes_that_may_refuse(input, rule).empty() ? rule : "";
}

bool changes_service_rule(const plan_facts& input) {
    return planned_service_rule(input) != service_rule_in(input.config);
}

bool switches_service_rule(const plan_facts& input) {
    return input.wish.standby && changes_service_rule(input) && !is_first_setup(input);
}

bool will_follow_network(const plan_facts& input) {
    const auto rule = planned_service_rule(input);
    return !rule.empty() && rule != name_of(service_rule::stay);
}

bool will_use_standby(const plan_facts& input) {
    return health::asks_for_standby(planned_service_rule(input));
}

// An earlier version refuses the value, and does not do its part for the others. Before the first
// set-up no daemon can tell; then the team does.
word_list nodes_that_may_refuse(const plan_facts& input, const std::string& rule) {
    word_list names;
    if (!input.host.active_units.contains("diskhbd") && !input.wish.is_repair()) {
        return names;
    }
    for (const auto& node : input.conf.nodes) {
        const auto note = input.cluster.notes.find(node.node_id);
        if (note == input.cluster.notes.end() ||
            !(rule == name_of(service_rule::close) ? note->second.knows_closing
                                                   : note->second.knows_services)) {
            names.push_back(input.cluster.name(node.node_id));
        }
    }
    return names;
}

bool does_without_agents(const plan_facts& input) {
    return planned_service_rule(input) == name_of(service_rule::close) &&
           agents_in(input.pacemaker.cib).types.empty() &&
           (!input.host.programs.contains("ocf:diskhb") || input.others.lack_agents);
}

}  // namespace diskhb::cli
