// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/types.h>

#include "plugin/corosync/cs_error.hpp"

namespace diskhb::corosync {

// The id of Corosync's process, from the credentials of a new connection: only root can read its
// pid file. ESRCH: it runs outside our PID namespace. Blocks while Corosync hangs.
result<pid_t> process_id();

}  // namespace diskhb::corosync
