// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/lease_policy.hpp"

#include <algorithm>

#include "plugin/quorum/lease/lease_features.hpp"

namespace diskhb::quorumd {

using format::grant_state;
using format::quorum_block;
using format::quorum_state;

namespace {

const quorum_block* newest(const lease_safety& safety, slot_index slot) noexcept {
    return safety.seen(slot).newest();
}

// Whether the live nodes agree on their membership: none lists a live member that is in a different
// one.
bool is_settled(const lease_safety& safety) noexcept {
    const slot_index own = safety.options().slot;
    const auto ring_of = [&](slot_index slot) {
        return slot == own ? safety.ring() : newest(safety, slot)->ring;
    };
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        if (!is_live(safety, slot)) {
            continue;
        }
        const slot_set members =
            slot == own ? safety.corosync().members() : newest(safety, slot)->ring_members;
        for (slot_index other = 0; other < safety.options().slots; ++other) {
            if (members.test(other) && is_live(safety, other) && ring_of(other) != ring_of(slot)) {
                return false;
            }
        }
    }
    return true;
}

// Number of nodes in our partition that should start a ballot before us: the running nodes in lower
// slots.
unsigned rank_in(const lease_safety& safety, const partition& mine) noexcept {
    unsigned rank = 0;
    for (slot_index slot = 0; slot < safety.options().slot; ++slot) {
        const bool can =
            mine.nodes.test(slot) && newest(safety, slot)->state == quorum_state::running;
        rank += can ? 1 : 0;
    }
    return rank;
}

// How long to wait for the nodes that rank before us: a ballot takes `margin` plus several writes
// and reads, and a competing ballot would abort it.
std::uint64_t turn_ns(const lease_times& times, unsigned rank) noexcept {
    return rank == 0 ? 0 : times.interval_ns + rank * (times.margin_ns + 2 * times.interval_ns);
}

// Whether a live node has joined a ballot with a higher number than ours, so that it can neither
// join our claim nor, as a member, vote under our grant. That ballot must have failed, because it
// has not ended ours.
bool is_outbid(const lease_safety& safety) noexcept {
    const bool needs_all = safety.granting() == grant_state::claimed;
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        if (slot == safety.options().slot || !is_live(safety, slot)) {
            continue;
        }
        const quorum_block& block = *newest(safety, slot);
        if ((needs_all || block.ring == safety.ring()) &&
            block.joined.number > safety.grant().value().epoch) {
            return true;
        }
    }
    return false;
}

// The live node with the highest ballot or grant, if that is higher than
// the ballot that we have joined.
std::optional<slot_index> highest_ballot(const lease_safety& safety) noexcept {
    std::optional<slot_index> highest;
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        const quorum_block* const block = newest(safety, slot);
        // With slow reads, no node is ever seen to be alive.
        const bool may_live =
            is_live(safety, slot) || (safety.rests() && is_living(safety, slot, safety.now_ns()));
        if (slot == safety.options().slot || block == nullptr || !may_live) {
            continue;
        }
        const bool is_open = block->granting == grant_state::claimed ||
                             block->granting == grant_state::accepted ||
                             block->granting == grant_state::granted;
        if (is_open && block->joined.number == block->value.epoch &&
            block->value.epoch > safety.joined_number() &&
            (!highest || block->value.epoch > newest(safety, *highest)->value.epoch)) {
            highest = slot;
        }
    }
    return highest;
}

// Whether the ballot that we have joined is for `ring` and still under way. A ballot of our
// own would only end that one, and be ended by the next.
bool has_joined_open_ballot(const lease_safety& safety, const membership_id& ring) noexcept {
    const slot_index slot = format::ballot_slot(safety.joined_number());
    const quorum_block* const block = slot < safety.options().slots && slot != safety.options().slot
                                          ? newest(safety, slot)
                                          : nullptr;
    return block != nullptr && block->value.epoch == safety.joined_number() &&
           block->value.ring == ring &&
           (block->granting == grant_state::claimed || block->granting == grant_state::accepted) &&
           safety.now_ns() < safety.seen(slot).sighted_ns() + safety.times().drop_ns / 2;
}

// The block with the newest grant that was released by its holder within the last `drop`; nullptr
// if none.
const quorum_block* newest_revoked(const lease_safety& safety) noexcept {
    const quorum_block* revoked = nullptr;
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        const quorum_block* const block = newest(safety, slot);
        if (slot != safety.options().slot && block != nullptr &&
            block->granting == grant_state::revoked &&
            safety.now_ns() < safety.seen(slot).sighted_ns() + safety.times().drop_ns &&
            (revoked == nullptr || block->value.epoch > revoked->value.epoch)) {
            revoked = block;
        }
    }
    return revoked;
}

