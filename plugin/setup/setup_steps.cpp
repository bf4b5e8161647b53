// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_steps.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

#include "plugin/daemon/maintenance.hpp"
#include "plugin/history/record_file.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/state_file.hpp"
#include "plugin/host/units.hpp"
#include "plugin/pacemaker/facts/pacemaker_answer.hpp"
#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/pacemaker/findings/service_check.hpp"
#include "plugin/pacemaker/setup/agent_removal.hpp"
#include "plugin/pacemaker/setup/service_plan.hpp"
#include "plugin/quorum/setup/setup_quorum.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/wanted_layout.hpp"
#include "plugin/traffic/relay/setup/relay_plan.hpp"

namespace diskhb::setup {
namespace {

using action_list = std::vector<plan::setup_action>;

plan::setup_action write_file(const std::string& path, const std::string& content) {
    return {.command = {}, .file = path, .content = content};
}

plan::setup_action on_unit(const char* verb, const std::string& unit) {
    return {{"systemctl", verb, unit + ".service"}};
}

std::vector<plan::setup_action> clean_node(const plan::plan_facts& input) {
    plan::word_list disable = {"systemctl", "disable", "--now"};
    for (const std::string unit : host::cluster_units) {
        disable.push_back(unit + ".service");
    }
    if (input.host.qdevice == health::qdevice_unit::shim) {
        disable.emplace_back("corosync-qdevice.service");
    }
    // diskhb-quorumd has failed, since it exits when its device is removed.
    std::vector<plan::setup_action> actions{
        {disable},
        {{"systemctl", "disable", "--now", "diskhb-metrics.service", "diskhb-drill.timer"}},
        {{"systemctl", "--quiet", "reset-failed", "diskhb*.service"}, true}};
    if (input.host.attributes_unit != plan::unit_state::absent) {
        const std::string hook =
            std::filesystem::path(cli::default_pacemaker_helper()).replace_filename("package-hook");
        actions.insert(actions.begin(), plan::setup_action{{hook, "end-attributes"}});
    }
    std::ranges::move(traffic::relay_drop_in_actions(input, false), std::back_inserter(actions));
    std::ranges::move(network_cleanup(input, input.host.interfaces), std::back_inserter(actions));
    actions.push_back({{"rm", "-f", daemon::maintenance_path, input.conf.path + plan::with_suffix,
                        input.conf.path + plan::before_suffix}});
    // What the daemons and the drill have learnt about this cluster does not hold for the next. The
    // record of outages, with the folder of its decisions, cannot be made again.
    actions.push_back({{"find", host::state_folder, "-maxdepth", "1", "-type", "f", "-not", "-name",
                        std::string(history::record_file_name) + "*", "-delete"},
                       true});
    actions.push_back(
        {{"find", "/run/diskhb", "/run/diskhb-maintenance.lock", "-not", "-type", "s", "-delete"},
         true});
    actions.push_back(retire_plan(input));
    // Otherwise a later set-up would seal with it, although the authkey may have been revoked. It
    // is kept, since nothing else may open the volume.
    if (const auto& key = input.config.key.file; input.seal.has_key) {
        actions.push_back({{"chmod", "600", key}});
        actions.push_back({{"mv", "--backup=numbered", key, key + plan::removed_suffix}});
    }
    actions.push_back(
        {{"mv", input.config.path, input.config.path + plan::removed_suffix}, !input.config.text});
    return actions;
}

class step_maker {
  public:
    explicit step_maker(plan_round& round)
        : round_(round), input_(round.input), plan_(round.plan) {}

    // The nodes of a team count the steps, and one of them may have version 0.6.0. So these lists
    // cannot grow, and a step without actions is still taken.
    void make() {
        if (!input_.has_cluster) {
            plan_.steps = {release()};
            return;
        }
        using maker = plan::setup_step (step_maker::*)();
        const std::vector<maker> out{&step_maker::retire_agents, &step_maker::bar_minorities,
                                     &step_maker::shrink_conf, &step_maker::reload,
                                     &step_maker::release};
        const std::vector<maker> in{&step_maker::write_files,  &step_maker::give_slots,
                                    &step_maker::start_vote,   &step_maker::start_rings,
                                    &step_maker::reload,       &step_maker::start_watch,
                                    &step_maker::create_agents};
        for (const maker each : round_.way == direction::out ? out : in) {
            plan_.steps.push_back((this->*each)());
        }
    }

