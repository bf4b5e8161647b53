// SPDX-License-Identifier: BSD-3-Clause
#include "log/peer_reader.hpp"

#include <algorithm>

#include "base/bytes.hpp"
#include "format/datagram_set.hpp"
#include "format/extension.hpp"
#include "format/slot_map.hpp"
#include "log/sequence.hpp"
#include "log/step_limit.hpp"

namespace diskhb::log {

namespace {

node_note note_in(const format::table_view& seen) noexcept {
    const auto value = format::find_record(seen.extension, format::record_type::note);
    return value ? node_note(*value) : node_note();
}

}  // namespace
namespace {

constexpr std::size_t batch_length_at = 12;  // see envelope.hpp

errc kind_of(const boost::system::error_code& error) noexcept {
    return static_cast<errc>(error.value());
}

}  // namespace

peer_reader::news peer_reader::on_table(std::span<const std::byte> block,
                                        const read_times& when) noexcept {
    view_is_current_ = false;
    clock_stood_still_ = false;
    const auto stamp = format::peek_stamp(block);
    if (is_known(stamp)) {
        last_issued_ns_ = when.issued_ns;
        if (stamp.incarnation == view_.incarnation &&
            before(next_sequence_, view_.head_sequence + view_.inline_count)) {
            look_again_at_inline(block);
        }
        return news::none;
    }
    auto seen = decode(block);
    if (seen && options_.peer_id != 0 && seen->node_id != options_.peer_id) {
        seen = errc::misplaced;
    } else if (seen && seen->incarnation == format::reservation_incarnation) {
        seen = errc::empty_block;
    }
    if (!seen) {
        // The slot of a node that has never started is empty; do not count this as an error on
        // every read.
        if (kind_of(seen.error()) == errc::empty_block && view_.incarnation == 0) {
            last_issued_ns_ = when.issued_ns;
            return news::none;
        }
        counts_->add_rejected(kind_of(seen.error()));
        return news::rejected;
    }
    counts_->add(counter::skipped_unknown_records, seen->unknown_records);
    return accept(*seen, when);
}

result<format::table_view> peer_reader::decode(std::span<const std::byte> block) const noexcept {
    const format::sealer unsealed(options_.volume_uuid);
    return format::decode_table(block, options_.geometry,
                                options_.sealer != nullptr ? *options_.sealer : unsealed,
                                options_.peer_slot);
}

// Whether the block was already processed: it is the last accepted block, or the first block of an
// incarnation that may replace the current one.
bool peer_reader::is_known(const format::block_stamp& stamp) const noexcept {
    const auto is_of = [&](const format::table_header& header) {
        return header.incarnation != 0 && stamp.incarnation == header.incarnation &&
               stamp.sequence == header.sequence;
    };
    return is_of(view_) || is_of(newcomer_.header);
}

peer_reader::news peer_reader::stale() noexcept {
    counts_->add_rejected(errc::stale);
    return news::rejected;
}

peer_reader::news peer_reader::accept(const format::table_view& seen,
                                      const read_times& when) noexcept {
    if (seen.incarnation == view_.incarnation) {
        newcomer_ = {};  // no new incarnation: the current one is still running
        return accept_beat(seen, when);
    }
    if (is_proven_newer(seen)) {
        clock_stood_still_ = age_.shows_standstill(seen.clock_ns, when.done_ns);
        follow(newcomer_of(seen, when), seen);
        return seen.state == format::node_state::running ? news::beat : news::farewell;
    }
    // Before its clock is heeded: a replay may stay in the slot of a dead node for ever.
    if (is_sealed() && seen.incarnation == newcomer_.header.incarnation &&
        !before(newcomer_.header.sequence, seen.sequence)) {
        return stale();
    }
    // A node's clock keeps running from one incarnation to the next; only a reboot resets it. So a
    // block of another incarnation can also show that our clock has stopped, even if the reader
    // does not switch to that incarnation.
    if (age_.shows_standstill(seen.clock_ns, when.done_ns)) {
        clock_stood_still_ = true;
        age_.forget_before(when.done_ns);
    }
    // Replays can make an incarnation seem to have ended. It must be able to come back.
    return is_former(seen.incarnation) && !is_sealed() ? stale() : accept_newcomer(seen, when);
}

// Lower bound on the time when we encoded the beat echoed by this block; 0 if the beat is not from
// our current incarnation.
std::uint64_t peer_reader::echoed_ns(const format::table_view& seen) const noexcept {
    if (options_.beats == nullptr) {
        return 0;
    }
    const auto ack = format::acknowledgement_of(seen, options_.own_slot);
    return options_.beats->encoded_ns(ack.incarnation, ack.beat).value_or(0);
}

bool peer_reader::is_proven_newer(const format::table_view& seen) const noexcept {
    return needs_proof() && view_.incarnation != 0 && echoed_ns(seen) > accepted_ns_;
}

// Whether the incarnation that we follow has shown that it has read our present one.
bool peer_reader::is_proven() const noexcept {
    return options_.beats != nullptr && options_.beats->is_present(fresh_.our_incarnation);
}

// Whether its blocks are no recording that is played late. On a copy, the age bound tells that.
bool peer_reader::is_recent(std::uint64_t now_ns) const noexcept {
    return is_proven() && (options_.source == block_source::copy ||
                           now_ns <= fresh_.echoed_ns + options_.ttl_ns + 2 * options_.silence_ns);
}

bool peer_reader::is_fresh(const format::acknowledgement& of_peer) const noexcept {
    return is_proven() && of_peer.incarnation == view_.incarnation &&
           !before(of_peer.beat, fresh_.first_beat);
}

// Takes the acknowledgement and the note of a block that has been accepted.
void peer_reader::take_echo(const format::table_view& seen, std::uint64_t now_ns) noexcept {
    ack_ = format::acknowledgement_of(seen, options_.own_slot);
    if (const std::uint64_t at_ns = is_sealed() ? echoed_ns(seen) : 0; at_ns > order_floor_ns_) {
        const bool is_first = fresh_.our_incarnation != ack_.incarnation;
        fresh_ = {ack_.incarnation, is_first ? seen.sequence : fresh_.first_beat, at_ns};
    }
    note_ = !is_sealed() || is_recent(now_ns) ? note_in(seen) : node_note();
}

peer_reader::newcomer peer_reader::newcomer_of(const format::table_view& seen,
                                               const read_times& when) const noexcept {
    return {seen, seen.head_sequence + seen.inline_count, last_issued_ns_, when.done_ns,
            echoed_ns(seen)};
}

// Switches to the incarnation that wrote `first`, and skips its frames up to and including that
// block.
void peer_reader::follow(const newcomer& first, const format::table_view& seen) noexcept {
    start_behind(first);
    take_echo(seen, first.seen_ns);
}

peer_reader::news peer_reader::accept_newcomer(const format::table_view& seen,
                                               const read_times& when) noexcept {
    if (seen.incarnation != newcomer_.header.incarnation) {
        newcomer_ = newcomer_of(seen, when);
        last_issued_ns_ = when.issued_ns;
        if (view_.incarnation != 0) {
            return news::none;
        }
        follow(newcomer_, seen);
        return news::first_sight;
    }
    if (!before(newcomer_.header.sequence, seen.sequence)) {
        return stale();
    }
    if (needs_proof() && when.done_ns - accepted_ns_ < options_.silence_ns) {
        return stale();  // not proven to be newer than the current incarnation
    }
    start_behind(newcomer_);
    return accept_beat(seen, when);
}

peer_reader::news peer_reader::accept_beat(const format::table_view& seen,
                                           const read_times& when) noexcept {
    if (!before(view_.sequence, seen.sequence) || before(seen.head, view_.head) ||
        before(seen.head_sequence, view_.head_sequence)) {
        return stale();
    }
    if (seen.sequence - view_.sequence > step_most || seen.head - view_.head > step_most ||
        seen.head_sequence - view_.head_sequence > step_most ||
        seen.head_sequence - seen.tail_sequence > step_most) {
        counts_->add_rejected(errc::malformed);
        return news::rejected;
    }
    take_echo(seen, when.done_ns);
    clock_stood_still_ =
        age_.advance(seen.clock_ns, last_issued_ns_, when.done_ns) || clock_stood_still_;
    age_.on_echo(echoed_ns(seen));
    if (is_trusted()) {
        met_ns_ = met_ns_.value_or(seen.clock_ns);
    }
    if (seen.state == format::node_state::running && is_deliverable(seen.clock_ns, when.done_ns)) {
        timely_ns_ = when.done_ns;
    }
    accepted_ns_ = when.done_ns;
    last_issued_ns_ = when.issued_ns;
    view_ = seen;
    view_is_current_ = true;
    if (view_.head_sequence - next_sequence_ <=
        view_.skippable[options_.own_slot % view_.skippable.size()]) {
        next_sequence_ = view_.head_sequence;
    }
    skip_to_tail_if_lapped();
    // We have read the log's frames while they were inline, or need none of them.
    if (!before(next_sequence_, view_.head_sequence)) {
        position_ = view_.head;
        damaged_since_ns_.reset();
    }
    return seen.state == format::node_state::running ? news::beat : news::farewell;
}

// Decodes an already accepted block once more: its inline frames could not be delivered earlier,
// because batches before them had not been read yet.
void peer_reader::look_again_at_inline(std::span<const std::byte> block) noexcept {
    const auto seen = decode(block);
    if (!seen) {
        counts_->add_rejected(kind_of(seen.error()));
    } else if (seen->sequence == view_.sequence && seen->incarnation == view_.incarnation) {
        view_ = *seen;
        view_is_current_ = true;
    }
}

void peer_reader::start_behind(const newcomer& first) noexcept {
    if (view_.incarnation != 0) {
        former_[former_next_] = view_.incarnation;
        former_next_ = (former_next_ + 1) % former_.size();
    }
    age_.restart(first.header.clock_ns, first.unseen_ns, first.seen_ns);
    age_.on_echo(first.echoed_ns);
    order_floor_ns_ = accepted_ns_;
    accepted_ns_ = first.seen_ns;
    view_ = {};
    static_cast<format::table_header&>(view_) = first.header;
    view_is_current_ = false;
    position_ = first.header.head;
    cut_bytes_ = 0;
    next_sequence_ = first.next_sequence;
    damaged_since_ns_.reset();
    met_ns_.reset();
    fresh_ = {};
    newcomer_ = {};
}

bool peer_reader::is_former(std::uint64_t incarnation) const noexcept {
    return std::ranges::contains(former_, incarnation);
}

void peer_reader::skip_to_tail_if_lapped() noexcept {
    if (!before(position_, view_.tail)) {
        return;
    }
    position_ = view_.tail;
    if (position_ == view_.head) {
        damaged_since_ns_.reset();  // no batch is left, so take_batch() will not reset it
    }
    lose(counter::lost_lapped, view_.tail_sequence);
}

std::optional<peer_reader::wanted_read> peer_reader::wanted(
    std::uint32_t most_bytes) const noexcept {
    if (!before(position_, view_.head)) {
        return std::nullopt;
    }
    const std::uint64_t unread = view_.head - position_;
    const std::uint64_t to_end =
        options_.geometry.log_bytes - (position_ & (options_.geometry.log_bytes - 1));
    std::uint64_t bytes = std::min({unread, to_end, std::uint64_t{most_bytes}});
    // After a long batch, the next one would be cut off and read twice. Its header is enough.
    if (bytes == most_bytes && cut_position_ == position_ && cut_bytes_ > most_bytes / 2) {
        const std::uint64_t block_bytes = options_.geometry.block_bytes;
        bytes = std::min(bytes, (cut_bytes_ / block_bytes + 1) * block_bytes);
    }
    return wanted_read{options_.geometry.log_offset(options_.peer_slot, position_),
                       static_cast<std::uint32_t>(bytes)};
}

void peer_reader::on_ring(std::span<const std::byte> bytes, std::uint64_t now_ns,
                          frame_sink& sink) noexcept {
    std::size_t used = 0;
    while (used < bytes.size() && before(position_, view_.head)) {
        if (!take_batch(bytes.subspan(used), now_ns, sink, used)) {
            return;
        }
    }
}

// Whether the batch is within the log range given in the table block. A batch whose write failed
// may still be found here if the batch written later at the same position is not visible yet.
bool peer_reader::is_announced(const format::batch_view& batch) const noexcept {
    return !before(view_.head, position_ + batch.advance_bytes) &&
           !before(view_.head_sequence, batch.first_sequence + batch.frame_count);
}

bool peer_reader::take_batch(std::span<const std::byte> bytes, std::uint64_t now_ns,
                             frame_sink& sink, std::size_t& used) noexcept {
    const format::batch_identity expected{options_.volume_uuid, options_.peer_slot,
                                          view_.incarnation, position_, options_.sealer};
    const auto batch = format::decode_batch(bytes, options_.geometry, expected);
    if (!batch) {
        const errc kind = kind_of(batch.error());
        // A batch that extends beyond this read will be read completely next time.
        if (kind != errc::truncated || used == 0) {
            on_bad_batch(kind, now_ns);
        }
        cut_position_ = position_;
        cut_bytes_ = kind == errc::truncated && used != 0 && bytes.size() >= format::envelope_bytes
                         ? load<std::uint32_t>(bytes, batch_length_at)
                         : 0;
        return false;
    }
    if (!is_announced(*batch)) {
        on_bad_batch(errc::stale, now_ns);
        return false;
    }
    damaged_since_ns_.reset();
    counts_->add(counter::skipped_unknown_records, batch->unknown_records);
    if (before(next_sequence_, batch->first_sequence)) {
        lose(counter::lost_gap, batch->first_sequence);
    }
    take_frames(batch->frames, batch->first_sequence, now_ns, sink);
    position_ += batch->advance_bytes;
    used += batch->length_bytes;
    // A padding batch skips the rest of the lap: nothing in this read follows it.
    return batch->advance_bytes == batch->length_bytes;
}

void peer_reader::on_bad_batch(errc kind, std::uint64_t now_ns) noexcept {
    if (!damaged_since_ns_) {
        damaged_since_ns_ = now_ns;
    }
    // The batch may still arrive if replication is lagging. After the TTL, its frames are too old
    // anyway.
    const bool is_lost = now_ns - *damaged_since_ns_ > options_.ttl_ns;
    // Until then, a missing header is no sign of another program: a reader that was just lapped, or
    // is ahead of a copy, finds the middle of a batch of another lap.
    counts_->add_rejected(kind == errc::bad_magic && !is_lost ? errc::torn : kind);
    if (is_lost) {
        position_ = view_.head;
        damaged_since_ns_.reset();
        lose(counter::lost_damaged, view_.head_sequence);
    }
}

void peer_reader::on_inline(std::uint64_t now_ns, frame_sink& sink) noexcept {
    if (!view_is_current_ || position_ != view_.head) {
        return;
    }
    if (before(next_sequence_, view_.head_sequence)) {
        lose(counter::lost_gap, view_.head_sequence);
    }
    take_frames(view_.inline_frames, view_.head_sequence, now_ns, sink);
}

void peer_reader::take_frames(std::span<const std::byte> area, std::uint64_t first_sequence,
                              std::uint64_t now_ns, frame_sink& sink) noexcept {
    format::frame_reader frames(area);
    for (std::uint64_t sequence = first_sequence; !frames.at_end(); ++sequence) {
        const auto found = frames.next();
        if (!found) {
            return;  // cannot happen: the frames were checked when the block was decoded
        }
        if (before(sequence, next_sequence_)) {
            continue;
        }
        next_sequence_ = sequence + 1;
        work_ |= work_of(*found, options_.classify);
        if (found->destination != options_.own_slot && found->destination != format::every_slot) {
            continue;
        }
        if (!format::is_known(found->kind)) {
            counts_->add(counter::skipped_unknown_frames);
            continue;
        }
        if (found->kind == format::frame_kind::set_datagram && !is_member(found->payload)) {
            continue;
        }
        ++frames_read_;
        // Every start of either node loses such frames, as it loses those of the first block. They
        // have not expired, and must not raise an alarm.
        if (!is_trusted() || (met_ns_ && *met_ns_ - found->submitted_ns <= options_.ttl_ns)) {
            continue;
        }
        if (!is_deliverable(found->submitted_ns, now_ns)) {
            counts_->add(counter::dropped_expired_receive);
            continue;
        }
        sink.on_frame(options_.peer_slot, *found);
    }
}

// Whether the payload is an intact set of datagrams, and has one for us.
bool peer_reader::is_member(std::span<const std::byte> payload) noexcept {
    const auto set = format::datagram_set::decode(payload);
    if (!set) {
        counts_->add_rejected(errc::malformed);
    }
    return set && set->index_of(options_.own_slot);
}

bool peer_reader::is_deliverable(std::uint64_t submitted_ns, std::uint64_t now_ns) const noexcept {
    if (age_.of(submitted_ns, now_ns) > options_.ttl_ns || (is_sealed() && !is_recent(now_ns))) {
        return false;
    }
    if (options_.source == block_source::copy) {
        return age_.encoded_after_ns() > order_floor_ns_;
    }
    // Before the first echo, a pause of our clock can go unnoticed. A jump of the writer's clock
    // can hide a slow read. A block follows its witness within a beat: a third of silence_ns at
    // most.
    return options_.beats == nullptr ||
           (age_.encoded_after_ns() != 0 &&
            now_ns <= age_.witnessed_ns() + options_.ttl_ns + options_.silence_ns / 3);
}

void peer_reader::lose(counter which, std::uint64_t up_to_sequence) noexcept {
    if (!before(next_sequence_, up_to_sequence)) {
        return;
    }
    const std::uint64_t lost = up_to_sequence - next_sequence_;
    counts_->add(which, lost);
    frames_lost_ += lost;
    next_sequence_ = up_to_sequence;
}

}  // namespace diskhb::log
