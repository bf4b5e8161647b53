// SPDX-License-Identifier: BSD-3-Clause
// Makes episodes of the resources that Pacemaker stops on this node, or that are cleaned up there.
// It decides nothing. A pure state machine; not thread-safe. Times are Unix times.
#pragma once

#include <map>
#include <span>

#include "plugin/control/episode.hpp"

namespace diskhb::pacemaker {

// The CIB has only the latest action of a resource on a node.
struct last_action {
    enum class kind { starts, started, runs, stops, stopped, other };

    std::string resource;
    kind what = kind::other;
    std::string call{};  // differs from action to action
};

class stop_episodes {
  public:
    static constexpr std::size_t episodes_max = 8;
    static constexpr std::size_t names_bytes_max = 180;
    // Stops that are closer make one episode, since a node may have hundreds of resources.
    static constexpr std::int64_t together_ms = 5000;

    // Call after each change of the CIB, with all resources of this node.
    void step(std::uint32_t own_id, std::span<const last_action> actions, std::int64_t now_ms);
    void add(control::episode_kind kind, std::uint32_t own_id, const std::string& resource,
             std::int64_t now_ms);

    const std::vector<control::episode>& episodes() const noexcept { return episodes_; }

  private:
    std::map<std::string, std::string> running_;  // with the call that has shown it
    std::vector<control::episode> episodes_;
};

}  // namespace diskhb::pacemaker
