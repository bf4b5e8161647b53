// SPDX-License-Identifier: BSD-3-Clause
// The steps that take agents, quorum device and rings out of a running cluster.
#include <fmt/format.h>

#include <algorithm>

#include "base/printable.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/health/cib.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/ring_place.hpp"

namespace diskhb::cli {
namespace {

// A device that diskhb.toml does not configure belongs to another product.
bool has_own_device(const plan_facts& input) {
    return input.conf.has_our_device() && input.config.has_quorum;
}

std::vector<setup_action> delete_agents(const plan_facts& input) {
    const auto agents = agents_in(input.cib);
    if (!agents.dependant.empty()) {
        const bool has_pcs = input.programs.contains("pcs") && input.wish.shell != "crm";
        throw setup_error(
            exit_unsafe,
            fmt::format("Pacemaker could stop or move resources, because {0} depends on an agent "
                        "of diskhb; delete it first: {1} delete {0}",
                        printable(agents.dependant), has_pcs ? "pcs constraint" : "crm configure"));
    }
    std::vector<setup_action> actions;
    for (const auto& id : agents.primitives) {
        actions.push_back({{"crm_resource", "--resource", id, "--meta", "--set-parameter",
                            "target-role", "--parameter-value", "Stopped", "--force"}});
    }
    if (!actions.empty()) {
        actions.push_back({{"crm_resource", "--wait", "--timeout", "120s"}, true});
    }
    const auto remove = [&](const std::string& xpath) {
        actions.push_back({{"cibadmin", "--delete-all", "--force", "--xpath", xpath}});
    };
    if (without_rules(input.cib) != input.cib) {
        remove(fmt::format("//constraints/rsc_location[starts-with(@id,'{}')]", rule_id_prefix));
    }
    for (const auto& id : agents.ids) {
        remove(fmt::format("//constraints/*[@rsc='{0}' or @then='{0}']", id));
    }
    // With its clone or group, unless that holds other resources.
    for (const auto& id : agents.primitives) {
        remove(fmt::format(
            "//resources/"
            "*[descendant-or-self::primitive[@id='{0}']][count(descendant-or-self::primitive)=1]"
            "|//group[count(primitive)>1]/primitive[@id='{0}']",
            id));
    }
    return actions;
}

// The text of corosync.conf after the removal. Without a record, the timers stay.
std::string conf_without_diskhb(const plan_facts& input) {
    const auto& conf = input.conf;
    if (has_own_device(input) && conf.find("quorum.expected_votes_tracking").value_or("0") != "0") {
        throw setup_error(
            exit_unsafe,
            fmt::format("{}: with expected_votes_tracking, Corosync would still expect the votes "
                        "of the device; remove that option while the cluster is stopped",
                        conf.path));
    }
    const bool is_out = !has_own_device(input) &&
                        std::ranges::none_of(input.config.links(),
                                             [&](unsigned link) { return is_used(conf, link); });
    const conf_record unchanged{input.conf_text, input.conf_text};
    return is_out ? input.conf_text
                  : undone(input.conf_text, conf, input.config.links(), has_own_device(input),
                           input.wish.keep_timers ? unchanged : input.record.value_or(unchanged));
}

std::vector<setup_action> clean_node(const plan_facts& input) {
    word_list disable = {"systemctl", "disable", "--now", "diskhb-quorumd.service",
                         "diskhbd.service"};
    if (input.qdevice == qdevice_unit::shim) {
        disable.emplace_back("corosync-qdevice.service");
    }
    // diskhb-quorumd has failed, since it exits when its device is removed.
    std::vector<setup_action> actions{
        {disable},
        {{"systemctl", "disable", "--now", "diskhb-watch.service", "diskhb-copyd.service",
          "diskhb-metrics.service", "diskhb-drill.timer"}},
        {{"systemctl", "--quiet", "reset-failed", "diskhb*.service"}, true}};
    std::ranges::move(network_cleanup(input, input.interfaces), std::back_inserter(actions));
    actions.push_back({{"rm", "-f", daemon::maintenance_path, input.conf.path + with_suffix,
                        input.conf.path + before_suffix}});
    actions.push_back(retire_plan(input));
    actions.push_back(
        {{"mv", input.config.path, input.config.path + ".removed"}, !input.config.text});
    return actions;
}

// What the removal leaves for the administrator. Throws if no node could restore the timers.
void add_notes(const plan_facts& input, const std::string& wanted,
               const corosync::corosync_conf& planned, setup_plan& plan) {
    if (wanted != input.conf_text && !input.record && !input.wish.keep_timers && !input.agreed) {
        const auto text = input.conf.path + ": this node has no record of the former values";
        if (!plan.needs_all) {
            throw setup_error(exit_config, text +
                                               "; begin on the node where diskhb setup --apply ran "
                                               "first, or add --keep-timers");
        }
        plan.notes.push_back(text + "; the timers stay, unless another node has one");
    }
    if (has_own_device(input) && planned.nodes.size() == 2 && !planned.find("quorum.two_node")) {
        plan.notes.emplace_back(
            "quorum now needs both nodes; if fencing works, add two_node: 1 to the quorum section "
            "on both, and reload");
    }
}

void add_obstacles(const plan_facts& input, const corosync::corosync_conf& planned,
                   precondition guard, setup_plan& plan) {
    const bool has_ring = std::ranges::any_of(input.config.links(), [&](unsigned link) {
        return input.running_links.value_or(std::set<unsigned>()).contains(link);
    });
    if (const auto why =
            guard == precondition::none ? "" : why_dependent(planned, input.cluster, has_ring);
        !why.empty()) {
        plan.obstacles.emplace_back(exit_unsafe, why);
    }
    if (!input.effect_of_rules.empty()) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            fmt::format("without the rules {}*, Pacemaker would act ({}); wait until no "
                        "node has diskhb-cut-off=1, or delete them yourself",
                        rule_id_prefix, input.effect_of_rules));
    }
    if (!plan.steps.front().actions.empty() && !input.has_pacemaker) {
        plan.obstacles.emplace_back(
            exit_unsafe, "Pacemaker has agents of diskhb, but does not run here; start it first");
    }
}

}  // namespace

