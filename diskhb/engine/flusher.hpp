// SPDX-License-Identifier: BSD-3-Clause
// The flusher: takes frames from the send queue and writes them to the node's log and table block
// (doc/design/engine.md, "The flusher"). The flusher never waits: its owner, a thread or a
// simulator, waits between calls to step().
//
// Frames that fit are stored inline in the table block, which takes a single write. If they do not
// fit, a batch is written to the log first. The table block that refers to the batch is written
// only after the batch has been written. In a stream, the next batch is written at the same time.
//
// A write begins only if a recent read has shown that the device still contains our volume
// (write_proof.hpp). If the receiver has not read the superblock recently, the flusher reads the
// superblock itself first; under load it does so in parallel with its writes.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.hpp"
#include "base/latency.hpp"
#include "device/block_device.hpp"
#include "diskhb/node_note.hpp"
#include "engine/acknowledgement_board.hpp"
#include "engine/allowance.hpp"
#include "engine/flush_policy.hpp"
#include "engine/io_group.hpp"
#include "engine/io_retries.hpp"
#include "engine/send_queue.hpp"
#include "engine/volume_identity.hpp"
#include "engine/volume_loss.hpp"
#include "engine/write_proof.hpp"
#include "format/table_block.hpp"
#include "log/beat_log.hpp"
#include "log/clock_watch.hpp"
#include "log/counters.hpp"
#include "log/send_log.hpp"
#include "log/skip_tally.hpp"
#include "log/work.hpp"

namespace diskhb::engine {

// Receives notifications about outgoing frames, on the flusher's thread.
class send_observer {
  public:
    virtual ~send_observer() = default;
    // A piece of a message has left the send queue: it was taken for writing or dropped as too old.
    virtual void on_message_left(format::slot_index destination) noexcept = 0;
    // A table block that contains or refers to new frames for these slots is about to be written.
    // All of these frames precede end_sequence. The flush that writes them began at begun_ns.
    virtual void on_announced(std::uint64_t end_sequence, std::uint64_t begun_ns,
                              const slot_set& destinations) noexcept = 0;
    // A table block was written, or the volume was lost: every frame before end_sequence is now
    // either on the volume or permanently lost.
    virtual void on_written(std::uint64_t end_sequence) noexcept = 0;
    // Features that every live node on the ring supports, so that we may use them.
    virtual std::uint64_t usable_features() const noexcept { return 0; }
    // Whether the ring is polled slowly, because it carries no work.
    virtual bool is_spare() const noexcept { return false; }
    // See node_options::note.
    virtual node_note note() const noexcept { return {}; }
};

struct flusher_options {
    format::geometry geometry;
    format::uuid volume_uuid{};
    std::uint32_t node_id = 0;
    format::slot_index slot = 0;
    std::uint32_t batch_bytes = 0;  // a multiple of the block size, at most a third of the log
    std::uint64_t ttl_ns = 0;
    // On a spare ring, a frame stays in the table block for this long, unless work needs the room.
    std::uint64_t keep_inline_ns = 0;
    flush_options flush;
    std::uint64_t io_price_ns = 0;  // see allowance; 0: no limit
    log::log_start start;           // where each incarnation's log starts
    format::node_statement statement;
    const log::clock_watch* watch = nullptr;        // null: assume that our clock never stops
    const datagram_classifier* classify = nullptr;  // see log::work_of()
    std::shared_ptr<const format::seal_key> key{};  // null: the volume is unsealed
};

// Maximum number of blocks written by one flush: a batch, the padding before it, and
// the table block.
constexpr std::uint64_t flush_blocks_most(const flusher_options& options) noexcept {
    return options.batch_bytes / options.geometry.block_bytes + 2;
}

class flusher {
  public:
    // Room for three writes and one superblock read.
    static constexpr unsigned queue_depth = 4;

    // `proof` must allow at least one flush (flush_blocks_most) per superblock read.
    flusher(const flusher_options& options, send_queue& outgoing, acknowledgement_board& board,
            log::beat_log& beats, log::counters& counts, const clock& time, write_proof& proof,
            send_observer& observer);

