// SPDX-License-Identifier: BSD-3-Clause
// One node's side of a ring: the flusher, the receivers and the state that they share. Does not
// depend on real threads or devices: it is driven by the node's threads or by a simulator.
//
// Area 0 is the send volume: its receiver watches our slot and reads the peers that write there.
// Area 1 + n is receive_from[n]: a replica of a volume that other peers write to, with its own
// receiver. The receivers' threads call this class concurrently, but for different peers:
// - Datagrams are delivered one at a time (delivery_lock_); messages and echoes have their own
//   locks.
// - The acknowledgement board, the send queue and the counters are thread-safe.
#pragma once

#include <atomic>
#include <functional>
#include <map>

#include "base/priority_mutex.hpp"
#include "engine/echo_table.hpp"
#include "engine/flusher.hpp"
#include "engine/message_service.hpp"
#include "engine/receive_queue.hpp"
#include "engine/receiver.hpp"
#include "engine/slot_directory.hpp"
#include "format/superblock.hpp"

namespace diskhb::engine {

// Objects that outlive the volume: client queues, counters, the clock.
struct ring_resources {
    const node_options* options = nullptr;
    const clock* time = nullptr;
    send_queue* queue = nullptr;
    receive_queue* datagrams = nullptr;
    echo_table* echoes = nullptr;
    log::counters* counts = nullptr;
    // Called on the flusher's thread to wake the receiver of that area, because a reply may arrive
    // soon.
    std::function<void(std::size_t area)> wake_receiver;
    // Woken when a peer is waiting for an acknowledgement; may be null.
    std::shared_ptr<waker> flusher_waker;
    log::log_start start;
    std::function<std::uint64_t()> draw_incarnation = random_incarnation;
};

// The constructor throws setup_error if our node has no slot in `slots`, the map of the send
// volume. A peer without a slot is read from the time it gets one.
class ring_engine final : private send_observer, private receive_observer {
  public:
    ring_engine(const ring_resources& context, const format::superblock& superblock,
                const format::slot_map& slots = {});

    // Number of areas: the send volume plus the receive volumes.
    std::size_t areas() const noexcept { return 1 + copies_.size(); }
    // Checks the superblock read from the volume of an area (1 or higher), and builds the area's
    // receiver on the first call. Errors: wrong_cluster, other_measures, same_volume;
    // volume_changed if another volume was accepted before. Must be called on the area's thread.
    boost::system::error_code accept_area(std::size_t area, const format::superblock& found);
    // Null until the area's volume has been accepted. Callable from any thread; the receiver's
    // functions have their own threading rules.
    engine::receiver* receiver(std::size_t area) noexcept;

    // Replaces the set of peers to read. Each peer is read from the receive volume that `from`
    // assigns to it, or else from the send volume; `from` must have as many entries as the
    // receive_from option. REQUIRES: the ids exclude ours. Callable from any thread.
    void set_peers(const std::vector<std::uint32_t>& peers,
                   const std::vector<receive_volume>& from);

    // Error text if a peer has no slot, otherwise empty. Callable from any thread.
    std::string missing_slot();
    // Why we must not write to the send volume if it now has these slots. Callable from any thread.
    std::optional<volume_loss> check_slot(const format::slot_map& slots) const;
    const slot_directory& directory() const noexcept { return directory_; }

    // Acts on what the receiver of area 0 last saw in our slot: joins if the slot is free, ends our
    // incarnation if another daemon is writing there. Also ends our incarnation if our machine was
    // restored from a snapshot: peers ignore blocks that are older than those they have read. Must
    // be called on that receiver's thread.
    enum class slot_change { none, joined, in_use, stolen, restored };
    slot_change watch_slot();
    // The incarnation that the flusher must write under, 0 for none. Callable from any thread.
    std::uint64_t incarnation() const noexcept {
        return incarnation_.load(std::memory_order_acquire);
    }

    engine::flusher& flusher() noexcept { return flusher_; }
    message_service& messages() noexcept { return messages_; }
    acknowledgement_board& board() noexcept { return board_; }
    const format::superblock& superblock() const noexcept { return superblock_; }
    std::uint16_t slots() const noexcept { return superblock_.geometry.slots; }
    std::size_t memory_bytes() const noexcept;

