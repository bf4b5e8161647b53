// SPDX-License-Identifier: BSD-3-Clause
// diskhb-copyd: copies this node's writes from its send volume to a volume at the other site; see
// diskhb-copyd(8).
#include <fmt/format.h>
#include <spdlog/logger.h>

#include <cerrno>

#include "copy/copy_target.hpp"
#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/daemon/program.hpp"
#include "plugin/daemon/startup_wait.hpp"
#include "plugin/sites/daemon/copy_daemon.hpp"
#include "plugin/volume/volume_check.hpp"

namespace {

using namespace diskhb;
using namespace diskhb::copyd;
using namespace diskhb::daemon;
using namespace diskhb::ringd;

std::string check_target(const ringd::daemon_config& config, const ringd::ring_config& ring) {
    const auto& source_path = ring.roles.send_volume;
    const auto opened = daemon::check_volume(
        source_path, {config.cluster_name, ring.engine.key, daemon::volume_access::read});
    if (!opened) {
        return fmt::format("ring {}: {} is missing; copying starts when it appears\n",
                           ring.interface, source_path);
    }
    const auto target = copy::open_target(source_path, opened->superblock, ring.roles.copy.target,
                                          device::backend::automatic);
    if (target.is_refused) {
        throw setup_error(exit_config, target.error);
    }
    if (target.io_errno == EROFS) {
        throw setup_error(exit_volume, target.error);  // read-only: waiting would not help
    }
    if (const auto why =
            daemon::why_closed_to_service(ring.roles.copy.target, daemon::volume_access::write);
        !why.empty()) {
        throw setup_error(exit_permission, why);
    }
    return target.error.empty() ? fmt::format("ring {}: {} can be used as the copy target\n",
                                              ring.interface, ring.roles.copy.target)
                                : fmt::format("ring {}: {}; copying starts when it can be used\n",
                                              ring.interface, target.error);
}

// Returns one line for each ring with copy = "builtin". A missing source or target is not an error.
// Throws setup_error with an exit code from diskhb(8) if the source is not a volume of the cluster,
// if the target is unsuitable or read-only, or if the service account is not allowed to open one of
// them. Opens the target for writing, but writes nothing.
std::string check_targets(const ringd::daemon_config& config) {
    std::string text;
    for (const auto& ring : config.rings) {
        if (ring.roles.copy.mode == ringd::copy_mode::builtin) {
            text += check_target(config, ring);
        }
    }
    return text;
}

int run(const program_options& chosen) {
    const auto read = [path = chosen.config] { return read_config(path, real_host()); };
    if (chosen.check) {
        const auto config = read();
        refuse_nothing_to_copy(config);
        print_safely(describe(config));
        print_safely(check_targets(config));
        return exit_ok;
    }
    const auto log = make_logger("diskhb-copyd");
    startup_options waiting{"diskhb-copyd",
                            [path = chosen.config] { return sockets_in(path).copy_socket; }};
    waiting.announces_maintenance = false;  // its account may have no access to Corosync
    const auto config = wait_for_config(waiting, read, *log);
    if (!config) {
        return exit_ok;
    }
    read_log_level(*log, chosen.config);
    keep_memory(*log);
    copy_daemon(*config, *log).run(chosen.config);
    return exit_ok;
}

}  // namespace

int main(int argc, char** argv) {
    return run_program(argc, argv, "diskhb-copyd",
                       "Replicates this node's writes on a diskhb volume to the other site.", run);
}
