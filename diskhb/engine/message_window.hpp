// SPDX-License-Identifier: BSD-3-Clause
// The sender's window for one peer in the reliable, ordered message service. A pure state machine
// (doc/design/engine.md, "Messages").
//
// Messages are split into pieces, numbered from 0 for each pair of incarnations. The peer's table
// block reports (a) how far the peer has read our log and (b) which piece the peer expects next. If
// the peer has read past the frame that contains a piece and still expects that piece, the piece is
// lost, and everything from that piece on is resent. This does not depend on a timer, and no piece
// is resent while its first copy may still arrive.
#pragma once

#include <cstdint>
#include <optional>

#include "format/table_block.hpp"
#include "log/sequence.hpp"

namespace diskhb::engine {

// Tracks only piece numbers; the caller keeps the data. Pieces [base, sent) are in flight, pieces
// [sent, next) are waiting to be sent.
class send_window {
  public:
    // Discards all outstanding pieces, for a new peer or a new incarnation of either side.
    void restart() noexcept { *this = send_window(); }

    // Adds a piece and returns its number.
    std::uint64_t add() noexcept { return next_++; }
    // Call when piece number sent() enters the send queue. REQUIRES: sent() != next().
    void on_sent() noexcept {
        ++sent_;
        ++in_queue_;
    }
    // Call when a piece has left the send queue: taken for writing, or dropped as too old.
    void on_left_queue() noexcept {
        if (in_queue_ > 0) {
            --in_queue_;
        }
    }
    // Call when every frame of our log before end_sequence is on the volume or lost. This covers
    // all sent pieces except the most recent ones, which are still in the send queue. Stores this
    // state as a mark, from which on_acknowledgement() derives which pieces are lost. A mark is
    // kept until all pieces before it have arrived: otherwise, if the peer's acknowledgements are
    // delayed, new pieces would keep postponing the detection of older lost pieces.
    void on_written(std::uint64_t end_sequence) noexcept {
        const std::uint64_t left = sent_ - in_queue_;
        if (!mark_ && log::before(base_, left)) {
            mark_ = {left, end_sequence};
        }
    }

    struct progress {
        std::uint64_t released = 0;  // number of pieces delivered, starting with the oldest
        bool lost = false;           // the pieces in flight will not arrive: call go_back()
    };
    // Evaluates the peer's acknowledgement of our current incarnation.
    progress on_acknowledgement(const format::acknowledgement& ack) noexcept {
        progress found;
        const std::int64_t delivered = log::distance(base_, ack.message_sequence);
        if (delivered > 0 && delivered <= log::distance(base_, next_)) {
            found.released = static_cast<std::uint64_t>(delivered);
            base_ = ack.message_sequence;
            sent_ = log::before(sent_, base_) ? base_ : sent_;
        }
        if (mark_ && !log::before(base_, mark_->end_piece)) {
            mark_.reset();
        }
        found.lost = mark_ && in_queue_ == 0 && !log::before(ack.read_sequence, mark_->at_sequence);
        return found;
    }
    // Marks all pieces in flight as waiting to be resent.
    void go_back() noexcept {
        sent_ = base_;
        mark_.reset();
    }

    std::uint64_t base() const noexcept { return base_; }
    std::uint64_t sent() const noexcept { return sent_; }
    std::uint64_t next() const noexcept { return next_; }

  private:
    std::uint64_t base_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t next_ = 0;
    std::uint64_t in_queue_ = 0;  // pieces in the send queue, including resent ones
    // All pieces before end_piece are in our log before at_sequence, or lost. A peer that has read
    // that far and still expects one of them will never receive it.
    struct mark {
        std::uint64_t end_piece = 0;
        std::uint64_t at_sequence = 0;
    };
    std::optional<mark> mark_;
};

}  // namespace diskhb::engine
