// SPDX-License-Identifier: BSD-3-Clause
// Maintenance of the storage (doc/admin/storage.md). A node is in maintenance while a file exists.
// A daemon that starts then waits, before it opens a volume. A running daemon that gets SIGHUP then
// stops as usual, and executes its program again: this ends all its threads and their I/O, while
// systemd and Pacemaker see the same process.
#pragma once

#include <string>

#include "base/owned_fd.hpp"
#include "plugin/control/answers.hpp"

namespace diskhb::daemon {

// Contains the name of the node.
inline constexpr const char* maintenance_path = "/etc/diskhb/maintenance";

bool is_in_maintenance();

// Whether the node is in maintenance, or `diskhb maintenance off` still waits for the daemons.
bool is_outage_planned();
// Makes is_outage_planned() true in all processes until the result is closed.
owned_fd extend_planned_outage();

// The phase of this daemon's process. Main thread only.
enum class process_phase { starting, running, entering_maintenance, exiting };
process_phase& this_process_phase();

// Replaces the process by a new start of the same program. Throws setup_error if that fails.
[[noreturn]] void execute_again(char** argv);

}  // namespace diskhb::daemon
