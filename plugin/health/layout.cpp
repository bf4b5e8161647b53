// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/health/layout.hpp"

namespace diskhb::health {
namespace {

node_set nodes_in(toml::node_view<const toml::node> list) {
    node_set nodes;
    for (std::size_t at = 0; list[at]; ++at) {
        nodes.insert(list[at].value_or(std::uint32_t{0}));
    }
    return nodes;
}

}  // namespace

path_list ring_layout::volumes() const {
    path_list all{volume};
    all.append_range(received);
    all.insert(all.end(), copy_target.empty() ? 0 : 1, copy_target);
    return all;
}

const ring_layout* layout::ring(unsigned link) const {
    const auto found = std::ranges::find(rings, link, &ring_layout::link);
    return found == rings.end() ? nullptr : &*found;
}

layout layout_in(const cli::host_config& config) {
    layout found;
    for (const auto& each : config.rings) {
        const auto table = config.root["ring"][found.rings.size()];
        auto& ring = found.rings.emplace_back(ring_layout{
            each.interface, each.link, each.written.empty() ? "" : each.written.front(),
            each.is_shared, each.has_copy_target() ? each.written.back() : "", each.received});
        if (ring.received.size() == 1) {
            ring.sites = {nodes_in(table["shared_with"]), nodes_in(table["receive"][0]["nodes"])};
        }
    }
    if (config.has_quorum) {
        auto& quorum = found.quorum.emplace();
        quorum.mode = config.root["quorum"]["mode"].value_or(quorum.mode);
        quorum.volumes = config.quorum_volumes;
    }
    found.has_relay = config.has_relay();
    found.service_rule = config.root["paths"]["services"].value_or(std::string());
    return found;
}

std::set<std::string> units_for(const layout& wanted) {
    std::set<std::string> units;
    for (const auto& ring : wanted.rings) {
        units.insert("diskhbd");
        if (!ring.copy_target.empty()) {
            units.insert("diskhb-copyd");
        }
    }
    if (wanted.has_device) {
        units.insert("diskhb-quorumd");
    }
    return units;
}

}  // namespace diskhb::health
