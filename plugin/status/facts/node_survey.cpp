// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/facts/node_survey.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>

#include "base/byte_order_mark.hpp"
#include "base/content_of.hpp"
#include "base/printable.hpp"
#include "control/copy_status.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_status.hpp"
#include "plugin/config/host_list.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/drill/facts/last_drill.hpp"
#include "plugin/firewall/findings/firewall_check.hpp"
#include "plugin/firewall/firewall_reader.hpp"
#include "plugin/firewall/peer_obstacles.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/name_mark.hpp"
#include "plugin/host/programs.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/host/units.hpp"
#include "plugin/pacemaker/facts/service_survey.hpp"
#include "plugin/pacemaker/findings/ban_check.hpp"
#include "plugin/pacemaker/findings/cib.hpp"
#include "plugin/pacemaker/findings/service_check.hpp"
#include "plugin/pacemaker/findings/stonith_check.hpp"
#include "plugin/pacemaker/findings/warnings.hpp"
#include "plugin/pacemaker/policy/outage_cleanup.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/status/facts/cluster_survey.hpp"
#include "plugin/status/facts/dlm.hpp"
#include "plugin/status/facts/manager_survey.hpp"
#include "plugin/status/facts/network_users.hpp"
#include "plugin/status/facts/start_survey.hpp"
#include "plugin/status/findings/dlm_check.hpp"
#include "plugin/status/findings/settings_check.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/traffic/relay/facts/relay_survey.hpp"
#include "plugin/volume/facts/placement_survey.hpp"
#include "plugin/volume/path_silence.hpp"
#include "plugin/volume/raw_key.hpp"
#include "plugin/volume/tools/device_facts.hpp"
#include "plugin/volume/tools/key_maker.hpp"
#include "plugin/volume/tools/volume_access.hpp"

