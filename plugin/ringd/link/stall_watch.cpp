// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/link/stall_watch.hpp"

#include <fmt/format.h>
#include <spdlog/logger.h>

#include <chrono>
#include <utility>

namespace diskhb::ringd {

namespace {

// Less than the four lost probes after which the other nodes give up on ours (peer_policy.hpp).
constexpr std::chrono::milliseconds netlink_request_wait{500};
// Less than half of WatchdogSec in diskhbd.service.
constexpr std::chrono::milliseconds netlink_total_wait{3000};

}  // namespace

void stall_watch::start() { kernel_.limit_waiting(netlink_request_wait, netlink_total_wait); }

bool stall_watch::look() {
    if (const auto text = problem(); text && !std::exchange(is_logged_, true)) {
        log_.warn("{}", *text);
    }
    kernel_.recover();
    if (kernel_.stall() || !std::exchange(is_logged_, false)) {
        return false;
    }
    log_.info("the kernel answers netlink requests again");
    return true;
}

std::optional<std::string> stall_watch::problem() const {
    const auto stall = kernel_.stall();
    if (!stall) {
        return std::nullopt;
    }
    return fmt::format(
        "the kernel has not answered a netlink request for {:.1f} s, so interfaces and routes "
        "cannot be changed; look in dmesg for a network driver that hangs, and do not restart "
        "diskhbd",
        std::chrono::duration<double>(*stall).count());
}

}  // namespace diskhb::ringd
