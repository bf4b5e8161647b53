// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/volume_agreement.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "base/assert.hpp"

namespace diskhb::quorumd {

using format::quorum_block;
using format::quorum_state;
using format::uuid;
using format::volume_set;
using format::volume_set_phase;

namespace {

// Generations above this limit are not adopted from other nodes. Even if a corrupt block contains a
// high generation, at least half of the range remains for future changes.
constexpr std::uint64_t followed_max = volume_generation_max / 2;

bool names(const volume_set& content, const uuid& volume) noexcept {
    const auto end = content.uuids.begin() + content.count;
    return std::find(content.uuids.begin(), end, volume) != end;
}

}  // namespace

volume_agreement::volume_agreement(const options& chosen)
    : options_(chosen),
      in_force_(chosen.in_force),
      to_come_(chosen.to_come),
      uuids_(volumes_max),
      offered_(volumes_max),
      nodes_(chosen.slots),
      mismatch_(chosen.mismatch),
      may_write_(!chosen.how) {
    DISKHB_ASSERT(chosen.slot < chosen.slots);
}

bool volume_agreement::identify(unsigned volume, const uuid& found,
                                std::span<const sighting> table) {
    DISKHB_ASSERT(volume < uuids_.size());
    if (!options_.how || uuids_[volume] == found) {
        return true;
    }
    const bool is_another =
        std::ranges::contains(uuids_, found) || uuids_[volume].has_value() ||
        (is_stated(adopted_) && has_volume(in_force_, volume) && !names(adopted_, found));
    if (is_another) {
        foreign_ = volume;
        return false;
    }
    offered_[volume] = found;
    if (!has_volume(in_force_, volume) && !may_come(volume, table)) {
        return false;
    }
    uuids_[volume] = found;
    if (!is_known()) {
        complete_set();
    }
    return true;
}

// Rejects a volume that contains blocks from an unrelated set: the generations in these blocks
// count the changes to the other set, and could make a change that has not started look complete.
// The check requires that the set in force is known.
bool volume_agreement::may_come(unsigned volume, std::span<const sighting> table) {
    const std::uint64_t ours = is_stated(adopted_) ? adopted_.digest : digest_of(in_force_);
    const bool is_used = std::any_of(table.begin(), table.end(), [ours](const sighting& shown) {
        return shown.what == sighting::kind::intact && is_stated(shown.block->volumes) &&
               shown.block->volumes.digest != ours && shown.block->volumes.other != ours;
    });
    if (ours != 0 && is_used) {
        used_ = volume;
    } else if (used_ == volume) {
        used_.reset();
    }
    return ours != 0 && !is_used;
}

std::vector<uuid> volume_agreement::uuids_of(volume_mask volumes) const {
    std::vector<uuid> known;
    for (unsigned volume = 0; volume < uuids_.size(); ++volume) {
        if (has_volume(volumes, volume) && uuids_[volume]) {
            known.push_back(*uuids_[volume]);
        }
    }
    std::sort(known.begin(), known.end());
    return known;
}

// Returns 0 if `volumes` is empty, or if not all of these volumes have been read yet.
std::uint64_t volume_agreement::digest_of(volume_mask volumes) const {
    const auto known = uuids_of(volumes);
    const bool is_complete =
        volumes != 0 && static_cast<int>(known.size()) == std::popcount(volumes);
    return is_complete && options_.how ? volume_digest(*options_.how, known) : 0;
}

volume_set volume_agreement::stable_statement(volume_mask volumes) const {
    const auto known = uuids_of(volumes);
    volume_set stated;
    stated.phase = volume_set_phase::stable;
    stated.mode = mode_number(*options_.how);
    stated.count = static_cast<std::uint16_t>(known.size());
    std::copy(known.begin(), known.end(), stated.uuids.begin());
    stated.digest = volume_digest(*options_.how, known);
    return stated;
}

void volume_agreement::complete_set() {
    const bool knows_set = is_stated(adopted_) || digest_of(in_force_) != 0;
    if (!knows_set || (to_come_ != 0 && digest_of(to_come_) == 0)) {
        return;
    }
    statement_ = is_stated(adopted_) ? adopted_ : stable_statement(in_force_);
    inherit_generation();
    if (to_come_ != 0) {
        become_joint();
    }
}

void volume_agreement::prepare(volume_mask to_come) {
    to_come_ = to_come;
    foreign_.reset();
    used_.reset();
    for (unsigned volume = 0; volume < uuids_.size(); ++volume) {
        if (!has_volume(in_force_, volume)) {
            uuids_[volume].reset();
            offered_[volume].reset();
        }
    }
}

void volume_agreement::become_joint() {
    statement_.phase = volume_set_phase::joint;
    statement_.other = digest_of(to_come_);
    base_generation_ = statement_.generation;
    gave_way_ = false;
}

const volume_set& volume_agreement::joint_statement() const noexcept {
    return is_joint() ? statement_ : joint_;
}

std::optional<volume_direction> volume_agreement::direction_of(
    const volume_set& theirs) const noexcept {
    const volume_set& ours = joint_statement();
    // The node that reports `theirs` may already have started the next change.
    const bool is_beyond = theirs.phase == volume_set_phase::joint && !needs(ours, theirs.other);
    const bool has_arrived = gave_way_ && theirs.generation == base_generation_ &&
                             (theirs.phase == volume_set_phase::stable || is_beyond);
    if (!is_stated(theirs) || (theirs.generation != base_generation_ + 1 && !has_arrived)) {
        return std::nullopt;
    }
    if (theirs.digest == ours.other) {
        return volume_direction::to_new;
    }
    return theirs.digest == ours.digest ? std::optional(volume_direction::to_old) : std::nullopt;
}

// Catches up with the node that reports the latest volume change. This cannot give two partitions
// the vote: it only selects the set we keep after the joint phase, and either set may be kept at
// any time.
bool volume_agreement::catch_up(const volume_set& theirs) {
    const volume_set& ours = joint_statement();
    const bool has_one = needs(ours, theirs.digest);
    const bool has_both = has_one && needs(ours, theirs.other);
    const bool is_where_we_are = has_both && theirs.phase == volume_set_phase::joint;
    const std::uint64_t generation = theirs.generation - (is_where_we_are ? 0 : 1);
    if (!is_stated(theirs) || !has_one || theirs.generation == 0 ||
        theirs.generation > followed_max || generation <= base_generation_) {
        return false;
    }
    retreat();
    base_generation_ = generation;
    gave_way_ = false;
    // Adopt the generation only if our set was in force at that generation. Otherwise, a set that
    // has been replaced would look as new as its successor.
    if (theirs.digest == statement_.digest && theirs.phase != volume_set_phase::leaving) {
        statement_.generation = std::max(statement_.generation, theirs.generation);
    }
    return true;
}

bool volume_agreement::may_go(const volume_set& theirs, volume_direction towards) const noexcept {
    const volume_set& ours = joint_statement();
    const std::uint64_t kept = towards == volume_direction::to_new ? ours.other : ours.digest;
    const bool is_joint = theirs.phase == volume_set_phase::joint;
    return is_stated(theirs) && (theirs.digest == kept || (is_joint && theirs.other == kept));
}

void volume_agreement::leave(volume_direction towards) {
    joint_ = statement_;
    towards_ = towards;
    if (towards == volume_direction::to_new) {
        statement_ = stable_statement(to_come_);
        statement_.other = joint_.digest;
    }
    statement_.phase = volume_set_phase::leaving;
    statement_.generation = base_generation_ + 1;
}

bool volume_agreement::opposes(const volume_set& theirs) const noexcept {
    const auto their_way = direction_of(theirs);
    return their_way && *their_way != towards_;
}

void volume_agreement::retreat() { statement_ = joint_statement(); }

void volume_agreement::give_way() {
    retreat();
    ++base_generation_;
    gave_way_ = true;
}

void volume_agreement::arrive(std::uint64_t now_ns) {
    if (is_joint()) {
        leave(volume_direction::to_new);
    }
    statement_.phase = volume_set_phase::stable;
    if (towards_ == volume_direction::to_new) {
        in_force_ = to_come_;
        adopted_ = {};
    }
    prepare(0);
    inherit_generation();
    if (begun_ns_) {
        begun_ns_ = now_ns;
    }
}

// Our leaving block may be the only one with the generation, and a joint block would erase that.
// It cannot state the generation before, either: the old set may have been replaced by then.
void volume_agreement::resume(std::uint64_t now_ns) {
    retreat();
    inherit_generation();
    become_joint();
    const volume_set& own = nodes_[options_.slot].highest;
    const bool was_leaving = own.phase == volume_set_phase::leaving &&
                             needs(own, statement_.digest) && needs(own, statement_.other) &&
                             own.generation > base_generation_ && own.generation <= followed_max;
    if (was_completed()) {
        arrive(now_ns);
    } else if (was_leaving) {
        base_generation_ = own.generation - 1;
        leave(own.digest == statement_.digest ? volume_direction::to_old
                                              : volume_direction::to_new);
    }
}

// A node may have begun to return to the old set since; both sets are then needed.
bool volume_agreement::was_completed() const noexcept {
    const auto is_undone = [this](const volume_set& done) {
        return std::ranges::any_of(nodes_, [&](const node_view& node) {
            return is_stated(node.highest) && node.highest.digest == statement_.digest &&
                   has_replaced(node.highest, done);
        });
    };
    return is_joint() && std::ranges::any_of(nodes_, [&](const node_view& node) {
               return is_stated(node.highest) && node.highest.digest == statement_.other &&
                      node.highest.other == statement_.digest &&
                      node.highest.phase == volume_set_phase::stable &&
                      node.highest.generation > statement_.generation && !is_undone(node.highest);
           });
}

// Whether `set` may be the set of these volumes, as far as we have read them.
bool volume_agreement::fits(const volume_set& set, volume_mask volumes) const {
    for (unsigned volume = 0; volume < offered_.size(); ++volume) {
        const std::optional<uuid>& found = offered_[volume];
        if (found && names(set, *found) != has_volume(volumes, volume)) {
            return false;
        }
    }
    return is_stated(set) && set.count == static_cast<unsigned>(std::popcount(volumes)) &&
           set.mode == mode_number(*options_.how);
}

// Adopts the set reported in the nodes' blocks if some of our volumes could not be read.
void volume_agreement::adopt_statement() {
    for (unsigned volume = 0; volume < offered_.size(); ++volume) {
        if (has_volume(to_come_, volume) && !offered_[volume]) {
            return;  // without it, we cannot tell the old set from the new one
        }
    }
    const volume_set* found = nullptr;
    for (const node_view& node : nodes_) {
        const volume_set& each = node.highest;
        if (to_come_ != 0 && each.phase == volume_set_phase::stable && each.generation != 0 &&
            fits(each, to_come_)) {
            // The change is complete, so the missing volume is not needed any longer.
            in_force_ = to_come_;
            uuids_ = offered_;
            prepare(0);
            complete_set();
            return;
        }
        if (!fits(each, in_force_)) {
            continue;
        }
        if (found != nullptr && found->generation == each.generation &&
            found->digest != each.digest) {
            return;
        }
        if (found == nullptr || each.generation > found->generation) {
            found = &each;
        }
    }
    if (found != nullptr) {
        adopt(*found);
    }
}

void volume_agreement::adopt(const volume_set& set) {
    adopted_ = set;
    adopted_.phase = volume_set_phase::stable;
    adopted_.generation = 0;
    adopted_.other = 0;
    complete_set();
}

// Sets the generation of our set, which is the number of volume changes that led to it. Only blocks
// that report our set contain this number.
void volume_agreement::inherit_generation() {
    for (const node_view& node : nodes_) {
        const volume_set& each = node.highest;
        if (is_stated(each) && each.digest == statement_.digest &&
            each.phase != volume_set_phase::leaving && each.generation <= followed_max &&
            each.generation > statement_.generation) {
            statement_.generation = each.generation;
            if (statement_.phase == volume_set_phase::stable) {
                statement_.other = each.phase == volume_set_phase::joint ? 0 : each.other;
            }
        }
    }
}

void volume_agreement::look_at(slot_index slot, const quorum_block& block) {
    const volume_set& stated = block.volumes;
    volume_set& highest = nodes_[slot].highest;
    if (!options_.how || !is_stated(stated) || stated == highest) {
        return;
    }
    // A dropped volume keeps our leaving block, which must not hide that we have arrived.
    const bool is_left_behind =
        slot == options_.slot && stated.phase == volume_set_phase::leaving &&
        stated.generation == highest.generation && stated.digest == highest.digest;
    if (!is_stated(highest) || (stated.generation >= highest.generation && !is_left_behind)) {
        highest = stated;
        if (statement_.phase == volume_set_phase::stable) {
            inherit_generation();
        }
    }
}

volume_word volume_agreement::word() const noexcept {
    volume_word told{statement_, has_voted_};
    told.volumes.uuids = {};
    return told;
}

void volume_agreement::judge(const situation& now) {
    if (!options_.how) {
        return;
    }
    if (!first_ns_ && std::any_of(uuids_.begin(), uuids_.end(),
                                  [](const auto& each) { return each.has_value(); })) {
        first_ns_ = now.now_ns;
    }
    if (!is_known() && !is_stated(adopted_) && first_ns_) {
        // The last vote of the previous incarnation may not outlast a wait for a missing volume.
        if (to_come_ == 0 && fits(options_.former, in_force_) &&
            2 * uuids_of(in_force_).size() > options_.former.count) {
            adopt(options_.former);
        } else if (now.now_ns >= *first_ns_ + options_.drop_ns) {
            adopt_statement();
        }
    }
    if (now.takes_part && !begun_ns_) {
        begun_ns_ = now.now_ns;
    }
    meet(now);
    update_mismatch(now);
    const volume_objection before = why_;
    why_ = find_objection(now);
    if (why_ != before) {
        held_since_ns_ = now.now_ns;
    }
    may_write_ = why_.why == reason::none || why_.why == reason::devices_not_seen ||
                 why_.why == reason::device_elsewhere || why_.why == reason::differed_before;
    if (is_lasting(now)) {
        must_end_ = true;
        // A last block with our set, or a farewell, is no evidence of other volumes.
        if (why_.why != reason::changed_volumes &&
            nodes_[why_.slot].relation != volume_relation::same) {
            remember(why_.slot);
        }
    }
}

void volume_agreement::remember(slot_index slot) {
    mismatch_.digest = statement_.digest;
    mismatch_.node_ids.insert(slots_.node_of(slot));
}

// A mismatch holds until that node is seen to use our set or to have stopped, or until we are
// moved to volumes that it has used. Its absence settles nothing: it may be voting in another
// partition.
void volume_agreement::update_mismatch(const situation& now) {
    if (!is_known() || must_end_) {
        return;
    }
    const bool has_moved = !needs(statement_, mismatch_.digest);
    std::erase_if(mismatch_.node_ids, [&](std::uint32_t node_id) {
        const slot_index slot = slots_.slot_of(node_id);
        if (slot >= options_.slots) {
            return false;
        }
        const node_view& node = nodes_[slot];
        const neighbour& seen = now.seen[slot];
        const bool writes_here = node.relation == volume_relation::same &&
                                 (has_moved || seen.is_alive(now.now_ns, options_.drop_ns));
        const bool has_stopped = node.relation == volume_relation::other && seen.has_left();
        return node.told == volume_relation::same || writes_here || has_stopped;
    });
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (is_rival(nodes_[slot])) {
            remember(slot);
        }
    }
    if (mismatch_.node_ids.empty()) {
        mismatch_.digest = 0;
    }
}

