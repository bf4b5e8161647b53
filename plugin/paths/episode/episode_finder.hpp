// SPDX-License-Identifier: BSD-3-Clause
// Finds the episodes of all kinds but fencing, about this node and the others
// (doc/design/episodes.md). No decision depends on it. A pure state machine; not thread-safe.
#pragma once

#include "plugin/paths/episode/nic_signs.hpp"
#include "plugin/paths/episode/node_signs.hpp"

namespace diskhb::paths {

class episode_finder {
  public:
    // Call every 100 ms. Returns those in force, and once each that has ended.
    std::vector<sighting> step(const episode_input& input, episode_time now);

  private:
    void follow_lives(const episode_input& input, episode_time now);
    std::optional<episode_end> end_of(const scene& seen, const sighting& gone) const;

    std::optional<episode_time> started_at_;
    scene::life_map lives_;
    std::map<std::uint32_t, std::uint64_t> incarnations_;
    sign_filter signs_;
    nic_signs nics_;
    node_signs nodes_;
};

}  // namespace diskhb::paths
