// SPDX-License-Identifier: BSD-3-Clause
// The status of a host without Corosync. It cannot ask the others, so it judges what its own
// diskhbd sees. A pure function.
#pragma once

#include "plugin/health/protection.hpp"

namespace diskhb::cli {

cluster_state judge_hosts(const corosync::corosync_conf& hosts, const ring_answer& daemon);

}  // namespace diskhb::cli
