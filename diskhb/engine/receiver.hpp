// SPDX-License-Identifier: BSD-3-Clause
// The receiver of one volume: reads the node table in a single read, then the new parts of the
// peers' logs; delivers the frames, and tracks the peers' liveness and our acknowledgements
// (doc/design/engine.md, "The receiver"). The receiver never waits: its owner, a thread or a
// simulator, waits between calls to step(). The send volume and each receive volume have their own
// receiver and thread.
#pragma once

#include <array>
#include <atomic>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/latency.hpp"
#include "base/priority_mutex.hpp"
#include "device/block_device.hpp"
#include "engine/acknowledgement_board.hpp"
#include "engine/echo_deadline.hpp"
#include "engine/flusher.hpp"
#include "engine/io_group.hpp"
#include "engine/io_retries.hpp"
#include "engine/poll_policy.hpp"
#include "engine/slot_watch.hpp"
#include "engine/volume_identity.hpp"
#include "engine/volume_loss.hpp"
#include "engine/write_proof.hpp"
#include "format/slot_map.hpp"
#include "log/clock_watch.hpp"
#include "log/counters.hpp"
#include "log/liveness.hpp"
#include "log/peer_reader.hpp"

namespace diskhb::engine {

struct slotted_node {
    std::uint32_t node_id = 0;
    format::slot_index slot = 0;
    bool operator==(const slotted_node&) const = default;
};

struct receiver_options {
    format::geometry geometry;
    format::uuid volume_uuid{};
    slotted_node own;
    std::vector<slotted_node> peers;
    std::uint32_t read_bytes = 0;  // size of one log read; one or two of the longest batches
    std::uint64_t ttl_ns = 0;
    std::uint64_t peer_timeout_ns = 0;
    poll_options poll;
    // On a shared volume, our own slot is watched for other writers; on a replica, it is ignored.
    log::block_source source = log::block_source::shared_volume;
    std::uint64_t read_deadline_ns = 0;    // 0: no deadline
    const log::beat_log* beats = nullptr;  // log of our own beats; null: ignore echoes
    // Shared by all receivers: records when a block that one of them has read shows that our clock
    // stopped. Null: such a block affects only the frames of the peer that wrote it.
    log::clock_watch* watch = nullptr;
    // Null for a replica, which we never write to. Otherwise, each table read includes the
    // superblock, and so confirms or revokes the permission to write (write_proof.hpp).
    write_proof* proof = nullptr;
    const datagram_classifier* classify = nullptr;  // see log::work_of()
    std::shared_ptr<const format::seal_key> key{};  // null: the volume is unsealed
};

// Receives notifications from a receiver, on the receiver's thread. With multiple volumes, multiple
// threads call the observer concurrently, but for different peers.
class receive_observer : public log::frame_sink {
  public:
    // Called when a new block from a peer has been read. `incarnation` is the peer's; `of_us` is
    // the peer's acknowledgement of our log.
    virtual void on_peer_block(format::slot_index peer, std::uint64_t incarnation,
                               const format::acknowledgement& of_us) noexcept = 0;
    // Returns the message_sequence for our acknowledgement to this peer: the number of the next
    // message piece that we expect from the peer.
    virtual std::uint64_t message_sequence_from(format::slot_index peer) noexcept = 0;
    // Called when the owners of the send volume's slots have changed.
    virtual void on_slots(const format::slot_map& slots) noexcept = 0;
};

class receiver {
  public:
    // Maximum number of logs read concurrently. The reads share a buffer that holds
    // longest_reads_most of the longest batches.
    static constexpr unsigned ring_reads_most = 31;
    static constexpr unsigned longest_reads_most = 4;
    static constexpr unsigned queue_depth = ring_reads_most + 1;
    static_assert(queue_depth <= io_group::in_flight_max);

    receiver(const receiver_options& options, acknowledgement_board& board, log::counters& counts,
             receive_observer& observer);

    // Starts using a queue to the volume. The queue must have a depth of queue_depth and no I/O in
    // flight.
    void attach(device::queue& queue, volume_identity identity) noexcept;
    void detach() noexcept { queue_ = nullptr; }
    // From the next step on, no new reads are started. Reads in flight must still complete; see
    // busy().
    void stop() noexcept { stopping_ = true; }
    // Call when we start writing to our slot as `incarnation`, or with 0 when we stop writing; the
    // slot is then watched again. Call on the receiver's own thread, or on any thread if the source
    // is a replica.
    void joined_as(std::uint64_t incarnation) noexcept;

