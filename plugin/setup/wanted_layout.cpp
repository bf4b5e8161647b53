// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/wanted_layout.hpp"

#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/quorum/setup/wanted_quorum.hpp"

namespace diskhb::setup {
namespace {

void refuse_idle_choice(const plan::plan_facts& input, const health::layout& wanted) {
    if (!input.wish.asks_to_close) {
        return;
    }
    if (wanted.rings.empty()) {
        throw setup_error(exit_config, "--no-standby needs a ring; add --volume");
    }
    if (!pacemaker::has_manager(input) && wanted.service_rule.empty()) {
        throw setup_error(exit_config,
                          "--no-standby needs Pacemaker or Proxmox VE, but this node has neither; "
                          "start Pacemaker, or leave the option out");
    }
}

// A repair brings back no agent where services stay.
plan::word_list wanted_agents(const plan::plan_facts& input, bool has_device) {
    const bool is_asked = !input.wish.is_repair();
    const bool has_agents = !pacemaker::agents_in(input.pacemaker.cib).types.empty();
    const bool is_new_device = !input.conf.has_our_device() && !input.config.has_quorum;
    plan::word_list types;
    if (pacemaker::does_without_agents(input) || pacemaker::has_declined_agents(input)) {
        return types;
    }
    if (is_asked || pacemaker::will_follow_network(input)) {
        types.emplace_back("ring");
    }
    if (has_device && (is_asked || (has_agents ? is_new_device : !types.empty()))) {
        types.emplace_back("quorum");
    }
    return types;
}

}  // namespace

health::layout wanted_layout(const plan::plan_facts& input) {
    const auto& wish = input.wish;
    if (wish.remove) {
        return kept_layout(input);
    }
    auto wanted = health::layout_in(input.config);
    wanted.rings = ring::wanted_rings(input);
    quorumd::edit_quorum(input, wanted);
    wanted.uuids = input.volumes.uuids;
    wanted.fresh = input.volumes.fresh;
    wanted.has_relay = wish.relay.value_or(wanted.has_relay);
    refuse_idle_choice(input, wanted);
    wanted.service_rule = pacemaker::planned_service_rule(input);
    wanted.agents = wanted_agents(input, wanted.has_device);
    wanted.units = health::units_for(wanted);
    wanted.units.insert("diskhb-watch");
    if (std::ranges::contains(pacemaker::agents_in(input.pacemaker.cib).types, "copy")) {
        wanted.units.erase("diskhb-copyd");  // Pacemaker starts it
    }
    return wanted;
}

health::layout kept_layout(const plan::plan_facts& input) {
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
        kept.rings = ring::wanted_rings(input);
        kept.has_device = input.conf.has_our_device();
    } else if (!cli::wants_device(input)) {
        kept.quorum.reset();
    }
    return kept;
}

health::node_state present_state(const plan::plan_facts& input) {
    auto has = health::state_of(input.config, input.conf, input.cluster, input.running);
    has.own_id = input.node.value_or(corosync::conf_node()).node_id;
    if (input.is_config_borrowed) {
        has.written.rings.clear();
    }
    has.written.units = input.host.active_units;
    has.is_device_unfit = !input.wish.remove && cli::drops_device(input);
    return has;
}

}  // namespace diskhb::setup
