// SPDX-License-Identifier: BSD-3-Clause
// Decides on which terms knet's packets to one address are duplicated, and lets a flow_judge judge
// the address by what has become of them. A pure state machine; not thread-safe.
#pragma once

#include "plugin/config/path_config.hpp"
#include "plugin/paths/policy/copy_policy.hpp"
#include "plugin/sensor/probe_rounds.hpp"

namespace diskhb::paths {

class flow_review {
  public:
    struct moment {
        sensor::flow_tally tally{};  // since the last step
        bool is_up = false;          // for knet
        bool has_tap = false;
        bool has_ring = false;  // that can take duplicates for the node
    };
    struct terms {
        bool may_copy = false;
        std::chrono::nanoseconds wait{0};
        bool lacks_receipts = false;  // for so long that the status says so
    };

    static bool is_tapped(const config::path_config& config,
                          const ringd::peer_path& path) noexcept {
        return path.link && (config.tapped >> *path.link & 1U) != 0;
    }

    // Call every network_judge::probe_interval. Adds its verdict to `found`.
    terms step(const config::path_config::link& link, moment now, sensor::network_finding& found) {
        const auto wait = copy_policy::wait_for(found.verdict.usual_round_trip);
        const auto round_trip = found.verdict.round_trip;
        if (found.is_drilled) {
            now.tally.lost = now.tally.gaps = now.tally.outages = 0;
        }
        judge_.step(now.tally, {now.is_up && !found.is_drilled && now.has_tap && now.has_ring,
                                round_trip > wait ? round_trip : round_trip.zero()});
        found.flow = judge_.verdict();
        const auto silence = found.flow.unanswered * sensor::network_judge::probe_interval;
        // knet would have found a dead link by now, so only the receipts are missing.
        const bool are_receipts_blocked = silence >= knet_backoff_most + link.ping_timeout;
        return {now.has_ring && !are_receipts_blocked, wait,
                silence >= unanswered_shown + link.ping_gap};
    }

  private:
    // After this long without a receipt, and a ping, the status says so.
    static constexpr std::chrono::milliseconds unanswered_shown{2500};
    // For 10 s after a loss, knet multiplies its ping timeout.
    static constexpr std::chrono::seconds knet_backoff_most{10};

    sensor::flow_judge judge_;
};

}  // namespace diskhb::paths