  private:
    using enum health::gap_kind;

    bool is_joint() const { return plan_.needs_all || input_.others.agreed; }
    bool leaves() const { return round_.target.is_empty(); }

    // Writes the planned corosync.conf, and lets a shell copy it if the nodes are no team.
    action_list write_conf() {
        action_list actions;
        const auto push = round_.must_reload && !is_joint() ? push_actions(input_) : action_list();
        if (round_.writes_conf()) {
            actions.push_back(write_file(input_.conf.path, plan_.new_conf));
            plan_.undo.push_back(write_file(input_.conf.path, input_.conf_text));
            plan_.undo.append_range(push);
        }
        actions.append_range(push);
        return actions;
    }

    plan::setup_step reload() {
        const bool is_out = round_.way == direction::out;
        auto step = reload_step(input_, is_out       ? guard_of(round_)
                                        : is_joint() ? plan::precondition::ready
                                                     : plan::precondition::none);
        if (!round_.must_reload && !input_.others.agreed) {
            step.actions.clear();
        } else if (is_out) {
            // Corosync derives link timers from the token timeout that was in force before a
            // reload.
            step.actions.push_back(step.actions.back());
        }
        return step;
    }

    plan::setup_step retire_agents() {
        plan::setup_step step{input_.wish.remove ? "delete the resource agents"
                                                 : "delete the agent of the quorum disk",
                              {},
                              guard_of(round_),
                              true};
        if (!round_.target.quorum && !input_.wish.drops_ring() &&
            (input_.config.text || round_.must_reload)) {
            step.actions = pacemaker::delete_agents(input_, leaves());
        }
        return step;
    }

    // The planned file guards against a reboot.
    plan::setup_step bar_minorities() {
        plan::setup_step step{"take the vote from any minority", {}, guard_of(round_)};
        if (round_.must_reload && round_.removes_device()) {
            step.actions =
                announce_plan(input_, plan_.next ? plan_.next->new_conf : plan_.new_conf);
        }
        return step;
    }

    plan::setup_step shrink_conf() {
        const char* const what = leaves()             ? "diskhb"
                                 : input_.wish.remove ? "that ring"
                                                      : "the quorum device";
        plan::setup_step step{fmt::format("write {} without {}", input_.conf.path, what),
                              round_.must_reload ? write_conf() : action_list(), guard_of(round_)};
        if (round_.must_reload && round_.removes_device()) {
            plan_.undo.push_back(retire_plan(input_));
        }
        return step;
    }

    // diskhb.toml changes last, so that a run that was interrupted still finds the surplus there.
    plan::setup_step release() {
        const auto& config = input_.config;
        if (leaves()) {
            plan::setup_step step{"stop the daemons, and put " + config.path +
                                  (input_.seal.has_key ? " and the key aside" : " aside")};
            if (config.text || !input_.host.active_units.empty() || round_.is_unfinished()) {
                step.actions = clean_node(input_);
                step.needs =
                    input_.has_cluster ? plan::precondition::released : plan::precondition::none;
            }
            return step;
        }
        if (input_.wish.remove) {
            return {"take the ring out of " + config.path + ", and restart diskhbd", release_ring(),
                    plan::precondition::released};
        }
        if (round_.target.quorum) {
            return {"stop diskhb-quorumd",
                    {on_unit("stop", "diskhb-quorumd")},
                    plan::precondition::released};
        }
        return {"stop diskhb-quorumd, and take [quorum] out of " + config.path,
                {{{"systemctl", "disable", "--now", "diskhb-quorumd.service"}},
                 {{"systemctl", "--quiet", "reset-failed", "diskhb-quorumd.service"}, true},
                 retire_plan(input_),
                 write_file(config.path, plan_.new_config)},
                plan::precondition::released};
    }

