// SPDX-License-Identifier: BSD-3-Clause
// Decides whether it is this node's network that has failed (doc/design/path-choice.md, "Whose
// network has failed"). A pure state machine that counts steps of 100 ms; not thread-safe.
#pragma once

#include <map>

#include "plugin/ringd/choice/fault_term.hpp"
#include "plugin/rules/path_view.hpp"

namespace diskhb::ringd {

struct blame {
    bool is_cut_off = false;  // the mark: services should leave this node
    // The rest is about now, and about the nodes that this one hears but does not reach.
    bool is_apart = false;
    bool is_better = false;     // than one of them, for the hold, and worse than none
    std::uint32_t node_id = 0;  // this node if it is worse, or else a worse one; 0: all are equal
    port_state port = port_state::unknown;  // of that node
};

class blame_policy {
  public:
    static constexpr unsigned hold = 20;

    // An earlier diskhbd had set the mark.
    void resume() noexcept { term_.take_sign(steps_); }
    // `heard`: the views of the other nodes that are on the volume. A drill cuts only Corosync.
    blame step(std::uint32_t own_id, const path_view& own,
               const std::map<std::uint32_t, const path_view*>& heard, bool is_drill);

  private:
    std::uint64_t steps_ = 0;
    unsigned worse_for_ = 0;
    unsigned better_for_ = 0;
    fault_term term_;
};

}  // namespace diskhb::ringd
