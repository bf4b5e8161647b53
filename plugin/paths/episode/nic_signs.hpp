// SPDX-License-Identifier: BSD-3-Clause
// The rules for nic_failed (doc/design/episodes.md). A pure state machine; not thread-safe.
#pragma once

#include "plugin/paths/episode/scene.hpp"

namespace diskhb::paths {

// Whether an interface of the node has failed, or had at most `ago` before.
bool had_failed_nic(const sign_filter& signs, std::uint32_t node_id, episode_time ago);
// Whether it is about an interface that this node no longer has, and that has thus not recovered.
bool is_of_deleted_nic(const scene& seen, const sighting& gone);

class nic_signs {
  public:
    // Without a doubt, each node asks its witnesses only every 15 s, at its own moment.
    static constexpr episode_time idle_hold{18'000};
    // After a repair, witnesses, ARP and knet return one after the other.
    static constexpr episode_time recovery{3000};

    // `age`: of this diskhbd.
    void step(const scene& seen, episode_time age, sign_filter& signs);
    // Call for each sign that has ended.
    void take_end(const sighting& ended);

  private:
    bool matters(const scene& seen, const nic_sight& nic) const;
    bool may_begin(const scene& seen, const nic_sight& nic, episode_time age) const;
    void follow_unseen(const scene& seen, sign_filter& signs);

    std::set<std::pair<std::uint32_t, std::uint16_t>> worked_;  // by node, and the name's hash
    std::map<std::pair<std::uint32_t, std::uint32_t>, std::string> names_;  // by node and key
    std::vector<sign> unseen_;  // were in force when their node fell silent
};

}  // namespace diskhb::paths