    action_list release_ring() const {
        auto actions = delete_interfaces();
        if (actions.empty()) {
            return {};
        }
        actions.insert(actions.begin(), {write_file(input_.config.path, plan_.new_config),
                                         on_unit("try-restart", "diskhbd")});
        actions.push_back(on_unit("try-restart", "diskhb-watch"));
        return actions;
    }

    // Of the rings that go. diskhbd leaves them when it stops.
    action_list delete_interfaces() const {
        std::set<std::string> interfaces;
        for (const auto& ring : input_.config.rings) {
            if (round_.target.ring(ring.link) == nullptr) {
                interfaces.insert(ring.interface);
            }
        }
        for (const unsigned link : round_.gaps.links(ring_left)) {
            interfaces.insert(input_.running.rings.at(link).ring.interface);
        }
        for (const auto& ring : round_.target.rings) {
            interfaces.erase(ring.interface);
        }
        action_list actions;
        for (const auto& interface : interfaces) {
            actions.push_back({{"ip", "link", "delete", interface}, true});
        }
        return actions;
    }

    plan::setup_step write_files() {
        const auto& path = input_.config.path;
        const auto& key_file = input_.config.key.file;
        plan::setup_step step{"write " + path +
                              (pacemaker::switches_service_rule(input_) && input_.seal.has_key
                                   ? ", and reload diskhbd"
                               : input_.seal.is_used ? ", and the key beside it"
                                                     : "")};
        if (!input_.is_in_config(plan_.new_config)) {
            step.actions = {write_file(path, plan_.new_config)};
            plan_.undo = {input_.config.text && !input_.is_config_borrowed
                              ? write_file(path, *input_.config.text)
                              : plan::setup_action{{"rm", "-f", path}}};
        }
        // A new ring that is unsealed does not inherit the record of a former one.
        const auto present = input_.config.links();
        for (const unsigned link : round_.config.links()) {
            if (!input_.seal.is_used && !std::ranges::contains(present, link) &&
                daemon::has_seal_record(link)) {
                step.actions.insert(
                    step.actions.begin(),
                    plan::setup_action{{"rm", "-f", daemon::seal_record_path(link)}});
            }
        }
        if (!input_.seal.authkey.empty()) {
            step.actions.push_back({{}, false, key_file, "", input_.seal.authkey});
        }
        if (!input_.seal.found_keys.empty()) {
            step.actions.push_back(write_file(key_file, input_.seal.found_keys));
            step.actions.back().is_key = true;
        }
        step.what = !step.actions.empty() ? step.what : "let the daemons read their files";
        for (const plan::word_list& command : input_.host.repairs) {
            step.actions.push_back({command});
        }
        step.actions.append_range(traffic::relay_drop_in_actions(input_, round_.target.has_relay));
        if ((pacemaker::changes_service_rule(input_) || round_.has(rule_unloaded) ||
             !pacemaker::idle_keys_in(input_.config).empty()) &&
            input_.host.running_units.contains("diskhbd")) {
            step.actions.push_back(on_unit("reload", "diskhbd"));
        }
        // No daemon starts while one with the former mode lives.
        if (cli::changes_mode(input_)) {
            step.actions.push_back(on_unit("stop", "diskhb-quorumd"));
        }
        return step;
    }

    plan::setup_step give_slots() {
        plan::setup_step step{
            .what = "give each node a slot on the volume", .is_for_one = true, .is_for_site = true};
        // The command refuses if it cannot open all volumes that it is to change.
        plan::word_list scope{"--config", input_.config.path};
        const auto volumes = round_.config.shared_volumes();
        const auto can_use = [&](const auto& volume) { return round_.can_use(volume); };
        for (const auto& volume :
             std::ranges::all_of(volumes, can_use) ? plan::word_list() : volumes) {
            if (can_use(volume)) {
                scope.insert(scope.end(), {"--volume", volume});
            }
        }
        const auto run = [&](plan::word_list words) {
            words.insert(words.begin(), {daemon::own_program(), "slot"});
            words.append_range(scope);
            step.actions.push_back({words});
        };
        for (const std::uint32_t node_id : input_.volumes.departed) {
            run({"remove", std::to_string(node_id)});
        }
        if (input_.volumes.lacks_slots) {
            run({"add"});
        }
        return step;
    }

