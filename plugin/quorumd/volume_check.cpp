// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorumd/volume_check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/clock.hpp"
#include "plugin/host/service_account.hpp"
#include "plugin/quorumd/volume/disk_thread.hpp"
#include "plugin/quorumd/volume/disk_volume.hpp"

namespace diskhb::quorumd {

std::vector<std::string> volume_paths(const quorum_config& config) {
    auto paths = config.volumes;
    for (const auto& path : config.new_volumes) {
        if (std::find(paths.begin(), paths.end(), path) == paths.end()) {
            paths.push_back(path);
        }
    }
    return paths;
}

volume_mask mask_of(const std::vector<std::string>& paths, const std::vector<std::string>& all) {
    volume_mask mask = 0;
    for (std::size_t index = 0; index < all.size(); ++index) {
        if (std::find(paths.begin(), paths.end(), all[index]) != paths.end()) {
            mask |= volume_mask{1} << index;
        }
    }
    return mask;
}

disk_options disk_options_for(const quorum_config& config, const std::string& path,
                              std::size_t index, std::uint64_t incarnation) {
    disk_options options;
    options.index = index;
    options.path = path;
    options.cluster_name = config.cluster_name;
    options.key = config.key;
    options.node_id = config.node_id;
    options.incarnation = incarnation;
    options.poll_interval = config.times.interval / 2;
    options.reopen_interval = config.times.interval;
    return options;
}

std::string check_volumes(const quorum_config& config) {
    std::string text;
    const auto paths = volume_paths(config);
    const auto claims = std::make_shared<volume_claims>(paths.size());
    for (std::size_t index = 0; index < paths.size(); ++index) {
        const disk_options options = disk_options_for(config, paths[index], index, 0);
        disk_volume volume(
            options,
            std::make_unique<device::path_source>(
                options.path, device::path_source::access::read_write, device::backend::posix),
            [&] { return identify_device(options.path); }, claims,
            std::make_shared<system_clock>());
        volume.open();
        const auto& failure = volume.failure();
        if (failure && failure->is_lasting) {
            throw setup_error(failure->exit_code, failure->text);
        }
        for (const auto& node : config.nodes) {
            if (!failure && volume.slots().slot_of(node.node_id) == format::no_slot) {
                throw setup_error(
                    exit_config,
                    options.path + ": " + format::no_slot_text(volume.slots(), node.node_id));
            }
        }
        auto closed = daemon::why_closed_to_service(options.path, daemon::volume_access::write);
        if (closed.empty() && !failure && volume.is_sealed()) {
            closed = daemon::why_key_is_closed(config.key.file);
        }
        if (!closed.empty()) {
            throw setup_error(exit_permission, closed);
        }
        text += failure ? fmt::format("{}; the daemon would start without it\n", failure->text)
                        : fmt::format("{}: belongs to cluster '{}' and has a slot for every node\n",
                                      options.path, config.cluster_name);
    }
    return text;
}

}  // namespace diskhb::quorumd
