// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/cli/cluster/setup_facts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "diskhb/error.hpp"
#include "plugin/cli/cluster/dlm_check.hpp"
#include "plugin/cli/cluster/last_drill.hpp"
#include "plugin/cli/cluster/setup_plan.hpp"
#include "plugin/cli/common/configured_rings.hpp"
#include "plugin/cli/common/daemon_status.hpp"
#include "plugin/cli/common/relay_firewall.hpp"
#include "plugin/cli/common/text.hpp"
#include "plugin/cli/volume/device_facts.hpp"
#include "plugin/daemon/cluster_config.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/daemon/peer_obstacles.hpp"
#include "plugin/daemon/service_account.hpp"
#include "plugin/drill/cut_guard.hpp"

namespace diskhb::cli {

namespace {

namespace fs = std::filesystem;

bool exists_anywhere(std::initializer_list<const char*> paths) {
    return std::any_of(paths.begin(), paths.end(), [](const char* path) {
        std::error_code ignored;
        return fs::exists(fs::symlink_status(path, ignored));
    });
}

// Without systemd, something else starts the daemons, so assume that they are enabled.
bool is_enabled(const std::string& unit) {
    if (!exists_anywhere({"/run/systemd/system"})) {
        return true;
    }
    const auto path = "/etc/systemd/system/corosync.service.wants/" + unit;
    return exists_anywhere({path.c_str()});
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

void look_at_peers(const control::peers_status& peers, const daemon::firewall& firewall,
                   std::vector<diagnostic>& found) {
    const auto advise = [&](const std::string& text) {
        const diagnostic finding{diagnostic::severity::advice, "peers: " + text};
        if (std::ranges::count(found, finding) == 0) {
            found.push_back(finding);
        }
    };
    daemon::address_pairs sources;
    for (const auto& path : peers.paths) {
        const auto remote = net::parse_ip_address(path.address);
        if (const auto source = net::parse_ip_address(path.source); source && remote) {
            sources.emplace(*source, *remote);
        }
        if (!path.error.empty()) {
            advise(path.error);
        } else if (path.way == "ring") {
            advise(fmt::format("traffic to node {} at {} goes over the ring; repair that network",
                               path.node, path.address));
        } else if (!path.network_answers) {
            advise(
                fmt::format("node {} at {} does not answer probes reliably; check that diskhbd "
                            "runs there with peers = "
                            "true, and that both firewalls accept UDP port {}, also on {}",
                            path.node, path.address, peers.port, peers.interface));
        }
    }
    std::ranges::for_each(daemon::peer_obstacles(sources, peers.interface, firewall), advise);
}

void look_at_drill_and_firewall(const daemon::firewall& firewall, setup_check_facts& input) {
    input.of_host.push_back(last_drill_finding(read_last_drill(), std::time(nullptr)));
    if (!input.status) {
        return;
    }
    if (input.status->peers) {
        look_at_peers(*input.status->peers, firewall, input.of_host);
    }
    for (const auto& route : input.status->routes) {
        if (const auto warning = relay_firewall_warning(route, firewall); !warning.empty()) {
            input.of_host.push_back(
                {diagnostic::severity::advice, fmt::format("route {}: {}", route.name, warning)});
        }
    }
}

}  // namespace

std::string corosync_path_in(const std::string& config) {
    return exists_anywhere({config.c_str()}) ? volumes_in(config).corosync_conf
                                             : corosync_path_default;
}

std::string corosync_section(const std::string& conf_path) {
    return conf_path == corosync_path_default
               ? std::string()
               : fmt::format("\n[corosync]\nconf = {}\n", toml_string(conf_path));
}

bool has_qdevice_shim() {
    return exists_anywhere({"/lib/systemd/system/corosync-qdevice.service",
                            "/etc/systemd/system/corosync-qdevice.service"});
}

setup_check_facts gather_setup(const setup_places& places) {
    setup_check_facts input;
    input.conf = corosync::read_corosync_conf(places.conf);
    std::vector<configured_ring> rings;
    if (exists_anywhere({places.config.c_str()})) {
        rings = configured_rings(places.config);
        input.ring_links = links_of(rings);
        if (daemon::is_in_maintenance()) {
            input.closed.emplace_back(std::string("the volumes were not checked: ") +
                                      daemon::maintenance_text);
        } else {
            look_at_volumes(rings, places.sys_root, input);
        }
    }
    for (const auto& file : {places.config, places.conf}) {
        if (!daemon::why_closed_to_service(file, daemon::volume_access::read).empty()) {
            input.closed.push_back(
                fmt::format("{}: the daemons' user {} is not allowed to read it: give the file "
                            "mode 644, and its folders mode 755",
                            file, daemon::service_account));
        }
    }
    try {
        input.status = ask_status<control::ring_daemon_status>(places.socket);
    } catch (const setup_error& problem) {
        input.status_problem = problem.what();
    }
    input.users = find_network_users(input.conf, rings, input.status);
    const auto firewall = daemon::read_firewall();
    look_at_drill_and_firewall(firewall, input);
    std::ranges::move(check_dlm(find_dlm_facts(input.conf, rings, firewall)),
                      std::back_inserter(input.of_host));
    input.has_pcs = exists_anywhere({"/usr/sbin/pcs"});
    input.has_nft = !drill::nft_program().empty();
    input.has_shim = has_qdevice_shim();
    input.is_enabled = is_enabled("diskhbd.service");
    input.is_quorum_enabled = is_enabled("diskhb-quorumd.service");
    return input;
}

}  // namespace diskhb::cli