    // `is_new`: the cluster has never needed this daemon, so it may be stopped after a failure.
    void start(plan::setup_step& step, const std::string& unit, bool is_new) {
        if (round_.gaps.lacks(unit)) {
            step.actions.push_back({{"systemctl", "enable", "--now", unit + ".service"}});
        }
        if (is_new && round_.target.units.contains(unit)) {
            plan_.undo.insert(plan_.undo.begin(),
                              {{"systemctl", "disable", "--now", unit + ".service"}});
        }
    }

    plan::setup_step start_vote() {
        plan::setup_step step{"start diskhb-quorumd"};
        if (round_.adds_device()) {
            plan_.undo.push_back(retire_plan(input_));
        }
        if (round_.adds_device() &&
            (input_.planned_text != plan_.new_conf || cli::changes_mode(input_))) {
            step.actions = announce_plan(input_, plan_.new_conf);
            if (input_.host.active_units.contains("diskhb-quorumd")) {
                step.actions.push_back(on_unit("restart", "diskhb-quorumd"));
            }
        }
        start(step, "diskhb-quorumd", round_.adds_device());
        return step;
    }

    // The record leads back to the file before the first run.
    action_list write_record() const {
        const auto& path = input_.conf.path;
        auto rings = round_.config.links();
        rings.append_range(round_.former_rings);
        const auto before =
            input_.record ? cli::undone(input_.conf_text, input_.conf, rings, true, *input_.record)
                          : input_.conf_text;
        // The files get its mode. An interruption here must not lose their content.
        action_list actions;
        for (const char* const suffix : {plan::before_suffix, plan::with_suffix}) {
            actions.push_back({{"cp", "-p", path, path + suffix}});
            if (input_.record) {
                actions.back().command.emplace_back("--attributes-only");
            }
        }
        actions.append_range(action_list{write_file(path + plan::before_suffix, before),
                                         write_file(path + plan::with_suffix, plan_.new_conf)});
        return actions;
    }

    std::string words_of_start() const {
        const bool restarts = round_.restarts_rings();
        const bool only_reloads = reloads_rings() && !round_.gaps.lacks("diskhbd");
        const auto daemons = fmt::format(
            "{} diskhbd{}",
            restarts       ? "restart"
            : only_reloads ? "reload"
                           : "start",
            round_.target.units.contains("diskhb-copyd") && !only_reloads ? " and diskhb-copyd"
                                                                          : "");
        if (!round_.writes_conf()) {
            return daemons;
        }
        const auto& former = round_.former_rings;
        return "write " + input_.conf.path +
               (former.empty()
                    ? ""
                    : fmt::format(" without the former ring on link {}", fmt::join(former, ", "))) +
               (round_.adds_link() || restarts ? ", and " + daemons : "");
    }

    bool reloads_rings() const {
        return (round_.has(sites_unloaded) || round_.has(sites_unwritten)) &&
               input_.host.running_units.contains("diskhbd") && !round_.restarts_rings();
    }

    plan::setup_step start_rings() {
        plan::setup_step step{words_of_start(),
                              {},
                              is_joint() && round_.target.has_device ? plan::precondition::voting
                                                                     : plan::precondition::none};
        if (round_.writes_conf() && (input_.record || round_.adds_link() ||
                                     (round_.adds_device() && !input_.wish.is_repair()))) {
            step.actions = write_record();
        }
        step.actions.append_range(write_conf());
        std::set<std::string> added;
        for (const unsigned link : round_.gaps.links(link_unwritten)) {
            added.insert(round_.target.ring(link)->interface);
        }
        const bool are_first = round_.adds_link() && added.size() == round_.target.rings.size();
        start(step, "diskhb-copyd", are_first);
        start(step, "diskhbd", are_first);
        if (reloads_rings()) {
            step.actions.push_back(on_unit("reload", "diskhbd"));
        }
        if (round_.changes_rings() && round_.config.has_copy_target()) {
            step.actions.push_back(on_unit("try-restart", "diskhb-copyd"));
        }
        if (round_.restarts_rings()) {
            step.actions.push_back(on_unit("restart", "diskhbd"));
            step.actions.append_range(delete_interfaces());
        }
        if (are_first) {
            plan_.undo.append_range(network_cleanup(input_, added));
        } else if (round_.restarts_rings()) {
            plan_.undo.push_back(on_unit("restart", "diskhbd"));
            for (const auto& interface : added) {
                plan_.undo.push_back({{"ip", "link", "delete", interface}});
            }
        }
        return step;
    }

