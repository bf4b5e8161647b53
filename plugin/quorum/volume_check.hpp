// SPDX-License-Identifier: BSD-3-Clause
// Checks whether the configured quorum volumes are usable, for diskhb-quorumd --check. The daemon
// itself checks them on its disk threads.
#pragma once

#include <string>

#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/quorum/lease/majority.hpp"

namespace diskhb::quorumd {

struct disk_options;
disk_options disk_options_for(const quorum_config& config, const std::string& path,
                              std::size_t index, std::uint64_t incarnation);
// The configured paths by volume index: first `volumes`, then those of `new_volumes` that are not
// in `volumes`.
std::vector<std::string> volume_paths(const quorum_config& config);
// Returns the set of volumes with these paths. `all` contains every path, by volume index.
volume_mask mask_of(const std::vector<std::string>& paths, const std::vector<std::string>& all);

// Returns one line per volume. A missing or failing volume is not an error: the daemon starts
// without it and uses it once it is available. Throws setup_error if a volume is unsuitable, or if
// the daemon's account is not allowed to write to it. Only reads the volumes; blocks while a volume
// hangs.
std::string check_volumes(const quorum_config& config);

}  // namespace diskhb::quorumd