    // Sets the incarnation under which the flusher writes; 0: none. Must be called before each
    // step. The previous incarnation ends immediately: no further writes are started for it. The
    // new one begins once no write is in flight.
    void follow(std::uint64_t incarnation) noexcept;
    // Starts using a queue to the volume, initially or after the volume was lost. The queue's depth
    // must be at least queue_depth. Assumes nothing about the contents of our log, as the volume
    // may have lost them. No I/O may be in flight on an earlier queue. The caller keeps ownership
    // of the queue, which must remain valid until detach().
    void attach(device::queue& queue, std::shared_ptr<waker> own_waker,
                volume_identity identity) noexcept;
    void detach() noexcept;

    // Reaps completions, decides what to do and submits I/O. Returns the time by which step() must
    // be called again, by the same clock; call it earlier if the queue has a completion or the
    // waker is called.
    std::uint64_t step(std::uint64_t now_ns) noexcept;

    // Makes the next steps write one last table block with the state `stopped`, and
    // nothing after it.
    void request_farewell() noexcept { stopping_ = true; }
    bool has_written_farewell() const noexcept { return farewell_done_; }
    // Whether the device failed or no longer contains our volume. The owner must then call
    // detach(), reopen the volume and call attach().
    bool lost() const noexcept { return lost_; }
    const volume_loss& loss() const noexcept { return loss_; }
    // Whether a table block has been written since attach(): a successful open does not prove that
    // the device accepts writes.
    bool has_taken_block() const noexcept { return last_write_ns_ != 0; }
    bool busy() const noexcept { return io_.is_pending(); }
    std::uint64_t incarnation() const noexcept { return incarnation_; }
    // The work that has been taken for writing since the last call.
    log::work_set take_work() noexcept { return std::exchange(work_, 0); }

    // How long the I/O in flight has been pending at now_ns; 0 if no I/O is in flight. Callable
    // from any thread.
    std::uint64_t pending_ns(std::uint64_t now_ns) const noexcept { return io_.pending_ns(now_ns); }
    const recent_latency& write_latency() const noexcept { return write_latency_; }
    std::uint64_t flush_blocks() const noexcept { return flush_blocks_most(options_); }
    std::uint64_t next_sequence() const noexcept {
        return published_next_.load(std::memory_order_relaxed);
    }
    std::size_t memory_bytes() const noexcept;

  private:
    enum class phase { idle, ring_write, table_write, table_and_ring_write };
    // Consecutive frames at the start of the inline area.
    struct frame_run {
        std::size_t bytes = 0;
        std::uint32_t count = 0;
    };

    void join(std::uint64_t incarnation) noexcept;
    // Reaps completions. Returns true if the last I/O in flight has completed and been handled.
    bool reap(std::uint64_t now_ns) noexcept;
    void on_io_ended(const io_group::outcome& ended, std::uint64_t now_ns) noexcept;
    std::optional<volume_loss> check_identity() noexcept;
    void on_incarnation_ended() noexcept;
    void on_ring_written(std::uint64_t now_ns) noexcept;
    void on_table_written(std::uint64_t now_ns) noexcept;
    void on_lost(volume_loss loss) noexcept;
    bool fits_inline(std::size_t bytes) const noexcept;
    std::uint64_t held_until_ns(const send_queue::level& level) const noexcept;
    std::uint64_t patient_until_ns(const send_queue::level& level) const noexcept;
    frame_run polled_inline(std::uint64_t now_ns) const noexcept;
    void flush(std::uint64_t now_ns, std::size_t queued_bytes, bool is_patient) noexcept;
    void flush_inline(std::uint64_t now_ns) noexcept;
    void flush_batch(std::uint64_t now_ns) noexcept;
    bool plan_laid_batch(std::uint64_t now_ns) noexcept;
    void plan_batch(const send_queue::batch& taken, std::uint32_t frames) noexcept;
    bool may_follow_table(std::uint64_t now_ns) noexcept;
    void plan_next_batch(std::uint64_t now_ns) noexcept;
    void add_inline(std::uint32_t frames, std::uint64_t now_ns) noexcept;
    void write_table(std::uint64_t now_ns) noexcept;
    void plan_table(std::uint64_t now_ns) noexcept;
    std::span<const std::byte> fill_extension() noexcept;
    void heed_clock_watch() noexcept;
    void plan(std::uint64_t offset, std::span<std::byte> bytes) noexcept;
    void start_planned() noexcept;
    std::uint64_t planned_blocks() const noexcept;
    bool may_write(std::uint64_t blocks, std::uint64_t now_ns) const noexcept;
    void read_identity(std::uint64_t now_ns) noexcept;
    std::uint64_t oldest_wanted_ns(std::uint64_t now_ns) const noexcept;
    void on_taken(const format::frame& one) noexcept;
    std::uint32_t drain(std::span<std::byte> area, std::size_t& offset, std::uint64_t now_ns,
                        std::size_t least_bytes = 0) noexcept;
    std::uint64_t sleep(std::uint64_t now_ns, std::uint64_t until_ns, std::size_t level_bytes,
                        bool is_gathering) noexcept;