    // All peers, sorted by id. A peer is `unknown` until it has a slot and its volume has been
    // accepted. Callable from any thread.
    std::vector<peer_status> peers(std::uint64_t now_ns) noexcept;
    std::uint64_t unread_by(std::uint32_t node_id) noexcept;  // see node::unread_by
    std::optional<node::backlog> backlog_beside(std::uint32_t node_id) noexcept;
    bool may_be_running(std::uint32_t node_id) noexcept;
    // Whether the node reported the feature `daemon_messages` in its last block, and all live nodes
    // support it. The node itself need not be alive: it may be reading our volume even if we cannot
    // read its writes.
    bool takes_daemon_messages(std::uint32_t node_id) noexcept;

    // No datagram is delivered after this returns. Callable from any thread.
    void close_delivery() noexcept;

  private:
    struct copy {
        format::uuid volume_uuid{};  // used only on the area's thread
        std::unique_ptr<engine::receiver>
            receiver;  // set by the area's thread under incarnations_lock_
        std::atomic<engine::receiver*> ready{nullptr};
    };

    // REQUIRES for all three: incarnations_lock_ is held.
    bool bind_peers() noexcept;  // returns whether a slot has changed
    void update_receivers();
    std::vector<slotted_node> peers_in(std::size_t area) const;

    void on_slots(const format::slot_map& slots) noexcept override;
    void set_incarnation(std::uint64_t incarnation) noexcept;
    boost::system::error_code check_area(const copy& known,
                                         const format::superblock& found) const noexcept;
    template <class Action>
    void for_each_receiver(Action&& action) {
        for (std::size_t area = 0; area < areas(); ++area) {
            if (engine::receiver* const found = receiver(area)) {
                action(area, *found);
            }
        }
    }
    void on_announced(std::uint64_t end_sequence, std::uint64_t begun_ns,
                      const slot_set& destinations) noexcept override;
    void on_message_left(format::slot_index destination) noexcept override;
    void on_written(std::uint64_t end_sequence) noexcept override;
    void on_frame(format::slot_index from, const format::frame& received) noexcept override;
    void on_peer_block(format::slot_index peer, std::uint64_t incarnation,
                       const format::acknowledgement& of_us) noexcept override;
    std::uint64_t message_sequence_from(format::slot_index peer) noexcept override;
    // The node features that every live node supports.
    std::uint64_t usable_features() const noexcept override;
    bool is_spare() const noexcept override { return receiver_.is_spare(); }
    node_note note() const noexcept override;

    void on_datagram(format::slot_index from, const format::frame& received) noexcept;
    void on_daemon_message(format::slot_index from, std::span<const std::byte> payload) noexcept;
    void on_message(format::slot_index from, std::span<const std::byte> piece) noexcept;
    void on_echo(format::slot_index from, const format::frame& received) noexcept;
    void send_test_frame() noexcept;

    ring_resources context_;
    format::superblock superblock_;
    format::slot_index slot_;  // ours
    slot_directory directory_;
    format::slot_map slots_seen_;                 // guarded by incarnations_lock_
    std::map<std::uint32_t, std::size_t> peers_;  // area by node id; guarded by incarnations_lock_
    acknowledgement_board board_;
    log::beat_log beats_;
    log::clock_watch watch_;
    write_proof proof_;
    message_service messages_;
    engine::flusher flusher_;
    engine::receiver receiver_;
    std::vector<copy> copies_;
    // Held while a receiver is being built and while our incarnation or the peers change, so that a
    // new receiver misses no change.
    priority_mutex incarnations_lock_;
    // Set by the thread that reads the send volume. The release pairs with the acquire in
    // incarnation(): a thread that sees the new incarnation also sees that the messages of the old
    // one were discarded.
    std::atomic<std::uint64_t> incarnation_{0};
    priority_mutex delivery_lock_;
    bool delivering_ = true;
    // Our datagram of a set; guarded by delivery_lock_.
    std::vector<std::byte> rebuilt_ = std::vector<std::byte>(format::max_payload_bytes);
};

}  // namespace diskhb::engine
