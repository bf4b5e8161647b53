// SPDX-License-Identifier: BSD-3-Clause
// Tells a lost network or ring from a node that stops, dies or starts. knet loses and finds the
// links of such a node one after the other, so a link that is down proves nothing until the node
// has outlived it. The result decides only what is reported. A pure state machine; not thread-safe.
#pragma once

#include <array>

#include "control/ring_status.hpp"
#include "plugin/corosync/conf/corosync_conf.hpp"
#include "plugin/paths/policy/path_policy.hpp"

namespace diskhb::paths {

// What this node knows of another, beside its peer_sight.
struct loss_sight {
    bool is_member = false;
    notes::link_set rings_up = 0;     // for knet
    notes::link_set rings_heard = 0;  // its beats are read there
    notes::link_set avoided = 0;
    bool has_stopped = false;  // its diskhbd has said so
    bool is_kept_out = false;  // the ring stands back from it while it runs
};

struct loss_rules {
    std::uint32_t node_id = 0;  // of this node
    notes::link_set rings = 0;
    // Within this time, totem gives up a dead node, and knet connects a new one.
    std::chrono::nanoseconds patience{0};
};

// For one other node.
class loss_proof {
  public:
    using time = std::chrono::nanoseconds;
    // A node whose Corosync has ended has withdrawn its view within this time.
    static constexpr std::chrono::milliseconds outlast{1500};

    // `has_met`: both Corosyncs ran before this diskhbd, so no path needs time to come up.
    loss_proof(bool has_met, time now);

    // Call only while this node's Corosync answers, and begin anew with each Corosync.
    control::loss_status step(const loss_rules& rules, const peer_sight& peer,
                              const loss_sight& sight, time now);

  private:
    enum class path_state {
        untried,  // has not worked since the node was last in doubt
        trusted,
        lost,
    };
    struct path {
        path_state state = path_state::untried;
        time down_since{0};
    };
    struct evidence {
        bool works = false;
        bool is_outlived = false;   // which proves the loss of a trusted path
        bool has_corosync = false;  // which proves any loss that lasts
    };

    void follow_lives(const peer_sight& peer, const loss_sight& sight, time now);
    static bool follow(path& way, const evidence& seen, time patience, time now);

    path network_;
    std::array<path, corosync::link_count_max> rings_;
    std::optional<std::uint64_t> life_;  // the incarnation whose view was last seen
};

}  // namespace diskhb::paths
