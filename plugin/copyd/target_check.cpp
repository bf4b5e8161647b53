// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/copyd/target_check.hpp"

#include <fmt/format.h>

#include <cerrno>

#include "copy/copy_target.hpp"
#include "device/volume.hpp"
#include "device/volume_error.hpp"
#include "plugin/host/service_account.hpp"

namespace diskhb::copyd {
namespace {

std::string check_target(const ringd::daemon_config& config, const ringd::ring_config& ring) {
    const auto& source_path = ring.roles.send_volume;
    device::path_source source(source_path, device::path_source::access::read_only);
    const auto opened = device::open_volume(source, config.cluster_name, device::volume_timeout,
                                            device::volume_use::writing, ring.engine.key);
    if (opened.has_error() && opened.error() == errc::wrong_cluster) {
        throw setup_error(exit_cluster, fmt::format("{}: is not a volume of cluster '{}'",
                                                    source_path, config.cluster_name));
    }
    if (opened.has_error() && opened.error() != boost::system::errc::no_such_file_or_directory) {
        throw device::volume_error(source_path, opened.error());
    }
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
    for (const auto& why :
         {daemon::why_closed_to_service(source_path, daemon::volume_access::read),
          daemon::why_closed_to_service(ring.roles.copy.target, daemon::volume_access::write)}) {
        if (!why.empty()) {
            throw setup_error(exit_permission, why);
        }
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
