// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/succession.hpp"

#include <algorithm>
#include <tuple>

#include "format/features.hpp"

namespace diskhb::quorumd {
namespace {

bool keeps_records(const format::node_statement& statement) noexcept {
    return (statement.features & format::bit_of(format::node_feature::succession)) != 0;
}

auto order_of(const format::quorum_record& record) noexcept {
    return std::tuple(record.epoch, record.ring_sequence, record.was_quorate);
}

std::uint64_t epoch_after(const format::quorum_record& record) noexcept {
    return std::min(record.epoch + 1, format::ballot_number_max);
}

// A block also looks damaged while it is being written. Our ballot may stay open meanwhile: it
// cannot pass this node without its consent, or a silence of more than `drop`.
bool has_just_claimed(const neighbour& other, const lease_context& context) noexcept {
    return other.newest() != nullptr && other.newest()->granting == format::grant_state::claimed &&
           context.now_ns < other.sighted_ns() + context.times.drop_ns;
}

}  // namespace

bool succession::is_kept() const noexcept {
    return keeps_records(context_.options.statement) && context_.now_ns >= suspended_until_ns_;
}

slot_set succession::awaited_by(const slot_set& members) const noexcept {
    if ((record_.heirs & members).empty()) {
        return record_.heirs;
    }
    // A newer record may have been lost with a damaged block.
    slot_set awaited;
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        if (record_.heirs.test(slot) && !members.test(slot) && others_.may_hide_grant(slot) &&
            !has_just_claimed(others_[slot], context_)) {
            awaited.set(slot);
        }
    }
    return awaited;
}

void succession::show(std::span<const sighting> table) {
    if (!keeps_records(context_.options.statement)) {
        return;
    }
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        if (const format::quorum_block* const block = table[slot].block) {
            adopt(block->record);
            if (!keeps_records(block->statement) && context_.voters.listed.test(slot)) {
                suspended_until_ns_ = context_.now_ns + context_.times.drop_ns;
            }
        }
    }
    // That version may have had quorum since. The empty record outlasts its block.
    if (!is_kept() && !record_.heirs.empty()) {
        adopt({epoch_after(record_), 0, false, {}});
    }
}

void succession::note_acceptance(const format::grant& value) {
    const slot_set common = record_.heirs & value.members;
    if (is_kept()) {
        adopt({std::max(value.epoch, epoch_after(record_)), value.ring.sequence, false,
               common.empty() ? value.members : common});
    }
}

// A Corosync that has not noticed a split yet reports an earlier membership, which adopt() ignores.
void succession::note_quorum(const membership_id& ring, const slot_set& members) {
    const format::quorum_record before = record_;
    if (is_kept()) {
        adopt({record_.epoch, ring.sequence, true, members});
    }
    context_.has_news = context_.has_news || record_ != before;
}

void succession::adopt(const format::quorum_record& record) {
    if (order_of(record) > order_of(record_)) {
        record_ = record;
    } else if (order_of(record) == order_of(record_)) {
        record_.heirs = record_.heirs | record.heirs;  // a member has got its slot since
    }
}

}  // namespace diskhb::quorumd
