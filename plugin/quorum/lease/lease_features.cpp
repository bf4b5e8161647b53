// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/lease_features.hpp"

#include <algorithm>

#include "format/features.hpp"

namespace diskhb::quorumd {

bool is_living(const lease_safety& safety, slot_index slot, std::uint64_t now_ns) noexcept {
    const neighbour& node = safety.seen(slot);
    const std::uint64_t silent_ns = now_ns - std::min(now_ns, node.sighted_ns());
    return node.newest() != nullptr && node.newest()->state != format::quorum_state::stopped &&
           silent_ns <= safety.times().drop_ns;
}

std::uint64_t usable_features(std::uint64_t own, const lease_safety& safety,
                              std::uint64_t now_ns) noexcept {
    for (slot_index slot = 0; own != 0 && slot < safety.options().slots; ++slot) {
        if (slot == safety.options().slot || !is_living(safety, slot, now_ns)) {
            continue;
        }
        const format::quorum_block& block = *safety.seen(slot).newest();
        const format::feature_voice voice{block.node_id, true, block.statement.program_version,
                                          block.statement.features};
        own = format::usable_features(own, {&voice, 1});
    }
    return own;
}

}  // namespace diskhb::quorumd
