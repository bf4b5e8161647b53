// SPDX-License-Identifier: BSD-3-Clause
// Decides, for each other node, which path Corosync should use now (doc/design/path-choice.md). A
// pure state machine, step(input, now) -> decision. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "plugin/paths/policy/arrival.hpp"
#include "plugin/paths/policy/gate.hpp"
#include "plugin/paths/policy/partition_map.hpp"
#include "plugin/sensor/own_network.hpp"

namespace diskhb::paths {

struct peer_sight {
    std::uint32_t node_id = 0;
    // Since its last beat on any ring that came in time to carry a packet; unset if there was none
    // since our start.
    std::optional<std::chrono::nanoseconds> silent_for;
    std::optional<notes::path_view> view;  // from its last beat; a sealed volume hides a late one
    std::uint64_t incarnation = 0;         // likewise
    bool is_ring_sound = false;  // a ring works in both directions, and knet's link over it is up
    // Of the network links: up for knet; answering probes; judged faulty, and what the worst loses.
    notes::link_set up = 0;
    notes::link_set answering = 0;
    notes::link_set faulty = 0;
    std::uint8_t loss_percent = 0;
    notes::link_set lossy = 0;                   // they lose over a quarter of the packets
    std::chrono::nanoseconds unanswered_for{0};  // on all of them; 0 if no probe has ever passed
    notes::link_set clean = 0;                   // they have answered all probes of the last second
    notes::link_set fluent = 0;                  // or of the last half second

    bool is_beating() const noexcept;  // on a ring
    // Whether it has outlived the silence of its network, unlike a node that has died.
    bool is_running() const noexcept;
};

struct path_input {
    bool has_corosync = false;  // otherwise `votes` and peer_sight::up say nothing
    bool has_tap = false;       // this node sees knet's packets, and acknowledges them
    config::vote_count votes;
    std::vector<peer_sight> peers;
    sensor::own_network network{};
    bool is_drill = false;
    config::proxmox_state proxmox = config::proxmox_state::none;
};

struct peer_choice {
    notes::stand_back stands_back = notes::stand_back::no;
    // Whether that keeps two running nodes apart, rather than waiting for one that is dead.
    bool is_in_effect = false;
    bool is_theirs = false;  // the other node has decided it
    node_pair gap;           // for `partial`
    // For `unsteady`: the last stall, and for how long the ring must be steady.
    std::chrono::nanoseconds stall{0};
    std::chrono::nanoseconds steady_needed{0};
    bool may_copy = false;
    notes::link_set avoided = 0;  // are faulty, and copies make up for that
    std::uint8_t their_loss_percent = 0;

    notes::ring_gate gate = notes::ring_gate::open;  // of whichever end has closed it further
    bool is_shut = false;  // the ring passes nothing but the relay's proof
    // This node's gate passes no message of Corosync, even if `gate` does not tell that yet.
    bool holds_back = false;
    bool keeps_link = false;  // knet's pings pass nevertheless
    bool is_apart = false;    // the ring needs a proof to join it
    // For `time_limit`: why, and when a sound network ends that.
    closing_cause cause{};
    std::optional<std::chrono::nanoseconds> opens_in{};
    notes::link_set muted = 0;  // lose so much that this node must drop what knet receives on them
    bool drops_token = false;   // that arrives by a network, as knet would without the ring's link
    peer_reasons reasons{};
};

struct path_decision {
    std::optional<notes::path_view> view;  // to publish
    std::map<std::uint32_t, peer_choice> peers;
    blame blamed{};
    bool needs_evidence = false;
    split_verdict split = split_verdict::whole;  // among the nodes that the ring would join
    arrival_reason arrival = arrival_reason::corosync_is_new;
    takeover_reason takeover = takeover_reason::not_better;

    bool closes_ring_to(std::uint32_t node_id) const {
        const peer_choice& choice = peers.at(node_id);
        return choice.gate != notes::ring_gate::open || choice.stands_back != notes::stand_back::no;
    }
    bool passes_corosync_to(std::uint32_t node_id) const {
        return !closes_ring_to(node_id) && !peers.at(node_id).holds_back;
    }
};

class path_policy {
  public:
    using time = std::chrono::nanoseconds;

    static constexpr std::chrono::milliseconds step_interval{100};
    // Views of one event arrive one after the other.
    static constexpr std::chrono::milliseconds views_agree{300};
    // A ring that is silent for this long falters: it takes no copies meanwhile.
    static constexpr std::chrono::milliseconds falter{500};
    // After this long it has stumbled: it is not steady.
    static constexpr std::chrono::milliseconds stumble{1500};
    // The steady time after a stall, in tokens. It grows fourfold with each further one.
    static constexpr int steady_tokens = 3;
    static constexpr std::chrono::minutes steady_most{15};
    // Stalls add up, each less `falter`. The sum shrinks by this part of the time between them.
    static constexpr int forgiven_part = 10;
    static constexpr std::chrono::minutes forget_after{30};
    // A link that flaps is not muted while it works this often, since Corosync lives with that.
    static constexpr std::chrono::milliseconds flap_most{2500};
    // Location rules of a cluster without the key `services` count on a quick mark.
    static constexpr std::chrono::seconds quick_mark{2};
    // The witnesses of a network have had their time after so long a loss.
    static constexpr std::chrono::milliseconds ranked_after{1800};
    // A node that has rebooted gets its network within this time after its Corosync has started.
    static constexpr std::chrono::seconds arrival{3};

