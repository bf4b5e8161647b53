// SPDX-License-Identifier: BSD-3-Clause
// The steps that take agents, quorum device and rings out of a running cluster.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/printable.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/health/cib.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/host/units.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/config_edit.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/setup/setup_quorum.hpp"
#include "plugin/setup/wanted_state.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

bool runs_any(const plan_facts& input, const surplus& gone) {
    return input.running.links && std::ranges::any_of(gone.links(), [&](unsigned link) {
               return input.running.links->contains(link);
           });
}

std::vector<setup_action> delete_agents(const plan_facts& input, const surplus& gone) {
    const auto agents = agents_in(input.pacemaker.cib, !gone.is_all());
    if (!agents.dependant.empty()) {
        const bool has_pcs = input.host.programs.contains("pcs") && input.wish.shell != "crm";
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
    if (gone.is_all() && agents.has_former_rules) {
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
    if (gone.is_all() && agents.has_placement) {
        remove(fmt::format("//constraints/*[@id='{}']", placement_id));
    }
    return actions;
}

// The text of corosync.conf after the removal. Without a record, the timers stay.
std::string conf_without(const plan_facts& input, const surplus& gone) {
    const auto& conf = input.conf;
    if (gone.has_device && conf.find("quorum.expected_votes_tracking").value_or("0") != "0") {
        throw setup_error(
            exit_unsafe,
            fmt::format("{}: with expected_votes_tracking, Corosync would still expect the votes "
                        "of the device; remove that option while the cluster is stopped",
                        conf.path));
    }
    const bool has_ring =
        std::ranges::any_of(gone.links(), [&](unsigned link) { return is_used(conf, link); });
    if (!has_ring && !gone.has_device) {
        return input.conf_text;
    }
    const conf_record unchanged{input.conf_text, input.conf_text};
    const auto record = input.wish.keep_timers || gone.kind == surplus_kind::ring
                            ? unchanged
                            : input.record.value_or(unchanged);
    auto text = gone.kind != surplus_kind::device
                    ? undone(input.conf_text, conf, gone.links(), gone.has_device, record)
                    : without_device(input.conf_text, conf, record);
    // Without the device, pcs would have set this when the third node left.
    const bool is_pair = gone.has_device && conf.nodes.size() == 2 &&
                         input.host.programs.contains("pcs") &&
                         corosync::parse_corosync_conf(record.before, conf.path).nodes.size() > 2;
    return is_pair ? with_value(text, conf.path, "quorum.two_node", "1") : text;
}

std::vector<setup_action> clean_node(const plan_facts& input) {
    word_list disable = {"systemctl", "disable", "--now"};
    for (const std::string unit : daemon::cluster_units) {
        disable.push_back(unit + ".service");
    }
    if (input.host.qdevice == qdevice_unit::shim) {
        disable.emplace_back("corosync-qdevice.service");
    }
    // diskhb-quorumd has failed, since it exits when its device is removed.
    std::vector<setup_action> actions{
        {disable},
        {{"systemctl", "disable", "--now", "diskhb-metrics.service", "diskhb-drill.timer"}},
        {{"systemctl", "--quiet", "reset-failed", "diskhb*.service"}, true}};
    std::ranges::move(relay_drop_in_actions(input, false), std::back_inserter(actions));
    std::ranges::move(network_cleanup(input, input.host.interfaces), std::back_inserter(actions));
    actions.push_back({{"rm", "-f", daemon::maintenance_path, input.conf.path + with_suffix,
                        input.conf.path + before_suffix}});
    if (input.config.root["paths"]["services"]) {
        actions.push_back({{"rm", "-f", daemon::roles_path(input.wish.socket)}});  // ends a standby
    }
    actions.push_back(retire_plan(input));
    // Otherwise a later set-up would seal with it, although the authkey may have been revoked.
    if (const auto& key = input.config.key.file; input.seal.has_key) {
        actions.push_back({{"chmod", "600", key}});
        actions.push_back({{"mv", "--backup=numbered", key, key + removed_suffix}});
    }
    actions.push_back(
        {{"mv", input.config.path, input.config.path + removed_suffix}, !input.config.text});
    return actions;
}

// What the removal leaves for the administrator. Throws if no node could restore the timers.
void add_notes(const plan_facts& input, const surplus& gone, const std::string& wanted,
               const corosync::corosync_conf& planned, setup_plan& plan) {
    if (gone.is_all() && wanted != input.conf_text && !input.record && !input.wish.keep_timers &&
        !input.others.agreed) {
        const auto text = input.conf.path + ": this node has no record of the former values";
        if (!plan.needs_all) {
            throw setup_error(exit_config, text +
                                               "; begin on the node where diskhb setup --apply ran "
                                               "first, or add --keep-timers");
        }
        plan.notes.push_back(text + "; the timers stay, unless another node has one");
    }
    if (gone.has_device && planned.nodes.size() == 2 && !planned.find("quorum.two_node")) {
        plan.notes.emplace_back(
            "quorum now needs both nodes; if fencing works, add two_node: 1 to the quorum section "
            "on both, and reload");
    }
}

void add_obstacles(const plan_facts& input, const surplus& gone,
                   const corosync::corosync_conf& planned, precondition guard, setup_plan& plan) {
    const bool has_ring = runs_any(input, gone) || gone.kind == surplus_kind::ring;
    if (const auto why =
            guard == precondition::none ? "" : why_dependent(planned, input.cluster, has_ring);
        !why.empty()) {
        plan.obstacles.emplace_back(exit_unsafe, why);
    }
    if (gone.is_all() && !input.pacemaker.effect_of_rules.empty()) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            fmt::format(
                "without the rules diskhb-follow-*, Pacemaker would act ({}); wait until no "
                "node has diskhb-cut-off=1 and set a resource-stickiness, or delete "
                "them yourself",
                input.pacemaker.effect_of_rules));
    }
    if (!plan.steps.front().actions.empty() && !input.pacemaker.runs) {
        plan.obstacles.emplace_back(
            exit_unsafe, "Pacemaker has agents of diskhb, but does not run here; start it first");
    }
    if (const auto& disk = input.cluster.quorum;
        changes_mode(input) && disk && disk->volume_set && disk->volume_set->generation != 0) {
        plan.obstacles.emplace_back(
            exit_unsafe,
            "the quorum volumes record a change in the present mode, and so refuse another; use "
            "--quorum=none, and add the disk again on newly formatted volumes");
    }
    if (input.config.text && gone.kind != surplus_kind::device) {
        require_programs(input, {"systemctl", "corosync", "corosync-cfgtool", "ip"}, plan);
    }
}