namespace diskhb::cli {

namespace {

namespace fs = std::filesystem;

bool exists_anywhere(std::initializer_list<const char*> paths) {
    return std::any_of(paths.begin(), paths.end(), [](const char* path) {
        std::error_code ignored;
        return fs::exists(fs::symlink_status(path, ignored));
    });
}

void look_at_volumes(const std::vector<configured_ring>& rings, const std::string& sys_root,
                     setup_check_facts& input) {
    const auto look_at = [&](const std::string& volume, unsigned link, daemon::volume_access how) {
        const auto number = device_number(volume);
        input.paths.push_back(
            {volume, link, path_silences(number, sys_root), daemon::is_loop_device(volume)});
        if (const auto why = why_unseen(volume); !why.empty()) {
            input.unseen.push_back(fmt::format("{}: {}", volume, why));
        } else if (const auto read_only = why_read_only(volume);
                   !read_only.empty() && how == daemon::volume_access::write) {
            input.read_only.push_back(fmt::format("{}: read-only ({})", volume, read_only));
        }
        if (auto why = daemon::why_closed_to_service(volume, how); !why.empty()) {
            input.closed.push_back(std::move(why));
        }
    };
    for (const auto& ring : rings) {
        for (const auto& volume : ring.written) {
            look_at(volume, ring.link, daemon::volume_access::write);
        }
        for (const auto& volume : ring.received) {
            look_at(volume, ring.link, daemon::volume_access::read);
        }
    }
}

void look_at_peers(const control::peers_status& peers,
                   std::span<const control::node_path_status> nodes,
                   const daemon::firewall& firewall, std::vector<finding>& found, bool& has_peers) {
    const auto advise = [&](const std::string& text) {
        found.push_back(daemon::peer_advice(text));
    };
    daemon::address_pairs sources;
    for (const auto& path : peers.paths) {
        const auto remote = net::parse_ip_address(path.address);
        // diskhbd judges the subnets that it has found. They never lower the level.
        if (const auto source = net::parse_ip_address(path.source);
            source && remote && !path.found.value_or(false)) {
            sources.emplace(*source, *remote);
        }
        const auto node = std::ranges::find(nodes, path.node, &control::node_path_status::node);
        const bool is_shut_out =
            node != nodes.end() && text::is_closed(*node);  // the status says why
        if (!path.error.empty()) {
            advise(path.error);
        } else if (path.way == "ring") {
            advise(fmt::format("traffic to node {} at {} goes over the ring; repair that network",
                               path.node, path.address));
        } else if (!path.network_answers && !is_shut_out) {
            advise(
                fmt::format("node {} at {} does not answer probes reliably; check that diskhbd "
                            "runs there with peers = "
                            "true, and that both firewalls accept UDP port {}, also on {}",
                            path.node, path.address, peers.port, peers.interface));
        }
    }
    for (const finding& each : daemon::peer_obstacles(sources, peers.interface, firewall)) {
        found.push_back(each);
        has_peers &= each.level() == protection::full;
    }
}

void look_at_firewall(const host_config& config, const daemon::firewall& firewall,
                      setup_check_facts& input) {
    std::ranges::move(closed_ports(input.needed_ports, firewall),
                      std::back_inserter(input.of_host));
    if (!input.status) {
        return;
    }
    if (input.status->peers) {
        std::vector<finding> found;
        look_at_peers(*input.status->peers, text::node_paths(*input.status), firewall, found,
                      input.users.has_peers);
        // Where a default cannot work, the cluster is as well off as without it.
        for (auto& each : found) {
            input.of_host.push_back(
                config.names_peers() ? each : std::move(each).leaving(protection::full));
        }
    }
    for (const auto& route : input.status->routes) {
        if (const auto warning = relay_firewall_warning(route, firewall); !warning.empty()) {
            input.of_host.push_back(
                {finding::severity::advice, fmt::format("route {}: {}", route.name, warning)});
        }
    }
}

dlm_facts find_dlm_facts(const corosync::corosync_conf& conf, const daemon::firewall& firewall) {
    dlm_facts facts{status::read_dlm_protocols(conf.path)};
    if (!involves_sctp(facts.local)) {
        return facts;
    }
    const auto results =
        daemon::run_programs({daemon::program_call{{"modprobe", "--dry-run", "--verbose", "sctp"}}},
                             std::chrono::seconds(2));
    // Hardening guides disable the module with "install sctp /bin/false".
    const bool is_loadable = results[0].exit_code == 0 && !results[0].output.contains("install ");
    facts.has_sctp = is_loadable || !content_of("/proc/net/sctp/snmp").empty();
    facts.firewall = firewall;
    return facts;
}

void look_at_files(const host_config& config, bool is_watch, setup_check_facts& input) {
    const auto add = [&](const std::string& text,
                         finding::severity how_bad = finding::severity::error) {
        input.of_local_files.push_back({how_bad, text});
    };
    const auto& path = input.conf.path;
    for (const auto& file : {config.path, path}) {
        if (!daemon::why_closed_to_service(file, daemon::volume_access::read).empty()) {
            add(
                fmt::format("{}: the daemons' user {} is not allowed to read it: give the file "
                            "mode 644, and its folders mode 755, or run diskhb setup --apply",
                            file, daemon::service_account));
        }
    }
    // The node that asks the watch compares this file with its own, which it has tested.
    if (is_watch || config::has_host_list(config.root)) {
        return;
    }
    try {
        if (const auto master = master_of(path);
            master && master->values() != input.conf.values()) {
            add(
                fmt::format("{} differs from its master {}, which may replace it; run diskhb setup "
                            "--apply, or make both the same",
                            path, master->path));
        }
        if (const auto why = refusal_of_corosync(daemon::read_text(path)); !why.empty()) {
            input.refusals.push_back(fmt::format("{}: Corosync would refuse it: {}", path, why));
        }
    } catch (const setup_error& problem) {
        add(problem.what(), problem.exit_code() == exit_config ? finding::severity::error
                                                               : finding::severity::unknown);
    }
}

std::optional<control::copy_daemon_status> ask_copyd(const host_config& config) {
    if (!config.has_copy_target()) {
        return std::nullopt;
    }
    const auto socket = config.root["control"]["copy_socket"].value_or(
        std::string(ringd::copy_socket_path_default));
    try {
        return ask_status_if_any<control::copy_daemon_status>(socket, std::chrono::seconds(1))
            .status;
    } catch (const setup_error&) {
        return std::nullopt;  // it may run under an account of its own
    }
}

void look_at_settings(const host_config& config, setup_check_facts& input) {
    const auto compare = [&, file = quorumd::settings_in(config.root)](config::program reader,
                                                                       const auto& status) {
        if (status) {
            std::ranges::move(status::compare_with_daemon(file, reader, *status),
                              std::back_inserter(input.of_host));
            for (const auto& text : status->limitations.value_or(std::vector<std::string>())) {
                input.of_host.push_back({finding::severity::note,
                                         printable(fmt::format("{}: {}", status->daemon, text))});
            }
        }
    };
    compare(config::program::diskhbd, input.status);
    compare(config::program::copyd, ask_copyd(config));
    compare(config::program::quorumd, config.has_quorum ? input.cluster.quorum : std::nullopt);
    constexpr std::size_t config_bytes_max = 16 << 10;  // leaves room in one message
    if (const auto text = config.text.value_or(""); text.size() <= config_bytes_max) {
        auto& lines = input.config_lines.emplace();
        std::istringstream rest{std::string(without_byte_order_mark(text))};
        for (std::string line; std::getline(rest, line);) {
            std::ranges::replace(line, '\t', ' ');
            lines.push_back(line.substr(0, line.find('\r')));
        }
    }
}

// A daemon that runs has its key, but needs the file again when it starts or reopens a volume.
void look_at_key(const host_config& config, setup_check_facts& input) {
    const auto key =
        daemon::key_in(config.root, config.path, daemon::were_rings_sealed(config.root));
    const auto add = [&](finding::severity how_bad, const std::string& text) {
        input.of_host.push_back({how_bad, text, "", "storage"});
    };
    const auto rings = input.status ? input.status->rings : std::vector<control::ring_status>();
    std::size_t sealed = 0;
    for (const auto& ring : rings) {
        if (ring.seal_key_id.value_or(0) == 0) {
            continue;
        }
        ++sealed;
        const auto keys = read_keys(key);
        const auto fits = [&](const auto& each) { return each->id() == ring.seal_key_id; };
        if (!keys || std::ranges::none_of(*keys, fits)) {
            const auto error = keys ? errc::key_wrong : keys.error();
            add(error == errc::key_denied ? finding::severity::unknown : finding::severity::error,
                fmt::format("{}: {}", ring.volume, error.message()));
        } else if (!keys->front()->is_listed()) {
            add(finding::severity::advice, volume::raw_key_text(key.file));
        }
    }
    std::error_code missing;
    const auto mode = fs::status(key.file, missing).permissions();
    if (!missing && (mode & fs::perms::others_all) != fs::perms::none) {
        add(finding::severity::advice,
            fmt::format("{0}: every user may read it; run chgrp {1} {0} && chmod 640 {0}", key.file,
                        daemon::service_account));
    }
    if (const auto why = daemon::why_key_is_closed(key.file); !why.empty()) {
        add(finding::severity::error, why);
    }
    if (sealed != 0 && sealed == rings.size() && key.allows_unsealed) {
        add(finding::severity::advice,
            "a daemon that starts would accept an unsealed volume in place of a sealed one; when "
            "all are sealed, add [seal] with required = true to diskhb.toml");
    }
}

void look_at_services(const host_config& config, setup_check_facts& input) {
    const auto found = std::back_inserter(input.of_host);
    std::ranges::move(pacemaker::check_idle_keys(config), found);
    if (const auto bans = host::names_in_mark(pacemaker::left_bans_mark)) {
        std::ranges::move(pacemaker::check_bans(*bans), found);
    }
    if (input.status && input.status->paths && input.status->paths->services) {
        const auto& services = *input.status->paths->services;
        std::ranges::move(pacemaker::service_notes(services), found);
        const bool needs_fencing = !services.rule.empty() && services.rule != "stay";
        if (const auto off = pacemaker::check_stonith(needs_fencing ? stored_cib() : "")) {
            input.of_host.push_back(*off);
        }
    }
}

// stat() on a file hangs with its storage. diskhbd knows of that at once; without it, another
// process must try, since only that can be left behind.
void refuse_hanging(const host_config& config, const control::ring_daemon_status& status) {
    const auto refuse = [](const std::string& volume) {
        throw setup_error(exit_volume, volume +
                                           ": does not respond, so this node was not checked; "
                                           "repair the storage");
    };
    for (const auto& ring : status.rings) {
        if (ring.io_pending_ms >= health::stall_ms_max && !ring.volume.starts_with("/dev/")) {
            refuse(ring.volume);
        }
    }
    std::vector<daemon::program_call> calls;
    for (const auto& volume : config.shared_volumes()) {
        if (!volume.starts_with("/dev/")) {
            calls.push_back({{"test", "-e", volume}});
        }
    }
    const auto results = daemon::run_programs(calls, std::chrono::seconds(8));
    for (std::size_t index = 0; index < calls.size(); ++index) {
        if (!results[index].exit_code && daemon::has_program("test")) {
            refuse(calls[index].words.back());
        }
    }
}

}  // namespace

std::optional<corosync::corosync_conf> master_of(const std::string& conf_path) {
    if (conf_path != corosync_path_default || !exists_anywhere({corosync::proxmox_master_path})) {
        return std::nullopt;
    }
    return corosync::read_corosync_conf(corosync::proxmox_master_path);
}

health::qdevice_unit find_qdevice_unit() {
    for (const char* const folder : {"/etc", "/usr/local/lib", "/usr/lib", "/lib"}) {
        const auto text =
            content_of(fmt::format("{}/systemd/system/corosync-qdevice.service", folder));
        if (!text.empty()) {
            return text.contains("diskhb-quorumd") ? health::qdevice_unit::shim
                                                   : health::qdevice_unit::real;
        }
    }
    return health::qdevice_unit::none;
}

setup_check_facts survey_node(const host_config& config, const std::string& socket, bool is_watch) {
    setup_check_facts input;
    input.conf = config::read_node_file(config.corosync_conf);
    input.ring_links = config.links();
    input.has_pcs = exists_anywhere({"/usr/sbin/pcs"});
    input.avoids_faulty_network = config.avoids_faulty_network();
    input.has_shim = find_qdevice_unit() == health::qdevice_unit::shim;
    input.has_crmsh = exists_anywhere({"/usr/sbin/crm"});
    input.has_master = config.corosync_conf == corosync_path_default &&
                       exists_anywhere({corosync::proxmox_master_path});
    auto answers = status::ask_here(config, input.conf, socket);
    refuse_hanging(config, answers.cluster.daemon);
    input.status = std::move(answers.daemon.status);
    input.status_problem = answers.daemon.problem;
    input.status_absence = answers.daemon.why;
    input.links = answers.links;
    input.cluster = answers.cluster;
    look_at_files(config, is_watch, input);
    look_at_settings(config, input);
    look_at_key(config, input);
    status::survey_start(config, is_watch, input);
    if (daemon::is_in_maintenance()) {
        input.closed.emplace_back(std::string("the volumes were not checked: ") +
                                  control::maintenance_text);
    } else {
        look_at_volumes(config.rings, "/sys", input);
    }
    const auto firewall = firewall::read_firewall();
    if (config::has_host_list(config.root)) {
        look_at_firewall(config, firewall, input);
        return input;
    }
    if (!config.rings.empty()) {
        input.users = find_network_users(input.conf, config, input.status);
        input.users.is_cib_closed &= !is_watch;
    }
    if (!is_watch && !config.rings.empty()) {
        input.of_host.push_back(last_drill_finding(read_last_drill(), std::time(nullptr)));
    }
    look_at_services(config, input);
    if (!is_watch) {
        traffic::check_relay(config, input.links.value_or(corosync::link_report()), input.of_host);
    }
    if (!is_watch && !config.rings.empty()) {
        std::ranges::move(
            status::manager_findings(status::survey_managers(config, input.conf, stored_cib())),
            std::back_inserter(input.of_host));
    }
    look_at_firewall(config, firewall, input);
    auto dlm = find_dlm_facts(input.conf, firewall);
    for (const auto& ring : config.rings) {
        const auto& packet =
            dlm.ring_packets.emplace_back(packet_on(ring, input.conf, input.cluster.local_node_id));
        for (auto& closed : obstacles_for("Corosync", packet, firewall)) {
            input.of_host.push_back(std::move(closed).leaving(protection::degraded));
        }
    }
    std::ranges::move(check_dlm(dlm), std::back_inserter(input.of_host));
    if (input.links) {
        const auto& running = input.in_force.emplace(ask_values());
        input.totem_in_file = input.conf.totem;
        corosync::set_crypto(input.conf.totem, running.crypto, corosync::is_encryption_enforced());
    }
    return input;
}

void add_warnings(const host_config& config, setup_check_facts& input) {
    auto& found = input.of_host;
    std::ranges::move(volume::survey_placements(config), std::back_inserter(found));
    if (const auto pair = pacemaker::pair_warning(input.conf)) {
        found.push_back(*pair);
    }
    if (!input.rules || !pacemaker::is_pacemaker_running()) {
        return;
    }
    const auto& rules = *input.rules;
    const auto cib = stored_cib();
    if (const auto race = pacemaker::fence_race_warning(input.conf, rules, cib);
        race && !input.has_master) {
        found.push_back(*race);
    }
    std::ranges::move(pacemaker::ping_warnings(cib), std::back_inserter(found));
    const auto agents = pacemaker::agents_in(cib);
    const bool closes = rules.services != config::service_rule::stay;
    if (closes && !cib.empty() && agents.types.empty()) {
        found.push_back(pacemaker::no_agents_warning(""));
    }
    if (!agents.types.empty() && !exists_anywhere({host::attributes_folder})) {
        found.push_back(pacemaker::stopped_unit_warning());
    }
    if (agents.has_former_rules && closes) {
        found.push_back(pacemaker::former_rules_warning(""));
    }
}

void add_dlm_of_cluster(setup_check_facts& input) {
    auto& cluster = input.cluster;
    cluster.dlm[cluster.local_node_id] =
        status::read_dlm_protocols(input.conf.path);  // root may read more
    std::map<std::string, control::dlm_protocols> nodes;
    for (const auto& node : input.conf.nodes) {
        nodes[cluster.name(node.node_id)] = cluster.dlm[node.node_id];
    }
    if (input.users.has_dlm || input.users.dlm_uses_sctp) {
        input.of_host.push_back(compare_dlm(nodes));
    }
}

}  // namespace diskhb::cli
