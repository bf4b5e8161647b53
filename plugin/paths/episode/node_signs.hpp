// SPDX-License-Identifier: BSD-3-Clause
// The rules for the episodes of a whole node: its membership, its volume, its diskhbd and its
// quorum (doc/design/episodes.md). A pure state machine; not thread-safe.
#pragma once

#include "plugin/paths/episode/scene.hpp"

namespace diskhb::paths {

class node_signs {
  public:
    // I/O that takes so long means that the volume is lost.
    static constexpr episode_time stall_most{2000};

    // Call after the rules for the networks.
    void step(const scene& seen, sign_filter& signs);

  private:
    struct loss {
        episode_reason reason = episode_reason::unknown;
        episode_time since{0};
        bool had_no_daemon = false;
    };
    // The times are the last at which that was seen.
    struct history {
        bool was_member = false;
        std::uint64_t incarnation = 0;
        episode_time linked_at{0};
        episode_time up_at{0};     // a network link
        episode_time shown_at{0};  // a view
        episode_time unanswered_at{0};
        episode_time unread_at{0};  // this node had no volume
        std::optional<loss> lost{};
        std::optional<episode_time> left_at{};    // cleanly, and no episode says so yet
        std::optional<episode_time> paused_at{};  // a member has been silent on both paths since
    };

    static std::optional<loss> loss_of(const scene& seen, const peer_sight& peer,
                                       const history& past, const sign_filter& signs);
    static void follow_membership(const scene& seen, const peer_sight& peer, history& past,
                                  sign_filter& signs);
    static void add_leave(const scene& seen, const peer_sight& peer, history& past,
                          sign_filter& signs);
    static void add_silence(const scene& seen, const peer_sight& peer, const history& past,
                            sign_filter& signs);
    static void add_pause(const scene& seen, const peer_sight& peer, history& past,
                          sign_filter& signs);
    void add_own_volume(const scene& seen, sign_filter& signs);
    void add_quorum(const scene& seen, sign_filter& signs);

    std::map<std::uint32_t, history> nodes_;
    bool had_volume_ = false;
    bool had_quorum_ = false;
};

}  // namespace diskhb::paths
