// SPDX-License-Identifier: BSD-3-Clause
// Which of several rings carries Corosync's packets to a node. knet takes the lowest link that is
// up, however slow its array is. Pure; thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>
#include <utility>

namespace diskhb::paths {

// A ring on which the node is heard in time.
struct sound_ring {
    unsigned link = 0;
    bool is_up = false;                // knet has connected it to the node
    std::chrono::nanoseconds lag{0};   // the median of many minutes
    std::chrono::nanoseconds wait{0};  // see mean_wait()
};

// The mean age of a ring's pending I/O, after one more look. It follows the array within a second.
constexpr std::chrono::nanoseconds mean_wait(std::chrono::nanoseconds mean,
                                             std::chrono::nanoseconds pending) noexcept {
    return mean + (pending - mean) / 8;
}

// Returns the link. Of rings that are about equal, the first wins; the `former` choice gets a lead,
// since each change reorders packets.
constexpr std::optional<unsigned> choose_ring(std::span<const sound_ring> offers,
                                              std::optional<unsigned> former) noexcept {
    using namespace std::chrono_literals;
    // A ring that takes longer to be read, such as one between sites, is the last choice. Among
    // many nodes, all spare rings do.
    auto least = std::chrono::nanoseconds::max();
    for (const sound_ring& each : offers) {
        least = std::min(least, each.lag);
    }
    const auto rank = [least](const sound_ring& ring) {
        return std::pair(ring.is_up, ring.lag <= 150ms || ring.lag - least <= 50ms);
    };
    const sound_ring* best = nullptr;
    for (const sound_ring& each : offers) {
        const auto margin = each.link == former ? 2ms : 10ms;
        if (best == nullptr || rank(each) > rank(*best) ||
            (rank(each) == rank(*best) && 2 * each.wait + margin < best->wait)) {
            best = &each;
        }
    }
    return best == nullptr ? std::nullopt : std::optional(best->link);
}

}  // namespace diskhb::paths
