// SPDX-License-Identifier: BSD-3-Clause
// Drops the errors about nodes that knet has lost and, while the ring is shut, what knet would not
// take without diskhb (doc/design/path-choice.md, "What knet must not get"). The rules expire 0.9 s
// after the last step, so a diskhbd that hangs or dies blocks nothing. Not thread-safe.
#pragma once

#include "plugin/config/path_config.hpp"
#include "plugin/firewall/table_keeper.hpp"
#include "plugin/paths/policy/path_policy.hpp"
#include "plugin/sensor/snapshot.hpp"

namespace diskhb::paths {

class link_muter {
  public:
    void step(const path_decision& decision, const config::path_config& config,
              const sensor::peer_states& peers, const sensor::own_states& own);

  private:
    std::optional<firewall::table_keeper> table_;  // from its first use on
    firewall::nft_table kept_;
    unsigned steps_ = 0;
};

}  // namespace diskhb::paths
