// SPDX-License-Identifier: BSD-3-Clause
// Judges the network to one address of another node by the replies to probes
// (doc/design/traffic.md, "The judgement"). A pure state machine; not thread-safe.
//
// It counts probes instead of time, and a probe is lost only once a later one was answered. So a
// node that stalls, at either end, does not look like a faulty network.
#pragma once

#include <array>
#include <bitset>
#include <chrono>
#include <cstdint>
#include <deque>

#include "plugin/sensor/fault_term.hpp"

namespace diskhb::sensor {

struct network_verdict {
    bool is_proven = false;  // a probe has been answered, so no firewall drops them all
    unsigned missed = 0;     // probe intervals since the last reply arrived
    unsigned answered = 0;   // small probes that were answered in a row
    unsigned lag = 0;        // probe intervals that the last of them took
    double loss_share = 0;   // of the recent small probes; an outage counts as a few
    bool flaps = false;      // it lasts until the network has been steady
    // Of the last small probe, and the shortest of the last 10 to 20 minutes.
    std::chrono::nanoseconds round_trip{0};
    std::chrono::nanoseconds usual_round_trip{0};
    // The size of the large probes while only small ones pass; or 0.
    std::uint32_t dropped_bytes = 0;

    // An answer waits for the other node's step, so on a sound network too, it can miss one of
    // ours.
    bool is_silent() const noexcept { return missed > 2; }
    bool is_lost() const noexcept;
    // Whether more than this share is lost now. From a third on, TCP makes almost no progress.
    bool is_lossy(double share = 1.0 / 3) const noexcept;
};

struct probe_reply {
    std::uint64_t round = 0;  // of the probe
    bool is_large = false;
    std::chrono::nanoseconds round_trip{0};  // without the time that either process took
    std::uint32_t life = 0;                  // of the answering diskhbd; 0 if it does not say
};

// How a round tests large packets: by filling its probe up, or by a second probe.
enum class size_test { none, padded, separate };

class network_judge {
  public:
    static constexpr std::chrono::milliseconds probe_interval{100};
    // All other times are numbers of probe intervals.
    static constexpr unsigned lost_after = 7;
    static constexpr unsigned loss_window = 200;
    static constexpr unsigned steady = 32;              // replies in a row that end a loss
    static constexpr unsigned size_certain_after = 15;  // too long a run for random loss
    static constexpr unsigned padded_every = 5;
    static constexpr unsigned flap_window = 300;
    static constexpr unsigned forget_after = fault_term::forget_after;

    struct surroundings {
        bool is_down_for_knet = false;
        std::uint32_t large_bytes = 0;  // of the next large probe
    };

    // Begins the next round: a probe, and what size_test_due() then says. Returns its number,
    // which begins at 1. Must be called every probe_interval.
    std::uint64_t begin_round(const surroundings& now);
    size_test size_test_due() const noexcept { return size_test_; }
    // Ignores a reply that is repeated, overtaken, or for a round that has not begun.
    void take(const probe_reply& reply);

    const network_verdict& verdict() const noexcept { return verdict_; }

  private:
    bool is_size_proven() const noexcept {
        return !is_size_in_doubt_ && now_.large_bytes <= proven_bytes_;
    }
    size_test choose_size_test() const noexcept;
    void follow_silence();
    void take_large();
    void take_small(const probe_reply& reply);
    void count_gap(std::uint64_t lost);

    struct gap {
        std::uint64_t round = 0;
        std::uint64_t lost = 0;
    };

    network_verdict verdict_;
    surroundings now_;
    std::uint64_t round_ = 0;
    std::array<std::uint64_t, 2> answered_{};  // the last round with a small, and a large reply
    std::uint32_t life_ = 0;
    std::deque<gap> gaps_;
    size_test size_test_ = size_test::none;
    std::bitset<64> padded_;         // bit 0 is this round
    bool is_size_in_doubt_ = false;  // a probe has been lost since the last large reply
    std::uint32_t proven_bytes_ = 0;
    unsigned small_only_ = 0;  // small replies in a row since the last large one
    std::uint64_t dropped_until_ = 0;
    std::uint64_t confirmed_until_ = 0;  // a silence that ends by this round was an outage
    std::uint64_t outage_end_ = 0;
    fault_term flapping_;
    std::chrono::nanoseconds shortest_{0};  // round trip since the last multiple of forget_after
};

}  // namespace diskhb::sensor
