// SPDX-License-Identifier: BSD-3-Clause
// The steps that take agents, quorum device and rings out of a running cluster.
#include <fmt/format.h>

#include <algorithm>

#include "base/printable.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/health/cib.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/config_edit.hpp"
#include "plugin/setup/layout.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/setup/setup_quorum.hpp"

namespace diskhb::cli {
namespace {

// One that the removal concerns. A device that diskhb.toml does not configure belongs to another
// product.
bool has_own_device(const plan_facts& input) {
    return input.conf.has_our_device() && !input.wish.drops_ring() &&
           (input.config.has_quorum || !input.wish.remove);
}

std::vector<setup_action> delete_agents(const plan_facts& input) {
    const auto agents = agents_in(input.cib, !input.wish.remove);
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
    if (input.wish.remove && agents.has_former_rules) {
        remove(former_rules_xpath);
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
    if (input.wish.remove && agents.has_placement) {
        remove(fmt::format("//constraints/*[@id='{}']", placement_id));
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
    const bool has_ring = input.wish.remove &&
                          std::ranges::any_of(input.config.links(),
                                              [&](unsigned link) { return is_used(conf, link); });
    if (!has_ring && !has_own_device(input)) {
        return input.conf_text;
    }
    const conf_record unchanged{input.conf_text, input.conf_text};
    const auto record = input.wish.keep_timers ? unchanged : input.record.value_or(unchanged);
    auto text = input.wish.remove ? undone(input.conf_text, conf, input.config.links(),
                                           has_own_device(input), record)
                                  : without_device(input.conf_text, conf, record);
    // Without the device, pcs would have set this when the third node left.
    const bool is_pair = has_own_device(input) && conf.nodes.size() == 2 &&
                         input.programs.contains("pcs") &&
                         corosync::parse_corosync_conf(record.before, conf.path).nodes.size() > 2;
    return is_pair ? with_value(text, conf.path, "quorum.two_node", "1") : text;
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
    if (input.config.root["paths"]["services"]) {
        actions.push_back({{"rm", "-f", daemon::roles_path(input.wish.socket)}});  // ends a standby
    }
    actions.push_back(retire_plan(input));
    // Otherwise a later set-up would seal with it, although the authkey may have been revoked.
    if (const auto& key = input.config.key.file; input.has_key) {
        actions.push_back({{"chmod", "600", key}});
        actions.push_back({{"mv", "--backup=numbered", key, key + removed_suffix}});
    }
    actions.push_back(
        {{"mv", input.config.path, input.config.path + removed_suffix}, !input.config.text});
    return actions;
}

// What the removal leaves for the administrator. Throws if no node could restore the timers.
void add_notes(const plan_facts& input, const std::string& wanted,
               const corosync::corosync_conf& planned, setup_plan& plan) {
    if (input.wish.remove && wanted != input.conf_text && !input.record &&
        !input.wish.keep_timers && !input.agreed) {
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
    const bool has_ring =
        input.wish.remove && std::ranges::any_of(input.config.links(), [&](unsigned link) {
            return input.running_links.value_or(std::set<unsigned>()).contains(link);
        });
    if (const auto why =
            guard == precondition::none ? "" : why_dependent(planned, input.cluster, has_ring);
        !why.empty()) {
        plan.obstacles.emplace_back(exit_unsafe, why);
    }
    if (input.wish.remove && !input.wish.drops_ring() && !input.effect_of_rules.empty()) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            fmt::format(
                "without the rules diskhb-follow-*, Pacemaker would act ({}); wait until no "
                "node has diskhb-cut-off=1 and set a resource-stickiness, or delete "
                "them yourself",
                input.effect_of_rules));
    }
    if (!plan.steps.front().actions.empty() && !input.has_pacemaker) {
        plan.obstacles.emplace_back(
            exit_unsafe, "Pacemaker has agents of diskhb, but does not run here; start it first");
    }
}

// The steps up to the reload. `announced` is the planned file that guards against a reboot.
void add_conf_steps(const plan_facts& input, bool reloads, precondition guard,
                    const std::string& announced, setup_plan& plan) {
    setup_step announce{"take the vote from any minority", {}, guard};
    setup_step write{fmt::format("write {} without {}", input.conf.path,
                                 input.wish.remove ? "diskhb" : "the quorum device"),
                     {},
                     guard};
    auto reload = reload_step(input, guard);
    if (reloads) {
        // A shell would copy the file without that guard.
        const bool is_joint = input.agreed || !input.planned_text.empty() ||
                              has_own_device(input) || !input.wish.remove;
        write.actions = plan.undo = is_joint ? std::vector<setup_action>() : push_actions(input);
        plan.needs_all = write.actions.empty();
        if (plan.new_conf != input.conf_text) {
            write.actions.insert(
                write.actions.begin(),
                {.command = {}, .file = input.conf.path, .content = plan.new_conf});
            plan.undo.insert(plan.undo.begin(),
                             {.command = {}, .file = input.conf.path, .content = input.conf_text});
        }
        if (has_own_device(input)) {
            announce.actions = announce_plan(input, announced);
            plan.undo.push_back(retire_plan(input));
        }
        // Corosync derives link timers from the token timeout that was in force before a reload.
        reload.actions.push_back(reload.actions.back());
    } else {
        reload.actions.clear();
    }
    plan.steps.insert(plan.steps.end(), {announce, write, reload});
}

// The facts when the device is out.
plan_facts after_device_removal(plan_facts input, const setup_plan& plan,
                                const corosync::corosync_conf& planned) {
    input.wish.with_quorum = wants_device(input);
    input.planned_text = !input.wish.with_quorum       ? ""
                         : input.conf.has_our_device() ? input.conf_text
                                                       : input.planned_text;
    input.conf_text = plan.new_conf;
    input.conf = planned;
    input.config = parse_host_config(plan.new_config, input.config.path);
    input.agreed.reset();
    input.active_units.erase("diskhb-quorumd");
    if (input.master) {
        input.master->items = planned.items;
    }
    return input;
}

setup_step release_step(const plan_facts& input, const setup_plan& plan) {
    if (wants_device(input)) {
        return {"stop diskhb-quorumd",
                {{{"systemctl", "stop", "diskhb-quorumd.service"}}},
                precondition::released};
    }
    return {"stop diskhb-quorumd, and take [quorum] out of " + input.config.path,
            {{{"systemctl", "disable", "--now", "diskhb-quorumd.service"}},
             {{"systemctl", "--quiet", "reset-failed", "diskhb-quorumd.service"}, true},
             retire_plan(input),
             {.command = {}, .file = input.config.path, .content = plan.new_config}},
            precondition::released};
}

// diskhb.toml changes last, so that a run that was interrupted still finds the ring there.
setup_plan plan_ring_removal(const plan_facts& input) {
    const auto& config = input.config;
    const auto* const ring = ring_on(config, input.wish.volume);
    setup_plan plan;
    plan.request = "--remove --volume";
    plan.new_config = config.text.value_or("");
    auto wanted = input.conf_text;
    setup_step clean{"take the ring out of " + config.path + ", and restart diskhbd",
                     {},
                     precondition::released};
    if (ring != nullptr) {
        if (config.rings.size() == 1) {
            throw setup_error(
                exit_usage,
                input.wish.volume + " has the only ring; to remove diskhb, leave out --volume");
        }
        refuse_quorum_change(config, input.wish.volume);
        refuse_network(input, ring->link, ring->interface);
        wanted = undone(wanted, input.conf, {ring->link}, false, {wanted, wanted});
        plan.new_config = without_ring(plan.new_config, config.path, ring - config.rings.data());
        clean.actions = {{.command = {}, .file = config.path, .content = plan.new_config},
                         {{"systemctl", "try-restart", "diskhbd.service"}},
                         {{"ip", "link", "delete", ring->interface}, true},
                         {{"systemctl", "try-restart", "diskhb-watch.service"}}};
        if (ring->has_peers) {
            plan.notes.push_back(fmt::format(
                "a firewall must now treat {}r as it did {}r",
                config.rings.at(ring == config.rings.data() ? 1 : 0).interface, ring->interface));
        }
    }
    const auto planned = settle_conf(input, wanted, plan);
    for (const auto& refusal :
         refusals_of(parse_host_config(plan.new_config, config.path), host_with(input, planned))) {
        plan.obstacles.emplace_back(exit_config, refusal);
    }
    plan.rank = {wanted == input.conf_text, version_of(planned)};
    const auto guard = ring != nullptr ? precondition::independent : precondition::none;
    add_conf_steps(input, ring != nullptr || input.agreed, guard, {}, plan);
    plan.steps.at(1).what = "write " + input.conf.path + " without that ring";
    plan.steps.push_back(clean);
    add_obstacles(input, planned, guard, plan);
    return plan;
}

}  // namespace

setup_plan plan_removal(const plan_facts& input) {
    if (input.wish.drops_ring()) {
        return plan_ring_removal(input);
    }
    setup_plan plan;
    plan.request = "--remove";
    const bool has_config = input.config.text.has_value();
    const bool is_unfinished = !input.planned_text.empty();
    setup_step clean{"stop the daemons, and put " + input.config.path +
                     (input.has_key ? " and the key aside" : " aside")};
    if (has_config || !input.active_units.empty() || is_unfinished) {
        clean.actions = clean_node(input);
        clean.needs = input.has_cluster ? precondition::released : precondition::none;
    }
    if (!input.has_cluster) {
        plan.steps = {clean};
        return plan;
    }
    for (const auto& ring : input.config.rings) {
        refuse_network(input, ring.link, ring.interface);
    }
    const auto wanted = conf_without_diskhb(input);
    const auto planned = settle_conf(input, wanted, plan);
    const bool reloads = input.agreed || is_unfinished ||
                         (has_config && (plan.new_conf != input.conf_text || !is_released(input) ||
                                         is_master_behind(input, planned)));
    plan.rank = {has_config, wanted == input.conf_text, input.wish.keep_timers,
                 input.record.has_value(), version_of(planned)};
    const auto guard = reloads && has_config ? precondition::independent : precondition::none;
    plan.steps = {{"delete the resource agents",
                   has_config || reloads ? delete_agents(input) : std::vector<setup_action>(),
                   guard, true}};
    add_conf_steps(input, reloads, guard, plan.new_conf, plan);
    plan.steps.push_back(clean);
    add_notes(input, wanted, planned, plan);
    add_obstacles(input, planned, guard, plan);
    require_programs(
        input,
        has_config ? word_list{"systemctl", "corosync", "corosync-cfgtool", "ip"} : word_list(),
        plan);
    return plan;
}

setup_plan plan_device_removal(const plan_facts& input) {
    if (!input.config.text) {
        throw setup_error(
            exit_config,
            input.config.path + " is missing; run diskhb setup --apply without --quorum first");
    }
    setup_plan plan;
    const bool returns = wants_device(input);
    plan.new_config =
        returns ? *input.config.text : without_quorum_tables(*input.config.text, input.config.path);
    plan.link = input.config.rings.empty() ? 0 : wanted_rings(input).front().link;
    const auto wanted = conf_without_diskhb(input);
    const auto planned = settle_conf(input, wanted, plan);
    // What would be refused then is refused now.
    plan.next =
        std::make_shared<setup_plan>(plan_setup(after_device_removal(input, plan, planned)));
    plan.request = plan.next->request;
    plan.price = plan.next->price;
    plan.obstacles = plan.next->obstacles;
    plan.rank = {wanted == input.conf_text, input.record.has_value(), version_of(planned)};
    const bool reloads = input.agreed || !input.planned_text.empty() ||
                         plan.new_conf != input.conf_text || !is_released(input) ||
                         is_master_behind(input, planned);
    const auto guard = reloads ? precondition::independent : precondition::none;
    plan.steps = {{"delete the agent of the quorum disk",
                   returns ? std::vector<setup_action>() : delete_agents(input), guard, true}};
    add_conf_steps(input, reloads, guard, plan.next->new_conf, plan);
    plan.steps.push_back(release_step(input, plan));
    if (!returns) {
        add_notes(input, wanted, planned, plan);
    }
    add_obstacles(input, planned, guard, plan);
    if (const auto& disk = input.cluster.quorum;
        changes_mode(input) && disk && disk->volume_set && disk->volume_set->generation != 0) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            "the quorum volumes record a change in the present mode, and so refuse another; use "
            "--quorum=none, and add the disk again on newly formatted volumes");
    }
    return plan;
}

bool is_released(const plan_facts& input) {
    if (input.wish.drops_ring()) {
        const auto* const ring = ring_on(input.config, input.wish.volume);
        return ring == nullptr ||
               (input.running_links && !input.running_links->contains(ring->link));
    }
    const bool has_other_device = input.conf.find("quorum.device.model") && !has_own_device(input);
    return input.running_links && input.cluster.votes &&
           (!input.cluster.votes->has_device || has_other_device) &&
           std::ranges::none_of(input.config.links(), [&](unsigned link) {
               return input.wish.remove && input.running_links->contains(link);
           });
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
    // Surplus votes of the device raise what quorum needs now, and go with it.
    const bool has_surplus = cluster.quorum && cluster.quorum->device_votes >= votes &&
                             cluster.votes->voters.size() == cluster.votes->members.size();
    if (const auto needed =
            std::max<unsigned long>(has_surplus ? 0 : cluster.votes->needed, expected / 2 + 1);
        votes < needed) {
        return fmt::format(
            "the nodes have {} votes without the quorum device, but quorum needs {}; correct the "
            "expected votes first",
            votes, needed);
    }
    return has_ring ? ring_need(cluster, true) : "";
}

}  // namespace diskhb::cli