    flusher_options options_;
    format::sealer sealer_{options_.volume_uuid, options_.key};
    format::slot_index slot_;
    send_queue* outgoing_;
    acknowledgement_board* board_;
    log::beat_log* beats_;
    log::counters* counts_;
    const clock* time_;  // source of step()'s now_ns and of the frames' submission times
    write_proof* proof_;
    send_observer* observer_;

    device::queue* queue_ = nullptr;
    volume_identity identity_;  // identity of the volume that queue_ accesses
    std::shared_ptr<waker> waker_;
    std::uint64_t incarnation_ = 0;
    bool stopping_ = false;
    bool farewell_in_flight_ = false;
    bool farewell_done_ = false;
    bool lost_ = false;
    volume_loss loss_;

    log::send_log log_;
    log::skip_tally skippable_;
    log::skip_tally skippable_after_batch_;  // once the batch in flight is written
    std::uint64_t next_sequence_;            // number of the next frame to take from the send queue
    std::uint64_t beat_ = 0;
    std::uint64_t last_write_ns_ = 0;

    phase phase_ = phase::idle;
    // Encoded writes that are waiting for a superblock read to permit them (write_proof.hpp): a
    // batch and its padding, the table block, or all three.
    struct planned_write {
        std::uint64_t offset = 0;
        std::span<std::byte> bytes;
    };
    std::array<planned_write, 3> planned_{};
    std::size_t planned_count_ = 0;
    std::size_t started_count_ = 0;  // entries of planned_ in the last write
    allowance allowance_;
    io_retries retries_;
    io_group io_;
    bool has_written_ = false;            // the I/O in flight includes writes
    bool reads_identity_ = false;         // the superblock is being read
    bool reads_own_block_ = false;        // that read extends to our table block
    std::uint64_t proof_blocks_ = 0;      // write_proof::blocks_begun() before the superblock read
    std::uint64_t identity_read_ns_ = 0;  // when the superblock read completed
    bool just_written_ = false;           // a write completed since the last flush or sleep
    std::atomic<std::uint64_t> published_next_{0};
    std::uint32_t unwritten_frames_ = 0;  // frames taken since the last table block
    std::uint32_t announced_frames_ = 0;  // new frames of the table block in flight
    std::uint64_t announced_end_ = 0;     // the number after its last frame
    slot_set destinations_;               // destinations of frames taken since the last table block
    log::work_set work_ = 0;
    bool is_making_room_ = false;  // the last batch left the frames that can be inline
    frame_run moved_;              // the inline frames that the last batch took
    std::uint64_t flush_begun_ns_ = 0;
    std::uint64_t heeded_floor_ns_ = 0;  // frames submitted before this time are not written
    log::send_log::placement placed_;
    std::uint32_t batch_length_bytes_ = 0;
    std::uint64_t batch_first_sequence_ = 0;
    std::uint32_t batch_frames_ = 0;

    std::vector<std::byte> inline_area_;
    std::size_t inline_bytes_ = 0;
    std::uint32_t inline_count_ = 0;
    std::vector<std::uint64_t> inlined_ns_;  // when each inline frame was first written
    std::array<std::byte, format::table_extension_bytes_max> extension_{};
    std::vector<format::acknowledgement> acks_;
    device::aligned_buffer table_;
    device::aligned_buffer padding_;
    device::aligned_buffer batch_;
    device::aligned_buffer superblock_;  // and the table up to our block
    recent_latency write_latency_;
    std::uint64_t batch_write_ns_ = 0;  // the mean of the last few
};

}  // namespace diskhb::engine
