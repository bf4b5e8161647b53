// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_plan.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "diskhb/node_options.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/health/cib.hpp"
#include "plugin/health/drill_check.hpp"
#include "plugin/health/relay_firewall.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/config_edit.hpp"
#include "plugin/setup/growth.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/setup/service_plan.hpp"
#include "plugin/setup/setup_quorum.hpp"
#include "plugin/setup/wanted_state.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::cli {
namespace {

// A volume that cannot be measured yet counts as fast.
constexpr corosync::ring_times unmeasured{5'000, 20'000};

// A daemon that still runs knows what the file has lost.
std::string new_quorum_table(const plan_facts& input) {
    const bool has_one_vote =
        input.conf.find("quorum.device.votes") == "1" && input.conf.nodes.size() > 2;
    std::string mode = has_one_vote ? "tie-breaker" : "last-man-standing";
    mode = input.wish.quorum_mode.empty() ? mode : input.wish.quorum_mode;
    const auto& wish = input.wish;
    const auto* const ring = ring_on(input.config, wish.volume);
    if (wish.quorum_volume.empty() && !input.cluster.quorum &&
        (wish.has_sites() || (ring != nullptr && !ring->received.empty()))) {
        throw setup_error(
            exit_usage,
            "a quorum disk cannot use copies; name a volume at a third site with --quorum-volume");
    }
    word_list volumes{toml_string(wish.quorum_volume.empty() ? wish.volume : wish.quorum_volume)};
    if (const auto& running = input.cluster.quorum) {
        mode = running->mode;
        volumes.clear();
        std::ranges::transform(running->volumes, std::back_inserter(volumes),
                               [](const auto& each) { return toml_string(each.path); });
    }
    return fmt::format("\n[quorum]\nmode = {}\nvolumes = [{}]\n", toml_string(mode),
                       fmt::join(volumes, ", "));
}

class planner {
  public:
    explicit planner(const plan_facts& input) : input_(input), wanted_(wanted_for(input)) {}

    setup_plan make() {
        if (with_ring_) {
            plan_.link = wanted_.rings.front().link;
            std::ranges::transform(wanted_.rings, std::back_inserter(plan_.links),
                                   &wanted_ring::link);
        }
        plan_.format = format_actions(input_, wanted_.formatted);
        plan_config();
        plan_conf();
        refuse_what_the_daemons_would();
        add_file_steps();
        add_vote_step();
        add_start_steps();
        plan_.steps.push_back(agent_step(input_, wanted_.agents, plan_.changes_anything()));
        add_obstacles();
        add_price();
        add_relay_price();
        if (with_ring_) {
            add_notes();
            describe_services(input_, planned_daemon().paths.rules, plan_);
        }
        const auto& wish = input_.wish;
        plan_.request = fmt::format("--interface {} --link {}{}{}{}", wish.interface, plan_.link,
                                    !with_quorum_                       ? ""
                                    : mode_in(config_) == "tie-breaker" ? " --quorum=tie-breaker"
                                                                        : " --quorum",
                                    wish.without_peers ? " --no-peers" : "",
                                    wish.without_agents ? " --no-agents" : "");
        plan_.request += wanted_.has_relay ? " --relay" : "";
        if (const auto count = wish.all_volumes().size(); count > 1) {
            plan_.request +=
                fmt::format(", {} volumes{}", count, wish.has_sites() ? ", two sites" : "");
        }
        // A file that an earlier run has written wins, since daemons may run with it.
        plan_.rank = {!adds_link(), !adds_device(), !wish.network.empty(), version_of(conf_),
                      conf_.totem.token_ms};
        return std::move(plan_);
    }

