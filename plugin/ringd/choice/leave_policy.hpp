// SPDX-License-Identifier: BSD-3-Clause
// Decides whether this node must keep off the ring, so that the cluster loses it as it would
// without diskhb (doc/design/path-choice.md, "Leaving"). A pure state machine; not thread-safe.
#pragma once

#include "plugin/ringd/choice/blame_policy.hpp"
#include "plugin/ringd/choice/cluster_map.hpp"

namespace diskhb::ringd {

struct leave_input {
    const cluster_map& map;  // by knet's links
    const blame& blamed;
    vote_count votes;
    rules::manager_state manager = rules::manager_state::none;
    bool has_corosync = false;
    bool has_network = false;  // to any node
    bool hears_others = false;
    bool has_lost_qnetd = false;
    bool is_drill = false;
};

// With the vote of the device, if one of its nodes has that now.
bool is_quorate(const network_side& side, const path_rules& settings, const leave_input& input);

class leave_policy {
  public:
    using time = std::chrono::nanoseconds;
    // A membership forms within so many tokens.
    static constexpr int forming_tokens = 3;
    // A diskhbd that has just started has asked Corosync after this time.
    static constexpr std::chrono::milliseconds first_answer{1500};

    // By then, the witnesses of a node that has just started have had their time.
    static constexpr std::chrono::milliseconds first_evidence{2000};

    enum class stay {
        arriving,  // it is no member, and does not know yet whether it would have to leave
        admitted,
        left,
    };

    // Continues what an earlier diskhbd has found.
    void resume(std::optional<time> alone_since, bool has_left, time now) noexcept;
    void step(const path_rules& settings, const leave_input& input, time now, time passed);

    stay state() const noexcept { return stay_; }
    std::optional<time> alone_since() const noexcept { return alone_since_; }

  private:
    void follow_others(const path_rules& settings, const leave_input& input, time now);
    void follow_arrival(const path_rules& settings, const leave_input& input, bool is_corosync_new,
                        time passed);
    bool is_overdue(const path_rules& settings, const leave_input& input, time now) const;

    stay stay_ = stay::arriving;
    std::optional<time> alone_since_;
    time had_corosync_at_{0};
    time others_would_win_at_{0};
    time others_inquorate_at_{0};
    time waited_{0};    // for the views of the others, while arriving
    time busy_for_{0};  // cut off, and not known to be empty
    bool is_unfenced_ = false;
};

}  // namespace diskhb::ringd