    // Replaces the set of peers to read. For a peer that was already in the set, reading continues
    // from the current position; the state of a removed peer is discarded. Takes effect at the next
    // step with no read in flight. REQUIRES: the slots exist and are not ours. Callable from any
    // thread.
    void set_peers(std::vector<slotted_node> peers);

    // Reaps completions, decides what to do and submits I/O. Returns the time by which step() must
    // be called again; call it earlier if the queue has a completion or the owner is woken.
    std::uint64_t step(std::uint64_t now_ns) noexcept;

    // Call after sending work, as a reply may arrive soon. Returns true if the receiver is in a
    // long sleep and should be woken. Callable from any thread.
    bool on_sent(log::work_set sent) noexcept;

    // Whether a read failed or the device no longer contains our volume. The owner must then call
    // detach(), reopen the volume and call attach().
    bool lost() const noexcept { return lost_; }
    const volume_loss& loss() const noexcept { return loss_; }
    bool busy() const noexcept { return io_.is_pending(); }
    slot_state slot() const noexcept { return watch_.state(); }
    // Whether a peer's acknowledgements show that our machine was restored from a snapshot, so
    // that our current incarnation must end. Callable from any thread.
    bool is_restored() const noexcept {
        const std::uint64_t restored = restored_.load(std::memory_order_relaxed);
        return restored != 0 && restored == incarnation_.load(std::memory_order_relaxed);
    }

    // See send_observer. Called on the flusher's thread.
    void on_announced(std::uint64_t end_sequence, std::uint64_t begun_ns,
                      const slot_set& destinations) noexcept;

    // A peer is reported as `unseen` if the table has not been read for at least the peer timeout,
    // because reads are failing or hanging. `our_end` is the sequence number after the last frame
    // that we have written. Callable from any thread.
    std::vector<peer_status> peers(std::uint64_t now_ns, std::uint64_t our_end) const;
    // The node features reported in the last block read from this peer, however old; 0 if no block
    // has been read.
    std::uint64_t features_of(std::uint32_t node_id) const noexcept;
    bool may_be_running(std::uint32_t node_id) const noexcept;
    // peer_status::unread_by_peer of one peer; 0 if this receiver does not read that peer.
    std::uint64_t unread_by(std::uint32_t node_id, std::uint64_t our_end) const noexcept;
    // See node::backlog_beside().
    std::optional<std::uint64_t> unread_beside(std::uint32_t node_id, std::uint64_t our_end,
                                               std::uint64_t now_ns) const noexcept;
    // The feature bits in `own` that every live peer read by this receiver supports.
    // Callable from any thread.
    std::uint64_t usable_features(std::uint64_t own) const noexcept;
    std::uint64_t pending_ns(std::uint64_t now_ns) const noexcept { return io_.pending_ns(now_ns); }
    const recent_latency& read_latency() const noexcept { return read_latency_; }
    // When the table was last read, by our clock; 0 if never. Callable from any thread.
    std::uint64_t table_seen_ns() const noexcept {
        return table_seen_ns_.load(std::memory_order_relaxed);
    }
    // Whether the table is read at the spare interval. Callable from any thread.
    bool is_spare() const noexcept { return is_spare_.load(std::memory_order_relaxed); }
    std::size_t memory_bytes() const noexcept;

  private:
    struct peer_entry {
        peer_entry(const receiver_options& options, const slotted_node& node,
                   const format::sealer& sealer, log::counters& counts);

        format::slot_index slot;
        log::peer_reader reader;
        log::liveness liveness;
        std::uint64_t frames_read = 0;  // reader.frames_read() after the previous table read
        std::uint64_t followed = 0;     // which of our incarnations the peer last acknowledged
        // The members below are guarded by lock_.
        peer_status published;
        std::uint64_t heard_ns = 0;
        std::uint64_t timely_ns = 0;
        std::uint64_t read_of_ours = 0;
        std::uint64_t echoed_beat = 0;  // newest beat of our incarnation that the peer echoed
        std::uint64_t echo_ns = 0;      // when we first read an echo of echoed_beat
        echo_deadline deadline;
    };
    struct ring_read {
        peer_entry* peer = nullptr;
        std::span<std::byte> bytes;  // in log_buffer_
    };
    enum class phase { sleeping, table_read, ring_reads };