// Whether another membership has the grant, so that it is pointless to wait for a vote. A grant
// counts only if its holder already knows about the latest change in our membership: the grant is
// newer than this change, or the holder has kept the grant for `settle` since the change. A grant
// for the membership that we have left decides nothing: its holder has yet to notice the change.
bool is_decided_against(const lease_safety& safety) noexcept {
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        const quorum_block* const block = newest(safety, slot);
        if (slot == safety.options().slot || block == nullptr || !is_live(safety, slot) ||
            block->granting != grant_state::granted || block->value.ring == safety.ring() ||
            block->ring != block->value.ring || block->ring == safety.corosync().last_ring()) {
            continue;
        }
        const bool is_newer = block->value.epoch > safety.epoch_at_change();
        const bool has_stayed =
            safety.now_ns() >= safety.corosync().since_ns() + safety.times().settle_ns;
        if (is_newer || has_stayed) {
            return true;
        }
    }
    return false;
}

// Whether more than half of the nodes are in this membership, and none is seen in a later one.
bool is_whole_majority(const lease_safety& safety, const membership_id& ring,
                       const slot_set& members) noexcept {
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        if (members.test(slot) && is_live(safety, slot)) {
            const membership_id its =
                slot == safety.options().slot ? safety.ring() : newest(safety, slot)->ring;
            if (its.sequence > ring.sequence) {
                return false;
            }
        }
    }
    return safety.voters().is_majority(members);
}

// Whether another member could start a ballot.
bool has_able_member(const lease_safety& safety) noexcept {
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        if (slot != safety.options().slot && safety.corosync().members().test(slot) &&
            is_live(safety, slot) && newest(safety, slot)->ready &&
            newest(safety, slot)->state == quorum_state::running) {
            return true;
        }
    }
    return false;
}

// Under a slow holder, no other member's vote could begin.
bool lets_others_hold(const lease_safety& safety) noexcept {
    return safety.chain().is_slow() && has_able_member(safety);
}

// Whether our membership has had its grant for `drop`, and only our slow I/O holds it up.
bool is_straggler(const lease_safety& safety) noexcept {
    const auto holder = safety.chain().is_slow() ? incumbent(safety) : std::nullopt;
    const quorum_block* const block = holder ? newest(safety, *holder) : nullptr;
    return block != nullptr && block->value.ring == safety.ring() &&
           block->clock_ns - block->granted_at_ns >= safety.times().drop_ns;
}

}  // namespace

bool is_live(const lease_safety& safety, slot_index slot) noexcept {
    if (slot == safety.options().slot) {
        return safety.is_ready();
    }
    const quorum_block* const block = newest(safety, slot);
    return block != nullptr && block->state != quorum_state::stopped &&
           safety.seen(slot).is_alive(safety.now_ns(), safety.times().drop_ns);
}

std::optional<slot_index> incumbent(const lease_safety& safety) noexcept {
    std::optional<slot_index> holder;
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        const quorum_block* const block = newest(safety, slot);
        if (slot != safety.options().slot && block != nullptr &&
            block->granting == grant_state::granted && block->state != quorum_state::stopped &&
            safety.now_ns() < safety.seen(slot).sighted_ns() + safety.take_ns(slot) &&
            (!holder || block->value.epoch > newest(safety, *holder)->value.epoch)) {
            holder = slot;
        }
    }
    return holder;
}

lease_policy::lease_policy(const lease_options& options)
    : ties_(options.ties), score_(options.score) {}

// Resets the timestamps that belong to a previous membership or grant.
void lease_policy::forget_outdated(const lease_safety& safety) noexcept {
    if (ring_ != safety.ring()) {
        ring_ = safety.ring();
        waiting_since_ns_ = 0;
    }
    if (endings_ != safety.grant().endings().count) {
        endings_ = safety.grant().endings().count;
        handing_since_ns_ = safety.grant().endings().ended_ns;
        better_since_ns_ = 0;
        free_since_ns_ = 0;
        // Stagger retries by slot, so that nodes whose ballots collided do not collide again.
        retry_ns_ = safety.grant().endings().left == grant_state::none
                        ? safety.grant().endings().ended_ns +
                              (1 + safety.options().slot % 4) * safety.times().interval_ns / 2
                        : 0;
    }
}

lease_concession lease_policy::concede(const lease_safety& safety) {
    forget_outdated(safety);
    lease_concession conceded;
    const bool ballots =
        safety.granting() == grant_state::claimed || safety.granting() == grant_state::accepted;
    const auto challenger = highest_ballot(safety);
    if (!challenger) {
        waiting_since_ns_ = 0;
        const auto holder = incumbent(safety);
        conceded.abandons_ballot = safety.granting() == grant_state::claimed && holder &&
                                   newest(safety, *holder)->value.ring != safety.ring();
        return conceded;
    }
    conceded.abandons_ballot = ballots;
    if (safety.may_join(*challenger)) {
        conceded.joins = challenger;
        waiting_since_ns_ = 0;
    } else if (safety.granting() != grant_state::granted) {
        conceded.withdraws_vote_for = check_concession_timeout(safety, *challenger);
    }
    return conceded;
}

