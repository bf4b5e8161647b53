// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/facts/placement_survey.hpp"

#include <set>

#include "plugin/daemon/maintenance.hpp"
#include "plugin/volume/findings/placement_check.hpp"
#include "plugin/volume/tools/placement_reader.hpp"

namespace diskhb::volume {

std::vector<finding> survey_placements(const cli::host_config& config) {
    std::vector<finding> found;
    if (daemon::is_in_maintenance()) {
        return found;
    }
    const auto shared = config.shared_volumes();
    for (const auto& path : std::set(shared.begin(), shared.end())) {
        const bool is_quorum_volume = std::ranges::contains(config.quorum_volumes, path);
        std::ranges::move(placement_warnings(path, placement_of(path), is_quorum_volume),
                          std::back_inserter(found));
    }
    return found;
}

}  // namespace diskhb::volume
