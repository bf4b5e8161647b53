// SPDX-License-Identifier: BSD-3-Clause
// Holds back the events about a lost path until that loss is proven, and drops them if the node
// leaves or the path returns before. So a node that stops, dies or starts raises no alarm. A pure
// state machine; not thread-safe.
#pragma once

#include <set>

#include "plugin/history/interconnect.hpp"
#include "plugin/history/proven_loss.hpp"

namespace diskhb::status {

class alarm_gate {
  public:
    // A node that is missing has the defaults.
    using proof_map = std::map<std::uint32_t, history::proven_loss>;

    // Returns what may be reported of this event at once.
    std::optional<watch::interconnect_event> take(watch::interconnect_event event);
    // Drops what `state` has made obsolete, and says whether anything still needs a proof.
    bool is_waiting(const watch::interconnect_state& state);
    std::vector<watch::interconnect_event> release(const watch::interconnect_state& state,
                                                   const proof_map& proofs);

  private:
    using node_set = std::set<std::uint32_t>;

    node_set network_lost_;
    node_set ring_lost_;
    node_set on_ring_;
    bool is_cut_off_ = false;
};

}  // namespace diskhb::status
