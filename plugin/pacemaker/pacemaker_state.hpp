// SPDX-License-Identifier: BSD-3-Clause
// Queries the state of Pacemaker on this node through its C APIs: pacemakerd's ping
// (crm/common/ipc_pacemakerd.h) and the local CIB (crm/cib.h). Each call may block until the daemon
// behind it replies: the caller must limit the run time of the process. Not thread-safe.
#pragma once

#include "plugin/control/pacemaker_status.hpp"

namespace diskhb::pacemaker {

// Must be called once, before the other functions. Loads the schemas, and stops Pacemaker's
// libraries from logging to syslog and stderr.
void prepare();

control::pacemakerd_status ask_pacemakerd();
// Honours the environment variable CIB_file, like Pacemaker's own tools. The result contains only
// the cluster options that determine how Pacemaker reacts to a loss of nodes.
control::cib_status ask_cib();

}  // namespace diskhb::pacemaker
