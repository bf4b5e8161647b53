// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/corosync/conf/iops_advice.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "base/poll_price.hpp"
#include "diskhb/node_options.hpp"
#include "plugin/corosync/conf/timer_advice.hpp"

namespace diskhb::corosync {

iops_needs iops_needed(unsigned nodes, bool has_quorum_disk) {
    // diskhb-quorumd writes once and reads twice in each interval of 500 ms.
    const std::uint32_t quorum = has_quorum_disk ? 6 : 0;
    const auto beats =
        static_cast<std::uint32_t>(std::chrono::seconds(1) / node_options().beat_interval);
    // knet's pings cost about a write and a read for each other node.
    const std::uint32_t spare = 1000 / spare_poll_ms(nodes) + beats + 2 * (nodes - 1) + quorum;
    // The writes, and the reads that find data, are about as many as the polls that find none.
    const auto busy = static_cast<std::uint32_t>(2'000'000'000 / empty_poll_price_ns(nodes, 0));
    return {nodes * spare, (nodes * (busy + quorum) + 50) / 100 * 100};
}

std::uint32_t iops_given(double read_us, double write_us) {
    return static_cast<std::uint32_t>(1e6 / std::max(1.0, (read_us + write_us) / 2));
}

iops_supply judge_iops(const iops_needs& needs, std::uint32_t given) {
    if (given < needs.spare) {
        return iops_supply::too_few;
    }
    return given < needs.on_ring ? iops_supply::slow_on_ring : iops_supply::enough;
}

const char* name_of(iops_supply supply) {
    constexpr std::array names{"too_few", "slow_on_ring", "enough"};
    return names.at(static_cast<std::size_t>(supply));
}

std::string iops_text(const iops_needs& needs, std::uint32_t given, char between) {
    constexpr std::array verdicts{
        "too few, unless that load is the cluster's own, or it serves several at once",
        "unless it serves several at once, messages on the ring are slower", "that is enough"};
    return fmt::format(
        "All nodes together need {} IOPS for a spare ring; a busy one uses about {}, or what "
        "max_iops allows.{}Beside its present load, with one request at a time, the volume gave "
        "{}: {}.",
        needs.spare, needs.on_ring, between, given,
        verdicts.at(static_cast<std::size_t>(judge_iops(needs, given))));
}

}  // namespace diskhb::corosync
