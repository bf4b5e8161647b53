// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/conf_steps.hpp"

#include <fmt/format.h>

#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/ring/setup/former_rings.hpp"
#include "plugin/setup/conf_agreement.hpp"

namespace diskhb::setup {
namespace {

// pvecm takes the same lock. Touching it frees one that has expired. Each write to the master takes
// effect at once, so it gets the whole file by a rename.
constexpr const char* write_master = R"(lock=${2%/*}/priv/lock/file-corosync_conf tries=0
mkdir -p "${lock%/*}"
until mkdir "$lock" 2>/dev/null; do
    [ $((tries += 1)) -le 130 ] || { echo "$lock stays locked, or there is no quorum" >&2; exit 1; }
    touch -c -d @0 "$lock" 2>/dev/null || true
    sleep 1
done
trap 'rmdir "$lock"' EXIT
[ "$3" = 0 ] || grep -qx "\s*config_version:\s*$3\s*" "$2" || { echo "$2 has changed meanwhile" >&2; exit 1; }
cp "$1" "$2.diskhb"
mv "$2.diskhb" "$2")";

// A node that has lost its diskhb.toml cannot tell the rings from the further networks.
std::vector<unsigned> rings_in(const plan::plan_facts& input, const plan::setup_plan& plan) {
    auto links = input.config.links();
    std::ranges::copy(ring::former_rings(input), std::back_inserter(links));
    if (!input.wish.remove) {
        links.push_back(plan.link);
        std::ranges::transform(plan.wanted.rings, std::back_inserter(links),
                               &health::ring_layout::link);
    } else if (!input.config.text) {
        links = {1, 2, 3, 4, 5, 6, 7};
    }
    return links;
}

}  // namespace

void refuse_other_conf(const plan::plan_facts& input, const plan::setup_plan& plan,
                       const corosync::corosync_conf& other, const std::string& name) {
    if (const auto key = foreign_difference(input.conf, other, rings_in(input, plan));
        !key.empty()) {
        throw setup_error(
            exit_config,
            fmt::format("{} on {} differs from {} in {}; make them the same first", input.conf.path,
                        input.node.value_or(corosync::conf_node()).name, name, key));
    }
}

corosync::corosync_conf settle_conf(const plan::plan_facts& input, const std::string& wanted,
                                    plan::setup_plan& plan) {
    const auto& path = input.conf.path;
    for (const auto& [name, text] : input.others.overwritten) {
        refuse_other_conf(input, plan, corosync::parse_corosync_conf(text, path),
                          "that on " + name);
    }
    plan.new_conf = wanted;
    auto version = cli::version_of(input.conf);
    // Proxmox VE takes a new master only with a higher version.
    bool must_raise = wanted != input.conf_text;
    if (input.master) {
        refuse_other_conf(input, plan, *input.master, "its master " + input.master->path);
        must_raise |= input.master->values() != input.conf.values() &&
                      cli::version_of(*input.master) >= version;
        version = std::max(version, cli::version_of(*input.master));
    }
    if (must_raise) {
        plan.new_conf = cli::with_version(wanted, path, version + 1);
    }
    if (input.others.agreed) {
        plan.new_conf = with_values_of(corosync::parse_corosync_conf(*input.others.agreed, path),
                                       plan.new_conf, rings_in(input, plan));
    }
    return corosync::parse_corosync_conf(plan.new_conf, path, corosync::is_encryption_enforced());
}

std::vector<plan::setup_action> push_actions(const plan::plan_facts& input) {
    const auto& shell = input.wish.shell;
    if (!input.pacemaker.runs || input.master || !input.host.programs.contains(shell)) {
        return {};
    }
    return {{shell == "pcs" ? plan::word_list{"pcs", "cluster", "sync", "corosync"}
                            : plan::word_list{"crm", "corosync", "push"}}};
}

bool is_master_behind(const plan::plan_facts& input, const corosync::corosync_conf& planned) {
    return input.master && input.master->values() != planned.values();
}

std::vector<plan::setup_action> announce_plan(const plan::plan_facts& input,
                                              const std::string& text) {
    const auto planned = input.conf.path + quorumd::planned_suffix;
    return {{{"cp", "-p", input.conf.path, planned}}, {{}, false, planned, text}};
}

plan::setup_action retire_plan(const plan::plan_facts& input) {
    return {{"rm", "-f", input.conf.path + quorumd::planned_suffix}};
}

plan::setup_step reload_step(const plan::plan_facts& input, plan::precondition needs) {
    std::vector<plan::setup_action> actions;
    if (input.master) {
        actions = {{{"sh", "-ec", write_master, "write-master", input.conf.path, input.master->path,
                     std::to_string(cli::version_of(*input.master))}}};
    }
    actions.push_back({{"corosync-cfgtool", "-R"}});
    const auto first = input.master ? "write " + input.master->path + ", and " : "";
    return {first + "reload Corosync; no node drops out", actions, needs, true, true};
}

std::vector<plan::setup_action> network_cleanup(const plan::plan_facts& input,
                                                const std::set<std::string>& interfaces) {
    std::vector<plan::setup_action> actions;
    for (const auto& interface : interfaces) {
        actions.push_back({{"ip", "link", "delete", interface}, true});
    }
    for (const auto* const version : {"-4", "-6"}) {
        actions.push_back(
            {{"ip", version, "route", "flush", "proto", std::to_string(net::route_protocol)},
             true});
    }
    if (input.host.programs.contains("nft")) {
        // Adding a table first makes the command succeed if there is none.
        actions.push_back({{"nft",
                            "add table inet diskhb_avoid; delete table inet diskhb_avoid; "
                            "add table inet diskhb_tap; delete table inet diskhb_tap; "
                            "add table inet diskhb_peers; delete table inet diskhb_peers"},
                           true});
    }
    return actions;
}

void require_programs(const plan::plan_facts& input, const plan::word_list& programs,
                      plan::setup_plan& plan) {
    for (const auto& name : programs) {
        if (!input.host.programs.contains(name)) {
            plan.obstacles.emplace_back(
                exit_failed,
                fmt::format("the program {} is missing; install it, or add its folder to $PATH",
                            name));
        }
    }
}

}  // namespace diskhb::setup
