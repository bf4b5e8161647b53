// SPDX-License-Identifier: BSD-3-Clause
// What else shows of a host without Corosync whose probes are not answered. A pure state machine,
// which counts steps of 100 ms; not thread-safe.
#pragma once

namespace diskhb::sensor {

class host_signs {
  public:
    static constexpr unsigned ping_lasts = 20;
    static constexpr unsigned absent_after = 4;
    // Unless a call fails, the programs get this long to send something.
    static constexpr unsigned patience = 50;

    void step(bool has_ping, bool has_traffic) noexcept;
    // For ARP and neighbour discovery. An answer proves nothing, since a switch may give it.
    void take_call() noexcept { unanswered_ += is_absent() ? 0 : 1; }
    void take_answer() noexcept { unanswered_ = waited_ = 0; }
    void take_lost_carrier() noexcept { unanswered_ = absent_after; }

    // Programs may pause, so one of their packets counts for good. Pings can show a later loss.
    bool needs_traffic() const noexcept { return !had_traffic_ && since_ping_ >= ping_lasts / 2; }
    bool needs_calls() const noexcept { return is_heard() || steps_ < patience; }
    bool is_absent() const noexcept { return unanswered_ == absent_after; }
    bool shows_network() const noexcept;

  private:
    bool is_heard() const noexcept { return had_traffic_ || since_ping_ < ping_lasts; }

    unsigned steps_ = 0;
    unsigned waited_ = 0;  // for the answer to a call
    unsigned since_ping_ = ping_lasts;
    unsigned unanswered_ = 0;
    bool had_traffic_ = false;
};

}  // namespace diskhb::sensor
