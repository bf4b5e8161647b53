// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/episode/node_signs.hpp"

#include "plugin/paths/episode/nic_signs.hpp"
#include "plugin/paths/episode/pair_signs.hpp"

namespace diskhb::paths {
namespace {

ring_sight ring_sight_of(const scene& seen, const peer_sight& peer) {
    const auto found = seen.input.rings.find(peer.node_id);
    return found == seen.input.rings.end() ? ring_sight() : found->second;
}

// For how long it has been silent on the volume and on the network; unset unless it is now.
std::optional<episode_time> silence_of(const scene& seen, const peer_sight& peer) {
    const ring_sight ring = ring_sight_of(seen, peer);
    if (peer.answering != 0 || ring.has_stopped || !ring.is_silent || !peer.silent_for) {
        return std::nullopt;
    }
    return in_ms(*peer.silent_for);
}

bool has_fault(const sign_filter& signs, episode_time begun_by = episode_time::max()) {
    return signs.was_in_force(episode_time(0), [&](const sighting& each) {
        return each.kind <= episode_kind::links_down && each.since <= begun_by;
    });
}

}  // namespace

void node_signs::step(const scene& seen, sign_filter& signs) {
    add_own_volume(seen, signs);
    std::erase_if(nodes_, [&](const auto& each) { return seen.peer(each.first) == nullptr; });
    std::vector<sign> kept_out;
    for (const peer_sight& peer : seen.input.paths.peers) {
        history& past = nodes_[peer.node_id];
        follow_membership(seen, peer, past, signs);
        add_leave(seen, peer, past, signs);
        add_silence(seen, peer, past, signs);
        add_pause(seen, peer, past, signs);
        if (!past.lost) {
            continue;
        }
        sign found{.kind = episode_kind::node_lost,
                   .reason = past.lost->reason,
                   .node = peer.node_id,
                   .detail = past.lost->had_no_daemon ? "its diskhbd had been stopped" : "",
                   .since = past.lost->since};
        if (found.reason == episode_reason::kept_out) {
            found.others = {seen.own_id};
            kept_out.push_back(std::move(found));
        } else {
            signs.add(std::move(found));
        }
    }
    add_joined(seen, std::move(kept_out), std::nullopt, signs);
    add_quorum(seen, signs);
}

void node_signs::follow_membership(const scene& seen, const peer_sight& peer, history& past,
                                   sign_filter& signs) {
    const ring_sight ring = ring_sight_of(seen, peer);
    const bool is_member = seen.is_member(peer.node_id);
    if (is_member || seen.input.members.empty()) {
        // Corosync misses a node that has rebooted quickly only when it joins again.
        if (past.paused_at && peer.is_beating() && peer.incarnation != past.incarnation) {
            past.lost = loss{episode_reason::fell_silent, *std::exchange(past.paused_at, {})};
        } else if (!past.was_member || peer.view || seen.input.members.empty()) {
            past.lost.reset();
        }
    } else if (past.was_member) {
        past.lost = loss_of(seen, peer, past, signs);
        if (past.lost) {
            past.lost->had_no_daemon = ring.has_stopped;
        } else {
            past.left_at = seen.now;
        }
    } else if (past.lost && past.lost->reason == episode_reason::kept_out) {
        if (const auto silent_for = silence_of(seen, peer); silent_for >= seen.input.rules.token) {
            past.lost =
                loss{episode_reason::fell_silent, std::max(seen.now - *silent_for, past.unread_at)};
        } else if (ring.has_stopped) {
            past.lost.reset();
        }
    }
    // A ring that is closed keeps its link for a while.
    const bool has_ring = ring.has_link && !seen.input.decision.closes_ring_to(peer.node_id);
    if (peer.up != 0 || has_ring || !past.was_member) {
        past.linked_at = seen.now;
    }
    if (peer.view || !peer.is_beating() || !past.was_member) {
        past.shown_at = seen.now;
    }
    if (peer.up != 0) {
        past.up_at = seen.now;
    }
    if (peer.answering == 0) {
        past.unanswered_at = seen.now;
    }
    if (seen.input.volume.is_lost) {
        past.unread_at = seen.now;
    }
    past.was_member = is_member;
    past.incarnation = peer.is_beating() ? peer.incarnation : past.incarnation;
}

// Totem notices a clean leave at once, and any other only `token` + `consensus` after its first
// sign.
std::optional<node_signs::loss> node_signs::loss_of(const scene& seen, const peer_sight& peer,
                                                    const history& past, const sign_filter& signs) {
    const config::path_rules& settings = seen.input.rules;
    const auto silent_for = silence_of(seen, peer);
    const bool was_unlinked = seen.now - past.linked_at >= settings.consensus / 2;
    // knet is slow to give up a link that is new.
    const episode_time long_ago = settings.token + settings.consensus / 2;
    if (silent_for && (was_unlinked || (*silent_for >= long_ago &&
                                        *silent_for < 2 * (settings.token + settings.consensus)))) {
        // Its diskhbd may have ended long before.
        const episode_time earliest = past.linked_at - seen.input.patience;
        const episode_time last_beat = std::max(seen.now - *silent_for, past.unread_at);
        return loss{episode_reason::fell_silent, last_beat < earliest ? past.linked_at : last_beat};
    }
    if (peer.is_beating() && !peer.view && seen.now - past.shown_at >= long_ago) {
        return loss{episode_reason::corosync_ended, std::min(past.shown_at, past.linked_at)};
    }
    const bool is_apart = seen.input.decision.closes_ring_to(peer.node_id) && peer.answering == 0 &&
                          !ring_sight_of(seen, peer).has_stopped;
    if (seen.runs(peer.node_id) && (is_apart || was_unlinked)) {
        // A Corosync that hangs keeps its last view, and its host has answered all the time.
        const notes::path_entry* const back = seen.entry(peer.node_id, seen.own_id);
        const bool hangs = past.unanswered_at < past.linked_at - settings.token &&
                           peer.answering != 0 && back != nullptr && back->has_network &&
                           !seen.input.decision.closes_ring_to(peer.node_id);
        return hangs ? loss{episode_reason::corosync_ended, past.linked_at}
                     : loss{episode_reason::kept_out, seen.now};
    }
    if (!was_unlinked) {
        return std::nullopt;
    }
    if (had_failed_nic(signs, seen.own_id, episode_time(0))) {
        return loss{episode_reason::kept_out, seen.now};
    }
    return loss{episode_reason::unknown, seen.now};
}

// A fault is found some time after its begin. On a network that flaps, Totem also drops a node
// whose links are up, so only the end of its Corosync shows a clean stop.
void node_signs::add_leave(const scene& seen, const peer_sight& peer, history& past,
                           sign_filter& signs) {
    if (!past.left_at || !has_fault(signs, *past.left_at)) {
        return;
    }
    if ((peer.is_beating() && !peer.view) || ring_sight_of(seen, peer).has_stopped) {
        signs.add({.kind = episode_kind::node_left, .node = peer.node_id, .since = *past.left_at});
        past.left_at.reset();
    } else if (seen.is_member(peer.node_id)) {
        past.left_at.reset();
    } else if (seen.now - *past.left_at >= stall_most) {
        past.lost = loss{episode_reason::unknown, *past.left_at};
        past.left_at.reset();
    }
}

// A node that has died is a member too, until totem has given it up.
void node_signs::add_silence(const scene& seen, const peer_sight& peer, const history& past,
                             sign_filter& signs) {
    const ring_sight ring = ring_sight_of(seen, peer);
    if (!ring.is_silent || ring.has_stopped || !peer.silent_for || seen.input.volume.is_lost) {
        return;
    }
    const episode_time last_beat = seen.now - in_ms(*peer.silent_for);
    sign found{.node = peer.node_id, .hold = stall_most, .since = last_beat};
    if (peer.answering != 0) {
        // A diskhbd that starts answers probes before it beats.
        found.kind = episode_kind::volume_lost;
        found.is_proven =
            past.unanswered_at <= last_beat ||
            (seen.is_member(peer.node_id) && seen.now - past.unanswered_at >= seen.input.patience);
        found.since = std::max(last_beat, past.unanswered_at);
        signs.add(std::move(found));
    } else if (seen.is_member(peer.node_id) && peer.up != 0) {
        found.kind = episode_kind::daemon_silent;
        found.hold = seen.input.patience - sign_filter::steady;
        signs.add(std::move(found));
    }
}

// Only its return tells a pause from a death. knet's link tells it from a diskhbd that hangs.
void node_signs::add_pause(const scene& seen, const peer_sight& peer, history& past,
                           sign_filter& signs) {
    const auto silent_for = silence_of(seen, peer);
    // Without a quorum provider, Corosync names no members.
    const bool is_out =
        seen.input.members.empty() ? !seen.input.paths.has_corosync : !seen.is_member(peer.node_id);
    if (is_out || seen.input.volume.is_lost || (peer.up != 0 && !peer.is_beating())) {
        past.paused_at.reset();
    } else if (silent_for >= stall_most && peer.up == 0 && !past.paused_at &&
               past.up_at <=
                   seen.now - silent_for.value_or(episode_time(0)) + seen.input.rules.token) {
        past.paused_at = seen.now - silent_for.value_or(episode_time(0));
    } else if (past.paused_at && peer.is_beating()) {
        signs.add({.kind = episode_kind::daemon_silent,
                   .reason = episode_reason::fell_silent,
                   .node = peer.node_id,
                   .since = *past.paused_at});
        past.paused_at.reset();
    }
}

// A host that boots may get its storage late.
void node_signs::add_own_volume(const scene& seen, sign_filter& signs) {
    const volume_sight& volume = seen.input.volume;
    had_volume_ |= volume.is_read && !volume.is_lost;
    if (volume.is_lost) {
        const bool is_stall = volume.pending.count() != 0;
        signs.add(
            {.kind = episode_kind::volume_lost,
             .node = seen.own_id,
             .detail = volume.error,
             .is_proven = (had_volume_ || seen.has_run_for(seen.own_id, seen.input.patience)) &&
                          (!is_stall || volume.pending >= stall_most),
             .hold = is_stall ? episode_time(0) : sign_filter::linger,
             .since = seen.now - volume.pending});
    }
}

// The planned stop of other nodes can cost the quorum too.
void node_signs::add_quorum(const scene& seen, sign_filter& signs) {
    const path_input& paths = seen.input.paths;
    had_quorum_ = paths.has_corosync && (had_quorum_ || paths.votes.is_quorate);
    if (had_quorum_ && paths.votes.needed != 0 && !paths.votes.is_quorate) {
        signs.add({.kind = episode_kind::quorum_lost,
                   .node = seen.own_id,
                   .is_proven = has_fault(signs),
                   .hold = sign_filter::linger});
    }
}

}  // namespace diskhb::paths