// Whether the node has told us of other volumes, and does not yield to ours. A daemon that has not
// voted yields to one that has.
bool volume_agreement::is_rival(const node_view& node) const noexcept {
    const auto votes_with_ours = [](const node_view& each) {
        return each.told == volume_relation::same && each.has_voted;
    };
    return node.told == volume_relation::other &&
           (node.has_voted || (!has_voted_ && std::ranges::none_of(nodes_, votes_with_ours)));
}

void volume_agreement::hear(node_view& node, slot_index slot, bool has_device) const {
    const auto word = has_device ? devices_.words.find(slots_.node_of(slot)) : devices_.words.end();
    const bool has_told = word != devices_.words.end();
    node.told =
        has_told ? relation_of(statement_, word->second.volumes) : volume_relation::unstated;
    node.has_no_volumes = has_told && word->second.volumes.phase == volume_set_phase::not_stated;
    node.has_voted = has_told && word->second.has_voted;
}

void volume_agreement::meet(const situation& now) {
    without_device_ = {};
    const bool is_counted = devices_.ring == now.ring && now.ring.known();
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (slot == options_.slot) {
            continue;
        }
        node_view& node = nodes_[slot];
        const neighbour& seen = now.seen[slot];
        const quorum_block* const block = seen.newest();
        node.relation =
            block == nullptr ? volume_relation::unstated : relation_of(statement_, block->volumes);
        const bool is_running = block != nullptr && block->state != quorum_state::stopped;
        const bool goes_on = is_running && seen.newest_base_ns() != 0;
        node.has_met_us = node.has_met_us || (goes_on && node.relation != volume_relation::other &&
                                              node.relation != volume_relation::changed);
        const bool has_device = is_counted && devices_.with_device.test(slot);
        if (is_counted && now.members.test(slot) && !has_device) {
            without_device_.set(slot);
        }
        hear(node, slot, has_device);
        if (!has_device || node.has_met_us || node.has_no_volumes ||
            node.told != volume_relation::unstated) {
            node.missed_since_ns = 0;
        } else if (node.missed_since_ns == 0) {
            node.missed_since_ns = now.now_ns;
        }
    }
}

