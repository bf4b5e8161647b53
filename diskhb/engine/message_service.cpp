// SPDX-License-Identifier: BSD-3-Clause
#include "engine/message_service.hpp"

#include <algorithm>
#include <array>

#include "base/bytes.hpp"
#include "base/priority_mutex.hpp"

namespace diskhb::engine {
namespace {

// Layout of a piece (doc/design/format.md, "Frames"), by offset: 0 number u64; 8 incarnation of
// the intended receiver u64; 16 incarnation of the sender that accepted the message u64 (the piece
// may still be in the send queue when the next incarnation begins); 24 flags u32; 28 length of the
// entire message u32; 32 payload.
constexpr std::size_t piece_header_bytes = 32;
constexpr std::size_t piece_bytes_most = 32 * 1024;
constexpr std::uint32_t flag_first = 1;
constexpr std::uint32_t flag_last = 2;

// The delay between resends doubles as long as the peer accepts no pieces: its inbox may be full.
constexpr std::uint64_t resend_pause_first_ns = 1'000'000;
constexpr std::uint64_t resend_pause_most_ns = 100'000'000;

}  // namespace

struct message_service::outbox {
    outbox(std::size_t window_bytes, std::size_t pieces) : bytes(window_bytes), sizes(pieces) {}

    std::uint64_t peer_incarnation = 0;
    send_window window;
    byte_circle bytes;                 // the outstanding pieces, including headers
    std::vector<std::uint32_t> sizes;  // a ring buffer, indexed by piece number
    std::size_t flight_bytes = 0;      // size of the pieces in flight, which come first in `bytes`
    std::uint64_t resend_not_before_ns = 0;
    std::uint64_t resend_pause_ns = resend_pause_first_ns;
    std::array<std::byte, piece_header_bytes + piece_bytes_most> scratch;

    void restart() noexcept {
        window.restart();
        bytes.clear();
        flight_bytes = 0;
        resend_pause_ns = resend_pause_first_ns;
    }
    void release(std::uint64_t count) noexcept {
        for (std::uint64_t number = window.base() - count; number != window.base(); ++number) {
            const std::size_t size = sizes[number % sizes.size()];
            bytes.drop(size);
            flight_bytes -= std::min(flight_bytes, size);
        }
        resend_pause_ns = resend_pause_first_ns;
    }
};

struct message_service::assembly {
    void restart() noexcept {
        wanted.store(0, std::memory_order_relaxed);
        used = 0;
    }

