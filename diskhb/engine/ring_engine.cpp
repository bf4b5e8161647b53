// SPDX-License-Identifier: BSD-3-Clause
#include "engine/ring_engine.hpp"

#include <algorithm>

#include "base/bytes.hpp"
#include "format/batch.hpp"
#include "format/datagram_set.hpp"
#include "format/features.hpp"
#include "format/program_version.hpp"

namespace diskhb::engine {
namespace {

// Maximum delay of the acknowledgement of delivered messages: long enough for the acknowledgements
// of a burst to share one table block, short compared to the time that a sender needs to fill its
// window.
constexpr std::uint64_t acknowledge_piece_within_ns = 1'000'000;

std::uint64_t ns(std::chrono::nanoseconds duration) noexcept {
    return static_cast<std::uint64_t>(duration.count());
}

format::slot_index own_slot(const node_options& options, const format::superblock& superblock,
                            const format::slot_map& slots) {
    const format::slot_index slot = slots.slot_of(options.node_id);
    if (slot >= superblock.geometry.slots) {
        throw setup_error(exit_config, format::no_slot_text(slots, options.node_id));
    }
    return slot;
}

// A batch also includes the frames that were inline in the table block. The longest frame
// must fit after them, or it would never be sent. make_geometry() ensures that the
// longest batch has room for this.
std::uint32_t batch_bytes(const node_options& options, const format::geometry& geometry) {
    const std::size_t needed =
        format::batch_length_bytes(geometry, format::inline_capacity_bytes(geometry) +
                                                 format::frame_bytes(max_datagram_bytes));
    const std::size_t wanted = options.batch_bytes / geometry.block_bytes * geometry.block_bytes;
    return static_cast<std::uint32_t>(
        std::min<std::size_t>(std::max(wanted, needed), log::longest_batch_bytes(geometry)));
}

message_options messages_of(const node_options& options, const format::superblock& superblock,
                            const format::slot_map& slots, const slot_directory& directory) {
    message_options setup;
    setup.slots = superblock.geometry.slots;
    setup.window_bytes = options.message_window_bytes;
    setup.flight_bytes = static_cast<std::size_t>(superblock.geometry.log_bytes) / 4 /
                         std::max<std::size_t>(1, options.peers.size());
    for (const std::uint32_t id : options.peers) {
        if (const auto slot = slots.slot_of(id); slot < setup.slots) {
            setup.peers.push_back(slot);
        }
    }
    setup.node_of = [&directory](format::slot_index slot) { return directory.node_of(slot); };
    return setup;
}

std::uint64_t io_price_ns(const node_options& options) noexcept {
    return options.max_iops == 0 ? 0 : ns(std::chrono::seconds(1)) / options.max_iops;
}

poll_options poll_of(const node_options& options) noexcept {
    return {ns(options.poll_hot),
            ns(options.hot_time),
            ns(options.poll_idle),
            ns(options.poll_spare),
            ns(options.work_time),
            io_price_ns(options),
            options.max_iops == 0 ? 0 : ns(options.poll_slowest)};
}

format::node_statement statement_of(const node_options& options) noexcept {
    const auto us = [](std::chrono::nanoseconds duration) {
        return static_cast<std::uint32_t>(
            std::chrono::duration_cast<std::chrono::microseconds>(duration).count());
    };
    format::node_statement statement;
    statement.program_version = format::program_version();
    statement.features = format::ring_features();
    statement.write_interval_us = us(options.beat_interval);
    statement.poll_interval_us = us(std::chrono::nanoseconds(poll_of(options).stretched_ns()));
    return statement;
}

flusher_options flusher_of(const ring_resources& context, const format::superblock& superblock,
                           format::slot_index slot, const log::clock_watch& watch) {
    const node_options& options = *context.options;
    flusher_options setup;
    setup.geometry = superblock.geometry;
    setup.volume_uuid = superblock.volume_uuid;
    setup.key = superblock.key;
    setup.node_id = options.node_id;
    setup.slot = slot;
    setup.batch_bytes = batch_bytes(options, superblock.geometry);
    setup.ttl_ns = ns(options.ttl);
    if (options.poll_spare > options.poll_idle) {
        setup.keep_inline_ns = ns(options.poll_spare) * 5 / 4;  // with time for a write and a read
    }
    setup.flush = {options.flush_when_idle, options.fill_bytes, ns(options.flush_deadline),
                   ns(options.beat_interval)};
    // The writes come first, but may take only half of the budget: no write helps if nobody reads.
    setup.io_price_ns = 2 * io_price_ns(options);
    setup.start = context.start;
    setup.statement = statement_of(options);
    setup.watch = &watch;
    setup.classify = &options.classify;
    return setup;
}

receiver_options receiver_of(const ring_resources& context, const format::superblock& superblock,
                             const log::beat_log& beats, log::clock_watch& watch,
                             format::slot_index slot, log::block_source source) {
    const node_options& options = *context.options;
    receiver_options setup;
    setup.geometry = superblock.geometry;
    setup.volume_uuid = superblock.volume_uuid;
    setup.key = superblock.key;
    setup.own = {options.node_id, slot};
    // A writer finishes two batches while its reader reads the table and one of them.
    const std::uint32_t longest_bytes = log::longest_batch_bytes(superblock.geometry);
    setup.read_bytes = longest_bytes * (log::is_roomy(superblock.geometry, longest_bytes) ? 2 : 1);
    setup.ttl_ns = ns(options.ttl);
    setup.peer_timeout_ns = ns(options.peer_timeout);
    setup.poll = poll_of(options);
    setup.source = source;
    setup.read_deadline_ns = ns(options.read_deadline);
    setup.beats = &beats;
    setup.watch = &watch;
    setup.classify = &options.classify;
    return setup;
}

receiver_options receiver_of(const ring_resources& context, const format::superblock& superblock,
                             const log::beat_log& beats, log::clock_watch& watch,
                             format::slot_index slot, write_proof& proof) {
    auto setup =
        receiver_of(context, superblock, beats, watch, slot, log::block_source::shared_volume);
    setup.proof = &proof;
    return setup;
}

// Each read of our superblock permits two flushes: one that is in flight during the next read, and
// one after that flush.
proof_limits proof_of(const ring_resources& context, const flusher_options& setup) {
    return {poll_of(*context.options).stretched_ns(), 2 * flush_blocks_most(setup)};
}

}  // namespace

ring_engine::ring_engine(const ring_resources& context, const format::superblock& superblock,
                         const format::slot_map& slots)
    : context_(context),
      superblock_(superblock),
      slot_(own_slot(*context.options, superblock, slots)),
      directory_(slots, superblock.geometry.slots),
      slots_seen_(slots),
      board_(superblock.geometry.slots),
      proof_(proof_of(context, flusher_of(context, superblock, slot_, watch_))),
      messages_(messages_of(*context.options, superblock, slots, directory_), *context.queue,
                *context.counts, *context.time),
      flusher_(flusher_of(context, superblock, slot_, watch_), *context.queue, board_, beats_,
               *context.counts, *context.time, proof_, *this),
      receiver_(receiver_of(context, superblock, beats_, watch_, slot_, proof_), board_,
                *context.counts, *this),
      copies_(context.options->receive_from.size()) {
    directory_.bind(context.options->node_id, slot_);
    set_peers(context.options->peers, context.options->receive_from);
    board_.set_flusher(context.flusher_waker);
}

boost::system::error_code ring_engine::check_area(const copy& known,
                                                  const format::superblock& found) const noexcept {
    if (found.volume_uuid == superblock_.volume_uuid) {
        return errc::same_volume;
    }
    if (known.receiver && known.volume_uuid != found.volume_uuid) {
        return errc::volume_changed;
    }
    if (found.cluster_name != superblock_.cluster_name) {
        return errc::wrong_cluster;
    }
    const bool is_alike = found.geometry.block_bytes == superblock_.geometry.block_bytes &&
                          found.geometry.slots == superblock_.geometry.slots &&
                          found.geometry.log_bytes == superblock_.geometry.log_bytes;
    return is_alike ? boost::system::error_code() : errc::other_measures;
}

boost::system::error_code ring_engine::accept_area(std::size_t area,
                                                   const format::superblock& found) {
    DISKHB_ASSERT(area >= 1 && area <= copies_.size());
    copy& accepted = copies_[area - 1];
    const auto error = check_area(accepted, found);
    if (error || accepted.receiver) {
        return error;
    }
    accepted.volume_uuid = found.volume_uuid;
    receive_observer& observer = *this;
    const std::lock_guard guard(incarnations_lock_);
    auto made = std::make_unique<engine::receiver>(
        receiver_of(context_, found, beats_, watch_, slot_, log::block_source::copy), board_,
        *context_.counts, observer);
    made->set_peers(peers_in(area));
    made->joined_as(incarnation());
    accepted.receiver = std::move(made);
    accepted.ready.store(accepted.receiver.get(), std::memory_order_release);
    return {};
}

engine::receiver* ring_engine::receiver(std::size_t area) noexcept {
    return area == 0 ? &receiver_ : copies_[area - 1].ready.load(std::memory_order_acquire);
}

bool ring_engine::takes_daemon_messages(std::uint32_t node_id) noexcept {
    const auto bit = format::bit_of(format::node_feature::daemon_messages);
    bool takes = false;
    for_each_receiver([&](std::size_t, const engine::receiver& each) {
        takes = takes || (each.features_of(node_id) & bit) != 0;
    });
    return takes && (usable_features() & bit) != 0;
}

std::uint64_t ring_engine::unread_by(std::uint32_t node_id) noexcept {
    const std::uint64_t our_end = flusher_.next_sequence();
    std::uint64_t unread = 0;
    for_each_receiver([&](std::size_t, const engine::receiver& each) {
        unread = std::max(unread, each.unread_by(node_id, our_end));
    });
    return unread;
}

std::optional<node::backlog> ring_engine::backlog_beside(std::uint32_t node_id) noexcept {
    const std::uint64_t our_end = flusher_.next_sequence();
    const std::uint64_t now_ns = context_.time->now_ns();
    std::optional<std::uint64_t> unread;
    for_each_receiver([&](std::size_t, const engine::receiver& each) {
        unread = std::max(unread, each.unread_beside(node_id, our_end, now_ns));
    });
    if (!unread) {
        return std::nullopt;
    }
    // The tail leaves readers at least a third of the log. A third of the smallest logs would be
    // less than readers acknowledge at once, and no stream could flow.
    const std::uint64_t valid_bytes =
        std::max(superblock_.geometry.log_bytes / 3, format::log_bytes_min);
    const std::uint64_t queued_bytes = context_.queue->queued_bytes();
    return node::backlog{*unread, valid_bytes - std::min(valid_bytes, queued_bytes)};
}

bool ring_engine::may_be_running(std::uint32_t node_id) noexcept {
    bool is_so = false;
    for_each_receiver(
        [&](std::size_t, const engine::receiver& each) { is_so |= each.may_be_running(node_id); });
    return is_so;
}

ring_engine::slot_change ring_engine::watch_slot() {
    const bool has_joined = incarnation_.load(std::memory_order_relaxed) != 0;
    const bool is_reassigned = receiver_.lost() && receiver_.loss().error == errc::slot_reassigned;
    const slot_state slot = is_reassigned ? slot_state::taken : receiver_.slot();
    if (!has_joined && slot == slot_state::free) {
        set_incarnation(context_.draw_incarnation());
        return slot_change::joined;
    }
    if (slot == slot_state::taken) {
        if (!has_joined) {
            return slot_change::in_use;
        }
        set_incarnation(0);
        return slot_change::stolen;
    }
    bool is_restored = false;
    for_each_receiver([&](std::size_t, const engine::receiver& each) {
        is_restored = is_restored || each.is_restored();
    });
    if (is_restored) {
        set_incarnation(0);
        return slot_change::restored;
    }
    return slot_change::none;
}

void ring_engine::set_incarnation(std::uint64_t incarnation) noexcept {
    const std::lock_guard guard(incarnations_lock_);
    messages_.restart(incarnation);
    for_each_receiver([&](std::size_t, engine::receiver& each) { each.joined_as(incarnation); });
    if (incarnation == 0) {
        board_.forget();
    }
    incarnation_.store(incarnation, std::memory_order_release);
}

void ring_engine::close_delivery() noexcept {
    const std::lock_guard guard(delivery_lock_);
    delivering_ = false;
}

std::size_t ring_engine::memory_bytes() const noexcept {
    std::size_t bytes = flusher_.memory_bytes() + receiver_.memory_bytes() +
                        messages_.memory_bytes() + beats_.memory_bytes() + rebuilt_.size();
    for (const copy& each : copies_) {
        const engine::receiver* const found = each.ready.load(std::memory_order_acquire);
        bytes += found == nullptr ? 0 : found->memory_bytes();
    }
    return bytes;
}

void ring_engine::on_message_left(format::slot_index destination) noexcept {
    messages_.on_left_queue(destination);
}

void ring_engine::on_written(std::uint64_t end_sequence) noexcept {
    messages_.on_written(end_sequence);
    if (const log::work_set sent = flusher_.take_work(); sent != 0) {
        for_each_receiver([&](std::size_t area, engine::receiver& each) {
            if (each.on_sent(sent) && context_.wake_receiver) {
                context_.wake_receiver(area);
            }
        });
    }
}

void ring_engine::on_announced(std::uint64_t end_sequence, std::uint64_t begun_ns,
                               const slot_set& destinations) noexcept {
    for_each_receiver([&](std::size_t, engine::receiver& each) {
        each.on_announced(end_sequence, begun_ns, destinations);
    });
}

void ring_engine::on_frame(format::slot_index from, const format::frame& received) noexcept {
    switch (received.kind) {
        case format::frame_kind::datagram:
        case format::frame_kind::set_datagram:
            on_datagram(from, received);
            break;
        case format::frame_kind::message:
            on_message(from, received.payload);
            break;
        case format::frame_kind::echo_request:
        case format::frame_kind::echo_reply:
            on_echo(from, received);
            break;
        case format::frame_kind::daemon_message:
            on_daemon_message(from, received.payload);
            break;
        case format::frame_kind::test:
            break;
    }
}

void ring_engine::on_datagram(format::slot_index from, const format::frame& received) noexcept {
    const std::lock_guard guard(delivery_lock_);
    if (!delivering_) {
        return;
    }
    auto payload = received.payload;
    if (received.kind == format::frame_kind::set_datagram) {
        const auto set = *format::datagram_set::decode(payload);
        payload = set.datagram(*set.index_of(slot_), rebuilt_);
    }
    const std::uint32_t sender = directory_.node_of(from);
    if (context_.options->on_datagram) {
        context_.options->on_datagram(sender, payload);
    } else if (!context_.datagrams->put(sender, payload)) {
        context_.counts->add(counter::dropped_receive_full);
        return;
    }
    context_.counts->add(counter::frames_delivered);
    context_.counts->add(counter::bytes_delivered, payload.size());
}

void ring_engine::on_daemon_message(format::slot_index from,
                                    std::span<const std::byte> payload) noexcept {
    const std::lock_guard guard(delivery_lock_);
    if (!delivering_) {
        return;
    }
    if (!context_.options->on_daemon_message ||
        payload.size() < format::daemon_message_header_bytes) {
        context_.counts->add(counter::skipped_unknown_frames);
        return;
    }
    context_.options->on_daemon_message(directory_.node_of(from),
                                        static_cast<daemon_topic>(load<std::uint16_t>(payload, 0)),
                                        payload.subspan(format::daemon_message_header_bytes));
    context_.counts->add(counter::frames_delivered);
    context_.counts->add(counter::bytes_delivered, payload.size());
}

void ring_engine::on_message(format::slot_index from, std::span<const std::byte> piece) noexcept {
    if (messages_.on_piece(from, piece)) {
        board_.want_by(context_.time->now_ns() + acknowledge_piece_within_ns);
    }
}

void ring_engine::on_echo(format::slot_index from, const format::frame& received) noexcept {
    if (received.payload.size() != sizeof(std::uint64_t)) {
        return;
    }
    if (received.kind == format::frame_kind::echo_reply) {
        context_.echoes->complete(load<std::uint64_t>(received.payload, 0),
                                  context_.time->now_ns());
        return;
    }
    const format::frame reply{.destination = from,
                              .kind = format::frame_kind::echo_reply,
                              .submitted_ns = context_.time->now_ns(),
                              .payload = received.payload};
    context_.counts->add(counter::echo_requests);
    send_test_frame();
    if (context_.queue->submit(packet_type::control, reply)) {
        context_.counts->add(counter::dropped_full);
    }
}

void ring_engine::on_peer_block(format::slot_index peer, std::uint64_t incarnation,
                                const format::acknowledgement& of_us) noexcept {
    messages_.on_peer_block(peer, incarnation, of_us);
}

std::uint64_t ring_engine::usable_features() const noexcept {
    std::uint64_t usable = format::ring_features();
    if (usable != 0) {
        usable = receiver_.usable_features(usable);
        for (const copy& each : copies_) {
            const engine::receiver* const found = each.ready.load(std::memory_order_acquire);
            usable = found == nullptr ? usable : found->usable_features(usable);
        }
    }
    return usable;
}

node_note ring_engine::note() const noexcept {
    const bool is_wanted = context_.options->note &&
                           (usable_features() & format::bit_of(format::node_feature::notes)) != 0;
    return is_wanted ? context_.options->note() : node_note();
}

// Called for each echo request that we answer: sends a frame of a kind that only programs
// with the test feature understand.
void ring_engine::send_test_frame() noexcept {
    if (format::has_test_feature() &&
        (usable_features() & format::bit_of(format::node_feature::test)) != 0) {
        context_.queue->submit(packet_type::control, {.destination = format::every_slot,
                                                      .kind = format::frame_kind::test,
                                                      .submitted_ns = context_.time->now_ns(),
                                                      .payload = {}});
    }
}

std::uint64_t ring_engine::message_sequence_from(format::slot_index peer) noexcept {
    return messages_.wanted_from(peer);
}

}  // namespace diskhb::engine
