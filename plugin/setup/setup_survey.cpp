// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/setup/setup_survey.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "diskhb/node_options.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/facts/cluster_survey.hpp"
#include "plugin/facts/network_users.hpp"
#include "plugin/facts/quorum_survey.hpp"
#include "plugin/facts/service_survey.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/firewall_reader.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/remote.hpp"
#include "plugin/host/units.hpp"
#include "plugin/setup/conf_steps.hpp"
#include "plugin/setup/node_supply.hpp"
#include "plugin/setup/ring_place.hpp"
#include "plugin/setup/service_plan.hpp"
#include "plugin/setup/setup_slots.hpp"
#include "plugin/setup/wanted_state.hpp"
#include "plugin/volume/device_facts.hpp"
#include "plugin/volume/volume_access.hpp"
#include "plugin/volume/volume_meter.hpp"

namespace diskhb::cli {
namespace {

bool is_there(const std::string& path) {
    std::error_code ignored;
    return std::filesystem::exists(path, ignored);
}

void survey_files(plan_facts& input) {
    const auto& wish = input.wish;
    input.config = read_host_config_if_any(wish.config);
    if (daemon::has_host_list(input.config.root)) {
        throw setup_error(exit_config, wish.config +
                                           ": has [cluster], but the set-up needs Corosync; see "
                                           "/usr/share/doc/diskhb/without-corosync.md");
    }
    auto path = wish.conf.empty() ? input.config.corosync_conf
                                  : std::filesystem::absolute(wish.conf).string();
    // The daemons may not read the master, which the plan writes anyway.
    path = path == corosync::proxmox_master_path ? corosync_path_default : path;
    input.seal.has_key = is_there(input.config.key.file);
    // As after pcs cluster destroy. Another --corosync is rather a mistake.
    if (wish.remove && path == input.config.corosync_conf && !is_there(path) &&
        !ask_here({}, {}, wish.socket).links && !is_corosync_running()) {
        input.has_cluster = false;
        input.conf.path = path;
        return;
    }
    input.conf_text = daemon::read_text(path);
    input.conf =
        corosync::parse_corosync_conf(input.conf_text, path, corosync::is_encryption_enforced());
    input.master = master_of(path);
    // Without diskhb.toml, a record is a leftover.
    if (input.config.text && is_there(path + before_suffix) && is_there(path + with_suffix)) {
        input.record = {daemon::read_text(path + before_suffix),
                        daemon::read_text(path + with_suffix)};
    }
    if (quorumd::has_plan(path)) {
        input.planned_text = daemon::read_text(path + quorumd::planned_suffix);
    }
    if (const auto* const node =
            corosync::find_local_node(input.conf, corosync::read_host_identity())) {
        input.node = *node;
    }
}

void survey_network(plan_facts& input) {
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
    input.host.firewall = daemon::read_firewall();
}

void survey_services(plan_facts& input) {
    for (const char* const name :
         {"systemctl", "corosync", "corosync-cfgtool", "ip", "nft", "pcs", "crm"}) {
        if (daemon::has_program(name)) {
            input.host.programs.insert(name);
        }
    }
    if (is_there("/usr/lib/ocf/resource.d/diskhb/ring")) {
        input.host.programs.insert("ocf:diskhb");
    }
    const word_list units(daemon::cluster_units.begin(), daemon::cluster_units.end());
    std::vector<daemon::program_call> calls;
    for (const auto& unit : units) {
        calls.push_back({{"systemctl", "is-enabled", unit + ".service"}});
        calls.push_back({{"systemctl", "is-active", unit + ".service"}});
    }
    calls.push_back({{"cibadmin", "--query"}});
    const auto results = daemon::run_programs(calls, std::chrono::seconds(30));
    for (std::size_t index = 0; index < units.size(); ++index) {
        if (results[2 * index].exit_code == 0 && results[2 * index + 1].exit_code == 0) {
            input.host.active_units.insert(units[index]);
        }
    }
    input.pacemaker.runs = results.back().exit_code == 0;
    input.pacemaker.cib = input.pacemaker.runs ? results.back().output : stored_cib();
    input.host.has_relay_drop_in = is_there(daemon::relay_drop_in);
    input.host.qdevice = find_qdevice_unit();
    input.host.is_in_maintenance = daemon::is_in_maintenance();
}

// A shell copies the whole file, so the others are read first, on the way that it takes.
void survey_overwritten(plan_facts& input) {
    constexpr std::chrono::seconds timeout{60};
    auto nodes = other_nodes(input.conf);
    if (input.wish.shell == "crm") {
        run_command_on(nodes, {"cat", input.conf.path}, timeout);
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

// Unset if it is not formatted.
std::optional<format::superblock> look_at_named(plan_facts& input, const std::string& volume) {
    const auto& name = input.conf.totem.cluster_name;
    device::path_source source(volume, device::path_source::access::read_only);
    auto opened = device::open_volume(source, "", io_timeout, device::volume_use::reading);
    std::string unreadable;
    if (!opened) {
        // Any other error means that the device is not formatted yet, or that `format` refuses it.
        const auto problem = volume_error(volume, opened.error());
        if (problem.exit_code() == exit_permission || opened.error() == errc::format_1) {
            throw setup_error(problem);
        }
        // Otherwise `format` names the error.
        if (volumes_to_format(input).empty() && problem.exit_code() == exit_volume) {
            unreadable =
                fmt::format("{}; repair the storage, or see /usr/share/doc/diskhb/emergency.md",
                            problem.what());
        }
    } else if (opened->superblock.cluster_name != name) {
        throw setup_error(exit_cluster,
                          fmt::format("{}: belongs to cluster '{}', not to '{}'; if that cluster "
                                      "is gone, run diskhb format --force on it",
                                      volume, opened->superblock.cluster_name, name));
    }
    const auto unseen = why_unseen(volume);
    const auto read_only =
        unseen.empty() && volume != input.wish.receive ? why_read_only(volume) : "";
    if (!unseen.empty()) {
        input.volumes.problem =
            fmt::format("{}: {}; map the volume to every node first", volume, unseen);
    } else if (!read_only.empty()) {
        input.volumes.problem =
            fmt::format("{}: read-only ({}), but every node must write to it", volume, read_only);
    } else if (!unreadable.empty()) {
        input.volumes.problem = unreadable;
    } else if (!opened && input.wish.all_volumes().size() > 1) {
        // `format` would refuse it only after it has written to the others.
        if (const auto content = known_content(volume, volume); !content.empty()) {
            input.volumes.problem =
                fmt::format("{}: holds {}; name an empty volume", volume, content);
        }
    }
    return opened ? std::optional(opened->superblock) : std::nullopt;
}

struct way_times {
    std::uint64_t usual_us = 0;
    corosync::ring_times times;

    bool is_slow() const { return corosync::is_slow_volume(usual_us, times); }
};

way_times measure_way(const setup_wish& wish, const std::string& volume) {
    const auto measure = [&](const std::string& path) {
        return measure_volume(
            {path, std::chrono::seconds(wish.seconds), false, [](auto) { return true; }});
    };
    const auto near = measure(volume);
    const auto far = wish.has_target() ? measure(wish.copy_to) : volume_times();
    const auto one_way = [&](double io_times::*which) {
        // The data is at the other site when half of the write's time has passed.
        const double write_us =
            near.write.value_or(near.read).*which + far.write.value_or(far.read).*which / 2;
        return corosync::one_way_us(
            static_cast<std::uint64_t>(write_us), static_cast<std::uint64_t>(near.read.*which),
            static_cast<std::uint64_t>(node_options().poll_idle / std::chrono::microseconds(1)));
    };
    return {one_way(&io_times::p50_us), {one_way(&io_times::p999_us), one_way(&io_times::max_us)}};
}

}  // namespace

void survey_running(plan_facts& input) {
    const auto answers = ask_here(input.config, input.conf, input.wish.socket);
    input.cluster = answers.cluster;
    const auto ours = answers.daemon.status.value_or(control::ring_daemon_status());
    input.running.has_relay = ours.relay.has_value();
    for (const auto& ring : ours.rings) {
        input.running.volumes[ring.link] = ring.volume;
        auto& addresses = input.running.addresses[ring.link] = {{ours.node, ring.address}};
        for (const auto& peer : ring.peers) {
            addresses[peer.node] = peer.address;
        }
    }
    input.host.network_use =
        survey_network_use(input.config, answers.links.value_or(corosync::link_report()));
    if (!answers.links) {
        input.running.links.reset();
        return;
    }
    std::set<unsigned> running;
    for (const auto& node : answers.links->others) {
        for (unsigned link = 0; link < node.links.size(); ++link) {
            if (node.links[link].enabled) {
                running.insert(link);
            }
        }
    }
    input.running.links = std::move(running);
    if (input.wish.remove && input.config.text) {
        ask_others(input.cluster, input.config, input.wish.socket);
    }
}

void survey_volume(plan_facts& input) {
    input.volumes.uuids.clear();
    input.volumes.problem.clear();
    std::optional<format::superblock> first;
    for (const auto& volume : input.wish.all_volumes()) {
        const auto found = look_at_named(input, volume);
        if (!found) {
            continue;
        }
        input.volumes.uuids[volume] = format::to_string(found->volume_uuid);
        if (!first) {
            first = found;
        } else if (first->is_sealed() != found->is_sealed()) {
            input.volumes.problem =
                "only some of the volumes are sealed; name an empty volume in the place of the one "
                "that the cluster does not use yet";
        }
    }
    std::set<std::string> seen;
    for (const auto& volume : input.wish.own_volumes()) {
        if (input.volumes.uuids.contains(volume) &&
            !seen.insert(input.volumes.uuids[volume]).second) {
            input.volumes.problem =
                volume +
                ": is another path to a volume that is named already, or a copy "
                "of it; name each LUN once";
        }
    }
    find_key(input, first);
    input.volumes.lacks_slots = false;
    look_at_slots(input);
}

void measure_for_plan(plan_facts& input) {
    if (input.volumes.uuids.size() != input.wish.all_volumes().size() || input.wish.seconds == 0 ||
        !wants_ring(input)) {
        return;
    }
    for (const auto& ring : wanted_rings(input)) {
        if (is_used(input.conf, ring.link)) {
            continue;
        }
        // One bad moment must not change the owner's timers for good.
        constexpr int measurements_most = 3;
        auto found = measure_way(input.wish, ring.volume);
        for (int count = 1; count < measurements_most && found.is_slow(); ++count) {
            found = measure_way(input.wish, ring.volume);
        }
        const std::chrono::microseconds lag(found.usual_us);
        if (!input.volumes.measured ||
            std::pair(found.is_slow(), lag) >
                std::pair(input.volumes.is_slow, input.volumes.usual_lag)) {
            input.volumes.measured = found.times;
            input.volumes.usual_lag = lag;
            input.volumes.is_slow = found.is_slow();
        }
    }
}

plan_facts survey_for_plan(const setup_wish& wish) {
    plan_facts input;
    input.wish = wish;
    if (!wish.remove && wish.volume.empty() && !is_there(wish.config) &&
        !is_there(corosync_path_default)) {
        find_config(input);  // asks for --volume
    }
    survey_files(input);
    if (!wish.remove) {
        find_config(input);
        if (wants_ring(input)) {
            refuse_unfit(input.conf);
        }
        if (!wish.volume.empty() && input.conf.nodes.size() < 2) {
            throw setup_error(
                exit_config,
                input.conf.path + ": lists fewer than two nodes; create the cluster first");
        }
        survey_volume(input);
        const auto users = find_network_users(input.conf, {}, {});
        input.host.has_dlm_on_tcp =
            (users.has_dlm_resource || !users.dlm_lockspaces.empty()) && !users.dlm_uses_sctp;
        input.host.sbd_devices = read_sbd_devices();
    }
    survey_network(input);
    survey_services(input);
    if (!push_actions(input).empty()) {
        survey_overwritten(input);
    }
    survey_running(input);
    if (!wish.remove) {
        find_repairs(input);
    }
    if (!wish.remove && input.config.text &&
        (lacks_service_rule(input) || !wish.more_volumes.empty() || changes_relay(input))) {
        ask_others(input.cluster, input.config, wish.socket);
    }
    if (input.pacemaker.runs) {
        input.pacemaker.effect_of_rules = effect_of_deleting_rules(input.pacemaker.cib);
    }
    return input;
}

}  // namespace diskhb::cli
