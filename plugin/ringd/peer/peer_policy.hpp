// SPDX-License-Identifier: BSD-3-Clause
// Decides whether the traffic to one address of another node uses the network or the ring. A pure
// state machine, step(input, now) -> actions. Not thread-safe.
//
// The network counts as lost if probes get no reply; a round trip also finds a loss in one
// direction. But a firewall may drop only the probes. Until they have worked once, and after knet
// has kept reaching the address without them, Corosync must therefore confirm the loss.
// The ring is used only while the other node confirms over the ring that it accepts the traffic.
// Unless Corosync confirms the loss, that answer must also pass the firewalls of both nodes:
// otherwise the traffic could leave a working network for an interface on which it is dropped.
// An overloaded node answers late over both the network and the ring. Before a switch, any reply
// over the network therefore ends the suspicion, and cancels the confirmation. That does not apply
// to a network that keeps losing more than a third of the probes: TCP makes almost no progress on
// it.
// Probes can also pass a network that fails for other connections, as a bond with one faulty member
// does. The network therefore counts as lost, too, if knet keeps reaching the node only over a
// ring.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <variant>

namespace diskhb::ringd {

// What Corosync reports of the address's link; for an address that is not in the nodelist, of all
// links other than rings together.
enum class link_view {
    unknown,  // Corosync does not answer, or does not reach the node at all
    up,
    down,  // but it reaches the node over another link
};

// A probe is sent over the network now. Must arrive every peer_policy::probe_interval.
struct probe_is_due {
    bool is_on_ring = false;  // the node reads our writes
    link_view link = link_view::unknown;
    // peer_config::knet_delay; unset if the address is not in the nodelist.
    std::optional<std::chrono::milliseconds> knet_delay{};
    bool depends_on_ring = false;  // Corosync reaches the node, but over no network
};
struct network_has_answered {
    bool is_late = false;  // at least lost_after probes were sent after the one it answers
    unsigned skipped = 0;  // earlier probes, since the previous reply, that got no reply
};
struct ring_has_answered {
    bool is_overtaken = false;  // the network has answered the same probe, or a later one
};
// The policy of another address of the node has returned are_probes_blocked.
struct probes_are_blocked {
    bool is_so = true;
};
using peer_input =
    std::variant<probe_is_due, network_has_answered, ring_has_answered, probes_are_blocked>;

struct peer_actions {
    bool use_ring = false;
    bool probe_ring = false;       // send a probe over the ring, too
    bool probe_firewalls = false;  // this probe and its reply must pass the firewalls
    bool ask_corosync = false;
    // Set at a change: true if only knet still reaches the address, false if the probes work again.
    std::optional<bool> are_probes_blocked;
    bool is_cut_off = false;  // no reply over the network or the ring for ring_timeout; set once
};

// How many probes are sent for each query of Corosync. `is_wanted`: a policy has set ask_corosync.
// Corosync logs each connection that it refuses, so it is then asked rarely.
constexpr unsigned probes_per_query(bool is_wanted, bool is_refused) noexcept {
    return (is_wanted ? 1U : 10U) * (is_refused ? 30U : 1U);
}

class peer_policy {
  public:
    static constexpr std::chrono::milliseconds probe_interval{200};
    // Unanswered probes in a row. The switch then precedes TCP's third retransmission, at 1.4 s.
    static constexpr unsigned lost_after = 4;
    // The ring and Corosync are asked earlier, so that their answers are there in time.
    static constexpr unsigned suspect_after = 2;
    // Answered probes in a row. The number grows with each switch within stable_time of a return.
    // The limit is low, because the ring cannot carry all that a working network can.
    static constexpr unsigned back_after = 2;
    static constexpr unsigned back_after_factor = 4;
    static constexpr unsigned back_after_max = 16;
    static constexpr std::chrono::seconds stable_time{10};
    static constexpr std::chrono::seconds ring_timeout{3};
    // A lost probe adds two to the score, and a reply subtracts one. The network becomes lossy at
    // this score, and recovers at 0. One outage counts as lost_after probes at most.
    static constexpr unsigned lossy_score = 16;
    // For this long after a start or a loss of the link, knet multiplies the ping timeout
    // (_adjust_pong_timeouts in libknet/threads_heartbeat.c).
    static constexpr std::chrono::milliseconds knet_backoff_time{10'000};
    // What knet's thread and our query of Corosync add to knet's delay.
    static constexpr std::chrono::seconds report_time{1};

    peer_actions step(const peer_input& input, std::chrono::nanoseconds now);

    // False before the first reply, and from a loss until enough replies have arrived.
    bool network_answers() const noexcept { return phase_ == phase::network && trusts_probes(); }
    // Whether the traffic stays on the network because only unproven probes speak against it.
    bool is_overruled() const noexcept { return link_ != link_view::down && !trusts_probes(); }
    // Whether the network counts as lost although probes pass it.
    bool are_probes_misleading() const noexcept {
        return is_vetoed_by_knet_ && missed_ < lost_after && !is_lossy_;
    }

  private:
    using time = std::chrono::nanoseconds;
    enum class phase {
        network,
        lost,      // the probes get no reply or too few, or they mislead
        switched,  // and the ring was chosen during this loss
    };
    void take(const probe_is_due& due, time now);
    void take(const network_has_answered& reply, time now);
    void take(const ring_has_answered& reply, time now);
    void take(const probes_are_blocked& news, time) { is_blocked_ = news.is_so && missed_ != 0; }
    bool trusts_probes() const noexcept { return are_probes_proven_ && !is_blocked_; }
    bool is_unfit() const noexcept { return is_lossy_ || is_vetoed_by_knet_; }
    void compare_with_knet(const probe_is_due& due, time now);
    void switch_to_ring(time now);
    void return_to_network(time now);
    void count_losses(unsigned skipped);

    bool is_in_nodelist_ = false;
    bool is_answered_ = true;  // the last probe
    unsigned missed_ = 0;
    unsigned answers_ = 0;
    unsigned ring_missed_ = 0;  // probes over the ring in a row without a reply
    unsigned answers_needed_ = back_after;
    unsigned loss_score_ = 0;
    bool is_lossy_ = false;
    phase phase_ = phase::network;
    bool are_probes_proven_ = false;
    bool is_blocked_ = false;  // according to another address of the node
    link_view link_ = link_view::unknown;
    time agreed_at_{0};                 // when probes were last answered, or knet's link was not up
    std::optional<time> misled_since_;  // probes pass, but Corosync depends on a ring
    time veto_until_{0};                // set when that has lasted too long
    bool is_vetoed_by_knet_ = false;
    std::optional<time> back_at_;
    time ring_until_{0};
};

}  // namespace diskhb::ringd
