// SPDX-License-Identifier: BSD-3-Clause
// What the finder of episodes sees in one step, and the filter that lets only lasting signs pass
// (doc/design/episodes.md). A pure state machine; not thread-safe.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>

#include "plugin/control/episode.hpp"

namespace diskhb::paths {

using control::episode_end;
using control::episode_kind;
using control::episode_reason;
using episode_time = std::chrono::milliseconds;  // of the steady clock

struct sign {
    episode_kind kind = episode_kind::unknown;
    episode_reason reason = episode_reason::unknown;
    std::uint32_t node = 0;
    std::set<std::uint32_t> others{};
    std::string network{};
    std::string detail{};
    // It comes into force once it has been proven for `hold`, and then lasts as long as it is seen.
    bool is_proven = true;
    episode_time hold{0};
    episode_time since = episode_time::max();  // if it is known to have begun before it was seen
    std::optional<episode_time> ends_at{};
    episode_time limit{0};
};

// Whether a sign and an episode, or two signs, are about the same thing.
bool is_same_matter(const auto& one, const auto& other) {
    using enum episode_kind;
    const episode_kind kind = one.kind;
    const bool has_one_reason = kind == nic_failed || kind == node_lost;
    const bool has_one_network = kind == nic_failed || kind == network_split ||
                                 kind == network_faulty || kind == peers_on_ring || kind == relay;
    return kind == other.kind && one.node == other.node &&
           (!has_one_reason || one.reason == other.reason) &&
           (!has_one_network || one.network == other.network) &&
           (kind != relay || (std::ranges::equal(one.others, other.others) &&
                              one.detail.empty() == other.detail.empty()));
}

// A sign that is in force, or whose end is reported in this step.
struct sighting : sign {
    episode_time seen_at{0};
    std::optional<episode_end> end{};
};

class sign_filter {
  public:
    // A gap that is shorter does not end a sign.
    static constexpr episode_time linger{500};
    // A text must be steady for this time before it replaces another.
    static constexpr episode_time steady{1000};
    // The longest time for which was_in_force() can look back.
    static constexpr episode_time memory{60'000};

    using test = std::function<bool(const sighting&)>;

    void begin_step(episode_time now) noexcept { now_ = now; }
    void add(sign seen);
    // `end_of` says how one has ended that is no longer seen. It stays in force while that is open.
    std::vector<sighting> end_step(
        const std::function<std::optional<episode_end>(const sighting&)>& end_of);

    // Whether one that passes the test is in force, or was at most `ago` before.
    bool was_in_force(episode_time ago, const test& passes) const;

  private:
    struct track : sighting {
        bool is_in_force = false;
        std::optional<episode_time> proven_since{};
        std::string next_detail{};
        episode_time next_detail_since{0};
    };

    void follow_detail(track& known, const std::string& detail) const;

    episode_time now_{0};
    std::vector<track> tracks_;
    std::vector<sighting> ended_;  // the last of each matter
};

}  // namespace diskhb::paths