    plan::setup_step start_watch() {
        plan::setup_step step{"start diskhb-watch"};
        if (round_.gaps.lacks("diskhb-watch") || round_.must_reload || round_.restarts_rings()) {
            step.actions = {on_unit("enable", "diskhb-watch"), on_unit("restart", "diskhb-watch")};
        }
        start_attributes(step);
        if (round_.adds_device() || round_.is_unfinished()) {
            step.actions.insert(step.actions.begin(), retire_plan(input_));
        }
        return step;
    }

    void start_attributes(plan::setup_step& step) const {
        const bool has_agent = !pacemaker::agents_in(input_.pacemaker.cib).types.empty() ||
                               !round_.target.agents.empty();
        if (input_.pacemaker.runs && has_agent &&
            input_.host.attributes_unit == plan::unit_state::stopped) {
            step.what =
                (step.actions.empty() ? "start" : step.what + " and") + " diskhb-attributes";
            step.actions.push_back({{"systemctl", "start", host::attributes_unit}});
        }
    }

    plan::setup_step create_agents() {
        return pacemaker::agent_step(input_, round_.target.agents, plan_.changes_anything());
    }

    const plan_round& round_;
    const plan::plan_facts& input_;
    plan::setup_plan& plan_;
};

}  // namespace

std::vector<plan::setup_action> format_actions(const plan::plan_facts& input) {
    const auto& wish = input.wish;
    const auto is_empty = [&](const std::string& volume) {
        return !input.volumes.uuids.contains(volume) && !input.volumes.problems.contains(volume);
    };
    action_list actions;
    const auto copy = [&](const std::string& volume, const std::string& original) {
        actions.push_back({{daemon::own_program(), "format", volume, "--copy-of", original}});
    };
    for (const auto& volume : wish.remove ? plan::word_list() : wish.own_volumes()) {
        if (!is_empty(volume)) {
            continue;
        }
        // It takes the place of a lost one, so the other site's copy need not be overwritten.
        if (wish.has_target() && volume == wish.volumes.front() &&
            input.volumes.uuids.contains(wish.copy_to)) {
            copy(volume, wish.copy_to);
            continue;
        }
        actions.push_back(
            {{daemon::own_program(), "format", volume, "--cluster", input.conf.totem.cluster_name,
              "--slots", std::to_string(input.volumes.slots)}});
        if (input.seal.is_used) {
            actions.back().command.push_back("--key=" + input.config.key.file);
        }
    }
    if (!actions.empty() && !input.seal.authkey.empty()) {
        actions.front().file = input.config.key.file;
        actions.front().authkey = input.seal.authkey;
    }
    if (wish.has_target() && is_empty(wish.copy_to)) {
        copy(wish.copy_to, wish.volumes.front());
    }
    // It still refuses a volume to which any host writes.
    for (auto& action : actions) {
        if (std::ranges::contains(input.volumes.former, action.command.at(2))) {
            action.command.emplace_back("--force");
        }
    }
    return actions;
}

std::string format_text(const plan::plan_facts& input, const plan::setup_plan& plan) {
    plan::word_list volumes(plan.format.size());
    std::ranges::transform(plan.format, volumes.begin(),
                           [](const auto& each) { return each.command.at(2); });
    return fmt::format(
        "format {}{}", input.seal.is_used ? "and seal " : "",
        fmt::join(volumes.empty() ? plan::word_list{input.leading_volume()} : volumes, " and "));
}

void add_steps(plan_round& round) { step_maker(round).make(); }

plan::precondition guard_of(const plan_round& round) {
    return round.must_reload && round.input.config.text ? plan::precondition::independent
                                                        : plan::precondition::none;
}

}  // namespace diskhb::setup
