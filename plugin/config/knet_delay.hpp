// SPDX-License-Identifier: BSD-3-Clause
// How long knet may take to notice that a link has failed, or is back.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "plugin/corosync/conf/corosync_conf.hpp"

namespace diskhb::config {

// A link is up again after pong_count + 1 pongs (received_pong in libknet).
inline std::chrono::milliseconds knet_delay_of(const corosync::corosync_conf& conf) {
    std::int64_t longest_ms = 0;
    for (const corosync::knet_link& link : conf.links) {
        if (link.configured) {
            longest_ms = std::max({longest_ms, std::int64_t{link.ping_timeout_ms},
                                   (std::int64_t{link.pong_count} + 1) * link.ping_interval_ms});
        }
    }
    return std::chrono::milliseconds(longest_ms);
}

}  // namespace diskhb::config
