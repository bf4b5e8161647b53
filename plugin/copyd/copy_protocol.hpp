// SPDX-License-Identifier: BSD-3-Clause
// The replies of diskhb-copyd on its control socket, and its log messages (diskhb-copyd(8)). Pure
// functions; thread-safe.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "copy/copy_job.hpp"
#include "plugin/config/ring_config.hpp"

namespace diskhb::copyd {

struct copy_snapshot {
    const ringd::ring_config* ring = nullptr;
    copy::copy_job_status job;
};

// The reply to a status request, without the trailing newline.
std::string copy_status_reply(const ringd::daemon_config& config,
                              const std::vector<copy_snapshot>& rings, std::chrono::seconds uptime);

// A summary for `systemctl status`, such as "dhb0 copying to /dev/mapper/diskhb-remote".
std::string copy_summary(const copy_snapshot& ring);
// The log line for a change in a ring's state or error.
std::string copy_change_text(const copy_snapshot& ring);

}  // namespace diskhb::copyd
