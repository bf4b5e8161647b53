// SPDX-License-Identifier: BSD-3-Clause
// What became of knet's packets to one address in some time. A plain value.
#pragma once

#include <algorithm>
#include <cstdint>

namespace diskhb::sensor {

struct flow_tally {
    std::uint64_t receipts = 0;
    std::uint64_t arrived = 0;
    std::uint64_t timely = 0;   // acknowledged within the wait
    std::uint64_t lost = 0;     // a later packet has arrived, and the receiver has missed nothing
    std::uint64_t gaps = 0;     // runs of lost packets
    std::uint64_t outages = 0;  // long gaps
    std::uint64_t copied = 0;
    std::uint32_t largest_arrived = 0;  // bytes
    std::uint32_t smallest_lost = UINT32_MAX;

    void add(const flow_tally& more) noexcept {
        receipts += more.receipts;
        arrived += more.arrived;
        timely += more.timely;
        lost += more.lost;
        gaps += more.gaps;
        outages += more.outages;
        copied += more.copied;
        largest_arrived = std::max(largest_arrived, more.largest_arrived);
        smallest_lost = std::min(smallest_lost, more.smallest_lost);
    }
    double loss_share() const noexcept {
        return lost == 0 ? 0 : static_cast<double>(lost) / static_cast<double>(lost + arrived);
    }
};

}  // namespace diskhb::sensor