// Called while our vote blocks the ballot of the node in `slot`. Returns the epoch of that ballot
// if we must withdraw our vote to let the ballot succeed. If no holder renews our vote, Corosync
// usually reports a new membership soon, which ends the vote safely. We withdraw it only if this
// has not happened within `settle`.
std::optional<std::uint64_t> lease_policy::check_concession_timeout(const lease_safety& safety,
                                                                    slot_index slot) {
    const auto holder = incumbent(safety);
    if (holder && newest(safety, *holder)->value.ring == safety.ring() &&
        safety.vote().is_renewed()) {
        return std::nullopt;
    }
    if (waiting_since_ns_ == 0) {
        waiting_since_ns_ = safety.now_ns();
        return std::nullopt;
    }
    return safety.now_ns() >= waiting_since_ns_ + safety.times().settle_ns
               ? std::optional(newest(safety, slot)->value.epoch)
               : std::nullopt;
}

bool lease_policy::waits_in_sync(const lease_safety& safety) const {
    if (!safety.is_answer_due()) {
        return false;
    }
    const bool is_new = safety.now_ns() < safety.chain().first_ns() + safety.times().drop_ns;
    return (safety.is_ready() || is_new) && safety.volumes().may_wait() && safety.may_we_win() &&
           !is_decided_against(safety) && !is_beaten(safety) && !is_straggler(safety);
}

// Whether a better partition has claimed the grant. We can join it only after our "no". A worse one
// has to wait until we outbid it.
bool lease_policy::is_beaten(const lease_safety& safety) const {
    const auto challenger = highest_ballot(safety);
    if (!challenger || safety.corosync().members().test(*challenger)) {
        return false;
    }
    const format::grant& claim = newest(safety, *challenger)->value;
    if (claim.members.test(safety.options().slot)) {
        return false;  // one of us has yet to notice the last change
    }
    auto both = live_partitions(safety);
    std::erase_if(both, [&](const partition& each) {
        return each.ring != safety.ring() && each.ring != claim.ring;
    });
    const auto best = best_partition(both, ties_);
    return best && (best->ring == claim.ring ||
                    !(best->is_majority || safety.may_ballot() || has_able_member(safety)));
}

std::vector<partition> lease_policy::live_partitions(const lease_safety& safety) const {
    std::vector<candidate> live;
    for (slot_index slot = 0; slot < safety.options().slots; ++slot) {
        if (slot == safety.options().slot) {
            if (safety.is_ready() && safety.ring().known()) {
                live.push_back(
                    {slot, safety.ring(), score_, safety.options().node_id,
                     is_whole_majority(safety, safety.ring(), safety.corosync().members())});
            }
            continue;
        }
        const quorum_block* const block = newest(safety, slot);
        if (is_live(safety, slot) && block->ready && block->ring_members.test(slot) &&
            safety.may_win(block->ring, block->ring_members)) {
            live.push_back({slot, block->ring, block->score, block->node_id,
                            is_whole_majority(safety, block->ring, block->ring_members)});
        }
    }
    return partitions_of(live);
}

lease_decision lease_policy::choose(const lease_safety& safety) {
    forget_outdated(safety);
    if (!safety.may_ballot()) {
        // The others would wait for us to name a successor.
        const bool is_in_the_way = safety.granting() == grant_state::revoked &&
                                   !safety.grant().successor().known() &&
                                   (safety.chain().is_sick() || !safety.may_we_win());
        return is_in_the_way ? lease_decision(grant_is_abandoned{}) : lease_decision();
    }
    if (must_bid_higher(safety)) {
        return ballot_is_wanted{};
    }
    switch (safety.granting()) {
        case grant_state::granted:
            return choose_as_holder(safety);
        case grant_state::revoked:
            return choose_after_holding(safety);
        case grant_state::none:
            return choose_without_holder(safety);
        default:
            return {};
    }
}

// The node that joined the failed ballot may never manage one of its own: its storage may stutter.
// A ballot for the same membership ends no votes.
bool lease_policy::must_bid_higher(const lease_safety& safety) {
    const bool bids =
        safety.granting() == grant_state::claimed || safety.granting() == grant_state::granted;
    if (!bids || !is_outbid(safety)) {
        outbid_since_ns_ = 0;
    } else if (outbid_since_ns_ == 0) {
        outbid_since_ns_ = safety.now_ns();
    } else if (safety.now_ns() >= outbid_since_ns_ + 2 * safety.times().interval_ns) {
        outbid_since_ns_ = 0;
        return true;
    }
    return false;
}