  private:
    bool adds_link() const {
        return !std::ranges::all_of(plan_.links,
                                    [&](unsigned link) { return is_used(input_.conf, link); });
    }
    bool runs_links() const {
        return input_.running.links && std::ranges::all_of(plan_.links, [&](unsigned link) {
                   return input_.running.links->contains(link);
               });
    }
    bool restarts_rings() const { return changes_volumes() || changes_relay(input_); }
    // With one --volume, the owner has edited the file, and restarts node by node.
    bool changes_volumes() const {
        const auto& served = input_.running.volumes;
        return wanted_.rings.size() > 1 && !served.empty() &&
               std::ranges::any_of(wanted_.rings, [&](const wanted_ring& ring) {
                   return !served.contains(ring.link) ||
                          ring_on(config_, served.at(ring.link)) != ring_on(config_, ring.volume);
               });
    }
    bool adds_device() const { return with_quorum_ && !input_.conf.has_our_device(); }
    bool is_unfinished() const { return !input_.planned_text.empty(); }
    bool lacks_device() const {
        return with_quorum_ && input_.cluster.votes && !input_.cluster.votes->has_device;
    }

    ringd::daemon_config planned_daemon() const {
        return ringd::config_in(config_.root, config_.path, host_with(input_, conf_));
    }

    // Empty if the owner's timers stay.
    std::string why_timers_change() const {
        if (input_.volumes.is_slow) {
            return "the volume was slow in each of three measurements";
        }
        if (!limits_of(input_.conf, config_.links(), config_.avoids_faulty_network()).has_copies) {
            return "lost packets will not be duplicated to the ring, so knet must notice a cut in "
                   "time";
        }
        return {};
    }

    std::string with_link(const std::string& text, unsigned link) const {
        auto so_far = input_;
        so_far.conf = corosync::parse_corosync_conf(text, input_.conf.path,
                                                    corosync::is_encryption_enforced());
        const auto& conf = so_far.conf;
        if (is_used(conf, link)) {
            return text;
        }
        const auto times = input_.volumes.measured.value_or(unmeasured);
        conf_change change{link,
                           ring_addresses(so_far, link),
                           config_.links(),
                           corosync::needed_timers(conf, times),
                           {}};
        if (why_timers_change().empty()) {
            change.timers = corosync::ring_timers();
            return edited(text, conf, change);
        }
        const auto draft = corosync::parse_corosync_conf(edited(text, conf, change), conf.path);
        // A network that keeps timers of its own may need a longer token for the switch.
        if (!slow_links(draft, config_.links(), config_.avoids_faulty_network()).empty()) {
            change.timers =
                corosync::advise_timers(times, static_cast<unsigned>(conf.nodes.size()));
        }
        return edited(text, conf, change);
    }

    void plan_config() {
        auto& text = plan_.new_config;
        text = config_with(input_, wanted_.rings);
        if (input_.config.text && !input_.config.root.contains("paths") && is_first_setup(input_)) {
            text += paths_section;
        }
        if (!wanted_.service_rule.empty()) {
            text = with_key(text, input_.config.path, "paths", "services", wanted_.service_rule);
        }
        if (wanted_.has_relay != input_.config.has_relay()) {
            text = with_flag(text, input_.config.path, "paths", "relay", wanted_.has_relay);
        }
        if (changes_mode(input_)) {
            text = with_key(text, input_.config.path, "quorum", "mode", input_.wish.quorum_mode);
        } else if (const auto theirs = quorum_tables(input_.others.config);
                   with_quorum_ && !input_.config.has_quorum && !theirs.empty()) {
            text += "\n" + theirs;
        } else if (with_quorum_ && !input_.config.has_quorum) {
            text += (text.ends_with('\n') ? "" : "\n") + new_quorum_table(input_);
        }
        config_ = text == input_.config.text ? input_.config
                                             : parse_host_config(text, input_.config.path);
    }

