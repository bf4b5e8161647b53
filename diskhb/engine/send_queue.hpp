// SPDX-License-Identifier: BSD-3-Clause
// Frames that clients have submitted and the flusher has not yet taken. Each packet type has two
// buffers of encoded frames: clients append to one while the flusher drains the other. When the
// flusher has emptied its buffer, the two are swapped. Clients hold the lock only while copying a
// frame. Routed frames have their own limited share, so that a flood of them delays other frames by
// no more than the time to write that share. All memory is allocated in the constructor.
//
// A stream to one node is laid out as batches, with a gap between two for the padding and the next
// header, so that the flusher can write it from here without a copy.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bitset>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "base/priority_mutex.hpp"
#include "device/block_device.hpp"
#include "diskhb/node.hpp"
#include "format/batch.hpp"
#include "log/work.hpp"

namespace diskhb::engine {

// Destination slots of frames; all bits are set for a frame to every node.
using slot_set = std::bitset<format::slots_max>;

// Wakes a waiting thread: via its device queue, or via a condition variable if it has none.
class waker {
  public:
    virtual ~waker() = default;
    virtual void wake() noexcept = 0;
};

// Limits for routed frames.
struct routed_share {
    std::size_t queue_bytes = 0;  // size of each of the two buffers; 0: reject routed frames
    std::size_t flush_bytes = 0;  // maximum size taken by one drain(); at least the longest frame
    bool has_relay_queue = false;
};

// No enumerator, since programs may switch over all of them.
inline constexpr packet_type relayed_type{packet_type_count};

class send_queue {
  public:
    // Each packet type except `routed` has two buffers of `capacity_bytes` each.
    // `classify` tells the work of a frame (log::work_of()); null: all datagrams are data.
    send_queue(std::size_t capacity_bytes, std::size_t fill_bytes, const routed_share& routed = {},
               const datagram_classifier* classify = nullptr);

    // Copies the frame; wakes the flusher if arm() requested it. Error: full.
    // Callable from any thread.
    boost::system::error_code submit(packet_type type, const format::frame& content) noexcept;
    // Of the frames that the flusher has not begun to take. Callable from any thread.
    std::size_t queued_bytes() const noexcept;

    // Which calls to submit() wake the flusher. Set by the flusher before it sleeps.
    // `followed`: filled, or a frame that is not leading.
    enum class wake_when { never, any_frame, filled, followed };

    // All functions below except memory_bytes() must be called only on the flusher's thread.

    struct level {
        std::size_t bytes = 0;        // encoded size of all frames, of all packet types
        std::uint64_t oldest_ns = 0;  // submission time of the oldest frame; valid if bytes > 0
        bool is_leading = false;      // the newest frame is; likewise
        log::work_set work = 0;       // at least that of these frames
    };
    level filled() const noexcept;
    // Arms the wake-up and returns the fill level under the same lock, so that no
    // later frame goes unnoticed.
    level arm(wake_when when, std::shared_ptr<waker> target) noexcept;

    // Whether drain() may combine datagrams for different nodes into one frame of kind
    // set_datagram. It does so only if the order of the frames for each node stays the same.
    void allow_sets(bool is_allowed) noexcept { are_sets_allowed_ = is_allowed; }

    // While the volume is swift, relayed frames may fill a whole drain(), and a queue that holds
    // all that a TCP stream has in flight. On a slow one, that would only delay the other frames.
    void set_swift(bool is_swift) noexcept { is_swift_.store(is_swift, std::memory_order_relaxed); }

    // Lays out later frames for batches of at most batch_bytes, which consist of such blocks.
    void shape_batches(std::size_t block_bytes, std::size_t batch_bytes) noexcept;

    struct batch {
        std::span<std::byte> buffer;  // see format::seal_batch()
        std::size_t frames_bytes = 0;
    };
    // Takes the frames that drain() would move next, if they already lie as a batch, are longer
    // than least_bytes, and none was submitted before oldest_ns. The caller may change the buffer,
    // which is valid until the next take_batch() or drain().
    std::optional<batch> take_batch(std::size_t least_bytes, std::uint64_t oldest_ns) noexcept;

