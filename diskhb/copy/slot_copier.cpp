// SPDX-License-Identifier: BSD-3-Clause
#include "copy/slot_copier.hpp"

#include <algorithm>
#include <cerrno>

#include "base/assert.hpp"
#include "base/clock.hpp"
#include "engine/volume_identity.hpp"
#include "format/superblock.hpp"
#include "log/sequence.hpp"
#include "log/step_limit.hpp"

namespace diskhb::copy {

using format::block_stamp;
using log::before;

namespace {

// Request tags. A piece's tag is its index.
constexpr std::uint64_t table_tag = 1ULL << 32;
constexpr std::uint64_t superblock_tag = 1ULL << 33;
// Delay before a torn block is re-read; doubles each time.
constexpr std::uint64_t torn_pause_ns = 50'000;

std::size_t piece_count(const copier_options& options) noexcept {
    const std::uint64_t memory_bytes =
        std::min(options.memory_bytes_max, options.geometry.log_bytes);
    return static_cast<std::size_t>(std::max<std::uint64_t>(1, memory_bytes / options.piece_bytes));
}

}  // namespace

slot_copier::slot_copier(const copier_options& options)
    : options_(options),
      pieces_(piece_count(options), options.piece_bytes, options.geometry.log_bytes),
      rate_(options.rate_bytes_per_s,
            std::max<std::uint64_t>(options.piece_bytes, options.rate_bytes_per_s / 50)),
      poll_(options.poll),
      proof_(options.proof),
      superblock_(std::make_unique<device::aligned_buffer>(options.geometry.block_bytes)) {
    DISKHB_ASSERT(options.slot < options.geometry.slots && options.piece_bytes > 0);
    DISKHB_ASSERT(options.piece_bytes % options.geometry.block_bytes == 0);
    DISKHB_ASSERT(options.piece_bytes <= options.proof.bytes / 2);
    for (table_copy* each : {&read_, &latest_, &goal_, &announcing_, &probe_}) {
        each->bytes = std::make_unique<device::aligned_buffer>(options.geometry.block_bytes);
    }
}

copier_state slot_copier::state() const noexcept {
    if (source_failed_ || target_failed_) {
        return copier_state::failed;
    }
    if (refusal_ != copier_refusal::none) {
        return copier_state::refused;
    }
    return is_proven_ ? copier_state::copying : copier_state::proving;
}

bool slot_copier::busy(copy_side side) const noexcept {
    return side == copy_side::source
               ? reading_source_ || pieces_.reading() > 0
               : reading_target_ || is_announcing_ || proof_.is_reading() || pieces_.writing() > 0;
}

void slot_copier::restart(std::uint64_t now_ns) {
    DISKHB_ASSERT(!busy());
    ++counts_.restarts;
    is_proven_ = false;
    refusal_ = copier_refusal::none;
    has_lost_target_ = false;
    proof_.forget();
    source_failed_ = false;
    target_failed_ = false;
    source_errno_ = 0;
    target_errno_ = 0;
    rejected_ = {};
    torn_in_row_ = 0;
    next_poll_ns_ = now_ns;
    pieces_.begin_at(0);
    for (table_copy* each : {&read_, &latest_, &goal_, &announcing_}) {
        each->header = {};
    }
    announced_ = {};
    oldest_clock_ns_ = 0;
    has_probe_ = false;
    source_before_probe_ = {};
    odd_probe_.clear();
}

std::uint64_t slot_copier::request_copy(std::uint64_t now_ns) noexcept {
    next_poll_ns_ = std::min(next_poll_ns_, now_ns);
    return reads_begun_ + 1;
}

std::uint64_t slot_copier::behind_ns(std::uint64_t now_ns) const noexcept {
    return oldest_clock_ns_ == 0 || oldest_clock_ns_ > now_ns ? 0 : now_ns - oldest_clock_ns_;
}

std::size_t slot_copier::memory_bytes() const noexcept {
    return pieces_.memory_bytes() + 6 * std::size_t{options_.geometry.block_bytes};
}

// Completions ---------------------------------------------------------------------------------

void slot_copier::on_completion(copy_side side, const device::completion& done,
                                std::uint64_t now_ns) {
    if (done.error != 0) {
        int& first = side == copy_side::source ? source_errno_ : target_errno_;
        first = first == 0 && done.error != ECANCELED ? done.error : first;
        (side == copy_side::source ? source_failed_ : target_failed_) = true;
    }
    const bool is_table = done.tag == table_tag;
    if (side == copy_side::source) {
        if (!is_table) {
            pieces_.on_read(static_cast<std::size_t>(done.tag), reads_begun_ + 1);
            return;
        }
        reading_source_ = false;
        if (done.error == 0) {
            on_source_table(now_ns);
        }
    } else if (done.tag == superblock_tag) {
        proof_.on_read_done(false);
        if (done.error == 0) {
            on_superblock();
        }
    } else if (!is_table) {
        pieces_.on_written(static_cast<std::size_t>(done.tag));
    } else if (reading_target_) {
        reading_target_ = false;
        has_probe_ = done.error == 0;
        next_poll_ns_ = now_ns;
    } else {
        is_announcing_ = false;
        if (done.error == 0) {
            on_announced(now_ns);
        }
    }
}

// Only an intact superblock of this volume proves that the target is still our replica: zeros or
// any other data may come from a device that has replaced the target.
void slot_copier::on_superblock() {
    const auto found = format::decode_superblock(superblock_->span(), superblock_offset_);
    const bool is_right =
        found && engine::is_of_volume(*found, options_.volume_uuid, options_.geometry);
    proof_.on_read_done(is_right);
    has_lost_target_ = !is_right;
    target_failed_ = target_failed_ || !is_right;
}

// Whether this many bytes may be written to the target now. Also starts the next read of the
// target's superblock, early enough that later writes do not have to wait for it.
bool slot_copier::may_write(std::uint64_t bytes, std::uint64_t now_ns,
                            std::vector<copy_action>& actions) {
    if (proof_.wants_read(now_ns)) {
        proof_.on_read(now_ns);
        actions.push_back(
            {copy_side::target,
             {device::operation::read, superblock_offset_, superblock_->span(), superblock_tag}});
    }
    return proof_.allows(bytes, now_ns);
}

void slot_copier::on_source_table(std::uint64_t now_ns) {
    ++counts_.table_reads;
    const auto seen =
        format::decode_table(read_.bytes->span(), options_.geometry, sealer_, options_.slot);
    if (!seen || !log::can_follow(latest_.header, *seen)) {
        on_rejected(seen ? errc::malformed : seen.error(), now_ns);
        return;
    }
    if (options_.node_id != 0 && seen->node_id != options_.node_id) {
        on_rejected(errc::misplaced, now_ns);
        return;
    }
    rejected_ = {};
    torn_in_row_ = 0;
    if (!is_proven_) {
        prove(*seen);
    }
    if (is_proven_) {
        take_table(*seen, now_ns);
    }
    next_poll_ns_ = poll_.next_ns(poll_due_ns_, now_ns);
}

void slot_copier::on_rejected(const boost::system::error_code& error, std::uint64_t now_ns) {
    rejected_ = error;
    const std::uint64_t usual_ns = poll_.next_ns(poll_due_ns_, now_ns);
    if (error != errc::torn) {
        ++counts_.rejected_reads;
        // If the block is empty, this node has never written to the source, and there is nothing to
        // copy.
        settled_ = error == errc::empty_block ? reads_begun_ : settled_;
        next_poll_ns_ = usual_ns;
        return;
    }
    // The block is torn, most likely because it is being written right now. So read it again soon.
    ++counts_.torn_reads;
    const std::uint64_t pause_ns = torn_pause_ns << std::min(torn_in_row_, 16U);
    next_poll_ns_ = now_ns + std::min(pause_ns, options_.poll.idle_ns);
    ++torn_in_row_;
}

// Following the source ------------------------------------------------------------------------

void slot_copier::take_table(const format::table_view& seen, std::uint64_t now_ns) {
    const block_stamp stamp{seen.incarnation, seen.sequence};
    if (latest_.header.incarnation != seen.incarnation) {
        begin_incarnation(seen);
    } else if (before(seen.sequence, latest_.header.sequence)) {
        ++counts_.stale_reads;
        return;
    }
    const bool is_new = stamp != latest_.stamp();
    const bool brings_frames = seen.head != latest_.header.head || seen.inline_count != 0;
    if (is_new) {
        adopt(seen);
        if (brings_frames) {
            poll_.on_activity(now_ns);
        }
    }
    latest_.read_index = reads_begun_;
    check_pieces();
    jump_if_overtaken();
    if (stamp == announced_.stamp) {
        settled_ = reads_begun_;
    }
    choose_goal();
}

void slot_copier::adopt(const format::table_view& seen) {
    std::swap(latest_.bytes, read_.bytes);
    latest_.header = seen;
    latest_.next_clock_ns = 0;
    for (table_copy* earlier : {&goal_, &announcing_}) {
        if (earlier->next_clock_ns == 0) {
            earlier->next_clock_ns = seen.clock_ns;
        }
    }
    oldest_clock_ns_ = oldest_clock_ns_ == 0 ? seen.clock_ns : oldest_clock_ns_;
}

void slot_copier::begin_incarnation(const format::table_view& seen) {
    ++counts_.lives;
    pieces_.begin_at(seen.tail);
    latest_.header = {};
    goal_.header = {};
    oldest_clock_ns_ = 0;
}

// The writer has not overwritten anything from the newest block's tail on. Data for the goal, the
// next block to write to the target, is useful only if it is complete. Data beyond the goal can be
// read again.
void slot_copier::check_pieces() {
    const std::uint64_t spare_to =
        goal_.exists() ? goal_.header.head : pieces_.read_to() + options_.geometry.log_bytes;
    pieces_.check(latest_.header.tail, reads_begun_, spare_to);
}

void slot_copier::jump_if_overtaken() {
    const std::uint64_t tail = latest_.header.tail;
    if (!before(pieces_.read_to(), tail)) {
        return;
    }
    // The goal, the next block to write to the target, is still usable if all of its data was read
    // before the writer overwrote that data.
    const bool goal_is_safe = goal_.exists() && !before(goal_.header.tail, pieces_.held_from()) &&
                              pieces_.is_checked_to(goal_.header.head);
    if (!goal_is_safe) {
        ++counts_.laps;
        pieces_.begin_at(tail);
    }
}

void slot_copier::choose_goal() noexcept {
    const bool can_be_reached = goal_.exists() && !before(goal_.header.tail, pieces_.held_from());
    if (can_be_reached || !latest_.exists()) {
        return;
    }
    goal_.header = {};
    if (latest_.stamp() != announced_.stamp) {
        goal_.header = latest_.header;
        goal_.read_index = latest_.read_index;
        goal_.next_clock_ns = 0;
        std::ranges::copy(latest_.bytes->span(), goal_.bytes->span().begin());
    }
}

bool slot_copier::is_held(const table_copy& wanted) const noexcept {
    return wanted.exists() && wanted.stamp() != announced_.stamp &&
           wanted.header.incarnation == latest_.header.incarnation &&
           !before(wanted.header.tail, pieces_.held_from()) &&
           !before(pieces_.held_to(), wanted.header.head);
}

// Pieces may be written up to one lap beyond the tail of goal_ or of the target's table block,
// whichever is later. The writer keeps a part of the log free, so this lies beyond the goal's head,
// and writes continue while the goal is being announced.
std::uint64_t slot_copier::write_limit() const noexcept {
    std::uint64_t limit = pieces_.held_to();
    if (goal_.exists()) {
        limit = goal_.header.tail + options_.geometry.log_bytes;
    }
    if (announced_.stamp.incarnation == latest_.header.incarnation) {
        const std::uint64_t lap_end = announced_.tail + options_.geometry.log_bytes;
        limit = before(limit, lap_end) ? lap_end : limit;
    }
    return limit;
}

// Choosing the next requests -----------------------------------------------------------------

std::uint64_t slot_copier::step(std::uint64_t now_ns, std::vector<copy_action>& actions) {
    if (source_failed_ || target_failed_) {
        return never_ns;
    }
    std::uint64_t next_ns = never_ns;
    if (is_proven_) {
        read_pieces(actions);
        // Write the table block before more pieces: if the rate is limited, pieces written ahead
        // could otherwise use up the entire rate for as long as the source keeps writing. This
        // order delays nothing, because the data that the table block refers to has already been
        // written.
        next_ns = announce(now_ns, actions);
        next_ns = std::min(next_ns, write_pieces(now_ns, actions));
        if (!rejected_ && pieces_.wants_check()) {
            next_poll_ns_ = std::min(next_poll_ns_, now_ns);
        }
    } else if (!has_probe_ && source_before_probe_.incarnation != 0) {
        if (reading_target_ || next_poll_ns_ > now_ns) {
            return reading_target_ ? never_ns : next_poll_ns_;
        }
        reading_target_ = true;
        emit(copy_side::target, device::operation::read, table_offset(), probe_.bytes->span(),
             table_tag, actions);
        return never_ns;
    }
    if (!reading_source_) {
        if (next_poll_ns_ <= now_ns) {
            read_source_table(now_ns, actions);
        } else {
            next_ns = std::min(next_ns, next_poll_ns_);
        }
    }
    return next_ns;
}

void slot_copier::read_source_table(std::uint64_t now_ns, std::vector<copy_action>& actions) {
    reading_source_ = true;
    ++reads_begun_;
    poll_due_ns_ = now_ns;
    emit(copy_side::source, device::operation::read, table_offset(), read_.bytes->span(), table_tag,
         actions);
}

void slot_copier::read_pieces(std::vector<copy_action>& actions) {
    if (!latest_.exists() || before(pieces_.read_to(), latest_.header.tail)) {
        return;
    }
    while (pieces_.reading() < options_.reads_most) {
        // No piece extends beyond the head in goal_, the next table block to copy, so that this
        // block does not have to wait for later data.
        const bool reaches_goal = goal_.exists() && before(pieces_.read_to(), goal_.header.head);
        const auto piece =
            pieces_.begin_read(reaches_goal ? goal_.header.head : latest_.header.head);
        if (!piece) {
            return;
        }
        counts_.ring_bytes_read += piece->bytes.size();
        emit(copy_side::source, device::operation::read,
             options_.geometry.log_offset(options_.slot, piece->position), piece->bytes,
             piece->index, actions);
    }
}

std::uint64_t slot_copier::write_pieces(std::uint64_t now_ns, std::vector<copy_action>& actions) {
    while (pieces_.writing() < options_.writes_most) {
        const auto piece = pieces_.next_write(write_limit());
        if (!piece) {
            break;
        }
        if (!rate_.is_ready(now_ns)) {
            return rate_.ready_ns();
        }
        if (!may_write(piece->bytes.size(), now_ns, actions)) {
            return never_ns;
        }
        if (!pieces_.begin_write(piece->index)) {
            continue;
        }
        rate_.take(piece->bytes.size(), now_ns);
        proof_.on_write(piece->bytes.size());
        ++counts_.ring_writes;
        counts_.ring_bytes_written += piece->bytes.size();
        emit(copy_side::target, device::operation::write,
             options_.geometry.log_offset(options_.slot, piece->position), piece->bytes,
             piece->index, actions);
    }
    return never_ns;
}

std::uint64_t slot_copier::announce(std::uint64_t now_ns, std::vector<copy_action>& actions) {
    choose_goal();
    const table_copy* const chosen = is_held(latest_) ? &latest_
                                     : is_held(goal_) ? &goal_
                                                      : nullptr;
    if (is_announcing_ || chosen == nullptr) {
        return never_ns;
    }
    if (!rate_.is_ready(now_ns)) {
        return rate_.ready_ns();
    }
    if (!may_write(options_.geometry.block_bytes, now_ns, actions)) {
        return never_ns;
    }
    proof_.on_write(options_.geometry.block_bytes);
    std::ranges::copy(chosen->bytes->span(), announcing_.bytes->span().begin());
    announcing_.header = chosen->header;
    announcing_.read_index = chosen->read_index;
    announcing_.next_clock_ns = chosen->next_clock_ns;
    is_announcing_ = true;
    rate_.take(options_.geometry.block_bytes, now_ns);
    emit(copy_side::target, device::operation::write, table_offset(), announcing_.bytes->span(),
         table_tag, actions);
    return never_ns;
}

void slot_copier::on_announced(std::uint64_t now_ns) {
    ++counts_.blocks_announced;
    has_announced_ = true;
    announced_ = {announcing_.stamp(), announcing_.header.tail};
    announced_ns_ = now_ns;
    settled_ = std::max(settled_, announcing_.read_index);
    if (announcing_.stamp() == latest_.stamp()) {
        settled_ = std::max(settled_, latest_.read_index);
    }
    if (announcing_.header.incarnation == latest_.header.incarnation) {
        last_lag_ns_ = behind_ns(now_ns);
        oldest_clock_ns_ = announcing_.next_clock_ns;
    }
    if (announcing_.header.incarnation == goal_.header.incarnation &&
        !before(announcing_.header.sequence, goal_.header.sequence)) {
        goal_.header = {};
    }
    jump_if_overtaken();
    choose_goal();
    next_poll_ns_ = std::min(next_poll_ns_, now_ns);  // read now: the source may have a newer block
}

void slot_copier::emit(copy_side side, device::operation what, std::uint64_t offset,
                       std::span<std::byte> buffer, std::uint64_t tag,
                       std::vector<copy_action>& actions) {
    const auto is_within = [&](std::uint64_t begin, std::uint64_t bytes) {
        return offset >= begin && offset + buffer.size() <= begin + bytes;
    };
    DISKHB_ASSERT(
        is_within(table_offset(), options_.geometry.block_bytes) ||
        is_within(options_.geometry.log_offset(options_.slot), options_.geometry.log_bytes));
    actions.push_back({side, {what, offset, buffer, tag}});
}

}  // namespace diskhb::copy
