// SPDX-License-Identifier: BSD-3-Clause
// Decides whether this node's side is cut off (doc/design/path-choice.md). A pure state machine
// that counts steps of 100 ms, so a stall only makes it wait longer. Not thread-safe.
#pragma once

#include <map>

#include "plugin/paths/policy/side_ranking.hpp"
#include "plugin/sensor/fault_term.hpp"
#include "plugin/sensor/recorded.hpp"

namespace diskhb::paths {

struct blame {
    bool is_cut_off = false;  // lasts until the network has been steady
    // The rest is about now, and about the nodes that this one hears but does not reach.
    bool is_apart = false;
    std::uint32_t node_id = 0;  // this node if it is worse, or else a worse one; 0: all are equal
    shortfall cause = shortfall::none;  // of that node
};

struct blame_input {
    std::map<std::uint32_t, const notes::path_view*>
        views;  // ours, and the fresh ones; none is null
    unsigned wait = 0;
    std::map<std::uint32_t, unsigned> lost_for{};  // how long ago the loss of each node began
    bool is_drill = false;                         // which cuts only Corosync
};

class blame_policy {
  public:
    // The nodes find their evidence one after the other.
    static constexpr unsigned hold = 10;
    // A network that returns for less than this does not begin a new wait.
    static constexpr unsigned blink = 15;

    // Continues what an earlier diskhbd has found.
    void resume(const blame& former) noexcept;
    blame step(const config::path_rules& settings, const blame_input& input);

  private:
    bool has_waited(bool is_worse, unsigned lost_for, unsigned wait) noexcept;

    std::uint64_t steps_ = 0;
    std::uint64_t worse_at_ = 0;
    std::uint64_t worse_for_ = 0;
    std::uint64_t head_start_ = 0;  // the time that the evidence has taken
    unsigned better_for_ = 0;
    sensor::fault_term term_;
    DISKHB_RECORDED_CLASS(blame_policy, steps_, worse_at_, worse_for_, head_start_, better_for_,
                          term_)
};

}  // namespace diskhb::paths
