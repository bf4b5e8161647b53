// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/loss_proof.hpp"

#include <algorithm>
#include <utility>

namespace diskhb::paths {

namespace {

// diskhbd publishes a view only while its Corosync answers.
bool shows_corosync(const peer_sight& peer, const loss_sight& sight) noexcept {
    return sight.rings_heard != 0 && peer.view;
}

bool misses_us(const peer_sight& peer, std::uint32_t own_id) noexcept {
    const notes::path_entry* const back = peer.view ? peer.view->find(own_id) : nullptr;
    return back != nullptr && !back->has_network;
}

// Beats and replies to probes end together if a node dies.
bool has_outlived_its_replies(const peer_sight& peer) noexcept {
    return peer.silent_for && peer.unanswered_for >= *peer.silent_for + path_policy::falter;
}

bool has_outlived_its_beats(const peer_sight& peer) noexcept {
    return peer.silent_for && peer.answering != 0 &&
           *peer.silent_for >= peer.unanswered_for + 2 * path_policy::falter;
}

}  // namespace

loss_proof::loss_proof(bool has_met, time now)
    : network_{has_met ? path_state::lost : path_state::untried, now} {
    rings_.fill(network_);
}

control::loss_status loss_proof::step(const loss_rules& rules, const peer_sight& peer,
                                      const loss_sight& sight, time now) {
    follow_lives(peer, sight, now);
    const bool is_awake = shows_corosync(peer, sight) && peer.is_beating();
    const bool is_linked = sight.is_member && (peer.up | sight.rings_up) != 0;
    const bool agrees = is_awake && misses_us(peer, rules.node_id);

    // While the probes pass, the other Corosync may only hang, and its view be an old one.
    const bool has_lasted = peer.answering == 0 && now - network_.down_since >= outlast;
    const bool is_avoided = peer.up != 0 && (peer.up & ~sight.avoided) == 0;
    // knet may know of the loss before this daemon has asked, so this proof must not wait for it.
    const bool has_failed = is_awake && (has_outlived_its_replies(peer) || is_avoided);
    const evidence network{peer.up != 0, has_failed || agrees || (is_awake && has_lasted),
                           is_linked || agrees};
    control::loss_status lost;
    lost.network = follow(network_, network, rules.patience, now) ||
                   (network.works && has_failed) || sight.is_kept_out;

    for (unsigned link = 0; link < rings_.size(); ++link) {
        const unsigned bit = 1U << link;
        if ((rules.rings & bit) == 0) {
            continue;
        }
        path& ring = rings_[link];
        const bool goes_on = is_awake || (sight.has_stopped && is_linked);
        const evidence seen{
            (sight.rings_up & sight.rings_heard & bit) != 0,
            has_outlived_its_beats(peer) || (goes_on && now - ring.down_since >= outlast),
            is_linked};
        if (follow(ring, seen, rules.patience, now) || sight.is_kept_out) {
            lost.rings.push_back(link);
        }
    }
    return lost;
}

// Each Corosync of the node gets the whole time to connect, also one that is restarted at once.
void loss_proof::follow_lives(const peer_sight& peer, const loss_sight& sight, time now) {
    const auto life = peer.view ? std::optional(peer.incarnation) : std::nullopt;
    const bool is_new = std::exchange(life_, life) != life && life;
    const bool is_absent = !sight.is_member && !shows_corosync(peer, sight);
    const bool may_be_dead = (peer.up | sight.rings_up | sight.rings_heard) == 0;
    const auto begin_anew = [&](path& way) {
        if (is_absent || ((is_new || may_be_dead) && way.state != path_state::lost)) {
            way = {path_state::untried, now};
        }
    };
    begin_anew(network_);
    std::ranges::for_each(rings_, begin_anew);
}

bool loss_proof::follow(path& way, const evidence& seen, time patience, time now) {
    if (seen.works) {
        way = {path_state::trusted, now};
    } else if ((way.state == path_state::trusted && seen.is_outlived) ||
               (seen.has_corosync && now - way.down_since >= patience)) {
        way.state = path_state::lost;
    }
    return way.state == path_state::lost;
}

}  // namespace diskhb::paths
