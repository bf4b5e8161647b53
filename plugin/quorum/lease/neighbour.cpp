// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/neighbour.hpp"

#include <algorithm>

namespace diskhb::quorumd {

bool neighbour::show(unsigned volume, const sighting& shown, std::uint64_t issued_ns,
                     std::uint64_t completed_ns, const std::optional<block_proof>& proof) {
    display& at = displays_[volume];
    // Any change in the slot is a sign of life, even a change to an older block: mistaking a dead
    // node for a live one costs time, but the opposite could let a second partition vote.
    const bool has_changed = !at.known || !at.last.same_as(shown);
    if (!has_changed) {
        at.unchanged_ns = issued_ns;
        ++at.repeats;
    } else {
        at.known = true;
        at.last = shown;
        at.last.block = nullptr;
        at.unchanged_ns = 0;
        at.repeats = 0;
        const bool is_full =
            shown.what == sighting::kind::intact && shown.block->brief_take_ms != 0;
        at.full_ring = is_full ? shown.block->ring : membership_id{};
        // Damage must not shorten it.
        at.linger_ms = shown.block != nullptr ? shown.block->linger_ms : at.linger_ms;
        sighted_ns_ = completed_ns;
    }
    if (shown.what != sighting::kind::intact) {
        return false;
    }
    was_sealed_ = was_sealed_ || proof.has_value();
    const bool news = is_news(*shown.block, proof, completed_ns);
    if (news) {
        take(*shown.block, proof, completed_ns);
        written_ns_ = completed_ns;
        newest_base_ns_ = at.intact_ns;
        alive_ns_ = std::max(alive_ns_, at.intact_ns);
        // Whether this block was written after we last saw evidence that the node had restarted. If
        // not, it may be an old block on a volume that we could not read until now.
        const bool goes_on = proof ? proof->made_ns > other_incarnation_ns_
                                   : at.intact_ns != 0 && at.intact_ns >= other_incarnation_ns_;
        if (goes_on || other_incarnation_ == shown.block->incarnation) {
            other_incarnation_ = 0;
        }
        // Otherwise a lost volume would keep the linger of a lone survivor for ever.
        for (display& each : displays_) {
            each.linger_ms = goes_on && proven_from_ != 0 ? at.linger_ms : each.linger_ms;
        }
    } else if (has_changed && newest_->incarnation != shown.block->incarnation) {
        hint_at(shown.block->incarnation, completed_ns);
    }
    at.intact_ns = issued_ns;
    return news;
}

// Whether `block` is newer than newest_. A block of another incarnation counts as newer only once
// the sequence of that incarnation advances: an old copy of a block never advances. An incarnation
// that was wrongly assumed to have ended is accepted again in the same way. A recording advances
// too, so where a proof is needed, a proven incarnation yields only to a proof, or after silence.
bool neighbour::is_news(const format::quorum_block& block, const std::optional<block_proof>& proof,
                        std::uint64_t now_ns) {
    past_incarnation& its = past_of(block.incarnation);
    const bool goes_on = its.shown != 0 && block.sequence > its.shown;
    its.shown = std::max(its.shown, block.sequence);
    if (!newest_) {
        return true;
    }
    if (newest_->incarnation == block.incarnation) {
        return block.sequence > newest_->sequence;
    }
    const bool yields = !proof || proven_from_ == 0 || proof->made_ns > taken_ns_ ||
                        now_ns >= taken_ns_ + proof->silence_ns;
    return goes_on && yields;
}

void neighbour::take(const format::quorum_block& block, const std::optional<block_proof>& proof,
                     std::uint64_t now_ns) {
    if (!newest_ || newest_->incarnation != block.incarnation) {
        floor_ns_ = std::max(floor_ns_, taken_ns_);
        proven_from_ = 0;
    }
    if (proven_from_ == 0 && (!proof || proof->made_ns > floor_ns_)) {
        proven_from_ = block.sequence;
    }
    newest_ = block;
    is_known_farewell_ = proof && proof->is_known_farewell;
    taken_ns_ = now_ns;
}

neighbour::past_incarnation& neighbour::past_of(std::uint64_t incarnation) {
    const auto found =
        std::find_if(incarnations_.begin(), incarnations_.end(),
                     [&](const past_incarnation& each) { return each.incarnation == incarnation; });
    if (found != incarnations_.end()) {
        return *found;
    }
    if (incarnations_.size() == incarnations_max) {
        incarnations_.erase(incarnations_.begin());
    }
    return incarnations_.emplace_back(past_incarnation{incarnation, 0, 0});
}

void neighbour::hear_of(const format::quorum_echo& echo, std::uint64_t now_ns) {
    if (echo.incarnation == 0) {
        return;
    }
    past_incarnation& its = past_of(echo.incarnation);
    if (echo.sequence > std::max(its.shown, its.heard)) {
        its.heard = echo.sequence;
        sighted_ns_ = now_ns;
        written_ns_ = now_ns;
        if (!newest_ || newest_->incarnation != echo.incarnation) {
            hint_at(echo.incarnation, now_ns);
        }
    }
}

void neighbour::hint_at(std::uint64_t incarnation, std::uint64_t now_ns) noexcept {
    // A replay can displace the hint at a real incarnation. A proof must then be later than both.
    if (other_incarnation_ != 0 && other_incarnation_ != incarnation) {
        floor_ns_ = std::max(floor_ns_, other_incarnation_ns_);
    }
    other_incarnation_ = incarnation;
    other_incarnation_ns_ = now_ns;
}

bool neighbour::has_said_farewell() const noexcept {
    return (proven_from_ != 0 || is_known_farewell_) && newest_ &&
           newest_->state == format::quorum_state::stopped;
}

bool neighbour::is_fresh(const format::quorum_echo& echo) const noexcept {
    return proven_from_ != 0 && echo.incarnation == heard().incarnation &&
           echo.sequence >= proven_from_;
}

// If the node died before it could prove anything, newest_ may be a replay from one volume.
std::uint32_t neighbour::linger_ms() const noexcept {
    return std::max(newest_ ? newest_->linger_ms : 0,
                    std::ranges::max(displays_, {}, &display::linger_ms).linger_ms);
}

bool neighbour::has_left() const noexcept {
    // Zeros need no key, so on a sealed volume they count only if the slot was never seen in use.
    return other_incarnation_ == 0 && (has_said_farewell() || (is_empty() && !was_sealed_));
}

bool neighbour::ended_in_full(const membership_id& ring,
                              const volume_majority& majority) const noexcept {
    if (!newest_ || newest_->brief_take_ms == 0 || newest_->ring != ring ||
        may_have_later_block()) {
        return false;
    }
    // A torn block may hide any other, so only intact blocks count.
    std::array<std::uint64_t, volumes_max> says_so{};
    for (unsigned volume = 0; volume < volumes_max; ++volume) {
        says_so[volume] = displays_[volume].full_ring == ring ? 1 : 0;
    }
    return majority.reached(says_so) != 0;
}

bool neighbour::may_have_later_block() const noexcept {
    const auto is_ahead = [last = heard()](const past_incarnation& each) {
        return each.incarnation == last.incarnation && each.heard > last.sequence;
    };
    return may_start_again() || std::ranges::any_of(incarnations_, is_ahead);
}

bool neighbour::is_resting(const volume_majority& majority) const noexcept {
    return newest_ && newest_->is_resting && proven_from_ != 0 && !may_have_later_block() &&
           is_readable(majority);
}

bool neighbour::is_readable(const volume_majority& majority) const noexcept {
    std::array<std::uint64_t, volumes_max> is_so{};
    std::ranges::transform(displays_, is_so.begin(), [](const display& at) {
        return at.known && at.last.what != sighting::kind::unreadable ? 1U : 0U;
    });
    return majority.reached(is_so) != 0;
}

std::uint64_t neighbour::intact_ns() const noexcept {
    return std::ranges::max_element(displays_, {}, &display::intact_ns)->intact_ns;
}

std::uint64_t neighbour::unchanged_ns(unsigned volume) const noexcept {
    const display& at = displays_[volume];
    return at.repeats >= repeats_min ? at.unchanged_ns : 0;
}

bool neighbour::is_empty() const noexcept {
    bool any = false;
    for (const display& at : displays_) {
        any = any || at.known;
        if (at.known && at.last.what != sighting::kind::empty) {
            return false;
        }
    }
    return any;
}

}  // namespace diskhb::quorumd
