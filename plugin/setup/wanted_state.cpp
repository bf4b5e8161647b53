// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/wanted_state.hpp"

#include "plugin/health/cib.hpp"
#include "plugin/setup/service_plan.hpp"
#include "plugin/setup/setup_quorum.hpp"

namespace diskhb::cli {

bool wants_ring(const plan_facts& input) {
    return !input.wish.mends || !input.config.rings.empty();
}

// Without --volume, what is missing counts as declined, unless something else needs it.
wanted_state wanted_for(const plan_facts& input) {
    const bool is_asked = !input.wish.mends;
    wanted_state wanted;
    if (wants_ring(input)) {
        wanted.rings = wanted_rings(input);
    }
    if (is_asked) {
        wanted.formatted = input.wish.own_volumes();
    }
    wanted.has_device = wants_device(input);
    const bool is_new_device = !input.conf.has_our_device();
    // pcs starts corosync-qdevice for any device, and no Pacemaker if that fails.
    wanted.has_shim = wanted.has_device && input.programs.contains("pcs") &&
                      input.wish.shell != "crm" &&
                      (is_new_device || (!is_asked && !input.programs.contains("crm")));
    if (is_asked || will_move_services(input)) {
        wanted.agents.emplace_back("ring");
    }
    if (wanted.has_device && (is_asked || (is_new_device && !input.config.has_quorum &&
                                           !agents_in(input.cib).types.empty()))) {
        wanted.agents.emplace_back("quorum");
    }
    return wanted;
}

std::vector<unsigned> surplus::links() const {
    std::vector<unsigned> all(rings.size());
    std::ranges::transform(rings, all.begin(), &configured_ring::link);
    return all;
}

bool has_surplus(const plan_facts& input) { return input.wish.remove || drops_device(input); }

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
