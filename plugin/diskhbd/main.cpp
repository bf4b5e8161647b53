// SPDX-License-Identifier: BSD-3-Clause
// diskhbd: a Corosync link over a shared volume. See diskhbd(8).
#include <spdlog/logger.h>
#include <unistd.h>

#include <utility>

#include "device/key_file.hpp"
#include "plugin/config/ring_config.hpp"
#include "plugin/config/tuning_config.hpp"
#include "plugin/daemon/capabilities.hpp"
#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/daemon/program.hpp"
#include "plugin/daemon/startup_wait.hpp"
#include "plugin/diskhbd/daemon.hpp"
#include "plugin/firewall/firewall_reader.hpp"
#include "plugin/firewall/peer_obstacles.hpp"
#include "plugin/host/address_conflict.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/volume/raw_key.hpp"
#include "plugin/volume/volume_check.hpp"

namespace {

using namespace diskhb;
using namespace diskhb::daemon;
using namespace diskhb::ringd;

void warn(const std::string& text) { print_safely(text.empty() ? "" : "warning: " + text); }

std::string key_warning(const daemon_config& config) {
    const auto& key = config.rings.front().engine.key;
    const auto keys = device::read_keys(key);
    return keys && !keys->front()->is_listed() ? volume::raw_key_text(key.file) : "";
}

// diskhbd reads only a part of corosync.conf. Not for its start: the ring must not wait for
// Corosync.
void have_corosync_test(const std::string& path) {
    std::string why;
    try {
        if (geteuid() != 0) {
            throw setup_error(exit_permission, "only root can have Corosync test it");
        }
        why = cli::refusal_of_corosync(read_text(path));
    } catch (const setup_error& problem) {
        warn(path + ": not tested: " + problem.what());
    }
    if (!why.empty()) {
        throw setup_error(exit_config, path + ": Corosync would refuse it: " + why);
    }
}

int check(const daemon_config& config, const std::string& path) {
    net::netlink kernel;
    const auto present = host_addresses(kernel);
    for (const auto& ring : config.rings) {
        refuse_invisible(path, volume_paths(ring.roles));
        if (const auto conflict = address_conflict(ring, present); !conflict.empty()) {
            throw setup_error(exit_config, conflict);
        }
        warn(shared_network_warning(ring, present));
        warn(ttl_warning(ring.interface, ring.engine));
    }
    address_pairs sources;
    for (const auto& each : config.peers.paths) {
        if (!config.peers.ring.empty()) {
            sources.emplace(each.source, each.address);
        }
    }
    const auto rules = sources.empty() ? daemon::firewall{} : diskhb::firewall::read_firewall();
    for (const auto& each : peer_obstacles(sources, route_interface_of(config.peers.ring), rules)) {
        warn(each.text);
    }
    warn(key_warning(config));
    print_safely(describe(config));
    print_safely(check_volumes(config).text);
    if (config.corosync_conf_path != path) {
        have_corosync_test(config.corosync_conf_path);
    }
    return exit_ok;
}

int run(const program_options& chosen) {
    toml::table root;
    const auto read = [&root, path = chosen.config] {
        root = parse_toml(read_text(path), path);
        return config_in(root, path, real_host());
    };
    if (chosen.check) {
        return check(read(), chosen.config);
    }
    const auto log = make_logger("diskhbd");
    auto config = wait_for_config(
        {"diskhbd", [path = chosen.config] { return sockets_in(path).control_socket; }}, read,
        *log);
    if (!config) {
        return exit_ok;
    }
    take_log_level(*log, root, chosen.config);
    for (const auto& ring : config->rings) {
        if (const auto warning = ttl_warning(ring.interface, ring.engine); !warning.empty()) {
            log->warn("{}", warning);
        }
    }
    // A process that has read a key writes no core file, so it does not without need.
    const bool is_sealed = config->rings.front().engine.key.requires_seal();
    if (const auto warning = is_sealed ? key_warning(*config) : ""; !warning.empty()) {
        log->warn("{}", warning);
    }
    keep_memory(*log);
    if (!config->peers.ring.empty()) {
        become_io_flusher(*log);
    }
    give_up_capability(CAP_SYS_RESOURCE);
    if (config->realtime) {
        become_realtime(*log);
    }
    ring_daemon(std::move(*config), std::move(root), chosen.config, *log).run();
    return exit_ok;
}

}  // namespace

int main(int argc, char** argv) {
    return run_program(argc, argv, "diskhbd", "Carries a Corosync link over a shared volume.", run);
}