    // Moves complete frames to `area`, starting at `offset`, until one does not fit or the queue is
    // empty: control first, then cluster, bulk, and routed and relayed up to their share; oldest
    // first within a type. Drops frames submitted before `oldest_ns`. Calls on_moved(frame) for
    // each frame moved and on_expired(frame) for each frame dropped. Returns the number of frames
    // added to `area`, where a set counts once. Also stops at a gap, and at a frame of at most
    // least_bytes.
    template <class Moved, class Expired>
    std::uint32_t drain(std::span<std::byte> area, std::size_t& offset, std::uint64_t oldest_ns,
                        Moved&& on_moved, Expired&& on_expired, std::size_t least_bytes = 0) {
        std::uint32_t added = 0;
        std::size_t room = area.size();
        for (auto& each : lanes_) {
            if (is_swift_lane(each)) {
                room = area.size();
            } else if (is_routed(each)) {
                room = std::min(room, offset + routed_flush_bytes_);
            }
            while (const auto next = front(each)) {
                if (next->submitted_ns < oldest_ns) {
                    on_expired(*next);
                    pop(each, *next);
                    continue;
                }
                if (format::frame_bytes(next->payload.size()) <= least_bytes) {
                    return added;
                }
                const auto moved = move_front(each, *next, area.first(room), offset);
                std::ranges::for_each(moved, std::ref(on_moved));
                added += moved.empty() ? 0 : 1;
                if (moved.empty() || pop(each, *next)) {
                    return added;
                }
            }
        }
        return added;
    }

    std::size_t memory_bytes() const noexcept;

  private:
    // How many frames are searched for the members of a set. knet sends the up to 47 fragments of a
    // message to one node after the other.
    static constexpr std::size_t search_frames = 256;
    static constexpr std::size_t swift_queue_factor = 8;

    struct lane {
        std::size_t capacity_bytes = 0;
        bool may_combine = false;  // into sets
        // Two, each with room for a batch's header before its frames. Offsets exclude that room.
        std::vector<device::aligned_buffer> buffers;
        std::size_t filling = 0;         // index of the buffer that clients append to
        std::size_t filled_bytes = 0;    // bytes used in buffer number `filling`; guarded by lock_
        slot_set filling_destinations;   // of the frames for single nodes; guarded by lock_
        log::work_set filling_work = 0;  // guarded by lock_
        std::size_t batch_begin = 0;     // the offset after the last gap; guarded by lock_
        // The frames left in the buffer that the flusher is draining. Used only on the flusher's
        // thread.
        std::size_t drain_begin = 0;
        std::size_t drain_end = 0;
        std::bitset<search_frames> moved_early;  // in a set; bit 0 is the frame at drain_begin
        slot_set draining_destinations;
        log::work_set draining_work = 0;
    };
    bool append(lane& to, const format::frame& content) noexcept;
    std::size_t after_gap(std::size_t offset) const noexcept;
    bool swap_if_drained(lane& which) noexcept;
    std::span<const std::byte> draining(const lane& which) const noexcept {
        return which.buffers[1 - which.filling].span().subspan(
            format::batch_header_bytes + which.drain_begin, which.drain_end - which.drain_begin);
    }
    static std::uint64_t submitted_ns(std::span<const std::byte> encoded) noexcept;
    level level_locked() const noexcept;

    bool is_routed(const lane& which) const noexcept {
        return &which >= &lanes_[static_cast<std::size_t>(packet_type::routed)];
    }
    bool is_swift_lane(const lane& which) const noexcept {
        return &which == &lanes_.back() && is_swift_.load(std::memory_order_relaxed);
    }
    // The oldest frame that has not been moved yet.
    std::optional<format::frame> front(lane& from) noexcept;
    // Returns whether a gap followed `first`.
    bool pop(lane& from, const format::frame& first) const noexcept;
    // Appends `first`, which front() has returned, alone or in a set. Returns the frames that were
    // moved; none if there is no room.
    std::span<const format::frame> move_front(lane& from, const format::frame& first,
                                              std::span<std::byte> area,
                                              std::size_t& offset) noexcept;
    std::size_t gather_set(lane& from, std::size_t room_bytes) noexcept;

    bool are_sets_allowed_ = false;
    std::atomic<bool> is_swift_{false};
    std::size_t routed_queue_bytes_;
    std::array<format::frame, format::slots_max> moved_{};  // result of move_front()
    std::size_t fill_bytes_;
    std::size_t routed_flush_bytes_;
    const datagram_classifier* classify_;
    mutable priority_mutex lock_;  // guards the buffers being filled, and the members below
    std::array<lane, packet_type_count + 1> lanes_;
    std::size_t block_bytes_ = 0;  // see shape_batches(); changed only by the flusher
    std::size_t batch_bytes_ = 0;
    bool is_leading_ = false;  // the newest frame is
    wake_when wake_when_ = wake_when::never;
    std::shared_ptr<waker> waker_;
    std::size_t queued_bytes_ = 0;  // bytes in the buffers being filled, of all types
};

}  // namespace diskhb::engine
