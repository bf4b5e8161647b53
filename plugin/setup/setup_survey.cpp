// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_survey.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "plugin/config/host_list.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/firewall/firewall_reader.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/host/units.hpp"
#include "plugin/pacemaker/facts/service_survey.hpp"
#include "plugin/quorum/facts/quorum_survey.hpp"
#include "plugin/ring/setup/former_rings.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/node_supply.hpp"
#include "plugin/setup/plan_obstacles.hpp"
#include "plugin/setup/volume_survey.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/facts/manager_survey.hpp"
#include "plugin/status/facts/network_users.hpp"
#include "plugin/status/facts/node_survey.hpp"
#include "plugin/text/waiting.hpp"
#include "plugin/traffic/relay/setup/relay_plan.hpp"
#include "plugin/volume/tools/placement_reader.hpp"

namespace diskhb::setup {
namespace {

bool is_there(const std::string& path) {
    std::error_code ignored;
    return std::filesystem::exists(path, ignored);
}

void survey_files(plan::plan_facts& input) {
    const auto& wish = input.wish;
    input.config = cli::read_host_config_if_any(wish.config);
    if (config::has_host_list(input.config.root)) {
        throw setup_error(exit_config, wish.config +
                                           ": has [cluster], but the set-up needs Corosync; see "
                                           "/usr/share/doc/diskhb/without-corosync.md");
    }
    auto path = wish.conf.empty() ? input.config.corosync_conf
                                  : std::filesystem::absolute(wish.conf).string();
    // The daemons may not read the master, which the plan writes anyway.
    path = path == corosync::proxmox_master_path ? cli::corosync_path_default : path;
    input.seal.has_key = is_there(input.config.key.file);
    // As after pcs cluster destroy. Another --corosync is rather a mistake.
    if (wish.remove && path == input.config.corosync_conf && !is_there(path) &&
        !status::ask_here({}, {}, wish.socket).links && !cli::is_corosync_running()) {
        input.has_cluster = false;
        input.conf.path = path;
        return;
    }
    input.conf_text = daemon::read_text(path);
    input.conf =
        corosync::parse_corosync_conf(input.conf_text, path, corosync::is_encryption_enforced());
    input.master = cli::master_of(path);
    // Without diskhb.toml, a record is a leftover.
    if (input.config.text && is_there(path + plan::before_suffix) &&
        is_there(path + plan::with_suffix)) {
        input.record = {daemon::read_text(path + plan::before_suffix),
                        daemon::read_text(path + plan::with_suffix)};
    }
    if (quorumd::has_plan(path)) {
        input.planned_text = daemon::read_text(path + quorumd::planned_suffix);
    }
    if (const auto* const node =
            corosync::find_local_node(input.conf, corosync::read_host_identity())) {
        input.node = *node;
    }
}

// A name in /dev/disk/by-id may lead to one path of a multipath device.
void take_multipath_maps(plan::plan_facts& input) {
    const auto take = [&](std::string& path) {
        if (const auto map = volume::placement_of(path).multipath_map;
            !map.empty() && !plan::is_among(input.config.shared_volumes(), path)) {
            path = map;
        }
    };
    auto& wish = input.wish;
    std::ranges::for_each(wish.volumes, take);
    take(wish.quorum_volume);
    take(wish.copy_to);
    take(wish.receive);
}

void survey_network(plan::plan_facts& input) {
    net::netlink kernel;
    input.host.addresses = kernel.addresses();
    for (const auto& route : kernel.foreign_routes(net::ip_family::v4)) {
        input.host.networks.push_back(route.destination);
    }
    for (const auto& each : input.host.addresses) {
        input.host.networks.push_back(net::network_of(each.address, each.prefix_bits));
    }
    for (const auto& ring : input.config.rings) {
        if (net::link_info link;
            kernel.find_link(ring.interface, link) == 0 && link.kind == "tun") {
            input.host.interfaces.insert(ring.interface);
        }
    }
    input.host.firewall = firewall::read_firewall();
}

void survey_services(plan::plan_facts& input) {
    for (const char* const name :
         {"systemctl", "corosync", "corosync-cfgtool", "ip", "nft", "pcs", "crm"}) {
        if (daemon::has_program(name)) {
            input.host.programs.insert(name);
        }
    }
    if (is_there("/usr/lib/ocf/resource.d/diskhb/ring")) {
        input.host.programs.insert("ocf:diskhb");
    }
    const plan::word_list units(host::cluster_units.begin(), host::cluster_units.end());
    std::vector<daemon::program_call> calls;
    for (const auto& unit : units) {
        calls.push_back({{"systemctl", "is-enabled", unit + ".service"}});
        calls.push_back({{"systemctl", "is-active", unit + ".service"}});
    }
    calls.push_back({{"systemctl", "is-enabled", host::attributes_unit}});
    calls.push_back({{"systemctl", "is-active", host::attributes_unit}});
    calls.push_back({{"cibadmin", "--query"}});
    const auto results = daemon::run_programs(calls, std::chrono::seconds(30));
    for (std::size_t index = 0; index < units.size(); ++index) {
        if (results[2 * index].exit_code == 0) {
            input.host.enabled_units.insert(units[index]);
        }
        if (results[2 * index + 1].exit_code != 0) {
            continue;
        }
        input.host.running_units.insert(units[index]);
        if (results[2 * index].exit_code == 0) {
            input.host.active_units.insert(units[index]);
        }
    }
    const auto& loaded = results[2 * units.size()];
    input.host.attributes_unit = results[2 * units.size() + 1].exit_code == 0
                                     ? plan::unit_state::running
                                 : loaded.exit_code == 0               ? plan::unit_state::stopped
                                 : loaded.output.starts_with("masked") ? plan::unit_state::masked
                                                                       : plan::unit_state::absent;
    input.pacemaker.runs = results.back().exit_code == 0;
    input.pacemaker.cib = input.pacemaker.runs ? results.back().output : cli::stored_cib();
    input.host.has_relay_drop_in = is_there(traffic::relay_drop_in);
    input.host.qdevice = cli::find_qdevice_unit();
    input.host.is_in_maintenance = daemon::is_in_maintenance();
}

// A shell copies the whole file, so the others are read first, on the way that it takes.
void survey_overwritten(plan::plan_facts& input) {
    constexpr std::chrono::seconds timeout{60};
    auto nodes = host::other_nodes(input.conf);
    if (input.wish.shell == "crm") {
        host::run_command_on(nodes, {"cat", input.conf.path}, timeout);
    } else if (input.wish.shell == "pcs") {
        std::vector<daemon::program_call> calls;
        for (const auto& node : nodes) {
            calls.push_back({{"pcs", "cluster", "corosync", node.name}});
        }
        auto results = daemon::run_programs(calls, timeout);
        for (std::size_t index = 0; index < nodes.size(); ++index) {
            nodes[index].result = std::move(results[index]);
        }
    }
    for (const auto& node : nodes) {
        if (node.result.exit_code == 0) {
            input.others.overwritten[node.name] = node.result.output;
        }
    }
}

// The others go on hearing a daemon for a moment after it has died.
void survey_slot(plan::plan_facts& input) {
    constexpr std::chrono::seconds longer_than_peer_timeout{4};
    if (!is_heard_without_writing(input)) {
        return;
    }
    cli::wait_while(longer_than_peer_timeout, false, [&] {
        survey_running(input);
        status::ask_others(input.cluster, input.config, input.wish.socket);
        input.volumes.is_slot_taken = is_heard_without_writing(input);
        return std::string(input.volumes.is_slot_taken ? "still heard" : "");
    });
}

}  // namespace

void survey_running(plan::plan_facts& input) {
    const auto answers = status::ask_here(input.config, input.conf, input.wish.socket);
    input.cluster = answers.cluster;
    input.running = health::running_in(answers.daemon.status, answers.links);
    input.host.served_name = answers.daemon.status ? answers.daemon.status->cluster_name : "";
    input.host.link_addresses.clear();
    for (const auto& [link, address] :
         answers.links.value_or(corosync::link_report()).local_addresses(0)) {
        input.host.link_addresses[link] = net::to_string(address);
    }
    ring::overlook_former_rings(input, answers);
    input.host.network_use = pacemaker::survey_network_use(
        input.config, answers.links.value_or(corosync::link_report()), input.pacemaker.cib);
    traffic::survey_for_relay(input, answers.links.value_or(corosync::link_report()));
    if (answers.links && input.wish.remove && input.config.text) {
        status::ask_others(input.cluster, input.config, input.wish.socket);
    }
}

plan::plan_facts survey_for_plan(const plan::setup_wish& wish) {
    plan::plan_facts input;
    input.wish = wish;
    if (!wish.remove && wish.volumes.empty() && !is_there(wish.config) &&
        !is_there(cli::corosync_path_default)) {
        find_config(input);  // asks for --volume
    }
    survey_files(input);
    take_multipath_maps(input);
    if (!wish.remove) {
        find_config(input);
        if (!wish.volumes.empty() || !input.config.rings.empty()) {
            refuse_unfit(input.conf);
        }
        if (!wish.volumes.empty() && input.conf.nodes.size() < 2) {
            throw setup_error(
                exit_config,
                input.conf.path + ": lists fewer than two nodes; create the cluster first");
        }
        const auto users = cli::find_network_users(input.conf, {}, {});
        input.host.has_dlm_on_tcp =
            (users.has_dlm_resource || !users.dlm_lockspaces.empty()) && !users.dlm_uses_sctp;
        input.host.sbd_devices = cli::read_sbd_devices();
    }
    survey_network(input);
    survey_services(input);
    input.host.managers = status::survey_managers(input.config, input.conf, input.pacemaker.cib);
    if (!push_actions(input).empty()) {
        survey_overwritten(input);
    }
    survey_running(input);
    survey_volumes(input);
    if (!wish.remove) {
        find_repairs(input);
    }
    if (!wish.remove && input.config.text) {
        status::ask_others(input.cluster, input.config, wish.socket);
        survey_slot(input);
    }
    if (input.pacemaker.runs) {
        input.pacemaker.effect_of_rules = pacemaker::effect_of_deleting_rules(input.pacemaker.cib);
    }
    return input;
}

}  // namespace diskhb::setup
