// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/quorum/lease/neighbourhood.hpp"

#include <algorithm>
#include <array>

namespace diskhb::quorumd {

neighbourhood::neighbourhood(const lease_context& context)
    : context_(context),
      neighbours_(context.options.slots),
      witnesses_(context.options.slots),
      partings_(context.options.slots) {}

std::uint64_t neighbourhood::newest_epoch() const noexcept {
    std::uint64_t epoch = 0;
    for (const neighbour& each : neighbours_) {
        if (each.newest() != nullptr && each.newest()->granting == format::grant_state::granted) {
            epoch = std::max(epoch, each.newest()->value.epoch);
        }
    }
    return epoch;
}

// A node publishes its times in its block. Where they are longer than ours, we use the longer ones.
std::uint64_t neighbourhood::take_ns(slot_index slot) const noexcept {
    const lease_times& times = context_.times;
    const format::quorum_block* const block = neighbours_[slot].newest();
    const timings& own = context_.options.times;
    const milliseconds stated(neighbours_[slot].linger_ms());
    const milliseconds lingering =
        !members_.test(slot) && may_hide_grant(slot) ? std::max(stated, lone_linger(own)) : stated;
    const std::uint64_t full_ns = std::max(times.take_ns, to_ns(take_min(lingering, own.margin)));
    if (block == nullptr) {
        return full_ns;
    }
    const std::uint64_t brief_ns =
        std::max(times.brief_take_ns, to_ns(milliseconds(block->brief_take_ms)));
    return has_died(slot, brief_ns) ? std::min(brief_ns, full_ns) : full_ns;
}

// While our blocks go on, every ballot needs our consent, so we have read its claim.
bool neighbourhood::may_hide_grant(slot_index slot) const noexcept {
    const neighbour& other = neighbours_[slot];
    const format::quorum_block* const block = other.newest();
    const bool was_watched = block != nullptr && other.intact_ns() >= watched_since_ns_ &&
                             block->granting != format::grant_state::claimed;
    return !was_watched && !other.is_readable(context_.majority);
}

// Whether the node fell silent in a membership in which its vote added nothing, and so early that
// its Corosync, if it still runs, did not wait for the device when that membership broke.
bool neighbourhood::has_died(slot_index slot, std::uint64_t brief_ns) const noexcept {
    const neighbour& other = neighbours_[slot];
    const parting& parted = partings_[slot];
    const bool was_early = other.sighted_ns() + brief_ns <= parted.at_ns;
    return was_early && other.ended_in_full(parted.ring, context_.majority);
}

std::uint64_t neighbourhood::unchanged_ns(slot_index slot, const read_fence& fence) const noexcept {
    std::array<std::uint64_t, volumes_max> by_volume{};
    for (unsigned volume = 0; volume < volumes_max; ++volume) {
        const std::uint64_t read_ns = neighbours_[slot].unchanged_ns(volume);
        by_volume[volume] = fence.counts(volume, read_ns) ? read_ns : 0;
    }
    return context_.majority.reached(by_volume);
}

std::uint64_t neighbourhood::show(const volume_was_read& done, const block_chain& chain) {
    const slot_index own = context_.options.slot;
    const std::uint64_t now_ns = context_.now_ns;
    std::uint64_t missing_ns = 0;
    watched_since_ns_ = chain.holds() ? chain.since_ns() : now_ns;
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        const sighting& shown = done.table[slot];
        std::optional<block_proof> proof;
        if (shown.is_sealed && shown.stamp.incarnation != context_.options.incarnation) {
            proof = {chain.once_made_ns(shown.block->echoes[own]), context_.times.drop_ns,
                     context_.options.farewells.contains(shown.stamp.incarnation)};
        }
        const bool is_news =
            neighbours_[slot].show(done.volume, shown, done.issued_ns, now_ns, proof);
        if (!is_news && !proof) {
            continue;
        }
        // A block that is not proven still counts as a claim.
        const format::quorum_block& block = *shown.block;
        highest_number_ = std::max({highest_number_, block.joined.number, block.value.epoch});
        if (block.accepted != format::ballot_number_max) {
            highest_number_ = std::max(highest_number_, block.accepted);
        }
        if (!is_news || slot == own) {
            continue;
        }
        const clock_witness::testimony told{block.incarnation, block.clock_ns,
                                            chain.made_ns(block.echoes[own]), now_ns};
        missing_ns = std::max(missing_ns, witnesses_[slot].hear(told, context_.times.drop_ns / 4));
        for (slot_index other = 0; other < context_.options.slots; ++other) {
            if (other != slot && other != own) {
                neighbours_[other].hear_of(block.echoes[other], now_ns);
            }
        }
    }
    return missing_ns;
}

void neighbourhood::change_ring(const membership_id& before, const slot_set& were,
                                const slot_set& are, std::uint64_t at_ns) {
    members_ = are;
    for (slot_index slot = 0; slot < context_.options.slots; ++slot) {
        if (are.test(slot)) {
            partings_[slot] = {};
        } else if (were.test(slot)) {
            partings_[slot] = {before, at_ns};
        }
    }
}

void neighbourhood::defer(std::uint64_t missed_ns) noexcept {
    for (neighbour& each : neighbours_) {
        each.defer_silence(missed_ns);
    }
}

void neighbourhood::forget_volume(unsigned volume) noexcept {
    for (neighbour& each : neighbours_) {
        each.forget_volume(volume);
    }
}

void neighbourhood::forget_clocks() noexcept {
    for (clock_witness& each : witnesses_) {
        each.forget();
    }
}

}  // namespace diskhb::quorumd
