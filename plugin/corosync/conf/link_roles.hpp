// SPDX-License-Identifier: BSD-3-Clause
// Which links of corosync.conf are networks, and which link knet prefers. Pure functions;
// thread-safe.
#pragma once

#include <vector>

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::corosync {

// The configured links that are not among `ring_links`, in ascending order.
std::vector<unsigned> network_links(const corosync_conf& conf,
                                    const std::vector<unsigned>& ring_links);

// Whether knet prefers `link` to `other`. The higher priority wins or, on a tie, the lower number
// (libknet/links.c). Both must be less than link_count_max.
bool takes_precedence(const corosync_conf& conf, unsigned link, unsigned other);

}  // namespace diskhb::corosync
