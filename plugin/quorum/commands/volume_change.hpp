// SPDX-License-Identifier: BSD-3-Clause
// Judges the steps of `diskhb quorum volumes` by the status of diskhb-quorumd. The administrator
// edits all files and unmaps volumes as a step tells, so it succeeds only when the volumes that it
// means are in force on all live nodes. Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "plugin/control/quorum_status.hpp"

namespace diskhb::quorumd {

using path_set = std::set<std::string>;

// The keys `volumes` and `new_volumes` of diskhb.toml.
struct quorum_volume_keys {
    std::string path;
    std::vector<std::string> volumes;
    std::vector<std::string> new_volumes;
    std::string problem;  // why the file cannot be read
};

// What `change` still waits for, in one line; empty if this node takes part in the change.
std::string wait_to_begin(const control::quorum_daemon_status& status,
                          const quorum_volume_keys& file);
// What the administrator does after `change`.
std::string next_after_begin(const control::quorum_daemon_status& status,
                             const quorum_volume_keys& file);

enum class change_end : std::uint8_t { finish, take_back };

// The volumes that are to be in force after this step. `status` is from before the request. Throws
// setup_error(exit_unsafe) if the step cannot lead to the volumes that the file names for it.
path_set volumes_meant(change_end end, const control::quorum_daemon_status& status,
                       const quorum_volume_keys& file);
// What the step still waits for, in one line; empty if all live nodes use `meant` alone. Throws
// setup_error(exit_unsafe) if waiting cannot lead there.
std::string wait_to_end(change_end end, const control::quorum_daemon_status& status,
                        const path_set& meant);
// What the administrator does after the step.
std::string next_after_end(const path_set& in_force);

}  // namespace diskhb::quorumd
