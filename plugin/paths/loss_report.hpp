// SPDX-License-Identifier: BSD-3-Clause
// Keeps a loss_proof for each other node, and knows when this node is in no position to judge. No
// I/O; not thread-safe.
#pragma once

#include "plugin/config/path_config.hpp"
#include "plugin/paths/loss_proof.hpp"

namespace diskhb::paths {

enum class corosync_sight {
    none,  // it does not run, or has not named its members yet
    answers,
    refuses,
};

class loss_report {
  public:
    using time = std::chrono::nanoseconds;

    // `is_corosync_older`: it ran when this diskhbd started.
    explicit loss_report(bool is_corosync_older = false) : is_corosync_older_(is_corosync_older) {}

    static time patience_of(const config::path_config& config);

    // Call at each step, before judge(). `is_volume_read`: by any ring.
    void begin(corosync_sight corosync, bool is_volume_read, bool is_ring_starting);
    // Unset if this node cannot tell a fault from a death.
    std::optional<control::loss_status> judge(const loss_rules& rules, const peer_sight& peer,
                                              const loss_sight& sight, time now);

  private:
    std::map<std::uint32_t, loss_proof> proofs_;
    corosync_sight corosync_ = corosync_sight::none;
    bool is_corosync_older_;
    bool has_read_volume_ = false;
    bool can_tell_ = false;
};

}  // namespace diskhb::paths
