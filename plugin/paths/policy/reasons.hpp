// SPDX-License-Identifier: BSD-3-Clause
// Why the policies have decided as they did, one value for each `return`. The debug messages and
// the saved decisions have these names.
#pragma once

#include <boost/describe/enum.hpp>

namespace diskhb::paths {

// clang-format off
// Whether this node claims a tie on the quorum disk.
BOOST_DEFINE_ENUM_CLASS(takeover_reason, no_quorum, never_closes, not_better, arriving, better_half)

// Whether a node that is no member waits behind a closed ring.
BOOST_DEFINE_ENUM_CLASS(arrival_reason,
    has_network, quorate, drill, never_closes, has_arrived, no_guests, split_is_harmless,
    // It does.
    corosync_is_new, hears_nobody, awaits_views, awaits_evidence)
constexpr bool is_waiting(arrival_reason reason) noexcept {
    return reason >= arrival_reason::corosync_is_new;
}

// What this node knows about another one, for its gate.
BOOST_DEFINE_ENUM_CLASS(peer_case,
    reached,   // by a network that would serve a client
    joined,    // not reached, but no proof is needed
    // It is in another partition.
    proven, unranked, unproven, closes,
    unheard,   // neither on the network nor on the volume
    arrives)   // it, or this node

// Whether a network that would serve a client reaches another node.
BOOST_DEFINE_ENUM_CLASS(reach_reason,
    no_carrier, silent, heavy_loss, not_steady,
    // It does.
    answers, link_is_up)
constexpr bool reaches(reach_reason reason) noexcept { return reason >= reach_reason::answers; }

// Whether this node offers its ring to that node.
BOOST_DEFINE_ENUM_CLASS(offer_reason, not_heard_yet, closed, absent, unsteady, offered)

// Whether it drops what knet receives from that node on a link with proven heavy loss.
BOOST_DEFINE_ENUM_CLASS(mute_reason, ring_not_shut, no_evidence_needed, does_not_yield, not_heard, yields)

// Whether the ring may carry duplicates to that node.
BOOST_DEFINE_ENUM_CLASS(duplicate_reason, no_receipts, not_heard, stands_back, allowed)

// Whether a neighbour relays for a NIC.
BOOST_DEFINE_ENUM_CLASS(relay_reason, nic_not_lost, no_candidate, no_fitting_offer, best_offer)
// clang-format on

struct peer_reasons {
    reach_reason reach = reach_reason::silent;
    peer_case is = peer_case::unheard;
    offer_reason offer = offer_reason::not_heard_yet;
    mute_reason mute = mute_reason::ring_not_shut;
    duplicate_reason duplicates = duplicate_reason::no_receipts;
};

}  // namespace diskhb::paths
