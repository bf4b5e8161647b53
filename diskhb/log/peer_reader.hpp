// SPDX-License-Identifier: BSD-3-Clause
// Reads one peer's log: decides from the peer's table block what to read, checks the data, and
// delivers each frame addressed to us once, in order, unless it is too old. Performs no I/O and
// reads no clock; used only by the receiver thread.
//
// When a reader begins to follow an incarnation, it skips everything that the incarnation has
// already written: frames written before we first saw the incarnation are never delivered. If the
// reader is already following an incarnation, it switches to a new one only when it sees a second
// block from the new one: an old block returned by a device (a lagging mirror, a restored snapshot)
// is not followed by a second one, so it does not end the current incarnation.
//
// On a replica, blocks may arrive in any order, so a second block proves nothing. There, the reader
// switches when a block from another incarnation echoes a beat that we encoded after we saw the
// last block of the current incarnation: that block was encoded later, so its incarnation is newer,
// even if the reader had already switched away from it. Without that proof, the reader switches
// only when the current incarnation is silent, and delivers no frames from the other incarnation
// until the proof arrives. The same holds on a sealed volume, where any block may be a replay;
// there, frames and notes also need a recent echo (doc/design/format.md, "Replays").
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "diskhb/node_note.hpp"
#include "format/batch.hpp"
#include "format/table_block.hpp"
#include "log/age_bound.hpp"
#include "log/beat_log.hpp"
#include "log/counters.hpp"
#include "log/work.hpp"

namespace diskhb::log {

// Receives the frames from a peer, in order. The payload is valid only during the call. The
// payload of a set_datagram has been checked, and has a datagram for us.
class frame_sink {
  public:
    virtual ~frame_sink() = default;
    virtual void on_frame(format::slot_index from, const format::frame& received) noexcept = 0;
};

struct reader_options {
    format::geometry geometry;
    format::uuid volume_uuid{};
    format::slot_index own_slot = 0;
    format::slot_index peer_slot = 0;
    std::uint64_t ttl_ns = 0;
    block_source source = block_source::shared_volume;
    // On a replica: how long the current incarnation must be silent before the reader switches to
    // another one that is not proven to be newer.
    std::uint64_t silence_ns = 0;
    const beat_log* beats = nullptr;  // when our own blocks were encoded; null: ignore echoes
    std::uint32_t peer_id = 0;        // blocks with another node id are rejected; 0: any id
    const datagram_classifier* classify = nullptr;  // see work_of()
    const format::sealer* sealer = nullptr;  // shared by the readers of a thread; null: unsealed
};

// When a read was issued and when its completion was seen, by our clock.
struct read_times {
    std::uint64_t issued_ns = 0;
    std::uint64_t done_ns = 0;
};

class peer_reader {
  public:
    peer_reader(const reader_options& options, counters& counts) noexcept
        : options_(options), counts_(&counts), age_(options.source) {}

    enum class news {
        none,         // no new block, or the first one of a new incarnation
        rejected,     // the block failed its checks and was counted
        first_sight,  // the first intact block from this peer
        beat,         // a new block in state running, from the current or a newer incarnation
        farewell,     // a new block in state stopped, from the current or a newer incarnation
    };
    // Processes the peer's block after the table has been read.
    news on_table(std::span<const std::byte> block, const read_times& when) noexcept;

    // The next part of the log to read: at most `most_bytes`, which must be enough for the longest
    // batch, and never across the end of the log. nullopt if all batches have been read.
    struct wanted_read {
        std::uint64_t offset = 0;  // offset on the volume
        std::uint32_t bytes = 0;
    };
    std::optional<wanted_read> wanted(std::uint32_t most_bytes) const noexcept;

    // Processes the part of the log that wanted() last requested. Delivers the frames of all
    // complete, valid batches.
    void on_ring(std::span<const std::byte> bytes, std::uint64_t now_ns, frame_sink& sink) noexcept;
    // Delivers the inline frames of the block last passed to on_table(), if all batches before them
    // have been read. The block's memory must still be valid.
    void on_inline(std::uint64_t now_ns, frame_sink& sink) noexcept;

    // How far we have read the peer's log. The incarnation is 0 until a block has been seen.
    std::uint64_t incarnation() const noexcept { return view_.incarnation; }
    std::uint64_t beat() const noexcept { return view_.sequence; }  // from the last accepted block
    std::uint64_t next_sequence() const noexcept { return next_sequence_; }
    // The peer's acknowledgement of our log, from its last block.
    const format::acknowledgement& acknowledgement_of_us() const noexcept { return ack_; }
    // What the peer reports about itself in its last block.
    const format::node_statement& statement() const noexcept { return view_.statement; }
    // False on a sealed volume as long as the blocks of incarnation() may be a replay.
    bool is_trusted() const noexcept { return !is_sealed() || is_proven(); }
    // Whether a block that has this acknowledgement of the peer was written after we joined.
    bool is_fresh(const format::acknowledgement& of_peer) const noexcept;
    const node_note& note() const noexcept { return note_; }
    // When the last beat came in time for its frames to be delivered; 0 if none has.
    std::uint64_t timely_ns() const noexcept { return timely_ns_; }
    std::uint64_t frames_read() const noexcept { return frames_read_; }
    // The work that has been read since the last call, whatever its destination.
    work_set take_work() noexcept { return std::exchange(work_, 0); }