volume_objection volume_agreement::find_objection(const situation& now) const {
    if (!is_known()) {
        return {reason::unknown_volumes, 0};
    }
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        const volume_set& highest = nodes_[slot].highest;
        if (is_stated(highest) && has_replaced(highest, statement_)) {
            return {reason::changed_volumes, slot};
        }
    }
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (slot != options_.slot && nodes_[slot].relation == volume_relation::other &&
            may_vote_elsewhere(now.seen[slot], now.now_ns)) {
            return {reason::other_volumes, slot};
        }
    }
    if (const volume_objection found = find_device_objection(now); found.why != reason::none) {
        return found;
    }
    for (const std::uint32_t node_id : mismatch_.node_ids) {
        if (const slot_index slot = slots_.slot_of(node_id); slot < options_.slots) {
            return {reason::differed_before, slot};
        }
    }
    return {};
}

// Whether `node`, which uses other volumes, may have a vote. Before our first block, the node may
// have a vote until it has been silent for as long as a vote can last. After our first block, the
// node may have a vote if it has written a block since then. Later silence proves nothing, because
// the node may be writing to volumes that we do not read.
bool volume_agreement::may_vote_elsewhere(const neighbour& node,
                                          std::uint64_t now_ns) const noexcept {
    const quorum_block* const block = node.newest();
    if (block == nullptr || node.has_said_farewell()) {
        return false;
    }
    const std::uint64_t linger_ns = std::uint64_t{node.linger_ms()} * 1'000'000;
    const bool lingers = now_ns < node.sighted_ns() + std::max(options_.drop_ns, linger_ns);
    if (!begun_ns_) {
        return lingers;
    }
    // A replay in the slot of a dead node must not end our vote for ever.
    return node.written_ns() >= *begun_ns_ && (lingers || node.is_fresh(node.heard()));
}