    priority_mutex lock;
    std::uint64_t sender_incarnation = 0;
    std::atomic<std::uint64_t> wanted{0};  // next expected piece number; modified under the lock
    std::vector<std::byte> message;
    std::size_t used = 0;
};

message_service::message_service(const message_options& options, send_queue& queue,
                                 log::counters& counts, const clock& time)
    : options_(options),
      queue_(&queue),
      counts_(&counts),
      clock_(&time),
      outboxes_(options.slots),
      assemblies_(options.slots),
      inbox_(options.window_bytes * options.peers.size()) {
    if (options.window_bytes == 0) {
        return;
    }
    for (const format::slot_index peer : options.peers) {
        // Even a small message occupies an entire piece, so the number of pieces is limited as
        // well as their total size.
        outboxes_[peer] = std::make_unique<outbox>(
            options.window_bytes, std::max<std::size_t>(64, options.window_bytes / 256));
        assemblies_[peer] = std::make_unique<assembly>();
        assemblies_[peer]->message.resize(max_message_bytes);
    }
}

message_service::~message_service() = default;

void message_service::restart(std::uint64_t our_incarnation) noexcept {
    const std::lock_guard guard(lock_);
    our_incarnation_.store(our_incarnation, std::memory_order_relaxed);
    for (auto& box : outboxes_) {
        if (box) {
            box->restart();
        }
    }
    for (auto& each : assemblies_) {
        if (each) {
            const std::lock_guard assembly_guard(each->lock);
            each->restart();
        }
    }
}

boost::system::error_code message_service::send(format::slot_index to,
                                                std::span<const std::byte> payload,
                                                bool may_be_running) noexcept {
    const std::lock_guard guard(lock_);
    if (to >= outboxes_.size() || !outboxes_[to]) {
        return errc::no_such_node;
    }
    outbox& box = *outboxes_[to];
    if (!may_be_running || box.peer_incarnation == 0 ||
        our_incarnation_.load(std::memory_order_relaxed) == 0) {
        return errc::not_reachable;
    }
    const std::size_t count =
        std::max<std::size_t>(1, (payload.size() + piece_bytes_most - 1) / piece_bytes_most);
    const std::size_t outstanding = box.window.next() - box.window.base();
    if (payload.size() + count * piece_header_bytes > box.bytes.free() ||
        count > box.sizes.size() - outstanding) {
        counts_->add(counter::messages_refused);
        return errc::window_shut;
    }
    for (std::size_t index = 0; index < count; ++index) {
        const std::size_t begin = index * piece_bytes_most;
        const auto part =
            payload.subspan(begin, std::min(piece_bytes_most, payload.size() - begin));
        const std::uint32_t flags =
            (index == 0 ? flag_first : 0) | (index + 1 == count ? flag_last : 0);
        keep(box, part, flags, payload.size());
    }
    send_waiting(to, box);
    counts_->add(counter::messages_sent);
    return {};
}

void message_service::keep(outbox& box, std::span<const std::byte> part, std::uint32_t flags,
                           std::size_t message_bytes) noexcept {
    const auto piece = std::span(box.scratch).first(piece_header_bytes + part.size());
    const std::uint64_t number = box.window.add();
    store<std::uint64_t>(piece, 0, number);
    store<std::uint64_t>(piece, 8, box.peer_incarnation);
    store<std::uint64_t>(piece, 16, our_incarnation_.load(std::memory_order_relaxed));
    store<std::uint32_t>(piece, 24, flags);
    store<std::uint32_t>(piece, 28, static_cast<std::uint32_t>(message_bytes));
    store_bytes(piece, piece_header_bytes, part);
    box.bytes.push(piece);
    box.sizes[number % box.sizes.size()] = static_cast<std::uint32_t>(piece.size());
}

// Sends unsent pieces until options_.flight_bytes are in flight. One piece may always be in
// flight, whatever its size.
void message_service::send_waiting(format::slot_index to, outbox& box) noexcept {
    while (box.window.sent() != box.window.next()) {
        const std::size_t size = box.sizes[box.window.sent() % box.sizes.size()];
        if (box.flight_bytes != 0 && box.flight_bytes + size > options_.flight_bytes) {
            return;
        }
        const auto piece = std::span(box.scratch).first(size);
        box.bytes.peek(box.flight_bytes, piece);
        box.flight_bytes += size;
        box.window.on_sent();
        const format::frame frame{.destination = to,
                                  .kind = format::frame_kind::message,
                                  .submitted_ns = clock_->now_ns(),
                                  .payload = piece};
        // If the queue is full, the piece is lost. The peer's acknowledgements will show this, and
        // the piece is sent again.
        if (queue_->submit(packet_type::cluster, frame)) {
            counts_->add(counter::dropped_full);
            box.window.on_left_queue();
        }
    }
}

void message_service::on_left_queue(format::slot_index to) noexcept {
    const std::lock_guard guard(lock_);
    if (to < outboxes_.size() && outboxes_[to]) {
        outboxes_[to]->window.on_left_queue();
    }
}

void message_service::on_written(std::uint64_t end_sequence) noexcept {
    if (options_.window_bytes == 0) {
        return;
    }
    const std::lock_guard guard(lock_);
    for (const format::slot_index peer : options_.peers) {
        outboxes_[peer]->window.on_written(end_sequence);
    }
}

void message_service::on_peer_block(format::slot_index peer, std::uint64_t incarnation,
                                    const format::acknowledgement& of_us) noexcept {
    if (peer >= outboxes_.size() || !outboxes_[peer]) {
        return;
    }
    {
        assembly& in = *assemblies_[peer];
        const std::lock_guard assembly_guard(in.lock);
        if (in.sender_incarnation != incarnation) {
            in.sender_incarnation = incarnation;
            in.restart();
        }
    }
    const std::lock_guard guard(lock_);
    outbox& box = *outboxes_[peer];
    if (box.peer_incarnation != incarnation) {
        box.peer_incarnation = incarnation;
        box.restart();
    }
    const std::uint64_t ours = our_incarnation_.load(std::memory_order_relaxed);
    if (ours == 0 || of_us.incarnation != ours) {
        return;
    }
    const auto progress = box.window.on_acknowledgement(of_us);
    if (progress.released > 0) {
        box.release(progress.released);
    }
    if (progress.lost) {
        go_back(box, clock_->now_ns());
    }
    send_waiting(peer, box);
}

void message_service::go_back(outbox& box, std::uint64_t now_ns) noexcept {
    if (now_ns < box.resend_not_before_ns) {
        return;
    }
    box.resend_not_before_ns = now_ns + box.resend_pause_ns;
    box.resend_pause_ns = std::min(box.resend_pause_ns * 2, resend_pause_most_ns);
    counts_->add(counter::message_frames_resent, box.window.sent() - box.window.base());
    box.window.go_back();
    box.flight_bytes = 0;
}

bool message_service::on_piece(format::slot_index from, std::span<const std::byte> piece) noexcept {
    if (from >= assemblies_.size() || !assemblies_[from] || piece.size() < piece_header_bytes) {
        return false;
    }
    assembly& whole = *assemblies_[from];
    const std::lock_guard guard(whole.lock);
    const std::uint64_t ours = our_incarnation_.load(std::memory_order_relaxed);
    if (load<std::uint64_t>(piece, 8) != ours ||
        load<std::uint64_t>(piece, 16) != whole.sender_incarnation ||
        load<std::uint64_t>(piece, 0) != whole.wanted.load(std::memory_order_relaxed)) {
        return false;  // another incarnation, a duplicate or a gap; a missing piece is resent
    }
    return assemble(from, whole, load<std::uint32_t>(piece, 24), load<std::uint32_t>(piece, 28),
                    piece.subspan(piece_header_bytes));
}

bool message_service::assemble(format::slot_index from, assembly& whole, std::uint32_t flags,
                               std::size_t message_bytes,
                               std::span<const std::byte> part) noexcept {
    if ((flags & flag_first) != 0) {
        whole.used = 0;
    }
    if (message_bytes > whole.message.size() ||
        part.size() > message_bytes - std::min(whole.used, message_bytes)) {
        return false;
    }
    store_bytes(whole.message, whole.used, part);
    const std::size_t used = whole.used + part.size();
    if ((flags & flag_last) != 0) {
        if (used != message_bytes ||
            !inbox_.put(options_.node_of(from),
                        std::span<const std::byte>(whole.message).first(used))) {
            return false;  // usually, the inbox is full; the peer will resend the piece
        }
        counts_->add(counter::messages_delivered);
    }
    whole.used = used;
    whole.wanted.fetch_add(1, std::memory_order_relaxed);
    return true;
}

std::uint64_t message_service::wanted_from(format::slot_index peer) const noexcept {
    return peer < assemblies_.size() && assemblies_[peer]
               ? assemblies_[peer]->wanted.load(std::memory_order_relaxed)
               : 0;
}

std::size_t message_service::memory_bytes() const noexcept {
    return options_.peers.size() * (options_.window_bytes * 2 + max_message_bytes) *
           (options_.window_bytes != 0);
}

}  // namespace diskhb::engine