// Hands the grant over to a better partition that has appeared alongside ours. The tie-breaker does
// not apply here; it applies only when the holder's membership breaks up.
lease_decision lease_policy::choose_as_holder(const lease_safety& safety) {
    const std::uint64_t now_ns = safety.now_ns();
    const auto all = live_partitions(safety);
    const auto best = best_partition(all, ties_);
    const auto mine = std::find_if(
        all.begin(), all.end(), [&](const partition& each) { return each.ring == safety.ring(); });
    const bool is_better = best && mine != all.end() && best->ring != safety.ring() &&
                           (best->is_majority || best->nodes.count() > mine->nodes.count() ||
                            best->score > mine->score);
    if (!is_better) {
        better_since_ns_ = 0;
    } else if (better_since_ns_ == 0) {
        better_since_ns_ = now_ns;
    } else if (now_ns >= better_since_ns_ + safety.times().settle_ns) {
        return grant_is_revoked{best->ring};
    }
    return {};
}

// Called after we have released our grant. If our membership has changed, waits until the other
// nodes have formed their new memberships, and then selects the best partition for the next grant.
lease_decision lease_policy::choose_after_holding(const lease_safety& safety) {
    const lease_times& times = safety.times();
    const std::uint64_t now_ns = safety.now_ns();
    if (incumbent(safety)) {
        return grant_is_abandoned{};
    }
    if (safety.grant().successor().known()) {
        return now_ns >= handing_since_ns_ + times.drop_ns ? lease_decision(grant_is_abandoned{})
                                                           : lease_decision();
    }
    const bool has_waited = now_ns >= handing_since_ns_ + times.settle_ns;
    if (!has_waited &&
        !(is_settled(safety) && now_ns >= handing_since_ns_ + times.interval_ns / 2)) {
        return {};
    }
    const auto best = best_partition(live_partitions(safety), ties_);
    if (!best || (best->ring == safety.ring() && !lets_others_hold(safety))) {
        return ballot_is_wanted{};
    }
    handing_since_ns_ = now_ns;
    return successor_is_named{best->ring};
}

// Decides, while another node holds a grant, whether this node tries to take over as holder.
lease_decision lease_policy::choose_beside(const lease_safety& safety, slot_index holder,
                                           unsigned rank) {
    const unsigned before_us = rank - (rank > 0 && holder < safety.options().slot ? 1 : 0);
    // If the holder is in our own membership and is silent, we can take over immediately, because
    // no votes in other memberships have to expire first.
    if (newest(safety, holder)->value.ring == safety.ring() &&
        !has_joined_open_ballot(safety, safety.ring()) &&
        safety.now_ns() >= safety.seen(holder).sighted_ns() + safety.times().drop_ns / 2 +
                               before_us * safety.times().interval_ns) {
        return ballot_is_wanted{};
    }
    return {};
}

lease_decision lease_policy::choose_without_holder(const lease_safety& safety) {
    const lease_times& times = safety.times();
    const std::uint64_t now_ns = safety.now_ns();
    const auto all = live_partitions(safety);
    const auto mine = std::find_if(
        all.begin(), all.end(), [&](const partition& each) { return each.ring == safety.ring(); });
    if (mine == all.end() || now_ns < retry_ns_) {
        return {};
    }
    const unsigned rank = rank_in(safety, *mine) + (lets_others_hold(safety) ? 2 : 0);
    if (const auto holder = incumbent(safety)) {
        free_since_ns_ = 0;
        return choose_beside(safety, *holder, rank);
    }
    if (free_since_ns_ == 0) {
        free_since_ns_ = now_ns;
    }
    const std::uint64_t waited_ns = now_ns - free_since_ns_;
    const auto best = best_partition(all, ties_);
    if (has_joined_open_ballot(safety, safety.ring()) ||
        has_joined_open_ballot(safety, best->ring)) {
        return {};
    }
    const quorum_block* const revoked = newest_revoked(safety);
    if (revoked != nullptr && revoked->successor == safety.ring()) {
        return waited_ns >= turn_ns(times, rank) ? lease_decision(ballot_is_wanted{})
                                                 : lease_decision();
    }
    const bool may_name_us = revoked != nullptr && revoked->state != quorum_state::stopped;
    if ((may_name_us && waited_ns < times.settle_ns + times.drop_ns) ||
        (waited_ns < times.settle_ns && !(is_settled(safety) && waited_ns >= times.interval_ns))) {
        return {};
    }
    // Nodes outside the best partition let that partition start a ballot first.
    const std::uint64_t first_ns =
        best->ring == safety.ring() ? 0 : times.settle_ns + 2 * times.drop_ns;
    return waited_ns >= first_ns + turn_ns(times, rank) ? lease_decision(ballot_is_wanted{})
                                                        : lease_decision();
}

}  // namespace diskhb::quorumd
