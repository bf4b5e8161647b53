// SPDX-License-Identifier: BSD-3-Clause
// Whether this node, which is no member, waits behind a shut ring (doc/design/path-choice.md, "A
// node that starts"). A pure state machine; not thread-safe.
#pragma once

#include <chrono>

#include "plugin/paths/policy/reasons.hpp"
#include "plugin/sensor/recorded.hpp"

namespace diskhb::paths {

class arrival_policy {
  public:
    using time = std::chrono::nanoseconds;
    // A diskhbd that has just started has asked Corosync after this time.
    static constexpr std::chrono::milliseconds first_answer{1500};
    // By then, the others have seen this node, and the views show their proofs.
    static constexpr std::chrono::milliseconds first_proof{2000};

    struct facts {
        bool may_close = false;
        bool needs_proof = false;
        bool has_corosync = false;
        bool is_quorate = false;
        bool reaches_others = false;
        bool hears_others = false;  // on the volume
        bool is_drill = false;
        bool is_proven = false;
    };

    explicit arrival_policy(time now = {}) : had_corosync_at_(now) {}

    arrival_reason step(const facts& is, time now, time passed);
    bool is_arriving() const noexcept { return is_waiting(reason_); }

  private:
    arrival_reason judge(const facts& is, bool is_corosync_new, time passed);

    arrival_reason reason_ = arrival_reason::corosync_is_new;
    time had_corosync_at_;
    time waited_{0};
    DISKHB_RECORDED_CLASS(arrival_policy, reason_, had_corosync_at_, waited_)
};

}  // namespace diskhb::paths