setup_plan plan_removal(const plan_facts& input) {
    for (const auto& ring : input.config.rings) {
        refuse_network(input, ring.link, ring.interface);
    }
    setup_plan plan;
    plan.request = "--remove";
    const auto wanted = conf_without_diskhb(input);
    const auto planned = settle_conf(input, wanted, plan);
    const bool has_config = input.config.text.has_value();
    const bool is_unfinished = !input.planned_text.empty();
    const bool is_installed = has_config || !input.active_units.empty() || is_unfinished;
    const bool writes = plan.new_conf != input.conf_text;
    const bool reloads =
        input.agreed || is_unfinished ||
        (has_config && (writes || !is_released(input) || is_master_behind(input, planned)));
    const auto push =
        input.agreed || is_unfinished ? std::vector<setup_action>() : push_actions(input);
    plan.needs_all = reloads && push.empty();
    plan.rank = {has_config, wanted == input.conf_text, input.wish.keep_timers,
                 input.record.has_value(), version_of(planned)};
    const auto guard = reloads && has_config ? precondition::independent : precondition::none;

    std::vector<setup_action> write;
    if (writes && reloads) {
        write.push_back({{}, false, input.conf.path, plan.new_conf});
    }
    std::ranges::copy(reloads ? push : std::vector<setup_action>(), std::back_inserter(write));
    plan.undo = write;
    if (writes && reloads) {
        plan.undo.front().content = input.conf_text;
    }
    setup_step announce{"take the vote from any minority", {}, guard};
    if (reloads && push.empty() && has_own_device(input)) {
        announce.actions = announce_plan(input, plan.new_conf);
        plan.undo.push_back(retire_plan(input));
    }
    // Corosync derives link timers from the token timeout that was in force before a reload.
    auto reload = reload_step(input, guard);
    reload.actions.push_back(reload.actions.back());
    reload.actions.resize(reloads ? reload.actions.size() : 0);
    plan.steps = {
        {"delete the resource agents",
         has_config || reloads ? delete_agents(input) : std::vector<setup_action>(), guard, true},
        announce,
        {"write " + input.conf.path + " without diskhb", write, guard},
        reload,
        {"stop the daemons, and put " + input.config.path + " aside",
         is_installed ? clean_node(input) : std::vector<setup_action>(),
         is_installed ? precondition::released : precondition::none}};

    add_notes(input, wanted, planned, plan);
    add_obstacles(input, planned, guard, plan);
    require_programs(
        input,
        has_config ? word_list{"systemctl", "corosync", "corosync-cfgtool", "ip"} : word_list(),
        plan);
    return plan;
}

bool is_released(const plan_facts& input) {
    const bool has_other_device = input.conf.find("quorum.device.model") && !has_own_device(input);
    return input.running_links && input.cluster.votes &&
           (!input.cluster.votes->has_device || has_other_device) &&
           std::ranges::none_of(input.config.links(),
                                [&](unsigned link) { return input.running_links->contains(link); });
}

std::string why_dependent(const corosync::corosync_conf& conf, const cluster_picture& cluster,
                          bool has_ring) {
    if (auto missing = missing_members(cluster); !missing.empty() || !cluster.votes) {
        return missing;
    }
    unsigned votes = 0;
    for (const auto& [node_id, count] : cluster.votes->members) {
        if (conf.find_node(node_id) == nullptr) {
            return fmt::format("{} lacks node {}; copy the current file to this node", conf.path,
                               node_id);
        }
        votes += count;
    }
    const auto expected =
        std::strtoul(conf.find("quorum.expected_votes").value_or("0").c_str(), nullptr, 10);
    if (const auto needed = std::max<unsigned long>(cluster.votes->needed, expected / 2 + 1);
        votes < needed) {
        return fmt::format(
            "the nodes have {} votes without the quorum device, but quorum needs {}; correct the "
            "expected votes first",
            votes, needed);
    }
    return has_ring ? ring_need(cluster, true) : "";
}

}  // namespace diskhb::cli
