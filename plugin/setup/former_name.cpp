// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/former_name.hpp"

#include <fmt/format.h>

#include "plugin/host/programs.hpp"
#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/volume/tools/slot_plan.hpp"

namespace diskhb::setup {
namespace {

constexpr std::array writer_units = {"diskhb-quorumd", "diskhb-copyd", "diskhbd"};

// The options that name the volumes of diskhb.toml. None if its rings were made by hand.
plan::setup_wish wish_for_volumes_of(const cli::host_config& config) {
    const auto layout = health::layout_in(config);
    plan::setup_wish wish;
    for (const auto& ring : layout.rings) {
        if (!ring.is_shared && (!ring.sites || layout.rings.size() > 1)) {
            return {};
        }
        wish.volumes.push_back(ring.volume);
        if (!ring.is_shared) {
            wish.copy_to = ring.copy_target.empty() ? "storage" : ring.copy_target;
            wish.receive = ring.received.front();
        }
    }
    auto of_quorum = config.quorum_volumes;
    std::erase_if(of_quorum, [&](const auto& each) { return plan::is_among(wish.volumes, each); });
    if (of_quorum.size() == 1 && !wish.volumes.empty()) {
        wish.with_quorum = true;
        wish.quorum_volume = of_quorum.front();
    }
    return wish;
}

}  // namespace

bool is_of_former_name(const plan::plan_facts& input, const std::string& volume,
                       const std::string& name, seal_proof seal) {
    if (!plan::is_among(wish_for_volumes_of(input.config).all_volumes(), volume)) {
        return false;
    }
    if (seal != seal_proof::unsealed) {
        return seal == seal_proof::own_key;
    }
    return input.host.served_name == name ||
           (input.record &&
            corosync::parse_corosync_conf(input.record->with, input.conf.path).totem.cluster_name ==
                name);
}

setup_error renamed_error(const plan::plan_facts& input, const std::string& volume,
                          const std::string& name) {
    auto wish = wish_for_volumes_of(input.config);
    // With --volume, the set-up would create agents that the owner has declined.
    wish.without_agents =
        input.pacemaker.runs && pacemaker::agents_in(input.pacemaker.cib).types.empty();
    std::tie(wish.conf, wish.config, wish.socket) =
        std::tie(input.wish.conf, input.wish.config, input.wish.socket);
    return {exit_cluster,
            fmt::format("{}: belongs to cluster '{}', not to '{}'; if this cluster was renamed, "
                        "format its volumes anew: diskhb {} --apply",
                        volume, name, input.conf.totem.cluster_name,
                        daemon::command_line(plan::arguments_of(wish)))};
}

setup_error foreign_error(const plan::plan_facts& input, const std::string& volume,
                          const std::string& name, const std::string& key_source) {
    const auto& own_name = input.conf.totem.cluster_name;
    plan::word_list words{"diskhb", "format", volume, "--cluster", own_name, "--force"};
    std::set<std::uint32_t> nodes;
    for (const auto& node : input.conf.nodes) {
        nodes.insert(node.node_id);
    }
    words.insert(words.end(), {"--slots", std::to_string(cli::slots_for(nodes))});
    if (!key_source.empty()) {
        words.push_back(key_source == input.config.key.file ? "--key=" + key_source : "--seal");
    }
    // A copy gets its content from the original, so it must be empty.
    const auto written = wish_for_volumes_of(input.config);
    if (plan::is_among({input.wish.receive, input.wish.copy_to, written.receive, written.copy_to},
                       volume)) {
        words = {"blkdiscard", "-z", volume};
    }
    return {exit_cluster, fmt::format("{}: belongs to cluster '{}', not to '{}'; map another LUN, "
                                      "or if that cluster is gone, first run: {}",
                                      volume, name, own_name, daemon::command_line(words))};
}

std::vector<plan::setup_action> on_writers(const plan::plan_facts& input, const char* verb) {
    std::vector<plan::setup_action> actions;
    for (const std::string unit : writer_units) {
        // One that refuses its volume is between two starts for most of the time.
        if (input.host.running_units.contains(unit) || input.host.enabled_units.contains(unit)) {
            actions.push_back({{"systemctl", verb, unit + ".service"}});
        }
    }
    return actions;
}

plan::plan_facts without_writers(plan::plan_facts input) {
    for (const char* const unit : writer_units) {
        input.host.running_units.erase(unit);
    }
    input.host.active_units.clear();  // diskhb-watch has the former name too
    input.running = {input.running.links, {}, false, {}};
    input.cluster.quorum.reset();
    return input;
}

}  // namespace diskhb::setup