    void plan_conf() {
        auto wanted = input_.conf_text;
        if (adds_link()) {
            if (input_.host.has_dlm_on_tcp) {
                throw setup_error(
                    exit_config,
                    "no link was added: DLM uses TCP, and some kernels do not start it over TCP if "
                    "Corosync has more than one link; stop the cluster, set protocol=sctp in "
                    "/etc/dlm/dlm.conf on all nodes, start the cluster, and run this again");
            }
            for (const unsigned link : plan_.links) {
                wanted = with_link(wanted, link);
            }
        } else if (with_ring_) {
            wanted = with_fit_networks(input_, wanted, config_);
        }
        conf_ = settle_conf(input_, adds_device() ? with_device(input_, wanted, config_) : wanted,
                            plan_);
        must_reload_ = plan_.new_conf != input_.conf_text || is_master_behind(input_, conf_) ||
                       lacks_device() || is_unfinished() || (input_.running.links && !runs_links());
        // A link does no harm on a node that is not ready for it. The device does, and so does a
        // second link in the place of one that this node's file has lost.
        const bool is_known = adds_link() && runs_links();
        plan_.needs_all = must_reload_ && (push_actions(input_).empty() || adds_device() ||
                                           lacks_device() || is_known || is_unfinished());
        plan_.needs_all |= deletes_former_rules(input_) || changes_volumes() ||
                           wanted_.has_relay != input_.config.has_relay() ||
                           (input_.wish.all_volumes().size() > 1 &&
                            (!plan_.format.empty() || !input_.is_in_config(plan_.new_config)));
    }

    void refuse_what_the_daemons_would() const {
        auto refusals = refusals_of(config_, host_with(input_, conf_));
        if (refusals.empty() && adds_device()) {
            for (const auto& each : check_quorum(planned_quorum(input_, conf_, config_))) {
                if (each.how_bad <= finding::severity::unknown) {
                    refusals.push_back(each.line());
                }
            }
        }
        if (!refusals.empty()) {
            throw setup_error(exit_config, refusals.front());
        }
    }

    setup_step& add_step(std::string what, precondition needs = precondition::none) {
        return plan_.steps.emplace_back(setup_step{std::move(what), {}, needs});
    }

    void add_file_steps() {
        const auto& path = config_.path;
        const auto& key_file = input_.config.key.file;
        auto& config =
            add_step("write " + path + (input_.seal.is_used ? ", and the key beside it" : ""));
        if (!input_.is_in_config(plan_.new_config)) {
            config.actions = {{{}, false, path, plan_.new_config}};
            plan_.undo = {input_.config.text && !input_.is_config_borrowed
                              ? setup_action{{}, false, path, *input_.config.text}
                              : setup_action{{"rm", "-f", path}}};
        }
        if (!input_.seal.authkey.empty()) {
            config.actions.push_back({{}, false, key_file, "", input_.seal.authkey});
        }
        if (!input_.seal.found_keys.empty()) {
            config.actions.push_back({.command = {},
                                      .file = key_file,
                                      .content = input_.seal.found_keys,
                                      .is_key = true});
        }
        config.what = config.actions.empty() ? "let the daemons read their files" : config.what;
        for (const word_list& command : input_.host.repairs) {
            config.actions.push_back({command});
        }
        std::ranges::move(relay_drop_in_actions(input_, wanted_.has_relay),
                          std::back_inserter(config.actions));
        if (!wanted_.service_rule.empty() && input_.host.active_units.contains("diskhbd")) {
            config.actions.push_back({{"systemctl", "reload", "diskhbd.service"}});
        }
        // No daemon starts while one with the former mode lives.
        if (changes_mode(input_)) {
            config.actions.push_back({{"systemctl", "stop", "diskhb-quorumd.service"}});
        }
        auto& slots = add_step("give each node a slot on the volume");
        slots.is_for_one = slots.is_for_site = true;
        for (const std::uint32_t node_id : input_.volumes.departed) {
            slots.actions.push_back({{daemon::own_program(), "slot", "remove",
                                      std::to_string(node_id), "--config", path}});
        }
        if (input_.volumes.lacks_slots) {
            slots.actions.push_back({{daemon::own_program(), "slot", "add", "--config", path}});
        }
    }

    // `is_new`: the cluster has never needed this daemon, so it may be stopped after a failure.
    void start(setup_step& step, const std::string& unit, bool is_new) {
        if (!input_.host.active_units.contains(unit)) {
            step.actions.push_back({{"systemctl", "enable", "--now", unit + ".service"}});
        }
        if (is_new) {
            plan_.undo.insert(plan_.undo.begin(),
                              {{"systemctl", "disable", "--now", unit + ".service"}});
        }
    }

