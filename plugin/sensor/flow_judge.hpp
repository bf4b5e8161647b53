// SPDX-License-Identifier: BSD-3-Clause
// Judges the network to one address by the fate of Corosync's own packets
// (doc/design/traffic.md, "The judgement"). A pure state machine; not thread-safe.
#pragma once

#include <deque>
#include <string>

#include "plugin/sensor/flow_tally.hpp"
#include "plugin/sensor/network_judge.hpp"

namespace diskhb::sensor {

enum class network_fault { none, loss, size, delay, flapping };
const char* name_of(network_fault fault) noexcept;

struct flow_verdict {
    // Lasts for a fault_term. The share and the figure are those of its last sign.
    network_fault fault = network_fault::none;
    double loss_share = 0;
    double figure = 0;        // bytes for `size`, milliseconds for `delay`
    unsigned unanswered = 0;  // steps for which receipts were due, but none came
    flow_tally total;

    unsigned loss_percent() const noexcept;
};
// For example "loses 12 % of Corosync's packets".
std::string fault_text(const flow_verdict& verdict);

class flow_judge {
  public:
    // Times are numbers of steps of 100 ms.
    static constexpr unsigned window = 200;
    // A step with a new gap is a sign, and an outage is another. So one burst is no fault, and
    // neither are two outages.
    static constexpr unsigned signs_least = 5;
    static constexpr double share_least = 0.01;
    static constexpr unsigned delay_after = 10;
    // knet's smallest fragments are larger.
    static constexpr std::uint32_t small_bytes = 400;

    struct surroundings {
        bool expects_receipts = false;  // knet's link is up, and both nodes see its packets
        // Of the last probe, if that exceeded the wait. A receipt is also late if a process stalls.
        std::chrono::nanoseconds slow_round_trip{0};
    };

    void step(const flow_tally& tally, const surroundings& now);
    const flow_verdict& verdict() const noexcept { return verdict_; }

  private:
    void judge_losses();
    void accuse(network_fault fault, double loss_share, double figure);

    flow_verdict verdict_;
    std::uint64_t steps_ = 0;
    std::deque<flow_tally> recent_;  // the newest first; the oldest has a gap
    unsigned slow_ = 0;
    fault_term term_;
};

}  // namespace diskhb::sensor
