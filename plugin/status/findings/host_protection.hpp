// SPDX-License-Identifier: BSD-3-Clause
// The status of a host without Corosync. It cannot ask the others, so it judges what its own
// diskhbd sees. A pure function.
#pragma once

#include "plugin/net/ip_address.hpp"
#include "plugin/status/findings/protection.hpp"

namespace diskhb::status {

// `addresses`: those of this host, if they are known.
cluster_state judge_hosts(const corosync::corosync_conf& hosts, const health::ring_answer& daemon,
                          const std::vector<net::ip_address>& addresses = {});

}  // namespace diskhb::status
