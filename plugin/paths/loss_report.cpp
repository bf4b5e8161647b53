// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/loss_report.hpp"

namespace diskhb::paths {

loss_report::time loss_report::patience_of(const config::path_config& config) {
    using namespace std::chrono_literals;
    constexpr int pings_until_up = 4;
    time patience = std::max<time>(10s, config.rules.token + config.rules.consensus + 3s);
    for (const auto& link : config.links) {
        patience = std::max<time>(patience, pings_until_up * link.ping_gap);
    }
    return patience;
}

void loss_report::begin(corosync_sight corosync, bool is_volume_read, bool is_ring_starting) {
    if (corosync_ == corosync_sight::answers && corosync != corosync_sight::answers) {
        proofs_.clear();
        is_corosync_older_ = false;
    }
    corosync_ = corosync;
    has_read_volume_ |= is_volume_read;
    const bool boots = is_ring_starting && !has_read_volume_ && !is_corosync_older_;
    const bool knows_links =
        corosync == corosync_sight::answers ||
        (corosync == corosync_sight::none && !is_corosync_older_);  // a new one has none yet
    can_tell_ = (is_volume_read || boots) && knows_links;
}

std::optional<control::loss_status> loss_report::judge(const loss_rules& rules,
                                                       const peer_sight& peer,
                                                       const loss_sight& sight, time now) {
    control::loss_status lost;
    if (corosync_ == corosync_sight::answers) {
        const auto proof = proofs_.try_emplace(peer.node_id, is_corosync_older_, now).first;
        lost = proof->second.step(rules, peer, sight, now);
    }
    return can_tell_ ? std::optional(std::move(lost)) : std::nullopt;
}

}  // namespace diskhb::paths
