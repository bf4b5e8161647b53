// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/setup/wanted_rings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "plugin/corosync/conf/link_roles.hpp"
#include "plugin/plan/config_edit.hpp"
#include "plugin/ring/setup/ring_place.hpp"

namespace diskhb::ring {
namespace {

using health::ring_layout;

auto ring_on(auto& rings, const std::string& volume) {
    return std::ranges::find_if(
        rings, [&](const ring_layout& ring) { return plan::is_among({ring.volume}, volume); });
}

// The daemon may still work on a volume whose name has gone.
bool is_lost(const plan::plan_facts& input, const ring_layout& ring, const std::string& volume) {
    const auto served = input.running.rings.find(ring.link);
    const bool is_served = served != input.running.rings.end() &&
                           served->second.condition == health::ring_condition::working &&
                           served->second.ring.volume == volume;
    return !input.volumes.uuids.contains(volume) && !is_served;
}

// After an interrupted change, the nodes agree on all rings that any of them has.
void add_rings_of_others(const plan::plan_facts& input, ring_list& rings) {
    const auto take = [&](const ring_layout& theirs) {
        if (!theirs.is_shared || ring_on(rings, theirs.volume) != rings.end()) {
            return;
        }
        const auto own = std::ranges::find(rings, theirs.link, &ring_layout::link);
        if (own == rings.end()) {
            rings.push_back(theirs);
        } else if (own->is_shared && input.volumes.problems.contains(own->volume) &&
                   input.volumes.uuids.contains(theirs.volume)) {
            own->volume = theirs.volume;
        }
    };
    for (const auto& config : input.others.configs) {
        std::ranges::for_each(health::layout_in(config).rings, take);
    }
    // A daemon that still runs knows what the file has lost.
    for (const auto& [link, served] : input.running.rings) {
        if (input.host.running_units.contains("diskhbd") && is_used(input.conf, link)) {
            take(served.ring);
        }
    }
}

void drop_ring(const plan::plan_facts& input, ring_list& rings) {
    const auto& config = input.config;
    const auto& volume = input.wish.volumes.front();
    const auto ring = ring_on(rings, volume);
    if (ring == rings.end()) {
        // A volume of this cluster, or a dead one, may have been dropped before.
        if (config.text && !input.volumes.uuids.contains(volume) &&
            !input.volumes.problems.contains(volume) &&
            !plan::has_former_ring(*config.text, volume)) {
            throw setup_error(
                exit_config,
                fmt::format("{}: no ring writes to {}; the volumes are {}", config.path, volume,
                            fmt::join(config.shared_volumes(), ", ")));
        }
        return;
    }
    if (rings.size() == 1) {
        throw setup_error(exit_usage,
                          volume + " has the only ring; to remove diskhb, leave out --volume");
    }
    rings.erase(ring);
}

// Its link is above the networks, because of equal links knet prefers the lowest.
ring_layout further_ring(const plan::plan_facts& input, const ring_list& taken,
                         const std::string& volume) {
    ring_layout ring{"dhb0", 0, volume};
    for (int number = 1; std::ranges::contains(taken, ring.interface, &ring_layout::interface);
         ++number) {
        ring.interface = fmt::format("dhb{}", number);
    }
    for (const unsigned link : corosync::network_links(input.conf, input.config.links())) {
        ring.link = std::max(ring.link, link + 1);
    }
    while (std::ranges::contains(taken, ring.link, &ring_layout::link)) {
        ++ring.link;
    }
    if (ring.link >= corosync::link_count_max) {
        throw setup_error(
            exit_config,
            fmt::format("{}: has no free link above its networks for {}; name fewer volumes",
                        input.conf.path, volume));
    }
    return ring;
}

ring_list first_rings(const plan::plan_facts& input) {
    const auto& wish = input.wish;
    ring_list rings{{wish.interface, link_of_first_ring(input), wish.volumes.front()}};
    if (wish.has_sites()) {
        auto& ring = rings.front();
        ring.is_shared = false;
        ring.copy_target = wish.has_target() ? wish.copy_to : "";
        ring.received = {wish.receive};
        ring.sites.emplace();
    }
    for (const auto& volume : std::span(wish.volumes).subspan(1)) {
        rings.push_back(further_ring(input, rings, volume));
    }
    return rings;
}

void name_site_volumes(const plan::plan_facts& input, ring_layout& ring) {
    const auto& wish = input.wish;
    const auto name = [&](std::string& present, const std::string& given) {
        const bool is_same = plan::is_among({present}, given);
        if (!is_same && !is_lost(input, ring, present)) {
            return false;
        }
        present = is_same ? present : given;
        return true;
    };
    if (!ring.sites || wish.has_target() == ring.copy_target.empty() ||
        !name(ring.volume, wish.volumes.front()) || !name(ring.received.front(), wish.receive) ||
        (wish.has_target() && !name(ring.copy_target, wish.copy_to))) {
        throw setup_error(exit_config,
                          input.config.path +
                              ": has other volumes than --volume, --copy-to and --receive; correct "
                              "these, or run diskhb setup --remove --all --apply first");
    }
}

ring_layout& ring_meant(const plan::plan_facts& input, ring_list& rings) {
    const auto& wish = input.wish;
    const auto has_lost = [&](const auto& ring) { return is_lost(input, ring, ring.volume); };
    auto ring = wish.names_interface() ? rings.end() : ring_on(rings, wish.volumes.front());
    if (ring == rings.end() && !wish.names_interface() &&
        std::ranges::count_if(rings, has_lost) == 1) {
        ring = std::ranges::find_if(rings, has_lost);
    }
    if (ring == rings.end()) {
        ring = std::ranges::find(rings, wish.interface, &ring_layout::interface);
    }
    if (ring == rings.end()) {
        throw setup_error(exit_config,
                          fmt::format("{}: has no [[ring]] with the interface {}; add it, or name "
                                      "the interface of the ring with --interface",
                                      input.config.path, wish.interface));
    }
    return *ring;
}

void name_one(const plan::plan_facts& input, ring_list& rings) {
    const auto& [wish, config] = std::tie(input.wish, input.config);
    const auto& volume = wish.volumes.front();
    auto& ring = ring_meant(input, rings);
    if (wish.link.value_or(ring.link) != ring.link) {
        throw setup_error(
            exit_config,
            fmt::format("{}: the ring {} has link {}; leave out --link, or correct the file",
                        config.path, ring.interface, ring.link));
    }
    if (wish.has_sites()) {
        name_site_volumes(input, ring);
        return;
    }
    if (plan::is_among({ring.volume, ring.copy_target}, volume) ||
        plan::is_among(config.quorum_volumes, volume)) {
        return;
    }
    if (!ring.is_shared || !is_lost(input, ring, ring.volume) ||
        ring_on(rings, volume) != rings.end()) {
        throw setup_error(
            exit_config,
            fmt::format("{}: the ring {} has the volume {}, not {}; correct --volume, or the file",
                        config.path, ring.interface, ring.volume, volume));
    }
    ring.volume = volume;
}

void name_several(const plan::plan_facts& input, ring_list& rings) {
    const auto& volumes = input.wish.volumes;
    const auto is_unnamed = [&](const ring_layout& ring) {
        return ring.is_shared && !plan::is_among(volumes, ring.volume);
    };
    for (const auto& volume : volumes) {
        if (ring_on(rings, volume) != rings.end()) {
            continue;
        }
        auto former = std::ranges::find_if(rings, [&](const ring_layout& ring) {
            return is_unnamed(ring) && is_lost(input, ring, ring.volume);
        });
        former = former == rings.end() ? std::ranges::find_if(rings, is_unnamed) : former;
        if (former == rings.end()) {
            rings.push_back(further_ring(input, rings, volume));
        } else {
            former->volume = volume;
        }
    }
}

// Until the nodes have met, one that is not listed counts as being at the other site.
void place_nodes(const plan::plan_facts& input, health::site_lists& sites) {
    const auto own = input.node.value_or(input.conf.nodes.front()).node_id;
    auto here = !input.others.site.empty()  ? input.others.site
                : sites.there.contains(own) ? sites.there
                                            : sites.here;
    here.insert(own);
    health::site_lists placed;
    for (const auto& node : input.conf.nodes) {
        (here.contains(node.node_id) ? placed.here : placed.there).insert(node.node_id);
    }
    // `nodes` must not be empty, so the last one of a site stays listed.
    if (placed.there.empty()) {
        std::ranges::set_difference(sites.there, placed.here,
                                    std::inserter(placed.there, placed.there.end()));
    }
    sites = placed.there.empty() ? sites : placed;
}

}  // namespace

ring_list wanted_rings(const plan::plan_facts& input) {
    const auto& wish = input.wish;
    auto rings = health::layout_in(input.config).rings;
    if (wish.drops_ring()) {
        drop_ring(input, rings);
        return rings;
    }
    if (wish.remove) {
        return {};
    }
    if (wish.volumes.empty()) {
        if (!rings.empty()) {
            add_rings_of_others(input, rings);
        }
    } else if (!input.config.text) {
        rings = first_rings(input);
    } else if (wish.volumes.size() == 1) {
        name_one(input, rings);
    } else {
        name_several(input, rings);
    }
    for (auto& ring : rings) {
        if (ring.sites) {
            place_nodes(input, *ring.sites);
        }
    }
    return rings;
}

const ring_layout& leading_ring(const plan::plan_facts& input, const ring_list& rings) {
    auto ring = ring_on(rings, input.leading_volume());
    if (ring == rings.end()) {
        ring = std::ranges::find(rings, input.wish.interface, &ring_layout::interface);
    }
    return ring == rings.end() ? rings.front() : *ring;
}

// The link may have come from another node already.
bool is_first_setup(const plan::plan_facts& input) {
    const auto& volumes = input.wish.volumes;
    if (input.wish.remove || volumes.empty() || input.is_config_borrowed ||
        input.config.rings.size() > 1 || (volumes.size() > 1 && input.config.text)) {
        return false;
    }
    return !is_used(input.conf, wanted_rings(input).front().link) ||
           (input.host.interfaces.empty() && !input.record &&
            !input.host.active_units.contains("diskhbd"));
}

}  // namespace diskhb::ring
