// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/volume/commands/copy_lag.hpp"

#include <algorithm>
#include <cmath>

#include "device/same_place.hpp"
#include "diskhb/error.hpp"
#include "plugin/command/daemon_status.hpp"

namespace diskhb::cli {
namespace {

std::uint64_t whole_us(double lag_us) {
    return static_cast<std::uint64_t>(std::ceil(std::max(0.0, lag_us)));
}

copy_lag lag_of(const control::ring_status& ring) {
    copy_lag lag;
    lag.ring = ring.interface;
    for (const auto& area : ring.receive) {
        lag.nodes.append_range(area.nodes);
    }
    for (const auto& peer : ring.peers) {
        if (!std::ranges::contains(lag.nodes, peer.node)) {
            continue;
        }
        // The recent maximum, so that an outage of the link between the sites is forgotten
        // after a while.
        const auto most_us = whole_us(peer.lag_us_recent_most.value_or(0));
        if (most_us == 0) {
            lag.unheard.push_back(peer.node);
        }
        lag.us_p99 = std::max(lag.us_p99, whole_us(peer.lag_us_p99));
        lag.us_max = std::max(lag.us_max, most_us);
    }
    // A percentile of a histogram may exceed the measured maximum.
    lag.us_p99 = std::min(lag.us_p99, lag.us_max);
    return lag;
}

}  // namespace

std::optional<copy_lag> find_copy_lag(const control::ring_daemon_status& status,
                                      const std::string& volume) {
    for (const auto& ring : status.rings) {
        if (!ring.receive.empty() && device::is_same_place(ring.volume, volume)) {
            return lag_of(ring);
        }
    }
    return std::nullopt;
}

std::optional<copy_lag> ask_copy_lag(const std::string& socket_path, const std::string& volume) {
    try {
        return find_copy_lag(ask_status<control::ring_daemon_status>(socket_path), volume);
    } catch (const setup_error&) {
        return std::nullopt;
    }
}

}  // namespace diskhb::cli
