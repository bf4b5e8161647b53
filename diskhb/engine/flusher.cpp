// SPDX-License-Identifier: BSD-3-Clause
#include "engine/flusher.hpp"

#include <algorithm>
#include <array>

#include "base/assert.hpp"
#include "format/batch.hpp"
#include "format/extension.hpp"
#include "format/features.hpp"

namespace diskhb::engine {
namespace {

constexpr std::uint64_t write_tag = 0;
constexpr std::uint64_t identity_tag = 1;
constexpr std::size_t stream_bytes = 256 << 10;  // see log::work::stream
// A smaller batch gains more by waiting for further frames than by an earlier write.
constexpr std::size_t overlap_bytes = 64 << 10;
// A frame that waits for a batch loses little if that is written so quickly.
constexpr std::uint64_t swift_write_ns = 10'000'000;

}  // namespace

flusher::flusher(const flusher_options& options, send_queue& outgoing, acknowledgement_board& board,
                 log::beat_log& beats, log::counters& counts, const clock& time, write_proof& proof,
                 send_observer& observer)
    : options_(options),
      slot_(options.slot),
      outgoing_(&outgoing),
      board_(&board),
      beats_(&beats),
      counts_(&counts),
      time_(&time),
      proof_(&proof),
      observer_(&observer),
      log_(options.geometry, options.batch_bytes, options.start),
      next_sequence_(options.start.sequence),
      inline_area_(format::inline_capacity_bytes(options.geometry)),
      inlined_ns_(inline_area_.size() / format::frame_header_bytes),
      acks_(options.geometry.slots),
      table_(options.geometry.block_bytes),
      padding_(options.geometry.block_bytes),
      batch_(options.batch_bytes),
      superblock_(options.geometry.table_offset(slot_) + options.geometry.block_bytes) {
    DISKHB_ASSERT(options.node_id != 0 && options.slot < options.geometry.slots);
    DISKHB_ASSERT(proof.limits().blocks >= flush_blocks_most(options));
    outgoing.shape_batches(options.geometry.block_bytes, options.batch_bytes);
}

void flusher::follow(std::uint64_t incarnation) noexcept {
    if (incarnation == incarnation_) {
        return;
    }
    incarnation_ = 0;
    if (incarnation != 0 && !io_.is_pending()) {
        join(incarnation);
    }
}

void flusher::join(std::uint64_t incarnation) noexcept {
    incarnation_ = incarnation;
    log_ = log::send_log(options_.geometry, options_.batch_bytes, options_.start);
    skippable_ = {};
    next_sequence_ = options_.start.sequence;
    inline_bytes_ = 0;
    inline_count_ = 0;
    beat_ = 0;
    last_write_ns_ = 0;
    destinations_.reset();
    beats_->begin(incarnation);
    published_next_.store(next_sequence_, std::memory_order_relaxed);
}

void flusher::attach(device::queue& queue, std::shared_ptr<waker> own_waker,
                     volume_identity identity) noexcept {
    DISKHB_ASSERT(!io_.is_pending());
    queue_ = &queue;
    identity_ = std::move(identity);
    waker_ = std::move(own_waker);
    lost_ = false;
    log_.forget(next_sequence_);
    inline_bytes_ = 0;
    inline_count_ = 0;
    last_write_ns_ = 0;
}

void flusher::detach() noexcept {
    outgoing_->arm(send_queue::wake_when::never, nullptr);
    queue_ = nullptr;
    waker_.reset();
    phase_ = phase::idle;
}

std::uint64_t flusher::step(std::uint64_t now_ns) noexcept {
    if (queue_ == nullptr) {
        return never_ns;
    }
    if (reap(now_ns)) {
        return now_ns;  // call again with the current time: a blocking queue may have taken a while
    }
    if (io_.is_pending() || lost_ || farewell_done_ || incarnation_ == 0) {
        return never_ns;
    }
    // Frames gather while the budget is used up. A beat never waits.
    const std::uint64_t free_ns = allowance_.free_by(last_write_ns_ + options_.flush.beat_ns);
    if (now_ns < free_ns && !stopping_) {
        return free_ns;
    }
    const auto level = outgoing_->filled();
    const std::uint64_t held_ns = held_until_ns(level);
    const bool is_held = now_ns < held_ns && !is_making_room_;
    const flush_facts input{.queued_bytes = is_held ? 0 : level.bytes,
                            .oldest_ns = level.oldest_ns,
                            .last_write_ns = last_write_ns_,
                            .after_write = just_written_,
                            .acknowledge_by_ns = board_->wanted_by_ns(),
                            .is_leading = level.is_leading};
    const auto decision = decide_flush(options_.flush, input, now_ns);
    if (!decision.reason && !stopping_) {
        just_written_ = false;
        return sleep(now_ns, std::min(decision.sleep_until_ns, is_held ? held_ns : never_ns),
                     level.bytes, input.queued_bytes > 0);
    }
    // Check the write proof before taking frames from the queue: if the superblock must be read
    // first, the frames could expire during that read.
    if (!may_write(fits_inline(level.bytes) ? 1 : flush_blocks_most(options_), time_->now_ns())) {
        read_identity(now_ns);
        return now_ns;
    }
    just_written_ = false;
    if (decision.reason) {
        counts_->add(*decision.reason);
    }
    flush(now_ns, level.bytes, now_ns < patient_until_ns(level));
    return now_ns;  // call again immediately: a blocking queue has already completed the write
}

std::uint64_t flusher::sleep(std::uint64_t now_ns, std::uint64_t until_ns, std::size_t level_bytes,
                             bool is_gathering) noexcept {
    using wake_when = send_queue::wake_when;
    const wake_when gathered = options_.flush.when_idle ? wake_when::followed : wake_when::filled;
    const auto level = outgoing_->arm(is_gathering ? gathered : wake_when::any_frame, waker_);
    if (level.bytes != level_bytes) {
        return now_ns;  // frames arrived in the meantime: decide again
    }
    counts_->add(counter::flusher_sleeps);
    return until_ns;
}

bool flusher::reap(std::uint64_t now_ns) noexcept {
    const auto ended = io_.reap(*queue_, now_ns, [&](std::uint64_t tag) {
        identity_read_ns_ = tag == identity_tag ? now_ns : identity_read_ns_;
    });
    if (ended) {
        on_io_ended(*ended, now_ns);
    }
    return ended.has_value();
}

void flusher::on_io_ended(const io_group::outcome& ended, std::uint64_t now_ns) noexcept {
    const bool has_written = std::exchange(has_written_, false);
    just_written_ = just_written_ || has_written;
    const bool has_read = std::exchange(reads_identity_, false);
    if (ended.error && retries_.allows(ended.error)) {
        // The read gives the device a pause, and the repeated write needs a proof of its own.
        planned_count_ = has_written ? started_count_ : planned_count_;
        read_identity(now_ns);
        return;
    }
    if (ended.error) {
        const bool is_read = ended.failed_tag == identity_tag;
        on_lost({is_read ? device::operation::read : device::operation::write, ended.error, {}});
        return;
    }
    if (planned_count_ == 0) {
        retries_.on_success();
    }
    if (has_written) {
        write_latency_.record_io(ended.took_ns, now_ns);
    }
    if (has_written && phase_ != phase::table_write) {
        batch_write_ns_ = (3 * batch_write_ns_ + ended.took_ns) / 4;
        outgoing_->set_swift(batch_write_ns_ < swift_write_ns);
    }
    if (auto loss = has_read ? check_identity() : std::nullopt) {
        on_lost(std::move(*loss));
    } else if (incarnation_ == 0) {
        on_incarnation_ended();
    } else if (planned_count_ > 0) {
        start_planned();
    } else if (has_written) {
        const phase ended_phase = std::exchange(phase_, phase::idle);
        if (ended_phase != phase::ring_write) {
            on_table_written(now_ns);
        }
        if (ended_phase != phase::table_write) {
            on_ring_written(now_ns);
        }
    }
}

// Checks the superblock that has just been read.
std::optional<volume_loss> flusher::check_identity() noexcept {
    const auto& geometry = options_.geometry;
    const auto read = std::as_const(superblock_).span();
    if (reads_own_block_) {
        if (auto loss = check_own_block(read.last(geometry.block_bytes), geometry, sealer_,
                                        options_.node_id, slot_)) {
            return loss;
        }
    }
    return identity_.verify(read.first(geometry.block_bytes), *proof_, write_proof::reader::flusher,
                            proof_blocks_, identity_read_ns_);
}

// Our incarnation ended during a write. The frames of that write may or may not be on the volume;
// they are counted as dropped.
void flusher::on_incarnation_ended() noexcept {
    phase_ = phase::idle;
    planned_count_ = 0;
    counts_->add(counter::dropped_not_joined, unwritten_frames_ + announced_frames_);
    unwritten_frames_ = announced_frames_ = 0;
}

void flusher::on_ring_written(std::uint64_t now_ns) noexcept {
    log_.commit(placed_, batch_length_bytes_, batch_first_sequence_, batch_frames_);
    skippable_ = skippable_after_batch_;
    const auto inlined = std::span(inline_area_).first(inline_bytes_);
    std::shift_left(inlined.begin(), inlined.end(), static_cast<std::ptrdiff_t>(moved_.bytes));
    std::shift_left(inlined_ns_.begin(), inlined_ns_.begin() + inline_count_, moved_.count);
    inline_bytes_ -= moved_.bytes;
    inline_count_ -= moved_.count;
    is_making_room_ = is_making_room_ && outgoing_->filled().bytes != 0;
    if (is_making_room_) {
        return;  // the next step takes the waiting frames, unless they have expired
    }
    plan_table(now_ns);
    if (may_follow_table(now_ns)) {
        plan_next_batch(now_ns);
    }
    start_planned();
}

// Whether the next batch may be written beside the table block that announces the last one. The
// tail of the previous table block must have left room for both batches.
bool flusher::may_follow_table(std::uint64_t now_ns) noexcept {
    const std::size_t least_bytes = options_.flush.when_idle
                                        ? overlap_bytes
                                        : std::max(overlap_bytes, options_.flush.fill_bytes);
    return log::is_roomy(options_.geometry, options_.batch_bytes) && has_taken_block() &&
           !stopping_ && inline_count_ == 0 && outgoing_->filled().bytes >= least_bytes &&
           allowance_.free_by(never_ns) <= now_ns &&
           may_write(flush_blocks_most(options_), time_->now_ns());
}

void flusher::plan_next_batch(std::uint64_t now_ns) noexcept {
    flush_begun_ns_ = now_ns;
    batch_first_sequence_ = next_sequence_;
    moved_ = {};
    if (plan_laid_batch(now_ns)) {
        return;
    }
    std::size_t bytes = 0;
    if (const auto frames = drain(batch_.span().subspan(format::batch_header_bytes), bytes, now_ns);
        frames != 0) {
        plan_batch({batch_.span(), bytes}, frames);
    }
}

void flusher::on_table_written(std::uint64_t now_ns) noexcept {
    last_write_ns_ = now_ns;
    counts_->add(counter::frames_written, std::exchange(announced_frames_, 0));
    published_next_.store(announced_end_, std::memory_order_relaxed);
    observer_->on_written(announced_end_);
    farewell_done_ = farewell_in_flight_;
}

void flusher::on_lost(volume_loss loss) noexcept {
    phase_ = phase::idle;
    planned_count_ = 0;
    lost_ = true;
    loss_ = std::move(loss);
    count_loss(*counts_, loss_);
    counts_->add(counter::dropped_io_error, unwritten_frames_ + announced_frames_);
    unwritten_frames_ = announced_frames_ = 0;
    observer_->on_written(next_sequence_);
}

bool flusher::fits_inline(std::size_t bytes) const noexcept {
    return inline_bytes_ + bytes <= inline_area_.size();
}

// Until when the queued frames may wait for room in the table block; 0 if they need or may not.
// On a spare ring, each keepalive that reaches its reader by the log costs a read.
std::uint64_t flusher::patient_until_ns(const send_queue::level& level) const noexcept {
    const bool may_wait = !fits_inline(level.bytes) && (level.work & log::work::any) == 0 &&
                          !stopping_ && observer_->is_spare();
    return may_wait ? level.oldest_ns + options_.ttl_ns / 4 : 0;
}

// Until when the queued frames are no reason to write. They wait for room, or for the next beat if
// they are no work, and the readers come hardly more often than that.
std::uint64_t flusher::held_until_ns(const send_queue::level& level) const noexcept {
    const std::uint64_t polled_ns = inlined_ns_[0] + options_.keep_inline_ns;
    const bool joins_beat = level.bytes != 0 && level.work == 0 && !stopping_ &&
                            options_.keep_inline_ns > options_.flush.beat_ns &&
                            observer_->is_spare();
    return std::max(inline_count_ == 0 ? 0 : std::min(patient_until_ns(level), polled_ns),
                    joins_beat ? level.oldest_ns + options_.ttl_ns / 8 : 0);
}

// The inline frames that the readers of a spare ring have had time to see.
flusher::frame_run flusher::polled_inline(std::uint64_t now_ns) const noexcept {
    frame_run older;
    format::frame_reader frames({inline_area_.data(), inline_bytes_});
    while (!frames.at_end() && inlined_ns_[older.count] + options_.keep_inline_ns <= now_ns) {
        older.bytes += format::frame_bytes(frames.next()->payload.size());
        ++older.count;
    }
    return older;
}

void flusher::flush(std::uint64_t now_ns, std::size_t queued_bytes, bool is_patient) noexcept {
    flush_begun_ns_ = now_ns;
    heed_clock_watch();
    // A table block must follow each batch, to publish the tail before the next batch is written.
    if (std::exchange(is_making_room_, false) || fits_inline(queued_bytes)) {
        flush_inline(now_ns);
    } else {
        // Small frames stay out of the batch, so that a reader that is up to date need not read it.
        // Larger ones would fill the table block, and the next flush would need a batch again.
        is_making_room_ = is_patient || queued_bytes <= inline_area_.size() / 3;
        moved_ = is_patient ? polled_inline(now_ns) : frame_run{inline_bytes_, inline_count_};
        flush_batch(now_ns);
    }
}

void flusher::flush_inline(std::uint64_t now_ns) noexcept {
    add_inline(drain(inline_area_, inline_bytes_, now_ns), now_ns);
    write_table(now_ns);
}

void flusher::add_inline(std::uint32_t frames, std::uint64_t now_ns) noexcept {
    std::fill_n(inlined_ns_.begin() + inline_count_, frames, now_ns);
    inline_count_ += frames;
}

void flusher::flush_batch(std::uint64_t now_ns) noexcept {
    batch_first_sequence_ = next_sequence_ - inline_count_;
    if (inline_count_ == 0 && !is_making_room_ && plan_laid_batch(now_ns)) {
        start_planned();
        return;
    }
    const auto area = batch_.span().subspan(format::batch_header_bytes);
    std::copy_n(inline_area_.begin(), moved_.bytes, area.begin());
    std::size_t bytes = moved_.bytes;
    // New frames follow all inline ones.
    const std::uint32_t taken =
        moved_.count == inline_count_
            ? drain(area, bytes, now_ns, is_making_room_ ? inline_area_.size() : 0)
            : 0;
    if (bytes == 0) {
        is_making_room_ = false;
        flush_inline(now_ns);
    } else if (!is_making_room_ && bytes <= inline_area_.size()) {
        // The frames fit after all if some have expired, or were combined into sets.
        std::copy_n(area.begin(), bytes, inline_area_.begin());
        inline_bytes_ = bytes;
        add_inline(taken, now_ns);
        write_table(now_ns);
    } else {
        plan_batch({batch_.span(), bytes}, moved_.count + taken);
        start_planned();
    }
}

// Returns false if the next frames do not already lie as a batch in the queue.
bool flusher::plan_laid_batch(std::uint64_t now_ns) noexcept {
    const auto laid = outgoing_->take_batch(inline_area_.size(), oldest_wanted_ns(now_ns));
    if (!laid) {
        return false;
    }
    format::frame_reader frames(
        laid->buffer.subspan(format::batch_header_bytes, laid->frames_bytes));
    for (; !frames.at_end(); ++next_sequence_) {
        on_taken(*frames.next());
    }
    plan_batch(*laid, static_cast<std::uint32_t>(next_sequence_ - batch_first_sequence_));
    return true;
}

void flusher::plan_batch(const send_queue::batch& taken, std::uint32_t frames) noexcept {
    batch_frames_ = frames;
    work_ |= taken.frames_bytes >= stream_bytes ? log::work::stream : 0;
    batch_length_bytes_ = format::batch_length_bytes(options_.geometry, taken.frames_bytes);
    placed_ = log_.place(batch_length_bytes_);
    phase_ = phase_ == phase::table_write ? phase::table_and_ring_write : phase::ring_write;
    skippable_after_batch_ = skippable_;  // now, since the seal makes the frames unreadable
    skippable_after_batch_.on_batch(taken.buffer.subspan(format::batch_header_bytes),
                                    batch_first_sequence_, batch_frames_, options_.classify);
    format::batch_identity identity{options_.volume_uuid, slot_, incarnation_, placed_.position,
                                    &sealer_};
    const auto sealed =
        format::seal_batch(taken.buffer, options_.geometry, identity, batch_first_sequence_,
                           batch_frames_, taken.frames_bytes);
    if (placed_.padding_bytes != 0) {
        identity.position = placed_.padding_position;
        format::seal_padding(padding_.span(), options_.geometry, identity, batch_first_sequence_);
        plan(options_.geometry.log_offset(slot_, placed_.padding_position), padding_.span());
    }
    plan(options_.geometry.log_offset(slot_, placed_.position), taken.buffer.first(sealed.size()));
    counts_->add(counter::ring_writes);
}

std::uint64_t flusher::oldest_wanted_ns(std::uint64_t now_ns) const noexcept {
    return std::max(now_ns - std::min(now_ns, options_.ttl_ns), heeded_floor_ns_);
}

void flusher::on_taken(const format::frame& one) noexcept {
    ++unwritten_frames_;
    work_ |= log::work_of(one, options_.classify);
    if (one.destination == format::every_slot) {
        destinations_.set();
    } else if (one.destination < destinations_.size()) {
        destinations_.set(one.destination);
    }
    if (one.kind == format::frame_kind::message) {
        observer_->on_message_left(one.destination);
    }
}

std::uint32_t flusher::drain(std::span<std::byte> area, std::size_t& offset, std::uint64_t now_ns,
                             std::size_t least_bytes) noexcept {
    outgoing_->allow_sets(
        (observer_->usable_features() & format::bit_of(format::node_feature::set_datagrams)) != 0);
    const std::uint32_t taken = outgoing_->drain(
        area, offset, oldest_wanted_ns(now_ns), [this](const format::frame& one) { on_taken(one); },
        [this](const format::frame& one) {
            counts_->add(counter::dropped_expired_send);
            if (one.kind == format::frame_kind::message) {
                observer_->on_message_left(one.destination);
            }
        },
        least_bytes);
    next_sequence_ += taken;
    return taken;
}

// If our clock stopped, frames submitted before the stop look recent but may be arbitrarily old, so
// they are discarded. A table block that acknowledges a peer's block from after the stop must
// neither contain nor refer to such frames: the peer would compute too low an age for them.
void flusher::heed_clock_watch() noexcept {
    const std::uint64_t floor_ns = options_.watch == nullptr ? 0 : options_.watch->floor_ns();
    if (floor_ns == heeded_floor_ns_) {
        return;
    }
    heeded_floor_ns_ = floor_ns;
    log_.forget(next_sequence_);
    inline_bytes_ = 0;
    inline_count_ = 0;
    counts_->add(counter::dropped_expired_send, unwritten_frames_);
    unwritten_frames_ = 0;
    destinations_.reset();
}

void flusher::write_table(std::uint64_t now_ns) noexcept {
    plan_table(now_ns);
    start_planned();
}

void flusher::plan_table(std::uint64_t now_ns) noexcept {
    board_->take(acks_);
    // Must follow board_->take(): if our clock stopped before one of the acknowledged blocks was
    // read, the new table block must not contain frames from before the stop.
    heed_clock_watch();
    format::table_header header;
    header.node_id = options_.node_id;
    header.state = stopping_ ? format::node_state::stopped : format::node_state::running;
    header.incarnation = incarnation_;
    header.sequence = ++beat_;
    // Read the clock after taking the acknowledgements and the frames: this thread may have been
    // delayed since now_ns was read, and readers derive the age of frames from the echoed beat.
    header.clock_ns = time_->now_ns();
    header.tail = log_.tail();
    header.tail_sequence = log_.tail_sequence();
    header.head = log_.head();
    header.head_sequence = next_sequence_ - inline_count_;
    header.statement = options_.statement;
    header.skippable = skippable_.before(header.head_sequence);
    format::encode_table(table_.span(), options_.geometry, sealer_, header, acks_,
                         std::span(inline_area_).first(inline_bytes_), inline_count_,
                         fill_extension(), slot_);
    beats_->on_encoded(beat_, now_ns);
    if (destinations_.any()) {
        observer_->on_announced(next_sequence_, flush_begun_ns_, destinations_);
        destinations_.reset();
    }
    phase_ = phase::table_write;
    farewell_in_flight_ = stopping_;
    announced_frames_ = std::exchange(unwritten_frames_, 0);
    announced_end_ = next_sequence_;
    plan(options_.geometry.table_offset(slot_), table_.span());
    counts_->add(counter::table_writes);
}

std::span<const std::byte> flusher::fill_extension() noexcept {
    std::size_t bytes = 0;
    if (format::has_test_feature() &&
        (observer_->usable_features() & format::bit_of(format::node_feature::test)) != 0) {
        format::append_record(extension_, bytes, {format::record_type::test, {}});
    }
    if (const node_note note = observer_->note(); !note.bytes().empty()) {
        format::append_record(extension_, bytes, {format::record_type::note, note.bytes()});
    }
    return std::span(extension_).first(bytes);
}

void flusher::plan(std::uint64_t offset, std::span<std::byte> bytes) noexcept {
    planned_.at(planned_count_++) = {offset, bytes};
}

std::uint64_t flusher::planned_blocks() const noexcept {
    std::uint64_t bytes = 0;
    for (std::size_t index = 0; index < planned_count_; ++index) {
        bytes += planned_.at(index).bytes.size();
    }
    return bytes / options_.geometry.block_bytes;
}

bool flusher::may_write(std::uint64_t blocks, std::uint64_t now_ns) const noexcept {
    return proof_->allows(identity_.place(), blocks, now_ns);
}

// Checks the write proof again immediately before writing: this thread may have been suspended
// since its step began.
void flusher::start_planned() noexcept {
    const std::uint64_t blocks = planned_blocks();
    const std::uint64_t now_ns = time_->now_ns();
    if (!may_write(blocks, now_ns)) {
        read_identity(now_ns);
        return;
    }
    proof_->on_write(blocks);
    has_written_ = true;
    for (std::size_t index = 0; index < planned_count_; ++index) {
        const planned_write& each = planned_.at(index);
        counts_->add(counter::bytes_written, each.bytes.size());
        io_.submit(*queue_, {device::operation::write, each.offset, each.bytes, write_tag}, now_ns);
    }
    started_count_ = std::exchange(planned_count_, 0);
    allowance_.spend(started_count_ * options_.io_price_ns, now_ns);
    // If the write proof does not cover another flush, read the superblock in parallel with the
    // batch write, so that the next flush does not have to wait for it.
    if (phase_ != phase::table_write && !may_write(flush_blocks_most(options_), now_ns)) {
        read_identity(time_->now_ns());
    }
}

void flusher::read_identity(std::uint64_t now_ns) noexcept {
    reads_identity_ = true;
    proof_blocks_ = proof_->blocks_begun();
    counts_->add(counter::identity_reads);
    allowance_.spend(options_.io_price_ns, now_ns);
    reads_own_block_ = last_write_ns_ != 0 &&
                       now_ns > last_write_ns_ + options_.flush.beat_ns + format::slot_recheck_ns;
    const auto into = superblock_.span().first(reads_own_block_ ? superblock_.size()
                                                                : options_.geometry.block_bytes);
    counts_->add(counter::bytes_read, into.size());
    io_.submit(*queue_, {device::operation::read, 0, into, identity_tag}, now_ns);
}

std::size_t flusher::memory_bytes() const noexcept {
    return inline_area_.size() + table_.size() + padding_.size() + batch_.size() +
           superblock_.size();
}

}  // namespace diskhb::engine
