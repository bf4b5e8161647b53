// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/volume_check.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/clock.hpp"
#include "plugin/quorum/volume/disk_thread.hpp"
#include "plugin/quorum/volume/disk_volume.hpp"
#include "plugin/volume/volume_check.hpp"

namespace diskhb::quorumd {

std::vector<std::string> volume_paths(const quorum_config& config) {
    auto paths = config.volumes;
    for (const auto& path : config.new_volumes) {
        if (!std::ranges::contains(paths, path)) {
            paths.push_back(path);
        }
    }
    return paths;
}

volume_mask mask_of(const std::vector<std::string>& paths, const std::vector<std::string>& all) {
    volume_mask mask = 0;
    for (std::size_t index = 0; index < all.size(); ++index) {
        if (std::ranges::contains(paths, all[index])) {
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
        if (!failure) {
            daemon::volume_demand demand{.cluster_name = config.cluster_name,
                                         .key = config.key,
                                         .table = format::block_kind::quorum};
            std::ranges::transform(config.nodes, std::back_inserter(demand.nodes),
                                   &cluster_node::node_id);
            daemon::check_volume(options.path, demand);
        }
        text += failure ? fmt::format("{}; the daemon would start without it\n", failure->text)
                        : fmt::format("{}: belongs to cluster '{}' and has a slot for every node\n",
                                      options.path, config.cluster_name);
    }
    return text;
}

}  // namespace diskhb::quorumd