    // An absence from the ring counts after this time, which ends before Corosync's token does.
    static constexpr time patience(time token) noexcept { return token * 3 / 4; }
    // After this long a silence, the node is taken for dead.
    static constexpr time dead_after(time token) noexcept { return 2 * token; }

    // What must outlast a restart of diskhbd, beside the lasting part of `blame`.
    struct memory {
        bool had_network = false;
        closing_cause cause{};
        std::set<std::uint32_t> closed{};
    };
    memory remembered() const;
    // Call before the first step.
    void resume(const memory& former, const blame& blamed, time now);

    const path_decision& step(const config::path_rules& rules, const path_input& input, time now);

  private:
    struct peer_state {
        explicit peer_state(time now = {}) : known_at(now), steady_since(now) {}

        paths::gate gate;
        bool is_lost = false;     // until its network is steady again
        bool lacks_ring = false;  // it runs, but shows no view
        time known_at;
        time steady_since;
        bool is_present = false;
        bool has_network = false;
        bool is_stalled = false;
        bool is_distrusted = false;
        bool is_excluded = false;
        notes::stand_back own = notes::stand_back::no;
        time stall{0};
        time earlier{0};  // the sum of earlier stalls
        time to_add{0};   // when the present one ends
        time without_view{0};
        time steady_needed{0};
        std::uint64_t stalled_incarnation = 0;
        time excluded_changed_at{0};
        time seen_apart{0};
        time lossy_for{0};
        time reached_at{0};
        time fluent_at{0};
        notes::link_set heavy_loss = 0;
        notes::link_set was_up = 0;       // for knet, during that loss
        notes::link_set proven_loss = 0;  // more than the probes has shown it
        DISKHB_RECORDED_CLASS(peer_state, gate, is_lost, lacks_ring, known_at, steady_since,
                              is_present, has_network, is_stalled, is_distrusted, stall, earlier,
                              to_add, without_view, steady_needed, stalled_incarnation, is_excluded,
                              excluded_changed_at, own, seen_apart, lossy_for, reached_at,
                              heavy_loss, fluent_at, was_up, proven_loss)
    };
    struct moment {
        const config::path_rules& rules;
        const path_input& input;
        time now;
        time passed;
        bool needs_evidence;

        // Whether Corosync has no other way to the node than the ring.
        bool needs_ring(const peer_state& to) const {
            return input.has_corosync && !to.has_network;
        }
    };

    void follow_ring(const moment& at, const peer_sight& peer, peer_state& state);
    void follow_stalls(const moment& at, const peer_sight& peer, peer_state& state) const;
    void follow_loss(const moment& at, const peer_sight& peer, peer_state& state) const;
    bool is_reached(const moment& at, const peer_sight& peer);
    reach_reason judge_reach(const moment& at, const peer_sight& peer,
                             const peer_state& state) const;
    bool is_steady_again(const moment& at, const peer_sight& peer, const peer_state& state) const;
    // This node's view and those of the running nodes; and of those that the ring would join.
    std::pair<view_map, view_map> views_of(const moment& at, const notes::path_view& view) const;
    void add_standings(const moment& at, const view_map& joined, notes::path_view& view);
    void follow_gates(const moment& at, notes::path_view& view);
    partition_map judge_split(const moment& at, const view_map& running, const view_map& joined);
    peer_case case_of(const moment& at, const peer_sight& peer, const partition_map& found,
                      const view_map& running) const;
    notes::ring_gate gate_to(std::uint32_t node_id) const;
    notes::ring_gate own_gate() const;
    void choose_gate(const moment& at, const peer_sight& peer);
    mute_reason judge_mute(const moment& at, const peer_sight& peer, bool is_shut) const;
    void follow_blame(const moment& at, notes::path_view& view);
    takeover_reason judge_takeover(const moment& at) const;
    notes::ring_offer offer_to(const moment& at, const peer_sight& peer);
    offer_reason judge_offer(const moment& at, const peer_sight& peer) const;
    void choose_ring(const moment& at, const peer_sight& peer, const node_pair* gap,
                     notes::path_entry& entry);
    void choose_network(const moment& at, const peer_sight& peer, notes::path_entry& entry);

    std::map<std::uint32_t, peer_state> states_;
    path_decision decision_;
    blame_policy blame_;
    arrival_policy arrival_;
    partition_map partitions_;  // of all running nodes
    std::optional<time> last_step_;
    bool is_ring_needed_ = false;  // no side is quorate without it
    bool had_network_ = false;
    DISKHB_RECORDED_CLASS(path_policy, states_, decision_, blame_, arrival_, partitions_,
                          last_step_, is_ring_needed_, had_network_)
};

}  // namespace diskhb::paths
