// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/wanted_layout.hpp"

#include <fmt/format.h>

#include "plugin/health/cib.hpp"
#include "plugin/rules/path_rules.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/setup/setup_quorum.hpp"

namespace diskhb::cli {
namespace {

// An earlier version refuses the key, and does not do its part for the others.
bool do_all_know_the_rule(const plan_facts& input) {
    if (!input.host.active_units.contains("diskhbd") && !input.wish.is_repair()) {
        return true;
    }
    return std::ranges::all_of(input.conf.nodes, [&](const auto& node) {
        const auto note = input.cluster.notes.find(node.node_id);
        return note != input.cluster.notes.end() && note->second.knows_services;
    });
}

// The other nodes, or a daemon that still runs, know what the file has lost.
health::quorum_layout new_quorum(const plan_facts& input, const ring_list& rings) {
    const auto& wish = input.wish;
    if (const auto* const theirs = input.common_config(); theirs != nullptr && theirs->has_quorum) {
        return health::layout_in(*theirs).quorum.value_or(health::quorum_layout());
    }
    if (const auto voting = health::state_of({}, {}, input.cluster, {}).voting) {
        return *voting;
    }
    if (wish.quorum_volume.empty() && !rings.empty() &&
        !leading_ring(input, rings).received.empty()) {
        throw setup_error(
            exit_usage,
            "a quorum disk cannot use copies; name a volume at a third site with --quorum-volume");
    }
    health::quorum_layout quorum;
    if (input.conf.find("quorum.device.votes") == "1" && input.conf.nodes.size() > 2) {
        quorum.mode = "tie-breaker";
    }
    quorum.mode = wish.quorum_mode.empty() ? quorum.mode : wish.quorum_mode;
    quorum.volumes = {wish.quorum_volume.empty() ? input.leading_volume() : wish.quorum_volume};
    return quorum;
}

void edit_quorum(const plan_facts& input, health::layout& wanted) {
    const auto& wish = input.wish;
    auto& quorum = wanted.quorum;
    if (quorum && !wish.quorum_volume.empty() && !is_among(quorum->volumes, wish.quorum_volume)) {
        throw setup_error(
            exit_config,
            fmt::format("{}: the quorum disk is not on {}; remove it first with --quorum=none",
                        input.config.path, wish.quorum_volume));
    }
    wanted.has_device = wants_device(input);
    if (!wanted.has_device && (wish.without_quorum || wish.is_repair())) {
        quorum.reset();
    } else if (quorum) {
        quorum->mode = wish.quorum_mode.empty() ? quorum->mode : wish.quorum_mode;
    } else if (wanted.has_device) {
        quorum = new_quorum(input, wanted.rings);
    }
}

// In a repair, an agent that is missing counts as declined, unless something needs it.
word_list wanted_agents(const plan_facts& input, bool has_device) {
    const bool is_asked = !input.wish.is_repair();
    const bool has_agents = !agents_in(input.pacemaker.cib).types.empty();
    const bool is_new_device = !input.conf.has_our_device() && !input.config.has_quorum;
    word_list types;
    if (is_asked || will_move_services(input)) {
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
    if (wanted.service_rule.empty()) {
        wanted.service_rule = new_service_rule(input);
    }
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
    return (input.pacemaker.runs || !input.pacemaker.cib.empty() || input.master) &&
           !input.config.root["paths"]["services"] &&
           (!input.wish.volumes.empty() || !input.config.rings.empty());
}

std::string new_service_rule(const plan_facts& input) {
    if (!lacks_service_rule(input) || !do_all_know_the_rule(input) || has_declined_agents(input)) {
        return {};
    }
    const bool stays =
        input.wish.without_agents || agents_in(input.pacemaker.cib).lets_services_stay;
    return name_of(stays ? ringd::service_rule::stay : ringd::service_rule::by_host);
}

bool will_move_services(const plan_facts& input) {
    const std::string rule =
        input.config.root["paths"]["services"].value_or(new_service_rule(input));
    return !rule.empty() && rule != name_of(ringd::service_rule::stay);
}

}  // namespace diskhb::cli
