// SPDX-License-Identifier: BSD-3-Clause
#include "clock_witness.hpp"

#include <algorithm>
#include <utility>

#include "log/sequence.hpp"

namespace diskhb::sim {

void clock_witness::begin(const std::vector<std::uint32_t>& peers) {
    peers_.clear();
    read_ns_ = 0;
    own_incarnation_ = 0;  // echoes of an earlier incarnation do not count
    own_beats_.clear();
    for (const std::uint32_t id : peers) {
        peers_[static_cast<format::slot_index>(id - 1)] = {};
    }
}

void clock_witness::on_own_block(const format::table_header& written) {
    if (written.incarnation != own_incarnation_) {
        own_incarnation_ = written.incarnation;
        own_beats_.clear();
    }
    own_beats_[written.sequence] = written.clock_ns;
}

std::uint64_t clock_witness::echoed_ns(const format::table_view& seen) const {
    const auto ack = format::acknowledgement_of(seen, own_slot_);
    const auto beat = own_beats_.find(ack.beat);
    return ack.incarnation != own_incarnation_ || beat == own_beats_.end() ? 0 : beat->second;
}

// Clock rates may differ by 2 %; clock stops of up to 10 ms are ignored.
bool clock_witness::shows_standstill(const sight& last, const format::table_header& next,
                                     std::uint64_t now_ns) {
    const std::uint64_t forward_ns = next.clock_ns - std::min(next.clock_ns, last.block.clock_ns);
    return last.earliest_ns != 0 &&
           last.earliest_ns + forward_ns - forward_ns / 50 > now_ns + 10'000'000;
}

// Records the next block of the peer's current incarnation. On a shared volume, a peer encodes a
// block only after it has written the previous one.
void clock_witness::follow(peer& followed, const sight& seen) const {
    const bool is_copy = source_ == log::block_source::copy;
    sight next = seen;
    next.earliest_ns = std::max(
        {seen.earliest_ns, followed.last.earliest_ns, is_copy ? 0 : followed.last.unseen_ns});
    followed.last = next;
    followed.newcomer = {};
}

clock_witness::news clock_witness::on_table(std::uint64_t offset, std::span<const std::byte> read,
                                            std::uint64_t now_ns) {
    news found;
    const format::geometry& geometry = volume_->geometry;
    // The start of this read is not recorded. It was later than the end of the previous read, which
    // is used instead.
    const std::uint64_t begun_ns = std::exchange(read_ns_, now_ns);
    for (auto& [slot, its] : peers_) {
        const std::uint64_t at = geometry.table_offset(slot);
        if (at < offset || at + geometry.block_bytes > offset + read.size()) {
            continue;
        }
        const auto bytes = read.subspan(at - offset, geometry.block_bytes);
        const std::uint64_t unseen_ns = std::exchange(its.unseen_ns, begun_ns);
        const auto stamp = format::peek_stamp(bytes);
        const auto is_new = [&](const sight& last) {
            return last.block.incarnation != stamp.incarnation ||
                   log::before(last.block.sequence, stamp.sequence);
        };
        if (!is_new(its.last) || !is_new(its.newcomer)) {
            continue;
        }
        const auto block = format::decode_table(bytes, geometry, sealer_, slot);
        if (!block) {
            continue;
        }
        found.blocks.push_back(*block);
        found.stood_still = found.stood_still || shows_standstill(its.last, *block, now_ns);
        const sight seen{*block, unseen_ns, std::min(echoed_ns(*block), now_ns)};
        if (its.last.block.incarnation == 0) {
            its.last = seen;
        } else if (its.last.block.incarnation == block->incarnation) {
            follow(its, seen);
        } else if (its.newcomer.block.incarnation == block->incarnation) {
            its.last = its.newcomer;
            follow(its, seen);
        } else {
            its.newcomer = seen;
        }
    }
    return found;
}

}  // namespace diskhb::sim
