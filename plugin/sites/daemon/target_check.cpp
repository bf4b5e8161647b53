// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/sites/daemon/target_check.hpp"

#include <fmt/format.h>

#include <cerrno>

#include "copy/copy_target.hpp"
#include "plugin/volume/volume_check.hpp"

namespace diskhb::copyd {
namespace {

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

}  // namespace

std::string check_targets(const ringd::daemon_config& config) {
    std::string text;
    for (const auto& ring : config.rings) {
        if (ring.roles.copy.mode == ringd::copy_mode::builtin) {
            text += check_target(config, ring);
        }
    }
    return text;
}

}  // namespace diskhb::copyd
