// SPDX-License-Identifier: BSD-3-Clause
// The rate of polls that find no data, for a node with a budget (doc/design/engine.md).
#pragma once

#include <algorithm>
#include <cstdint>

namespace diskhb {

// The mean time between two such polls, if `nodes` share a volume on which a read takes read_ns.
constexpr std::uint64_t empty_poll_price_ns(std::uint64_t nodes, std::uint64_t read_ns) noexcept {
    // The storage feels the sum of all nodes. But a frame that passes all of them in turn waits at
    // each, so the price has a limit.
    const auto shared_ns = std::clamp<std::uint64_t>(nodes * 250'000, 750'000, 2'000'000);
    // A sound volume is read without a pause. One that slows down is left to the writes and to the
    // quorum disk.
    constexpr std::uint64_t sound_ns = 1'500'000;
    const std::uint64_t slower_ns = read_ns - std::min(read_ns, sound_ns);
    return std::max(shared_ns, std::min(read_ns + 4 * slower_ns, 3 * read_ns));
}

}  // namespace diskhb
