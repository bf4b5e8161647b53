// SPDX-License-Identifier: BSD-3-Clause
// While the ring replaces the network, Pacemaker tries starts and stops that it would not try
// without the ring. One that fails bans or blocks its resource. This decides which of this node's
// failures are cleaned up when the network returns. A pure state machine; not thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace diskhb::pacemaker {

// A start or a stop that has failed, or still runs. Times count from the epoch, as in the CIB.
struct open_operation {
    std::string resource;
    bool is_stop = false;
    bool is_pending = false;
    std::chrono::seconds began{0};
    std::chrono::seconds ended{0};
    bool runs_elsewhere = false;
    bool has_failed_elsewhere_first = false;
    bool is_soft = false;  // only its fail count bans the resource
    bool has_fail_count = false;
};

// A cleanup takes seconds, with its probe. A resource whose fail count goes starts at once.
enum class cleanup_kind { fail_count, start, stop };
struct cleanup_order {
    std::string resource;
    cleanup_kind kind = cleanup_kind::start;
};

class outage_cleanup {
  public:
    using time = std::chrono::seconds;
    static constexpr time noticed_within{2};  // by diskhbd
    // Addresses and routes may return so much later than the other nodes.
    static constexpr time settling{10};
    static constexpr time round{2};
    static constexpr time patience{120};  // with a Pacemaker that is busy

    struct outage {
        time began{0};
        unsigned nodes = 0;              // for which the ring replaces the network
        std::optional<time> eased_at{};  // set from a fall of that number to the last round
    };

    // `former`: of an earlier process.
    explicit outage_cleanup(std::optional<outage> former = {}) : outage_(former) {}

    void note(unsigned nodes_on_ring, time now);
    bool is_round_due(time now) const { return outage_ && outage_->eased_at && now >= round_at_; }
    std::vector<cleanup_order> sweep(std::vector<open_operation> found, bool can_fence,
                                     bool is_idle, time now);
    const std::optional<outage>& current() const noexcept { return outage_; }

  private:
    std::optional<outage> outage_;
    time round_at_{0};
};

}  // namespace diskhb::pacemaker