// Finds a member that has a quorum device but is not writing to our volumes, and so may be using
// other volumes.
volume_objection volume_agreement::find_device_objection(const situation& now) const {
    if (!now.takes_part || !now.ring.known()) {
        return {};
    }
    if (!has_voted_ && devices_.ring != now.ring) {
        return {reason::devices_not_seen, 0};
    }
    for (slot_index slot = 0; slot < options_.slots; ++slot) {
        if (slot == options_.slot || !now.members.test(slot) || devices_.ring != now.ring ||
            !devices_.with_device.test(slot)) {
            continue;
        }
        const node_view& node = nodes_[slot];
        if (is_rival(node)) {
            return {reason::device_elsewhere, slot};
        }
        if (node.has_no_volumes || node.told == volume_relation::same ||
            node.told == volume_relation::other) {
            continue;
        }
        const bool is_missed = has_voted_ ? node.missed_since_ns != 0 : !is_beside_us(slot, now);
        const bool is_late = now.now_ns >= node.missed_since_ns + options_.take_ns &&
                             !has_only_fallen_silent(now.seen[slot]);
        if (is_missed && (!has_voted_ || is_late)) {
            return {reason::device_elsewhere, slot};
        }
    }
    return {};
}

// Whether the node in `slot` is currently writing to our volumes.
bool volume_agreement::is_beside_us(slot_index slot, const situation& now) const noexcept {
    const quorum_block* const block = now.seen[slot].newest();
    return nodes_[slot].has_met_us && block != nullptr && block->state != quorum_state::stopped &&
           now.now_ns < now.seen[slot].sighted_ns() + options_.drop_ns;
}

// Whether the node's last block on our volumes reports our set and a state other than `stopped`.
bool volume_agreement::has_only_fallen_silent(const neighbour& node) const noexcept {
    const quorum_block* const block = node.newest();
    return block != nullptr && block->state != quorum_state::stopped &&
           relation_of(statement_, block->volumes) == volume_relation::same;
}

// Whether this daemon must exit, because its volumes differ from those of nodes that started
// earlier, or because it missed a volume change.
bool volume_agreement::is_lasting(const situation& now) const noexcept {
    switch (why_.why) {
        case reason::changed_volumes:
            return true;
        case reason::other_volumes:
            return !begun_ns_ && now.seen[why_.slot].newest_base_ns() != 0;
        case reason::device_elsewhere:
            return !has_voted_ &&
                   (is_rival(nodes_[why_.slot]) || !has_only_fallen_silent(now.seen[why_.slot])) &&
                   now.now_ns >= held_since_ns_ + options_.drop_ns + 2 * options_.interval_ns;
        default:
            return false;
    }
}

}  // namespace diskhb::quorumd