    void add_vote_step() {
        auto& step = add_step("start diskhb-quorumd");
        if (adds_device()) {
            plan_.undo.push_back(retire_plan(input_));
        }
        if (adds_device() && (input_.planned_text != plan_.new_conf || changes_mode(input_))) {
            step.actions = announce_plan(input_, plan_.new_conf);
            if (input_.host.active_units.contains("diskhb-quorumd")) {
                step.actions.push_back({{"systemctl", "restart", "diskhb-quorumd.service"}});
            }
        }
        if (with_quorum_) {
            start(step, "diskhb-quorumd", adds_device());
        }
    }

    void start_rings(setup_step& step) {
        std::set<std::string> added;
        for (const auto& ring : wanted_.rings) {
            if (!is_used(input_.conf, ring.link)) {
                added.insert(ring.interface);
            }
        }
        const bool are_first = adds_link() && added.size() == config_.rings.size();
        const bool copies = config_.has_copy_target();
        if (copies && std::ranges::count(agents_in(input_.pacemaker.cib).types, "copy") == 0) {
            start(step, "diskhb-copyd", are_first);
            step.what += step.what.ends_with("diskhbd") ? " and diskhb-copyd" : "";
        }
        if (with_ring_) {
            start(step, "diskhbd", are_first);
        }
        const setup_action restart{{"systemctl", "restart", "diskhbd.service"}};
        if (restarts_rings()) {
            step.actions.push_back(restart);
            if (const auto at = step.what.rfind("start diskhbd"); at != std::string::npos) {
                step.what.insert(at, "re");
            }
        }
        if (are_first) {
            std::ranges::move(network_cleanup(input_, added), std::back_inserter(plan_.undo));
        } else if (restarts_rings()) {
            plan_.undo.push_back(restart);
            for (const auto& interface : added) {
                plan_.undo.push_back({{"ip", "link", "delete", interface}});
            }
        }
    }

    void add_start_steps() {
        const auto& path = input_.conf.path;
        const bool writes = plan_.new_conf != input_.conf_text;
        const auto push = must_reload_ && !plan_.needs_all && !input_.others.agreed
                              ? push_actions(input_)
                              : std::vector<setup_action>();
        const bool is_joint = plan_.needs_all || input_.others.agreed;
        auto& step =
            add_step(!writes ? "start diskhbd"
                             : "write " + path + (adds_link() ? ", and start diskhbd" : ""),
                     is_joint && with_quorum_ ? precondition::voting : precondition::none);
        if (writes && (wanted_.has_record || adds_link())) {
            // The record leads back to the file before the first run.
            const auto before = input_.record ? undone(input_.conf_text, input_.conf,
                                                       config_.links(), true, *input_.record)
                                              : input_.conf_text;
            // The files get its mode. An interruption here must not lose their content.
            for (const char* const suffix : {before_suffix, with_suffix}) {
                step.actions.push_back({{"cp", "-p", path, path + suffix}});
                if (input_.record) {
                    step.actions.back().command.emplace_back("--attributes-only");
                }
            }
            step.actions.push_back({{}, false, path + before_suffix, before});
            step.actions.push_back({{}, false, path + with_suffix, plan_.new_conf});
        }
        if (writes) {
            step.actions.push_back({.command = {}, .file = path, .content = plan_.new_conf});
            plan_.undo.push_back({{}, false, path, input_.conf_text});
            std::ranges::copy(push, std::back_inserter(plan_.undo));
        }
        std::ranges::copy(push, std::back_inserter(step.actions));
        start_rings(step);
        auto& reload = plan_.steps.emplace_back(
            reload_step(input_, is_joint ? precondition::ready : precondition::none));
        if (!must_reload_ && !input_.others.agreed) {
            reload.actions.clear();
        }
        add_watch_step();
    }