// The steps up to the reload. `announced` is the planned file that guards against a reboot.
void add_conf_steps(const plan_facts& input, const surplus& gone, bool reloads, precondition guard,
                    const std::string& announced, setup_plan& plan) {
    constexpr std::array words = {"the quorum device", "that ring", "diskhb"};
    setup_step announce{"take the vote from any minority", {}, guard};
    setup_step write{fmt::format("write {} without {}", input.conf.path,
                                 words.at(static_cast<std::size_t>(gone.kind))),
                     {},
                     guard};
    auto reload = reload_step(input, guard);
    if (reloads) {
        // A shell would copy the file without that guard.
        const bool is_joint =
            input.others.agreed || !input.planned_text.empty() || gone.has_device || !gone.is_all();
        write.actions = plan.undo = is_joint ? std::vector<setup_action>() : push_actions(input);
        plan.needs_all = write.actions.empty();
        if (plan.new_conf != input.conf_text) {
            write.actions.insert(
                write.actions.begin(),
                {.command = {}, .file = input.conf.path, .content = plan.new_conf});
            plan.undo.insert(plan.undo.begin(),
                             {.command = {}, .file = input.conf.path, .content = input.conf_text});
        }
        if (gone.has_device) {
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
    input.others.agreed.reset();
    input.host.active_units.erase("diskhb-quorumd");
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

setup_step ring_release_step(const plan_facts& input, const surplus& gone, setup_plan& plan) {
    const auto& config = input.config;
    setup_step step{"take the ring out of " + config.path + ", and restart diskhbd",
                    {},
                    precondition::released};
    for (const auto* const ring : gone.rings) {
        step.actions = {{.command = {}, .file = config.path, .content = plan.new_config},
                        {{"systemctl", "try-restart", "diskhbd.service"}},
                        {{"ip", "link", "delete", ring->interface}, true},
                        {{"systemctl", "try-restart", "diskhb-watch.service"}}};
        if (ring->has_peers) {
            plan.notes.push_back(fmt::format(
                "a firewall must now treat {}r as it did {}r",
                config.rings.at(ring == config.rings.data() ? 1 : 0).interface, ring->interface));
        }
    }
    return step;
}

// diskhb.toml changes last, so that a run that was interrupted still finds the surplus there.
setup_step last_step(const plan_facts& input, const surplus& gone, setup_plan& plan) {
    if (!gone.is_all()) {
        return gone.kind == surplus_kind::ring ? ring_release_step(input, gone, plan)
                                               : release_step(input, plan);
    }
    setup_step clean{"stop the daemons, and put " + input.config.path +
                     (input.seal.has_key ? " and the key aside" : " aside")};
    if (input.config.text || !input.host.active_units.empty() || !input.planned_text.empty()) {
        clean.actions = clean_node(input);
        clean.needs = input.has_cluster ? precondition::released : precondition::none;
    }
    return clean;
}

std::string config_without(const plan_facts& input, const surplus& gone) {
    const auto& config = input.config;
    if (gone.is_all()) {
        return {};
    }
    if (!config.text) {
        throw setup_error(
            exit_config,
            config.path + " is missing; run diskhb setup --apply without --quorum first");
    }
    // A ring that was removed before is still there as a comment.
    if (gone.kind == surplus_kind::ring && gone.rings.empty() &&
        config.text->find("# volume = " + toml_string(input.wish.volume)) == std::string::npos) {
        throw setup_error(exit_config,
                          fmt::format("{}: no ring writes to {}; the volumes are {}", config.path,
                                      input.wish.volume, fmt::join(config.shared_volumes(), ", ")));
    }
    if (gone.rings.empty()) {
        const bool stays = gone.kind == surplus_kind::ring || wants_device(input);
        return stays ? *config.text : without_quorum_tables(*config.text, config.path);
    }
    if (config.rings.size() == 1) {
        throw setup_error(
            exit_usage,
            input.wish.volume + " has the only ring; to remove diskhb, leave out --volume");
    }
    refuse_quorum_change(config, input.wish.volume);
    return without_ring(*config.text, config.path, gone.rings.front() - config.rings.data());
}

// What would be refused after the removal is refused now.
void plan_rest(const plan_facts& input, const surplus& gone, const corosync::corosync_conf& planned,
               setup_plan& plan) {
    if (gone.kind == surplus_kind::ring) {
        plan.request += " --volume";
        for (const auto& refusal :
             refusals_of(parse_host_config(plan.new_config, input.config.path),
                         host_with(input, planned))) {
            plan.obstacles.emplace_back(exit_config, refusal);
        }
    } else if (gone.kind == surplus_kind::device) {
        plan.next =
            std::make_shared<setup_plan>(plan_setup(after_device_removal(input, plan, planned)));
        plan.request = plan.next->request;
        plan.price = plan.next->price;
        plan.obstacles = plan.next->obstacles;
    }
}

bool must_reload(const plan_facts& input, const surplus& gone,
                 const corosync::corosync_conf& planned, const setup_plan& plan) {
    if (gone.kind == surplus_kind::ring) {
        return input.others.agreed || !gone.rings.empty();
    }
    return input.others.agreed || !input.planned_text.empty() ||
           (input.config.text && (plan.new_conf != input.conf_text || !is_released(input) ||
                                  is_master_behind(input, planned)));
}

}  // namespace

setup_plan plan_removal(const plan_facts& input) {
    const auto gone = surplus_of(input);
    const bool has_config = input.config.text.has_value();
    setup_plan plan;
    plan.request = "--remove";
    plan.new_config = config_without(input, gone);
    if (!input.has_cluster) {
        plan.steps = {last_step(input, gone, plan)};
        return plan;
    }
    for (const auto* const ring : gone.rings) {
        refuse_network(input, ring->link, ring->interface);
    }
    const bool is_device = gone.kind == surplus_kind::device;
    plan.link = is_device && !input.config.rings.empty() ? wanted_rings(input).front().link : 0;
    const auto wanted = conf_without(input, gone);
    const auto planned = settle_conf(input, wanted, plan);
    plan_rest(input, gone, planned, plan);
    // Earlier versions compare these too.
    plan.rank = {wanted == input.conf_text, input.record.has_value(), version_of(planned)};
    if (gone.is_all()) {
        plan.rank = {has_config, plan.rank[0], input.wish.keep_timers, plan.rank[1], plan.rank[2]};
    }
    const bool reloads = must_reload(input, gone, planned, plan);
    const auto guard = reloads && has_config ? precondition::independent : precondition::none;
    const bool is_for_good = gone.is_all() || (is_device && !wants_device(input));
    plan.steps = {{is_device ? "delete the agent of the quorum disk" : "delete the resource agents",
                   {},
                   guard,
                   true}};
    if (is_for_good && (has_config || reloads)) {
        plan.steps.front().actions = delete_agents(input, gone);
    }
    add_conf_steps(input, gone, reloads, guard, plan.next ? plan.next->new_conf : plan.new_conf,
                   plan);
    plan.steps.push_back(last_step(input, gone, plan));
    if (is_for_good) {
        add_notes(input, gone, wanted, planned, plan);
    }
    add_obstacles(input, gone, planned, guard, plan);
    return plan;
}

bool is_released(const plan_facts& input) {
    const auto gone = surplus_of(input);
    const bool has_other_device = input.conf.find("quorum.device.model") && !gone.has_device;
    return input.running.links && input.cluster.votes &&
           (!input.cluster.votes->has_device || has_other_device) && !runs_any(input, gone);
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
    const bool has_too_many = cluster.quorum && cluster.quorum->device_votes >= votes &&
                              cluster.votes->voters.size() == cluster.votes->members.size();
    if (const auto needed =
            std::max<unsigned long>(has_too_many ? 0 : cluster.votes->needed, expected / 2 + 1);
        votes < needed) {
        return fmt::format(
            "the nodes have {} votes without the quorum device, but quorum needs {}; correct the "
            "expected votes first",
            votes, needed);
    }
    return has_ring ? ring_need(cluster, true) : "";
}

}  // namespace diskhb::cli
