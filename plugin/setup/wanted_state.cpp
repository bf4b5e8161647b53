// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/wanted_state.hpp"

#include "plugin/health/cib.hpp"
#include "plugin/rules/path_rules.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/setup/setup_quorum.hpp"

namespace diskhb::cli {
namespace {

// Without --volume, what is missing counts as declined, unless something else needs it.
bool asks_for_defaults(const plan_facts& input) { return !input.typed; }

bool wants_relay(const plan_facts& input) {
    return input.wish.relay.value_or(input.config.has_relay());
}

// An earlier version refuses the key, and does not do its part for the others.
bool do_all_know_the_rule(const plan_facts& input) {
    if (!input.host.active_units.contains("diskhbd")) {
        return asks_for_defaults(input);
    }
    return std::ranges::all_of(input.conf.nodes, [&](const auto& node) {
        const auto note = input.cluster.notes.find(node.node_id);
        return note != input.cluster.notes.end() && note->second.knows_services;
    });
}

}  // namespace

bool wants_ring(const plan_facts& input) {
    return asks_for_defaults(input) || !input.config.rings.empty();
}

word_list volumes_to_format(const plan_facts& input) {
    return asks_for_defaults(input) ? input.wish.own_volumes() : word_list();
}

// The link may have come from another node already.
bool is_first_setup(const plan_facts& input) {
    return asks_for_defaults(input) && !input.is_config_borrowed &&
           input.config.rings.size() <= 1 &&
           (input.wish.more_volumes.empty() || !input.config.text) &&
           (!is_used(input.conf, wanted_rings(input).front().link) ||
            (input.host.interfaces.empty() && !input.record &&
             !input.host.active_units.contains("diskhbd")));
}

bool changes_relay(const plan_facts& input) {
    const bool is_wanted = wants_relay(input);
    return !input.running.volumes.empty() &&
           (is_wanted != input.running.has_relay || (is_wanted && !input.host.has_relay_drop_in));
}

// The cluster may have been set up with --no-agents.
bool has_declined_agents(const plan_facts& input) {
    return !asks_for_defaults(input) && !input.wish.without_agents && !input.master &&
           std::ranges::count(agents_in(input.pacemaker.cib).types, "ring") == 0;
}

bool lacks_service_rule(const plan_facts& input) {
    return (input.pacemaker.runs || !input.pacemaker.cib.empty() || input.master) &&
           !input.config.root["paths"]["services"] && wants_ring(input);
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

wanted_state wanted_for(const plan_facts& input) {
    const bool is_asked = asks_for_defaults(input);
    wanted_state wanted;
    if (wants_ring(input)) {
        wanted.rings = wanted_rings(input);
    }
    wanted.formatted = volumes_to_format(input);
    wanted.has_relay = wants_relay(input);
    wanted.service_rule = new_service_rule(input);
    wanted.has_device = wants_device(input);
    const bool is_new_device = !input.conf.has_our_device();
    wanted.has_record = input.record || (is_asked && wanted.has_device && is_new_device);
    // pcs starts corosync-qdevice for any device, and no Pacemaker if that fails.
    wanted.has_shim = wanted.has_device && input.host.programs.contains("pcs") &&
                      input.wish.shell != "crm" &&
                      (is_new_device || (!is_asked && !input.host.programs.contains("crm")));
    if (is_asked || will_move_services(input)) {
        wanted.agents.emplace_back("ring");
    }
    if (wanted.has_device && (is_asked || (is_new_device && !input.config.has_quorum &&
                                           !agents_in(input.pacemaker.cib).types.empty()))) {
        wanted.agents.emplace_back("quorum");
    }
    return wanted;
}

std::vector<unsigned> surplus::links() const {
    std::vector<unsigned> all(rings.size());
    std::ranges::transform(rings, all.begin(), &configured_ring::link);
    return all;
}

bool has_surplus(const plan_facts& input) {
    const bool has_idle_table = !input.wish.remove && input.config.has_quorum &&
                                !wants_device(input) &&
                                (input.wish.without_quorum || !asks_for_defaults(input));
    return input.wish.remove || has_idle_table || drops_device(input);
}

surplus surplus_of(const plan_facts& input) {
    if (!input.wish.remove) {
        return {surplus_kind::device, {}, input.conf.has_our_device()};
    }
    surplus found{input.wish.drops_ring() ? surplus_kind::ring : surplus_kind::all};
    // A device that diskhb.toml does not configure belongs to another product.
    found.has_device = found.is_all() && input.conf.has_our_device() && input.config.has_quorum;
    for (const auto& ring : input.config.rings) {
        if (found.is_all() || &ring == ring_on(input.config, input.wish.volume)) {
            found.rings.push_back(&ring);
        }
    }
    return found;
}

}  // namespace diskhb::cli
