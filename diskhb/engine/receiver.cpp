// SPDX-License-Identifier: BSD-3-Clause
#include "engine/receiver.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "base/assert.hpp"
#include "base/clock.hpp"
#include "format/features.hpp"
#include "log/sequence.hpp"

namespace diskhb::engine {
namespace {

constexpr std::uint64_t table_tag = UINT64_MAX;

// Maximum delay of the acknowledgements from which a peer measures the lag: short compared to any
// replication lag, but long enough for the acknowledgement to be sent along with a reply.
constexpr std::uint64_t acknowledge_within_ns = 1'000'000;

// One table read per interval covers all slots, to find those that `diskhb slot add` has assigned.
constexpr std::uint64_t scan_interval_ns = 1'000'000'000;

// A reader that finds this much in the logs at once could be overtaken if it slept.
constexpr std::uint64_t bulk_bytes = 64 << 10;
// A stream waits for its slowest reader, so a node that only reads along says this often how far
// it has come.
constexpr std::uint64_t untold_bytes_most = 128 << 10;

}  // namespace

receiver::peer_entry::peer_entry(const receiver_options& options, const slotted_node& node,
                                 const format::sealer& sealer, log::counters& counts)
    : slot(node.slot),
      reader({options.geometry, options.volume_uuid, options.own.slot, node.slot, options.ttl_ns,
              options.source, options.peer_timeout_ns, options.beats, node.node_id,
              options.classify, &sealer},
             counts),
      liveness(options.peer_timeout_ns),
      deadline(options.read_deadline_ns) {
    published.node_id = node.node_id;
}

receiver::receiver(const receiver_options& options, acknowledgement_board& board,
                   log::counters& counts, receive_observer& observer)
    : options_(options),
      own_slot_(options.own.slot),
      first_slot_(own_slot_),
      last_slot_(own_slot_),
      board_(&board),
      counts_(&counts),
      observer_(&observer),
      watch_(options.peer_timeout_ns),
      poll_(options.poll),
      slots_(options.geometry.slots),
      table_(options.geometry.table_offset() + options.geometry.table_bytes()) {
    set_peers(options.peers);
    take_new_peers();
    has_new_peers_.store(false, std::memory_order_relaxed);
}

// Sets the range of table blocks to read.
void receiver::update_slots() noexcept {
    const bool is_copy = options_.source == log::block_source::copy;
    first_slot_ = is_copy ? format::slots_max : own_slot_;
    last_slot_ = is_copy ? 0 : own_slot_;
    for (const auto& each : peers_) {
        first_slot_ = std::min(first_slot_, each.slot);
        last_slot_ = std::max(last_slot_, each.slot);
    }
    first_slot_ = std::min(first_slot_, last_slot_);  // for a replica without peers
    read_offset_ = options_.proof == nullptr ? options_.geometry.table_offset(first_slot_) : 0;
}

void receiver::attach(device::queue& queue, volume_identity identity) noexcept {
    DISKHB_ASSERT(!io_.is_pending());
    queue_ = &queue;
    identity_ = std::move(identity);
    lost_ = false;
    has_volume_returned_ = times_.issued_ns != 0;
    phase_ = phase::sleeping;
    next_poll_ns_ = 0;
    if (incarnation_.load(std::memory_order_relaxed) == 0) {
        watch_.reset();  // the slot was not watched while the volume was unavailable
    }
}

void receiver::joined_as(std::uint64_t incarnation) noexcept {
    const std::uint64_t ended = incarnation_.exchange(incarnation, std::memory_order_relaxed);
    if (incarnation == 0 && options_.source == log::block_source::shared_volume) {
        watch_.leave(ended);
    }
}

std::uint64_t receiver::step(std::uint64_t now_ns) noexcept {
    if (queue_ == nullptr) {
        return never_ns;
    }
    if (reap(now_ns)) {
        return now_ns;
    }
    if (io_.is_pending() || lost_ || stopping_) {
        return never_ns;
    }
    if (has_new_peers_.exchange(false, std::memory_order_acquire)) {
        take_new_peers();
    }
    take_sent_work(now_ns);
    if (now_ns < next_poll_ns_) {
        return next_poll_ns_;
    }
    wakes_for_.store(0, std::memory_order_relaxed);
    // Our clock may have stopped during the outage. If the peers had the same outage, they have
    // written no block that shows this.
    if (std::exchange(has_volume_returned_, false) &&
        options_.source == log::block_source::shared_volume) {
        forget_before(now_ns);
    }
    read_table(now_ns);
    return now_ns;
}

void receiver::take_sent_work(std::uint64_t now_ns) noexcept {
    // Stored before sent_ is read, and both sequentially consistent, like their counterparts in
    // on_sent(): either this step sees the work, or its sender wakes us.
    wakes_for_.store(poll_.wakes_for(own_slot_));
    const log::work_set sent = sent_.exchange(0);
    if ((sent & log::work::any) != 0) {
        poll_.on_work(own_slot_, sent, false, now_ns);
        next_poll_ns_ = std::min(next_poll_ns_, poll_.next_after_sending_ns(poll_due_ns_, now_ns));
    }
}

// Charges the poll that has just ended to the budget, with what the flusher has done meanwhile.
void receiver::pay(bool has_data, std::uint64_t now_ns) noexcept {
    const std::uint64_t paid_ios = writer_ios_;
    if (options_.source == log::block_source::shared_volume) {
        writer_ios_ = counts_->get(counter::table_writes) + counts_->get(counter::ring_writes) +
                      counts_->get(counter::identity_reads);
    }
    counts_->add(counter::empty_polls, has_data ? 0 : 1);
    poll_.pay({times_.done_ns - times_.issued_ns, 1 + ring_reads_used_ + writer_ios_ - paid_ios,
               peers_.size() + 1, has_data},
              now_ns);
}

bool receiver::on_sent(log::work_set sent) noexcept {
    if (!has_peers_.load(std::memory_order_relaxed)) {
        return false;
    }
    sent_.fetch_or(sent);
    return (wakes_for_.load() & sent) != 0 && wakes_for_.exchange(0) != 0;
}

void receiver::read_table(std::uint64_t now_ns) noexcept {
    times_.issued_ns = now_ns;
    // Threads always wake up slightly late. An idle interval is therefore measured from when the
    // last read was due, not from when it was issued, so that the idle load matches the settings.
    // Reads missed during a stall are not made up for. While frames are flowing, the receiver
    // always sleeps for the entire short interval, to yield the CPU.
    const bool is_timely = poll_.is_idle() && now_ns - next_poll_ns_ < poll_.interval_ns();
    poll_due_ns_ = is_timely ? next_poll_ns_ : now_ns;
    phase_ = phase::table_read;
    frames_came_ = false;
    counts_->add(counter::table_reads);
    is_scan_ = options_.proof != nullptr && next_scan_ns_ != 0 && now_ns >= next_scan_ns_;
    if (is_scan_ || next_scan_ns_ == 0) {
        next_scan_ns_ = now_ns + scan_interval_ns;
    }
    const std::uint64_t end =
        is_scan_ ? options_.geometry.quorum_offset()
                 : options_.geometry.table_offset(last_slot_) + options_.geometry.block_bytes;
    proof_blocks_ = options_.proof == nullptr ? 0 : options_.proof->blocks_begun();
    submit(read_offset_, table_.span().first(end - read_offset_), table_tag, now_ns);
}

std::span<const std::byte> receiver::block_of(format::slot_index slot) const noexcept {
    return table_.span().subspan(options_.geometry.table_offset(slot) - read_offset_,
                                 options_.geometry.block_bytes);
}

void receiver::submit(std::uint64_t offset, std::span<std::byte> into, std::uint64_t tag,
                      std::uint64_t now_ns) noexcept {
    counts_->add(counter::bytes_read, into.size());
    io_.submit(*queue_, {device::operation::read, offset, into, tag}, now_ns);
}

bool receiver::reap(std::uint64_t now_ns) noexcept {
    const auto ended = io_.reap(*queue_, now_ns, [](std::uint64_t) {});
    if (!ended) {
        return false;
    }
    if (!ended->error) {
        read_latency_.record_io(ended->took_ns, now_ns);
    }
    if (stopping_) {
        phase_ = phase::sleeping;
    } else if (ended->error && retries_.allows(ended->error)) {
        phase_ = phase::sleeping;
        next_poll_ns_ = now_ns + io_retries::pause_ns;
    } else if (ended->error) {
        on_lost({device::operation::read, ended->error, {}}, now_ns);
    } else if (phase_ == phase::table_read) {
        times_.done_ns = now_ns;
        on_table(now_ns);
    } else {
        on_ring_reads(now_ns);
    }
    return true;
}

// Checks whether the table read that has just completed came from our volume, and confirms or
// revokes the write proof accordingly.
std::optional<volume_loss> receiver::check_identity(std::uint64_t now_ns) noexcept {
    if (options_.proof == nullptr) {
        return std::nullopt;
    }
    const auto first_block = std::as_const(table_).span().first(options_.geometry.block_bytes);
    return identity_.verify(first_block, *options_.proof, write_proof::reader::receiver,
                            proof_blocks_, now_ns);
}

void receiver::on_lost(volume_loss loss, std::uint64_t now_ns) noexcept {
    lost_ = true;
    is_spare_.store(false, std::memory_order_relaxed);
    loss_ = std::move(loss);
    phase_ = phase::sleeping;
    count_loss(*counts_, loss_);
    for (auto& each : peers_) {
        each.liveness.step(log::observation::unreadable, now_ns);
        publish(each, now_ns);
    }
}

void receiver::on_table(std::uint64_t now_ns) noexcept {
    auto loss = check_identity(now_ns);
    loss = loss ? loss : check_slots();
    if (loss) {
        on_lost(std::move(*loss), now_ns);
        return;
    }
    table_seen_ns_.store(now_ns, std::memory_order_relaxed);
    if (options_.source == log::block_source::shared_volume) {
        on_own_block(now_ns);
    }
    for (auto& each : peers_) {
        on_peer_block(each, now_ns);
        if (each.reader.clock_stood_still() && options_.watch != nullptr) {
            options_.watch->on_testimony(each.slot, now_ns);
        }
    }
    step_deadlines(now_ns);
    if (!start_ring_reads(now_ns)) {
        finish_cycle(0, now_ns);
    }
}

// Called after all blocks of a table read have been examined and before any frame is delivered: if
// a block, on this or another volume, shows that our clock stopped, this affects the frames of all
// peers.
void receiver::heed_clock_watch() noexcept {
    const std::uint64_t floor_ns = options_.watch == nullptr ? 0 : options_.watch->floor_ns();
    if (floor_ns == heeded_floor_ns_) {
        return;
    }
    heeded_floor_ns_ = floor_ns;
    forget_before(floor_ns);
}

void receiver::forget_before(std::uint64_t floor_ns) noexcept {
    for (auto& each : peers_) {
        each.reader.forget_before(floor_ns);
    }
}

// Whether a block in our slot was written after we joined, and so is no replay.
bool receiver::is_of_twin(std::span<const std::byte> block) const noexcept {
    const auto content = format::decode_table(block, options_.geometry, sealer_, own_slot_);
    return content && std::ranges::any_of(peers_, [&](const peer_entry& each) {
               return each.reader.is_fresh(format::acknowledgement_of(*content, each.slot));
           });
}

void receiver::on_own_block(std::uint64_t now_ns) noexcept {
    const auto block = block_of(own_slot_);
    const auto stamp = format::peek_stamp(block);
    const std::uint64_t incarnation = incarnation_.load(std::memory_order_relaxed);
    if (incarnation != 0) {
        if (!sealer_.is_sealed() || (stamp.incarnation != incarnation && is_of_twin(block))) {
            watch_.after_join(stamp, incarnation);
        }
        return;
    }
    const auto content = format::decode_table(block, options_.geometry, sealer_, own_slot_);
    // On a sealed volume, a farewell may be a replay.
    const bool vacant = content
                            ? content->state == format::node_state::stopped && !sealer_.is_sealed()
                            : content.error() == errc::empty_block;
    watch_.before_join(stamp, vacant, now_ns);
}

void receiver::on_peer_block(peer_entry& peer, std::uint64_t now_ns) noexcept {
    using news = log::peer_reader::news;
    const std::uint64_t incarnation_before = peer.reader.incarnation();
    const news seen = peer.reader.on_table(block_of(peer.slot), times_);
    if (peer.reader.incarnation() != incarnation_before) {
        // Frequent reads narrow the age bound of a new incarnation.
        poll_.on_work(peer.slot, log::work::data, false, now_ns);
    }
    auto observed = log::observation::nothing_new;
    if (seen == news::beat) {
        observed = log::observation::beat;
    } else if (seen == news::farewell) {
        observed = log::observation::farewell;
    }
    const auto state_before = peer.liveness.state();
    peer.liveness.step(observed, now_ns);
    if (seen == news::beat || seen == news::farewell || seen == news::first_sight) {
        on_echo(peer, now_ns);
        // A replay must not restart the numbers of messages: the peer would go on with its own.
        if (peer.reader.is_trusted()) {
            observer_->on_peer_block(peer.slot, peer.reader.incarnation(),
                                     peer.reader.acknowledgement_of_us());
        }
    }
    if (seen != news::none || peer.liveness.state() != state_before) {
        publish(peer, now_ns);
    }
}

// After this machine is restored from a snapshot, a peer has read blocks that we have no record of
// writing: later blocks from our incarnation, or blocks from a later incarnation. The peer would
// ignore our blocks: for some time in the first case, permanently in the second. A peer's block on
// a replica may be stale, so it can prove only the first case.
void receiver::find_restore(peer_entry& peer, std::uint64_t incarnation) noexcept {
    const auto& ack = peer.reader.acknowledgement_of_us();
    if (incarnation != 0 && ack.incarnation != 0) {
        const bool is_left = ack.incarnation != incarnation && peer.followed == incarnation &&
                             options_.source == log::block_source::shared_volume;
        const bool is_ahead = ack.incarnation == incarnation && options_.beats != nullptr &&
                              options_.beats->is_from_future(ack.incarnation, ack.beat);
        if (is_left || is_ahead) {
            restored_.store(incarnation, std::memory_order_relaxed);
        }
    }
    peer.followed = ack.incarnation;
}

// Evaluates the acknowledgement of our writes in the peer's new block.
void receiver::on_echo(peer_entry& peer, std::uint64_t now_ns) noexcept {
    const auto& ack = peer.reader.acknowledgement_of_us();
    const std::uint64_t incarnation = incarnation_.load(std::memory_order_relaxed);
    const auto encoded_ns = options_.beats == nullptr
                                ? std::nullopt
                                : options_.beats->encoded_ns(ack.incarnation, ack.beat);
    find_restore(peer, incarnation);
    const std::lock_guard guard(lock_);
    if (incarnation == 0 || ack.incarnation != incarnation) {
        peer.echoed_beat = 0;
        peer.deadline.restart();
        return;
    }
    if (log::before(peer.echoed_beat, ack.beat)) {
        peer.echoed_beat = ack.beat;
        peer.echo_ns = now_ns;
    }
    peer.deadline.on_echo(ack.read_sequence, encoded_ns.value_or(0), now_ns);
}

void receiver::step_deadlines(std::uint64_t now_ns) noexcept {
    if (options_.read_deadline_ns == 0) {
        return;
    }
    const std::lock_guard guard(lock_);
    for (auto& each : peers_) {
        each.deadline.step(now_ns);
    }
}

void receiver::on_announced(std::uint64_t end_sequence, std::uint64_t begun_ns,
                            const slot_set& destinations) noexcept {
    const std::lock_guard guard(lock_);
    for (auto& each : peers_) {
        const bool owes_us =
            each.published.acknowledges_us && each.published.state == peer_state::alive;
        if (owes_us && destinations.test(each.slot)) {
            each.deadline.on_written(end_sequence, begun_ns);
        }
    }
}

bool receiver::start_ring_reads(std::uint64_t now_ns) noexcept {
    ring_reads_used_ = 0;
    std::size_t used_bytes = 0;
    auto next = std::next(peers_.begin(), static_cast<std::ptrdiff_t>(next_peer_));
    for (std::size_t turn = 0; turn < peers_.size(); ++turn) {
        peer_entry& peer = *next;
        next = std::next(next) == peers_.end() ? peers_.begin() : std::next(next);
        const auto wanted = peer.reader.wanted(options_.read_bytes);
        if (!wanted) {
            continue;
        }
        if (ring_reads_used_ == ring_reads_.size() ||
            used_bytes + wanted->bytes > log_buffer_->size()) {
            next_peer_ = (next_peer_ + turn) % peers_.size();
            break;
        }
        ring_read& reading = ring_reads_[ring_reads_used_];
        reading.peer = &peer;
        reading.bytes = log_buffer_->span().subspan(used_bytes, wanted->bytes);
        used_bytes += wanted->bytes;
        phase_ = phase::ring_reads;
        counts_->add(counter::ring_reads);
        submit(wanted->offset, reading.bytes, ring_reads_used_, now_ns);
        ++ring_reads_used_;
    }
    return ring_reads_used_ > 0;
}

void receiver::on_ring_reads(std::uint64_t now_ns) noexcept {
    heed_clock_watch();
    std::uint64_t log_bytes = 0;
    for (unsigned index = 0; index < ring_reads_used_; ++index) {
        ring_read& reading = ring_reads_[index];
        const std::uint64_t before = reading.peer->reader.next_sequence();
        reading.peer->reader.on_ring(reading.bytes, now_ns, *observer_);
        frames_came_ = frames_came_ || reading.peer->reader.next_sequence() != before;
        log_bytes += reading.bytes.size();
    }
    finish_cycle(log_bytes, now_ns);
}

// Called when the table and the logs have been read: delivers inline frames, updates our
// acknowledgements and schedules the next table read.
void receiver::finish_cycle(std::uint64_t log_bytes, std::uint64_t now_ns) noexcept {
    heed_clock_watch();
    retries_.on_success();
    phase_ = phase::sleeping;
    bool unread = false;
    bool has_data = false;
    bool owes_answer = false;
    for (auto& each : peers_) {
        const std::uint64_t before = each.reader.next_sequence();
        each.reader.on_inline(now_ns, *observer_);
        frames_came_ = frames_came_ || each.reader.next_sequence() != before;
        const log::work_set work = each.reader.take_work();
        poll_.on_work(each.slot, work, log_bytes >= bulk_bytes, now_ns);
        has_data = has_data || log::has_data(work);
        unread = unread || each.reader.wanted(options_.read_bytes).has_value();
        // The observer's number is that of the last incarnation that it was told of.
        const std::uint64_t delivered =
            each.reader.is_trusted() ? observer_->message_sequence_from(each.slot) : 0;
        board_->set(each.slot, {each.reader.incarnation(), each.reader.next_sequence(), delivered,
                                each.reader.beat()});
        owes_answer = owes_answer || each.reader.frames_read() != each.frames_read;
        each.frames_read = each.reader.frames_read();
    }
    // Only frames trigger an early acknowledgement: a block that contains nothing but an
    // acknowledgement must not trigger another one.
    const bool is_measured =
        options_.read_deadline_ns != 0 || options_.source == log::block_source::copy;
    untold_bytes_ += peers_.size() > 1 ? log_bytes : 0;
    if ((owes_answer && is_measured) || untold_bytes_ >= untold_bytes_most) {
        untold_bytes_ = 0;
        board_->want_by(now_ns + acknowledge_within_ns);
    }
    // A read without frames from an unread log: it had only padding, or the batch is not there yet.
    if (unread && !frames_came_) {
        poll_.hurry(now_ns);
    }
    pay(has_data, now_ns);
    ring_reads_used_ = 0;
    const std::uint64_t next_ns = poll_.next_ns(poll_due_ns_, now_ns);
    next_poll_ns_ = unread && frames_came_ ? poll_.earliest_ns(poll_due_ns_, now_ns) : next_ns;
    is_spare_.store(poll_.is_spare(), std::memory_order_relaxed);
}

void receiver::publish(peer_entry& peer, std::uint64_t now_ns) noexcept {
    const std::uint64_t incarnation = incarnation_.load(std::memory_order_relaxed);
    const std::lock_guard guard(lock_);
    peer.published.state = peer.liveness.state();
    peer.published.incarnation = peer.reader.incarnation();
    peer.published.frames_read = peer.reader.frames_read();
    peer.published.frames_lost = peer.reader.frames_lost();
    peer.published.program_version = peer.reader.statement().program_version;
    peer.published.features = peer.reader.statement().features;
    peer.published.note = peer.reader.note();
    const auto& ack = peer.reader.acknowledgement_of_us();
    peer.published.acknowledges_us = incarnation != 0 && ack.incarnation == incarnation;
    peer.read_of_ours = ack.read_sequence;
    peer.heard_ns = peer.liveness.heard_ns();
    peer.timely_ns = peer.reader.timely_ns();
    if (peer.published.state != peer_state::alive) {
        peer.deadline.restart();  // no acknowledgement is expected from a peer that is not alive
    }
    peer.deadline.step(now_ns);
}

std::size_t receiver::memory_bytes() const noexcept {
    return memory_bytes_.load(std::memory_order_relaxed);
}

}  // namespace diskhb::engine