    // Whether the block last passed to on_table() showed that our clock has stopped.
    bool clock_stood_still() const noexcept { return clock_stood_still_; }
    // Must be called when our clock has stopped at some time before floor_ns. Frames submitted
    // before floor_ns are then no longer delivered.
    void forget_before(std::uint64_t floor_ns) noexcept { age_.forget_before(floor_ns); }
    std::uint64_t peer_standstills() const noexcept { return age_.peer_standstills(); }
    std::uint64_t frames_lost() const noexcept { return frames_lost_; }

  private:
    // The first block of another incarnation that may replace the current one, and where we would
    // start reading that incarnation.
    struct newcomer {
        format::table_header header;  // incarnation is 0 if there is no newcomer
        std::uint64_t next_sequence = 0;
        std::uint64_t unseen_ns = 0;
        std::uint64_t seen_ns = 0;
        std::uint64_t echoed_ns = 0;  // when we encoded the beat that `header` echoes; 0: none
    };

    // Sealed volumes only: the first and the newest echo of our present incarnation.
    struct freshness {
        std::uint64_t our_incarnation = 0;
        std::uint64_t first_beat = 0;  // the peer's
        std::uint64_t echoed_ns = 0;
    };

    bool is_sealed() const noexcept {
        return options_.sealer != nullptr && options_.sealer->is_sealed();
    }
    bool needs_proof() const noexcept {
        return options_.source == block_source::copy || is_sealed();
    }
    bool is_proven() const noexcept;
    bool is_recent(std::uint64_t now_ns) const noexcept;
    void take_echo(const format::table_view& seen, std::uint64_t now_ns) noexcept;
    result<format::table_view> decode(std::span<const std::byte> block) const noexcept;
    news accept(const format::table_view& seen, const read_times& when) noexcept;
    news accept_newcomer(const format::table_view& seen, const read_times& when) noexcept;
    news accept_beat(const format::table_view& seen, const read_times& when) noexcept;
    news stale() noexcept;
    std::uint64_t echoed_ns(const format::table_view& seen) const noexcept;
    bool is_proven_newer(const format::table_view& seen) const noexcept;
    newcomer newcomer_of(const format::table_view& seen, const read_times& when) const noexcept;
    void follow(const newcomer& first, const format::table_view& seen) noexcept;
    bool is_member(std::span<const std::byte> payload) noexcept;
    bool is_deliverable(std::uint64_t submitted_ns, std::uint64_t now_ns) const noexcept;
    bool is_known(const format::block_stamp& stamp) const noexcept;
    void look_again_at_inline(std::span<const std::byte> block) noexcept;
    void start_behind(const newcomer& first) noexcept;
    bool is_former(std::uint64_t incarnation) const noexcept;
    void skip_to_tail_if_lapped() noexcept;
    bool is_announced(const format::batch_view& batch) const noexcept;
    bool take_batch(std::span<const std::byte> bytes, std::uint64_t now_ns, frame_sink& sink,
                    std::size_t& used) noexcept;
    void on_bad_batch(errc kind, std::uint64_t now_ns) noexcept;
    void take_frames(std::span<const std::byte> area, std::uint64_t first_sequence,
                     std::uint64_t now_ns, frame_sink& sink) noexcept;
    void lose(counter which, std::uint64_t up_to_sequence) noexcept;

    reader_options options_;
    counters* counts_;
    format::table_view view_{};  // last accepted block; spans point into the caller's bytes
    bool clock_stood_still_ = false;
    bool view_is_current_ = false;  // the spans of view_ are still valid
    node_note note_;
    std::uint64_t timely_ns_ = 0;
    format::acknowledgement ack_{};
    age_bound age_;
    std::uint64_t last_issued_ns_ = 0;  // when the last read that found no newer block was issued
    std::uint64_t accepted_ns_ = 0;     // when the last block was accepted
    std::uint64_t order_floor_ns_ = 0;  // when the previous incarnation was last seen
    std::uint64_t position_ = 0;        // position of the next batch to read
    std::uint64_t next_sequence_ = 0;   // sequence number of the next frame to deliver
    std::optional<std::uint64_t> damaged_since_ns_;
    // The batch that the last read has cut off, by its unchecked header.
    std::uint64_t cut_position_ = 0;
    std::uint64_t cut_bytes_ = 0;
    // The peer's clock in the second block that we read of its incarnation; unset before that.
    std::optional<std::uint64_t> met_ns_;
    freshness fresh_;
    newcomer newcomer_;
    std::array<std::uint64_t, 8> former_{};  // incarnations that have ended
    std::size_t former_next_ = 0;
    work_set work_ = 0;
    std::uint64_t frames_read_ = 0;
    std::uint64_t frames_lost_ = 0;
};

}  // namespace diskhb::log
