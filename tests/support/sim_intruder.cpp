// SPDX-License-Identifier: BSD-3-Clause
#include "support/sim_intruder.hpp"

#include <algorithm>

#include "base/bytes.hpp"
#include "support/sealed_volume.hpp"

namespace diskhb::test {

using format::slot_index;

const char* name_of(intrusion which) noexcept {
    static constexpr std::array<const char*, intrusion_count> names = {
        "flipped", "moved",   "old_block", "old_run",  "ending", "snapshot",
        "hidden",  "delayed", "emptied",   "unsealed", "foreign"};
    return names.at(static_cast<std::size_t>(which));
}

sim_intruder::sim_intruder(sim_volume& volume, options chosen, std::uint64_t seed)
    : volume_(&volume),
      options_(std::move(chosen)),
      random_(seed),
      begun_ns_(now_ns()),
      unsealed_(options_.volume_uuid),
      foreign_(random_.chance(0.5) ? options_.volume_uuid : format::uuid{0xff}, key_from(200)) {
    volume_->watch([this](std::uint64_t offset, std::size_t bytes) { record(offset, bytes); });
}

sim_intruder::~sim_intruder() { volume_->watch({}); }

std::uint64_t sim_intruder::place_of(slot_index slot) const noexcept {
    return options_.table == format::block_kind::table ? options_.geometry.table_offset(slot)
                                                       : options_.geometry.quorum_offset(slot);
}

std::optional<slot_index> sim_intruder::slot_at(std::uint64_t offset) const noexcept {
    const format::geometry& geometry = options_.geometry;
    const bool is_log = offset >= geometry.logs_offset();
    const std::uint64_t slot = is_log ? (offset - geometry.logs_offset()) / geometry.log_bytes
                                      : (offset - place_of(0)) / geometry.block_bytes;
    return slot < options_.nodes ? std::optional(static_cast<slot_index>(slot)) : std::nullopt;
}

void sim_intruder::record(std::uint64_t offset, std::size_t bytes) {
    const std::size_t block_bytes = options_.geometry.block_bytes;
    for (std::uint64_t at = offset; at < offset + bytes && !has_left_; at += block_bytes) {
        const auto block = volume_->bytes().subspan(at, block_bytes);
        history_[at].push_back({now_ns(), {block.begin(), block.end()}});
    }
}

sim_intruder::view sim_intruder::draw(intrusion what) {
    view made;
    made.what = what;
    made.since_ns = now_ns();
    made.until_ns = now_ns() + random_.below(options_.longest_ns);
    made.past_ns = random_.between(begun_ns_, now_ns());
    made.chance = random_.next();
    if (what == intrusion::hidden) {
        made.past_ns = now_ns();
    } else if (what == intrusion::delayed) {
        const std::uint64_t delay_ns = random_.below(options_.longest_ns >> random_.below(8));
        made.past_ns = now_ns() - std::min(now_ns(), delay_ns);
    }
    return made;
}

// The envelope tells anybody where an incarnation has ended.
std::vector<std::uint64_t> sim_intruder::draw_ending(slot_index slot) {
    const std::vector<version>& all = history_[place_of(slot)];
    const auto incarnation_of = [&](std::size_t index) {
        return format::peek_stamp(all[index].bytes).incarnation;
    };
    std::vector<std::size_t> ends;
    for (std::size_t index = 0; index < all.size(); ++index) {
        if (index + 1 == all.size() || incarnation_of(index) != incarnation_of(index + 1)) {
            ends.push_back(index);
        }
    }
    if (ends.empty()) {
        return {};
    }
    const std::size_t last = ends[random_.below(ends.size() - 1)];
    std::vector<std::uint64_t> steps_ns(std::min<std::size_t>(last + 1, random_.between(1, 12)));
    for (std::size_t step = 0; step < steps_ns.size(); ++step) {
        steps_ns[step] = all[last - step].written_ns;
    }
    return steps_ns;
}

void sim_intruder::begin(view chosen, slot_index reader, slot_index slot) {
    if (chosen.what == intrusion::ending) {
        chosen.steps_ns = draw_ending(slot);
    }
    views_[{reader, slot}] = std::move(chosen);
}

void sim_intruder::strike() {
    const view chosen = draw(static_cast<intrusion>(random_.below(intrusion_count)));
    const bool to_all = random_.chance(0.4);
    const bool in_all = chosen.what == intrusion::snapshot || random_.chance(0.4);
    // A node that misses its own block stops counting on the volume.
    const bool spares_own = chosen.what != intrusion::snapshot && random_.chance(0.6);
    const std::uint64_t one_reader = random_.below(options_.nodes);
    const std::uint64_t one_slot = random_.below(options_.nodes);
    for (slot_index reader = 0; reader < options_.nodes; ++reader) {
        for (slot_index slot = 0; slot < options_.nodes; ++slot) {
            if ((to_all || reader == one_reader) && (in_all || slot == one_slot) &&
                (slot != reader || !spares_own)) {
                begin(chosen, reader, slot);
            }
        }
    }
}

void sim_intruder::ambush(slot_index reader) {
    constexpr std::array kinds = {intrusion::ending,  intrusion::ending,  intrusion::ending,
                                  intrusion::old_run, intrusion::delayed, intrusion::emptied};
    for (slot_index slot = 0; slot < options_.nodes; ++slot) {
        if (random_.chance(slot == reader ? 0.4 : 0.7)) {
            begin(draw(kinds.at(random_.below(kinds.size()))), reader, slot);
        }
    }
}

std::uint64_t sim_intruder::shown_ns(view& seen, bool is_table) const {
    if (is_table && !seen.steps_ns.empty()) {
        seen.past_ns = seen.steps_ns.back();
        seen.steps_ns.pop_back();
    }
    const bool plays = seen.what == intrusion::old_run || seen.what == intrusion::delayed;
    const std::uint64_t played_ns = plays ? now_ns() - seen.since_ns : 0;
    // A reader takes a delay that grows by less than 2 % for the drift of a clock.
    return seen.past_ns + played_ns - (seen.chance % 2 == 0 ? played_ns / 60 : 0);
}

void sim_intruder::put_version(std::uint64_t offset, std::uint64_t at_ns,
                               std::span<std::byte> block) const {
    store_zeros(block, 0, block.size());
    if (const auto found = history_.find(offset); found != history_.end()) {
        const auto next = std::ranges::upper_bound(found->second, at_ns, {}, &version::written_ns);
        if (next != found->second.begin()) {
            store_bytes(block, 0, std::prev(next)->bytes);
        }
    }
}

// Most bytes of a block are padding, so the bit is in its first 512.
void sim_intruder::flip(const view& seen, format::block_kind kind,
                        std::span<std::byte> from) const {
    if (const auto fields = format::unseal(from, kind)) {
        from[seen.chance % 512] ^= static_cast<std::byte>(1U << (seen.chance / 512 % 8));
        if ((seen.chance >> 32) % 4 != 0) {
            format::write_checksum(from.first(fields->length_bytes));
        }
    }
}

void sim_intruder::move(const view& seen, slot_index slot, std::span<std::byte> block) const {
    constexpr std::size_t owner_at = 10;  // in the envelope
    const auto other =
        static_cast<slot_index>((slot + 1U + seen.chance % (options_.nodes - 1U)) % options_.nodes);
    put_version(place_of(other), now_ns(), block);
    if ((seen.chance >> 32) % 2 == 0) {
        store(block, owner_at, slot);
        store(block, format::place_at, place_of(slot));
        format::write_checksum(block);
    }
}

void sim_intruder::change(slot_index reader, std::uint64_t offset, std::span<std::byte> bytes) {
    const std::size_t block_bytes = options_.geometry.block_bytes;
    for (std::size_t at = 0; at < bytes.size() && !has_left_; at += block_bytes) {
        const auto slot = slot_at(offset + at);
        const auto found = slot ? views_.find({reader, *slot}) : views_.end();
        if (found == views_.end() || now_ns() >= found->second.until_ns) {
            continue;
        }
        view& seen = found->second;
        const auto block = bytes.subspan(at, block_bytes);
        const bool is_table = offset + at == place_of(*slot);
        switch (seen.what) {
            case intrusion::flipped:
                // A reader that rejects the table block would never get to a batch.
                if (is_table ==
                    (options_.table != format::block_kind::table || (seen.chance >> 40) % 2 == 0)) {
                    flip(seen, is_table ? options_.table : format::block_kind::batch,
                         bytes.subspan(at));
                }
                break;
            case intrusion::moved:
                move(seen, *slot, block);
                break;
            case intrusion::emptied:
                store_zeros(block, 0, block.size());
                break;
            case intrusion::unsealed:
            case intrusion::foreign:
                options_.forge(reader, *slot, block,
                               seen.what == intrusion::unsealed ? unsealed_ : foreign_);
                break;
            default:
                put_version(offset + at, shown_ns(seen, is_table), block);
        }
        ++counts_.at(static_cast<std::size_t>(seen.what));
    }
}

void sim_intruder::leave() {
    volume_->settle();
    change(static_cast<slot_index>(random_.below(options_.nodes)), place_of(0),
           volume_->bytes().subspan(place_of(0), options_.geometry.table_bytes()));
    has_left_ = true;
}

}  // namespace diskhb::test
