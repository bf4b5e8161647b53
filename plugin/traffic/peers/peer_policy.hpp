// SPDX-License-Identifier: BSD-3-Clause
// Decides whether the traffic to one address of another node uses the network or the ring. A pure
// state machine, step(facts, now) -> actions. Not thread-safe.
//
// network_judge says whether the network is lost or faulty. This adds what only `peers` needs:
// - The other node must confirm over the ring that it accepts the traffic. Unless Corosync confirms
//   the loss, that answer must also pass the firewalls of both nodes.
// - Corosync's word counts where the probes fail us: a firewall may drop only them, and a bond with
//   one faulty member may pass only them.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "plugin/sensor/network_judge.hpp"

namespace diskhb::ringd {

// What Corosync reports of the address's link; for an address that is not in the nodelist, of all
// links other than rings together.
enum class link_view {
    unknown,  // Corosync does not answer, or does not reach the node at all
    up,
    down,  // but it reaches the node over another link
};

enum class ring_view {
    absent,     // the node does not read our writes
    faltering,  // its beats are overdue
    beating,
};

// Why a host without Corosync must not use the ring, whatever the probes say.
enum class ring_ban {
    none,
    network_works,  // see host_signs
    failover,       // see may_join()
};

struct peer_facts {
    sensor::network_verdict network;
    bool is_avoided = false;  // network_finding::is_avoided
    ring_view ring = ring_view::absent;
    link_view link = link_view::unknown;
    // peer_config::knet_delay; unset if the address is not in the nodelist.
    std::optional<std::chrono::milliseconds> knet_delay{};
    bool depends_on_ring = false;     // Corosync reaches the node, but over no network
    bool are_others_blocked = false;  // are_probes_blocked() for another address of the node
    ring_ban ban = ring_ban::none;
};

struct peer_actions {
    bool use_ring = false;
    std::optional<std::uint64_t> probe_ring;  // send a probe with this number over the ring
    bool probe_firewalls = false;             // it and its reply must pass the firewalls
    bool is_cut_off = false;  // neither network nor ring has served for ring_timeout; set once
};

// Why a network is unfit, although probes may pass it.
enum class unfitness {
    none,
    lossy,       // TCP makes almost no progress on it
    avoided,     // it flaps or drops large packets, and avoid_faulty_network is set
    misleading,  // Corosync keeps reaching the node only over a ring
};

class peer_policy {
  public:
    using time = std::chrono::nanoseconds;

    // step() must be called this often. The plain numbers below count these intervals.
    static constexpr auto step_interval = sensor::network_judge::probe_interval;
    // The ring is asked before the network counts as lost, so that its answer is there in time.
    static constexpr unsigned suspect_after = 3;
    static constexpr unsigned ring_probe_every = 2;
    // An overloaded node answers late over both. The verdict lags by up to two intervals, so only
    // a silence that lasts this much longer than the ring's shows a loss.
    static constexpr unsigned outlast = 3;
    // Replies in a row that end an outage; `steady` if it began within stable_time of a return.
    // That is short, because the ring cannot carry all that a working network can.
    static constexpr unsigned back_after = 3;
    static constexpr unsigned steady = sensor::network_judge::steady;
    static constexpr std::chrono::seconds stable_time{10};
    // Traffic that is on the ring outlasts a ban for this long, since the hosts notice the return
    // of their network one after the other.
    static constexpr unsigned ban_hold = 15;
    static constexpr double lossy_until = 1.0 / 4;
    static constexpr std::chrono::seconds ring_timeout{3};
    // For this long after it has faltered, the ring replaces no network that may work.
    static constexpr std::chrono::seconds ring_rest{2};
    // For this long after a start or a loss of the link, knet multiplies the ping timeout
    // (_adjust_pong_timeouts in libknet/threads_heartbeat.c).
    static constexpr std::chrono::milliseconds knet_backoff_time{10'000};
    // What knet's thread and our query of Corosync add to knet's delay.
    static constexpr std::chrono::seconds report_time{1};

    peer_actions step(const peer_facts& facts, time now);
    // The next step() acts on it.
    void take_ring_reply(std::uint64_t number, time now);

    // False before the first reply, and from a loss until enough replies have arrived.
    bool network_answers() const noexcept { return phase_ == phase::network && trusts_probes(); }
    // Whether the traffic stays on the network because only unproven probes speak against it.
    bool is_overruled() const noexcept {
        return facts_.link != link_view::down && !trusts_probes();
    }
    // Whether the network fails the traffic, so that it needs the ring.
    bool needs_ring() const noexcept {
        return !is_overruled() &&
               (facts_.network.is_lost() || is_lossy_ || why_unfit() == unfitness::misleading);
    }
    // Whether knet has kept reaching the address since the probes stopped.
    bool are_probes_blocked() const noexcept { return is_contradicted_; }
    bool ring_answers(time now) const noexcept { return now < confirmed_until_; }
    // None if no ring reaches the node anyway.
    ring_ban ban() const noexcept {
        return facts_.ring == ring_view::absent ? ring_ban::none : facts_.ban;
    }
    unfitness why_unfit() const noexcept;
    const sensor::network_verdict& verdict() const noexcept { return facts_.network; }

  private:
    enum class phase {
        network,
        lost,      // or unfit
        switched,  // and the ring was chosen during this loss
    };
    bool trusts_probes() const noexcept {
        return facts_.network.is_proven && !is_contradicted_ && !is_blocked_;
    }
    bool is_unfit() const noexcept { return why_unfit() != unfitness::none; }
    void compare_with_knet(bool has_reply, time now);
    void follow_ring(bool has_reply, time now);
    void follow_network(bool has_reply, time now);
    bool is_confirmed(time now) const noexcept;
    bool obey_ban(bool wants_ring) noexcept;
    void ask_ring(peer_actions& actions);

    peer_facts facts_;
    phase phase_ = phase::network;
    bool is_lossy_ = false;
    unsigned answers_needed_ = back_after;
    std::optional<time> back_at_;
    unsigned hold_left_ = 0;

    unsigned suspect_steps_ = 0;
    std::uint64_t probes_ = 0;     // sent over the ring
    std::uint64_t overtaken_ = 0;  // the network has answered since these were sent
    unsigned ring_missed_ = 0;     // probes in a row without a useful reply
    unsigned missed_at_confirmation_ = 0;
    time confirmed_until_{0};
    time rest_until_{0};

    bool is_contradicted_ = false;
    bool is_blocked_ = false;           // according to another address of the node
    time agreed_at_{0};                 // when probes were last answered, or knet's link was not up
    std::optional<time> misled_since_;  // probes pass, but Corosync depends on a ring
    time veto_until_{0};                // set when that has lasted too long
    bool is_vetoed_by_knet_ = false;
};

}  // namespace diskhb::ringd
