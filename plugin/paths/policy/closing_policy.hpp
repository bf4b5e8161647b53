// SPDX-License-Identifier: BSD-3-Clause
// Decides whether this node closes its ring to the other partitions, so that the cluster does what
// it does without diskhb (doc/design/path-choice.md, "Closing"). A pure state machine; not
// thread-safe.
#pragma once

#include <chrono>

#include "plugin/paths/policy/reasons.hpp"
#include "plugin/paths/policy/split_evidence.hpp"

namespace diskhb::ringd {

// A switch brings its ports back one after the other. So after a loss that all nodes have shared,
// the ring waits for the next port. A pure state machine; not thread-safe.
class port_wait {
  public:
    using time = std::chrono::nanoseconds;
    // The views of one fault arrive one after the other, and may look alike for a moment.
    static constexpr std::chrono::seconds shared_after{1};

    // Returns whether the ring waits. `patience`: for each further port.
    bool step(const split_evidence& now, time patience, time passed) {
        const bool is_shared = now.verdict == split_verdict::none_could_serve;
        if (!is_shared && (now.verdict == split_verdict::whole || shared_for_ < shared_after)) {
            *this = {};
            return false;
        }
        shared_for_ += passed;
        // Each node counts once for each kind, so a port that flaps does not prolong the wait.
        const bool has_clients_again = follow(now.lost, lost_);
        const bool has_nodes_again = follow(now.alone, alone_);
        if (has_clients_again || has_nodes_again) {
            left_ = patience;
        } else if (!is_shared) {
            left_ -= passed;
        }
        return !is_shared && left_ > time{0};
    }

  private:
    // By node: whether it has returned.
    using return_map = std::map<std::uint32_t, bool>;

    static bool follow(const std::set<std::uint32_t>& lacking, return_map& nodes) {
        for (const std::uint32_t node_id : lacking) {
            nodes.try_emplace(node_id, false);
        }
        bool has_news = false;
        for (auto& [node_id, has_returned] : nodes) {
            if (!has_returned && !lacking.contains(node_id)) {
                has_returned = has_news = true;
            }
        }
        return has_news;
    }

    time shared_for_{0};
    time left_{0};
    return_map lost_;
    return_map alone_;
    DISKHB_RECORDED_CLASS(port_wait, shared_for_, left_, lost_, alone_)
};

// Is written to a file, so do not change the numbers. Version 0.6.0 also writes 1 and 2.
enum class closing_reason : std::uint8_t {
    none = 0,
    unserved = 3,
    no_evidence = 4,
    uncarried_subnet = 5,
    by_other = 6,  // a node of another partition has closed it
};

struct closing_cause {
    closing_reason reason = closing_reason::none;
    std::uint32_t node_id = 0;  // whom it is about
    bool operator==(const closing_cause&) const = default;
};

struct closing_input {
    split_evidence evidence{};
    std::set<std::uint32_t> reached{};    // over a network that would serve a client
    std::set<std::uint32_t> apart{};      // run, and are in another partition
    std::set<std::uint32_t> closed_by{};  // those of them that have closed their ring to this node
    proxmox_state proxmox = proxmox_state::none;
    bool has_corosync = false;
    bool is_quorate = false;
    bool hears_others = false;
    bool is_drill = false;
};

// Whether the ring may carry a split only with evidence.
inline bool needs_evidence(const path_rules& settings, proxmox_state proxmox) noexcept {
    return settings.may_close() && proxmox != proxmox_state::idle;
}
// Whether it may carry a split only together with all traffic between the nodes.
inline bool needs_all_subnets(const path_rules& settings, proxmox_state proxmox) noexcept {
    return settings.may_close() && proxmox == proxmox_state::none;
}

class closing_policy {
  public:
    using time = std::chrono::nanoseconds;
    // The probes take 0.7 s to find a split, and the evidence then has this long.
    static constexpr std::chrono::milliseconds grace{800};
    // The times without evidence add up. The sum shrinks by this part of the time between them.
    static constexpr int forgiven_part = 10;
    static constexpr std::chrono::seconds sound_after{30};
    // A diskhbd that has just started has asked Corosync after this time.
    static constexpr std::chrono::milliseconds first_answer{1500};
    // By then, the witnesses of a node that has just started have had their time.
    static constexpr std::chrono::milliseconds first_evidence{2000};

    // What must outlast a restart of diskhbd.
    struct memory {
        bool had_network = false;
        closing_cause cause{};
        std::set<std::uint32_t> closed{};
    };

    void resume(const memory& former, time now);
    gate_reasons step(const path_rules& settings, const closing_input& input, time now,
                      time passed);

    rules::ring_gate gate() const noexcept;
    rules::ring_gate gate_to(std::uint32_t node_id) const noexcept;
    closing_cause cause() const noexcept { return cause_; }
    // Until the ring to that node opens, if the network stays sound; unset while it is not.
    std::optional<time> opens_in(std::uint32_t node_id) const;
    memory remembered(bool had_network) const;

  private:
    struct moment {
        const path_rules& settings;
        const closing_input& input;
        time now;
        time passed;
        bool needs_evidence;
    };

    repair_reason follow_repairs(const moment& at);
    repair_reason judge_repair(const moment& at) const;
    arrival_reason follow_arrival(const moment& at, bool is_corosync_new);
    arrival_reason judge_wait(const moment& at) const;
    evidence_reason follow_evidence(const moment& at);
    evidence_reason follow_harm(const moment& at, closing_cause cause, time passed);
    void close(const std::set<std::uint32_t>& nodes, closing_cause cause);

    std::map<std::uint32_t, time> closed_;  // with the time for which its network has been sound
    closing_cause cause_;
    std::set<std::uint32_t> suspended_;
    time unproven_for_{0};
    port_wait ports_;

    bool is_arriving_ = true;
    time had_corosync_at_{0};
    time waited_{0};  // for the views of the others, while arriving
    DISKHB_RECORDED_CLASS(closing_policy, closed_, cause_, suspended_, unproven_for_, ports_,
                          is_arriving_, had_corosync_at_, waited_)
};

}  // namespace diskhb::ringd
