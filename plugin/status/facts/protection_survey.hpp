// SPDX-License-Identifier: BSD-3-Clause
// Gathers all that judge_all() needs, for check, status and set-up. Not thread-safe.
#pragma once

#include "plugin/config/host_config.hpp"
#include "plugin/status/findings/cluster_check.hpp"

namespace diskhb::status {

// These throw setup_error if corosync.conf cannot be read.

// Looks at everything, and waits for a volume that hangs.
cluster_check check_cluster(const cli::host_config& config, const std::string& socket,
                            bool with_others);

// Gives the same level. But it looks at the next reboot only if the present has no fault, and waits
// for no volume. `is_watch`: see survey_node().
cluster_state survey_protection(const cli::host_config& config, const std::string& socket,
                                bool is_watch = false);

// What is known if the files cannot be read.
cluster_state protection_without_files(const setup_error& problem, const std::string& socket);

finding finding_of(const setup_error& problem);

}  // namespace diskhb::status
