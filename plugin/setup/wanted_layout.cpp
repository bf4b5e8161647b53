// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/wanted_layout.hpp"

#include "plugin/pacemaker/findings/cib.hpp"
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

// The value of `services` with which this file means the same to diskhbd without its idle keys.
// Only a relay tells "move" from "close".
std::string acting_rule_in(const host_config& config, bool has_relay) {
    auto written = service_rule_in(config);
    if (written == name_of(service_rule::move)) {
        return has_relay ? written : name_of(service_rule::close);
    }
    return written == "auto" || config.root["paths"]["max_on_ring_s"] ? name_of(service_rule::close)
                                                                      : written;
}

void refuse_idle_choice(const plan_facts& input, const health::layout& wanted) {
    if (!input.wish.asks_to_close) {
        return;
    }
    if (wanted.rings.empty()) {
        throw setup_error(exit_config, "--no-standby needs a ring; add --volume");
    }
    if (!has_manager(input) && wanted.service_rule.empty()) {
        throw setup_error(exit_config,
                          "--no-standby needs Pacemaker or Proxmox VE, but this node has neither; "
                          "start Pacemaker, or leave the option out");
    }
}

// A repair brings back no agent where services stay.
word_list wanted_agents(const plan_facts& input, bool has_device) {
    const bool is_asked = !input.wish.is_repair();
    const bool has_agents = !agents_in(input.pacemaker.cib).types.empty();
    const bool is_new_device = !input.conf.has_our_device() && !input.config.has_quorum;
    word_list types;
    if (does_without_agents(input) || has_declined_agents(input)) {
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
    const bool is_noted = input.config.text.value_or("").find(no_agents_line) != std::string::npos;
    return (input.wish.without_agents || (is_noted && input.wish.is_repair())) &&
           agents_in(input.pacemaker.cib).types.empty();
}

std::string planned_service_rule(const plan_facts& input) {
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

bool changes_service_rule(const plan_facts& input) {
    return planned_service_rule(input) != service_rule_in(input.config);
}

bool switches_service_rule(const plan_facts& input) {
    return input.wish.asks_to_close && changes_service_rule(input) && !is_first_setup(input);
}

bool will_follow_network(const plan_facts& input) {
    const auto rule = planned_service_rule(input);
    return !rule.empty() && rule != name_of(service_rule::stay);
}

bool does_without_agents(const plan_facts& input) {
    return will_follow_network(input) && agents_in(input.pacemaker.cib).types.empty() &&
           (!input.host.programs.contains("ocf:diskhb") || input.others.lack_agents);
}

}  // namespace diskhb::cli
