// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/ring_sights.hpp"

#include <algorithm>

namespace diskhb::paths {

void add_ring(const statistics& ring, episode_input& input) {
    volume_sight& volume = input.volume;
    const bool is_running = ring.state == ring_state::running;
    const bool hangs = ring.io_pending >= std::chrono::seconds(1);
    volume.is_read |= is_running && !hangs &&
                      !std::ranges::contains(ring.peers, peer_state::unseen, &peer_status::state);
    if (!volume.is_lost && !is_running && ring.state != ring_state::watching_slot) {
        volume.is_lost = true;
        volume.error = ring.ring_error;
    } else if (!volume.is_lost && hangs) {
        volume.is_lost = true;
        volume.error = ring.volume + ": no answer";
        volume.pending = in_ms(ring.io_pending);
    }
    for (const peer_status& peer : ring.peers) {
        ring_sight& sight = input.rings[peer.node_id];
        sight.is_heard |= peer.state == peer_state::alive || peer.state == peer_state::late;
        sight.is_silent = !sight.is_heard && (sight.is_silent || peer.state == peer_state::silent);
        sight.has_stopped =
            !sight.is_heard && (sight.has_stopped || peer.state == peer_state::stopped);
    }
}

}  // namespace diskhb::paths
