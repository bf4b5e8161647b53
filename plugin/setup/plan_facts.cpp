// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/plan_facts.hpp"

#include "device/same_place.hpp"

namespace diskhb::cli {

bool is_among(const word_list& paths, const std::string& path) {
    return std::ranges::any_of(paths,
                               [&](const auto& each) { return device::is_same_place(each, path); });
}

word_list setup_wish::own_volumes() const {
    auto all = volumes;
    if (!quorum_volume.empty()) {
        all.push_back(quorum_volume);
    }
    return all;
}

word_list setup_wish::all_volumes() const {
    auto all = own_volumes();
    if (has_sites()) {
        all.push_back(receive);
    }
    if (has_target()) {
        all.push_back(copy_to);
    }
    return all;
}

std::string plan_facts::leading_volume() const {
    if (!wish.volumes.empty()) {
        return wish.volumes.front();
    }
    const auto ring = std::ranges::find(config.rings, wish.interface, &configured_ring::interface);
    const auto all = ring == config.rings.end() ? config.shared_volumes() : ring->written;
    return all.empty() ? "" : all.front();
}

const host_config* plan_facts::common_config() const {
    const auto& all = others.configs;
    const bool are_alike = std::ranges::all_of(all, [&](const host_config& each) {
        return each.root == all.front().root &&
               std::ranges::all_of(each.rings, &configured_ring::is_shared);
    });
    return all.empty() || !are_alike ? nullptr : &all.front();
}

}  // namespace diskhb::cli
