// SPDX-License-Identifier: BSD-3-Clause
// The part of slot_copier that proves that the target is a copy, not the source volume itself.
#include <algorithm>

#include "copy/slot_copier.hpp"
#include "log/sequence.hpp"

namespace diskhb::copy {

using format::block_stamp;

namespace {

bool is_newer_in_incarnation(const block_stamp& left, const block_stamp& right) noexcept {
    return left.incarnation == right.incarnation && log::before(right.sequence, left.sequence);
}

}  // namespace

// Evaluates a read of the source that followed a read of the target. If the target is the source
// volume itself under another name, the block read from the target is at least as new as the
// source's block that was read before it. An older block therefore proves that the target is
// another device. A newer block means that another program is writing to our slot on the target,
// which must be detected before we write anything.
void slot_copier::prove(const format::table_view& seen) {
    const block_stamp before_probe = source_before_probe_;
    const block_stamp now{seen.incarnation, seen.sequence};
    source_before_probe_ = now;
    if (!has_probe_ || before_probe.incarnation == 0) {
        return;
    }
    has_probe_ = false;
    const auto found =
        format::decode_table(probe_.bytes->span(), options_.geometry, sealer_, options_.slot);
    if (found) {
        const block_stamp stamp{found->incarnation, found->sequence};
        const bool is_other_incarnation =
            stamp.incarnation != now.incarnation && before_probe.incarnation == now.incarnation;
        is_proven_ = is_other_incarnation || is_newer_in_incarnation(before_probe, stamp);
        if (is_newer_in_incarnation(stamp, before_probe)) {
            refusal_ = copier_refusal::other_writer;
        }
        settled_ = stamp == now ? reads_begun_ : settled_;
    } else if (found.error() == errc::torn) {
        judge_torn_probe(before_probe, now);
    } else if (found.error() == errc::empty_block) {
        is_proven_ = true;  // the target's block is empty, but the source's was intact
    } else {
        refusal_ = copier_refusal::foreign_bytes;
    }
    refusal_ = is_proven_ ? copier_refusal::none : refusal_;
}

// The target's block is torn: either permanently, by a copier that was killed, or because
// the target is the source and is being written right now. The source's own block cannot
// change from intact to torn and back to the same intact block; nor can a torn block on the
// source stay the same while the source's block changes. Either observation proves that the
// target is another device.
void slot_copier::judge_torn_probe(const block_stamp& before_probe, const block_stamp& now) {
    const auto bytes = probe_.bytes->span();
    if (before_probe == now) {
        is_proven_ = true;
    } else if (std::ranges::equal(bytes, odd_probe_)) {
        is_proven_ = before_probe != source_at_odd_probe_;
    } else {
        odd_probe_.assign(bytes.begin(), bytes.end());
        source_at_odd_probe_ = now;
    }
}

}  // namespace diskhb::copy
