// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/plan/plan_facts.hpp"

#include "device/same_place.hpp"
#include "diskhb/copy.hpp"

namespace diskhb::plan {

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

word_list arguments_of(const setup_wish& wish) {
    const setup_wish usual;
    word_list words{"setup"};
    const auto add = [&](bool is_given, const word_list& more) {
        words.insert(words.end(), more.begin(), is_given ? more.end() : more.begin());
    };
    add(!wish.shell.empty(), {"--" + wish.shell});
    add(wish.remove, {"--remove"});
    for (const auto& volume : wish.volumes) {
        add(true, {"--volume", volume});
    }
    add(wish.has_sites(), {"--copy-to", wish.copy_to, "--receive", wish.receive});
    add(!wish.quorum_volume.empty(), {"--quorum-volume", wish.quorum_volume});
    add(wish.interface != usual.interface, {"--interface", wish.interface});
    add(wish.link.has_value(), {"--link", std::to_string(wish.link.value_or(0))});
    add(!wish.network.empty(), {"--network", wish.network});
    add(wish.with_quorum, {wish.quorum_mode.empty() ? "--quorum" : "--quorum=" + wish.quorum_mode});
    add(wish.without_quorum, {"--quorum=none"});
    add(wish.without_agents, {"--no-agents"});
    add(wish.without_peers, {"--no-peers"});
    add(wish.relay.has_value(), {wish.relay.value_or(false) ? "--relay" : "--no-relay"});
    add(wish.asks_to_close, {"--no-standby"});
    add(wish.keep_timers, {"--keep-timers"});
    add(wish.seconds != usual.seconds, {"--seconds", std::to_string(wish.seconds)});
    add(!wish.conf.empty(), {"--corosync", wish.conf});
    add(wish.config != usual.config, {"--config", wish.config});
    add(!wish.socket.empty() && wish.socket != control_socket_default, {"--socket", wish.socket});
    return words;
}

std::string plan_facts::leading_volume() const {
    if (!wish.volumes.empty()) {
        return wish.volumes.front();
    }
    const auto ring =
        std::ranges::find(config.rings, wish.interface, &cli::configured_ring::interface);
    const auto all = ring == config.rings.end() ? config.shared_volumes() : ring->written;
    return all.empty() ? "" : all.front();
}

const cli::host_config* plan_facts::common_config() const {
    const auto& all = others.configs;
    const bool are_alike = std::ranges::all_of(all, [&](const cli::host_config& each) {
        return each.root == all.front().root &&
               std::ranges::all_of(each.rings, &cli::configured_ring::is_shared);
    });
    return all.empty() || !are_alike ? nullptr : &all.front();
}

}  // namespace diskhb::plan
