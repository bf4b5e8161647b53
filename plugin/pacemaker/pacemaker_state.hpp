// SPDX-License-Identifier: BSD-3-Clause
// Queries the state of Pacemaker on this node through its C APIs: pacemakerd's ping
// (crm/common/ipc_pacemakerd.h), the local CIB (crm/cib.h), and the fencer's history
// (crm/stonith-ng.h). Each call may block until the daemon behind it replies: the caller must limit
// the run time of the process. Not thread-safe.
#pragma once

#include <cstddef>

#include "plugin/control/pacemaker_status.hpp"

namespace diskhb::pacemaker {

// Must be called once, before the other functions. Loads the schemas, and stops Pacemaker's
// libraries from logging to syslog and stderr.
void prepare();

control::pacemakerd_status ask_pacemakerd();
// Honours the environment variable CIB_file, like Pacemaker's own tools. The result contains only
// the cluster options that determine how Pacemaker reacts to a loss of nodes.
control::cib_status ask_cib();
inline constexpr std::size_t fencing_events_max = 32;  // most events returned by ask_fencer()
control::fencing_status ask_fencer();

}  // namespace diskhb::pacemaker