    void take_new_peers();
    void update_slots() noexcept;
    bool reap(std::uint64_t now_ns) noexcept;
    void read_table(std::uint64_t now_ns) noexcept;
    void on_table(std::uint64_t now_ns) noexcept;
    std::optional<volume_loss> check_slots() noexcept;
    bool is_of_twin(std::span<const std::byte> block) const noexcept;
    void on_own_block(std::uint64_t now_ns) noexcept;
    void on_peer_block(peer_entry& peer, std::uint64_t now_ns) noexcept;
    bool start_ring_reads(std::uint64_t now_ns) noexcept;
    void on_ring_reads(std::uint64_t now_ns) noexcept;
    void finish_cycle(std::uint64_t log_bytes, std::uint64_t now_ns) noexcept;
    void take_sent_work(std::uint64_t now_ns) noexcept;
    void pay(bool has_data, std::uint64_t now_ns) noexcept;
    void heed_clock_watch() noexcept;
    void forget_before(std::uint64_t floor_ns) noexcept;
    std::optional<volume_loss> check_identity(std::uint64_t now_ns) noexcept;
    void on_lost(volume_loss loss, std::uint64_t now_ns) noexcept;
    void publish(peer_entry& peer, std::uint64_t now_ns) noexcept;
    void on_echo(peer_entry& peer, std::uint64_t now_ns) noexcept;
    void find_restore(peer_entry& peer, std::uint64_t incarnation) noexcept;
    void step_deadlines(std::uint64_t now_ns) noexcept;
    peer_status status_of(const peer_entry& peer, std::uint64_t now_ns,
                          std::uint64_t our_end) const;
    template <class Value>
    std::uint64_t value_of(std::uint32_t node_id, Value&& value) const noexcept;
    static std::uint64_t unread_by(const peer_entry& peer, std::uint64_t our_end) noexcept;
    std::span<const std::byte> block_of(format::slot_index slot) const noexcept;
    void submit(std::uint64_t offset, std::span<std::byte> into, std::uint64_t tag,
                std::uint64_t now_ns) noexcept;

    receiver_options options_;
    format::sealer sealer_{options_.volume_uuid, options_.key};
    format::slot_index own_slot_;
    format::slot_index first_slot_;  // first slot covered by each table read
    format::slot_index last_slot_;   // last slot covered by each table read
    std::uint64_t read_offset_ = 0;  // where each table read starts: first slot or superblock
    acknowledgement_board* board_;
    log::counters* counts_;
    receive_observer* observer_;
    device::queue* queue_ = nullptr;
    volume_identity identity_;        // identity of the volume that queue_ accesses
    std::uint64_t proof_blocks_ = 0;  // write_proof::blocks_begun() before the table read
    std::atomic<std::uint64_t> incarnation_{0};  // our incarnation; 0: none
    std::atomic<std::uint64_t> restored_{0};     // our incarnation, if restored from a snapshot
    slot_watch watch_;
    poll_policy poll_;
    std::uint64_t writer_ios_ = 0;  // of the flusher, as far as poll_ has paid for them
    // Modified only by the receiver's thread, under lock_; that thread can therefore
    // read it without the lock.
    std::list<peer_entry> peers_;
    mutable priority_mutex lock_;  // guards the data in peers_ that other threads use
    std::optional<std::vector<slotted_node>> new_peers_;  // guarded by lock_
    std::atomic<bool> has_new_peers_{false};
    std::atomic<bool> has_peers_{false};

    phase phase_ = phase::sleeping;
    io_group io_;
    bool stopping_ = false;
    io_retries retries_;
    bool lost_ = false;
    bool has_volume_returned_ = false;  // no read has begun since the volume was reopened
    volume_loss loss_;
    bool frames_came_ = false;        // frames were received since the last table read began
    std::uint64_t untold_bytes_ = 0;  // read from logs since we last asked for an acknowledgement
    log::read_times times_;           // when the last table read was issued and completed
    std::uint64_t next_poll_ns_ = 0;
    std::uint64_t poll_due_ns_ = 0;  // when the last table read was due
    std::uint64_t heeded_floor_ns_ = 0;
    format::slot_map slots_;          // as of the last read of the entire table
    std::uint64_t next_scan_ns_ = 0;  // when the next such read is due; 0 before the first read
    bool is_scan_ = false;            // the last table read covered all slots
    std::size_t next_peer_ = 0;  // index in peers_ of the peer whose log is read first next time
    std::atomic<log::work_set> sent_{0};       // passed to on_sent() since the last step
    std::atomic<log::work_set> wakes_for_{0};  // the sent work that must end the current sleep
    std::atomic<bool> is_spare_{false};
    std::atomic<std::uint64_t> table_seen_ns_{0};  // when the table was last read
    device::aligned_buffer table_;
    std::unique_ptr<device::aligned_buffer> log_buffer_;  // null until there is a peer
    std::array<ring_read, ring_reads_most> ring_reads_;
    std::atomic<std::size_t> memory_bytes_{0};
    unsigned ring_reads_used_ = 0;
    recent_latency read_latency_;
};

}  // namespace diskhb::engine