    void add_watch_step() {
        auto& watch = add_step("start diskhb-watch");
        if (!input_.host.active_units.contains("diskhb-watch") || must_reload_ ||
            restarts_rings()) {
            watch.actions = {{{"systemctl", "enable", "diskhb-watch.service"}},
                             {{"systemctl", "restart", "diskhb-watch.service"}}};
        }
        if (adds_device() || is_unfinished()) {
            watch.actions.insert(watch.actions.begin(), retire_plan(input_));
        }
    }

    void add_obstacles() {
        const auto add = [&](bool applies, int exit_code, const std::string& text) {
            if (applies) {
                plan_.obstacles.emplace_back(exit_code, text);
            }
        };
        add(!input_.node, exit_config,
            input_.conf.path +
                ": this host is not in the nodelist: neither its name nor its addresses are there");
        add(wanted_.has_relay && !with_ring_, exit_config, "the relay needs a ring; add --volume");
        add(!input_.volumes.problem.empty(), exit_volume, input_.volumes.problem);
        add(wanted_.formatted.empty() && input_.volumes.uuids.empty(), exit_format,
            input_.wish.volume +
                " is not a volume of this cluster, and only --volume formats one; correct " +
                config_.path);
        require_programs(input_, {"systemctl", "corosync", "corosync-cfgtool"}, plan_);
        add(!plan_.steps.back().actions.empty() && !input_.host.programs.contains("ocf:diskhb"),
            exit_failed,
            "the agents are missing: run apt-get install diskhb-resource-agents on every node, or "
            "add --no-agents");
        add(wanted_.has_shim && input_.host.qdevice != qdevice_unit::shim, exit_failed,
            fmt::format(
                "pcs needs a substitute for the service corosync-qdevice: {}run apt-get "
                "install diskhb-qdevice-shim on every node",
                input_.host.qdevice == qdevice_unit::real ? "remove the real one, and " : ""));
        add(input_.host.is_in_maintenance || !input_.cluster.in_maintenance.empty(), exit_unsafe,
            "a node is in maintenance; run diskhb maintenance off --all first");
        const auto missing =
            must_reload_ || restarts_rings() ? missing_members(input_.cluster) : "";
        add(!missing.empty(), exit_unsafe, missing);
        const auto need = restarts_rings() ? ring_need(input_.cluster, true) : "";
        add(!need.empty(), exit_unsafe, need);
    }

    void add_price() {
        if (!adds_link() && !adds_device()) {
            return;
        }
        const auto death_s = [](const corosync::corosync_conf& conf) {
            return (conf.totem.token_ms + conf.totem.consensus_ms) / 1000.0;
        };
        plan_.price.push_back(fmt::format(
            "A dead node is noticed after {:.1f} s (before: {:.1f} s){}.", death_s(conf_),
            death_s(input_.conf),
            adds_link() && !input_.volumes.measured ? ", unless the volume is slow" : ""));
        if (const auto why = why_timers_change(); adds_link() && !why.empty()) {
            plan_.price.push_back("Corosync's timers change, because " + why + ".");
        }
        const auto nodes = conf_.nodes.size();
        if (adds_device() && is_unfinished()) {
            plan_.price.emplace_back("Below, \"before\" is the cluster without a quorum disk.");
        }
        if (adds_device()) {
            std::ranges::move(
                quorum_price(input_.conf, planned_quorum(input_, conf_, config_).config),
                std::back_inserter(plan_.price));
        } else if (suits_tie_breaker(conf_)) {
            plan_.price.emplace_back(
                "Quorum stays as it is. With --quorum=tie-breaker, half of the nodes could go on "
                "too.");
        }
        if (!with_ring_) {
            return;
        }
        const auto daemon = planned_daemon();
        const bool has_peers = !daemon.peers.ring.empty();
        word_list ports(wanted_.rings.size());
        std::ranges::transform(wanted_.rings, ports.begin(), [&](const wanted_ring& ring) {
            return fmt::format("UDP {} on {}", conf_.links[ring.link].port, ring.interface);
        });
        plan_.price.push_back(
            fmt::format("Ports: {}{}.", fmt::join(ports, "; "),
                        has_peers || daemon.paths.avoids_faulty_network
                            ? fmt::format("; UDP{} {} between the nodes",
                                          has_peers ? " and TCP" : "", daemon.peers.port)
                            : ""));
        const auto beats = std::chrono::seconds(1) / daemon.rings.front().engine.beat_interval;
        const auto of_quorum = with_quorum_ ? 2 : 0;
        plan_.price.push_back(
            fmt::format("Each node reads {} volume {} times a second, and writes it {} times.",
                        wanted_.rings.size() > 1 ? "each" : "the",
                        1000 / corosync::spare_poll_ms(nodes) + 2 * of_quorum, beats + of_quorum));
        if (has_peers && !input_.seal.is_used) {
            plan_.price.emplace_back(
                "If the network fails, all traffic between the nodes crosses it unencrypted.");
        }
    }

