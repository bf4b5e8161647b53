// SPDX-License-Identifier: BSD-3-Clause
// Decides whether this node's side is cut off, and whether it gives up its services
// (doc/design/path-choice.md). A pure state machine that counts steps of 100 ms, so a stall only
// makes it wait longer. Not thread-safe.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "plugin/paths/policy/node_role.hpp"
#include "plugin/paths/policy/reasons.hpp"
#include "plugin/paths/policy/side_ranking.hpp"
#include "plugin/sensor/fault_term.hpp"
#include "plugin/sensor/recorded.hpp"

namespace diskhb::ringd {

// For how long a node keeps its services once the relay no longer serves all its clients. Gaps add
// up, so a relay that works only now and then keeps none. A pure state machine that counts steps of
// 100 ms; not thread-safe.
class relay_grace {
  public:
    enum class clients {
        relayed,
        unserved,
        on_own_nic,  // as after the repair, before the nodes have found each other
    };

    void step(clients now) noexcept {
        if (now == clients::relayed) {
            debt_ = std::max(debt_.value_or(0), 1U) - 1;
        } else if (debt_) {
            debt_ = std::min(*debt_ + (now == clients::unserved ? 10 : 3), debt_most);
        }
    }
    bool keeps_services() const noexcept { return debt_ && *debt_ < debt_most; }

  private:
    // 1.3 s; the proof itself takes 0.7 s to end.
    static constexpr unsigned debt_most = 130;

    std::optional<unsigned> debt_;  // unset until the relay has served the clients
    DISKHB_RECORDED_CLASS(relay_grace, debt_)
};

struct blame {
    // These two last until the network has been steady.
    bool is_cut_off = false;
    bool gives_up = false;
    // The rest is about now, and about the nodes that this one hears but does not reach.
    bool is_apart = false;
    bool is_better = false;     // than one of them, for the hold, and worse than none
    std::uint32_t node_id = 0;  // this node if it is worse, or else a worse one; 0: all are equal
    shortfall cause = shortfall::none;  // of that node
    bool is_affected = true;            // this node's clients would be lost with Corosync's network
    std::map<std::uint32_t, rules::node_role> roles{};
    // For the nodes that have given up their services, once their network has returned.
    std::map<std::uint32_t, std::uint16_t> returns_in_s{};
    service_reason reason = service_reason::no_standby;  // for gives_up
};

struct blame_input {
    std::map<std::uint32_t, const path_view*> views;  // ours, and the fresh ones; none is null
    unsigned wait = 0;
    std::map<std::uint32_t, unsigned> lost_for{};  // how long ago the loss of each node began
    bool is_affected = false;                      // by rules::own_network
    bool is_drill = false;                         // which cuts only Corosync
    bool is_relayed = false;                       // see rules::own_network
};

class blame_policy {
  public:
    // The nodes find their evidence one after the other.
    static constexpr unsigned hold = 10;
    // A network that returns for less than this does not begin a new wait.
    static constexpr unsigned blink = 15;

    // Continues what an earlier diskhbd has found.
    void resume(const blame& former) noexcept;
    blame step(const path_rules& settings, const blame_input& input);

  private:
    bool has_waited(bool is_worse, unsigned lost_for, unsigned wait) noexcept;
    void follow_relay(bool is_relayed, bool is_worse, shortfall cause) noexcept;
    service_reason judge_services(const path_rules& settings, const side_evidence* better,
                                  bool is_due) const noexcept;

    std::uint64_t steps_ = 0;
    std::uint64_t worse_at_ = 0;
    std::uint64_t worse_for_ = 0;
    std::uint64_t head_start_ = 0;  // the time that the evidence has taken
    std::uint64_t affected_from_ = 0;
    unsigned better_for_ = 0;
    bool gives_up_ = false;
    fault_term term_;
    relay_grace relay_;
    DISKHB_RECORDED_CLASS(blame_policy, steps_, worse_at_, worse_for_, head_start_, affected_from_,
                          better_for_, gives_up_, term_, relay_)
};

}  // namespace diskhb::ringd
