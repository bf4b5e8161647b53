// SPDX-License-Identifier: BSD-3-Clause
// diskhbd: a Corosync link over a shared volume. See diskhbd(8).
#include <fmt/core.h>
#include <spdlog/logger.h>

#include <utility>

#include "plugin/config/ring_config.hpp"
#include "plugin/config/tuning_config.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/daemon/program.hpp"
#include "plugin/daemon/startup_wait.hpp"
#include "plugin/host/peer_obstacles.hpp"
#include "plugin/ringd/config/address_conflict.hpp"
#include "plugin/ringd/config/volume_check.hpp"
#include "plugin/ringd/daemon.hpp"

namespace {

using namespace diskhb;
using namespace diskhb::daemon;
using namespace diskhb::ringd;

int run(const program_options& chosen) {
    const auto read = [path = chosen.config] { return read_config(path, real_host()); };
    if (chosen.check) {
        const auto config = read();
        net::netlink kernel;
        const auto present = host_addresses(kernel);
        for (const auto& ring : config.rings) {
            if (const auto conflict = address_conflict(ring, present); !conflict.empty()) {
                throw setup_error(exit_config, conflict);
            }
            if (const auto warning = shared_network_warning(ring, present); !warning.empty()) {
                fmt::print("warning: {}\n", warning);
            }
            if (const auto warning = ttl_warning(ring.interface, ring.engine); !warning.empty()) {
                fmt::print("warning: {}\n", warning);
            }
        }
        address_pairs sources;
        for (const auto& path : config.peers.paths) {
            if (!config.peers.ring.empty()) {
                sources.emplace(path.source, path.address);
            }
        }
        const auto rules = sources.empty() ? firewall{} : read_firewall();
        for (const auto& each :
             peer_obstacles(sources, route_interface_of(config.peers.ring), rules)) {
            fmt::print("warning: peers: {}\n", each);
        }
        fmt::print("{}", describe(config));
        fmt::print("{}", check_volumes(config));
        return exit_ok;
    }
    const auto log = make_logger("diskhbd");
    auto config = wait_for_config(
        {"diskhbd", [path = chosen.config] { return sockets_in(path).control_socket; }}, read,
        *log);
    if (!config) {
        return exit_ok;
    }
    for (const auto& ring : config->rings) {
        if (const auto warning = ttl_warning(ring.interface, ring.engine); !warning.empty()) {
            log->warn("{}", warning);
        }
    }
    lock_memory(*log);
    avoid_oom_killer(*log);
    if (!config->peers.ring.empty()) {
        become_io_flusher(*log);
    }
    if (config->realtime) {
        become_realtime(*log);
    }
    ring_daemon(std::move(*config), chosen.config, *log).run();
    return exit_ok;
}

}  // namespace

int main(int argc, char** argv) {
    return run_program(argc, argv, "diskhbd", "Carries a Corosync link over a shared volume.", run);
}