    void add_relay_price() {
        if (wanted_.has_relay && !input_.config.has_relay()) {
            plan_.price.push_back(fmt::format(
                "If a node loses its port, a neighbour answers for its addresses on your network, "
                "by "
                "ARP and neighbour discovery, and its clients' traffic crosses the SAN{}. diskhbd "
                "gets CAP_BPF for that.",
                input_.seal.is_used ? "" : " unencrypted"));
        }
    }

    void add_notes() {
        std::vector<finding> found;
        const auto own = input_.node.value_or(corosync::conf_node()).node_id;
        for (const unsigned link : plan_.links) {
            const auto ring = std::ranges::find(config_.rings, link, &configured_ring::link);
            std::ranges::move(
                obstacles_for("Corosync", packet_on(*ring, conf_, own), input_.host.firewall),
                std::back_inserter(found));
        }
        std::ranges::move(slow_links(conf_, config_.links(), config_.avoids_faulty_network()),
                          std::back_inserter(found));
        std::ranges::transform(found, std::back_inserter(plan_.notes), &finding::line);
        if (input_.wish.has_sites() && !input_.config.text && input_.others.site.empty()) {
            plan_.notes.emplace_back(
                "--apply finds the nodes of each site, and the read deadline; those below are "
                "placeholders");
        }
        if (input_.wish.without_peers && config_.has_peers()) {
            plan_.notes.emplace_back(
                "--no-peers applies only to a first set-up; delete peers = true from diskhb.toml "
                "on all nodes, and restart diskhbd");
        }
        if (!config_.root["paths"]["avoid_faulty_network"]) {
            plan_.notes.emplace_back(
                "the ring can also make up for a network that loses packets; to ask for that, set "
                "avoid_faulty_network = true under [paths] in diskhb.toml on all nodes, and reload "
                "diskhbd");
        }
        if (adds_link() && std::ranges::any_of(input_.host.firewall.tables,
                                               &daemon::firewall_table::is_of_proxmox)) {
            plan_.notes.emplace_back(
                "accept the ports above under [RULES] in /etc/pve/firewall/cluster.fw");
        }
        if (adds_link() && config_.rings.size() > 1 && wanted_.rings.size() == 1) {
            plan_.notes.emplace_back(
                "to start the new ring, run on each node in turn: diskhb check --ring-idle && "
                "systemctl restart diskhbd");
        }
    }

    const plan_facts& input_;
    const wanted_state wanted_;
    const bool with_quorum_ = wanted_.has_device;
    const bool with_ring_ = !wanted_.rings.empty();

    setup_plan plan_;
    host_config config_;            // as planned
    corosync::corosync_conf conf_;  // as planned
    bool must_reload_ = false;
};

}  // namespace

bool setup_plan::changes_anything() const {
    return !format.empty() ||
           std::ranges::any_of(steps, [](const auto& step) { return !step.actions.empty(); });
}

setup_plan plan_setup(const plan_facts& input) { return planner(input).make(); }

setup_plan plan_for(const plan_facts& input) {
    return has_surplus(input) ? plan_removal(input) : plan_setup(input);
}

}  // namespace diskhb::cli
