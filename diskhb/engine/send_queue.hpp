// SPDX-License-Identifier: BSD-3-Clause
// Frames that clients have submitted and the flusher has not yet taken. Each packet type has two
// buffers of encoded frames: clients append to one while the flusher drains the other. When the
// flusher has emptied its buffer, the two are swapped. Clients hold the lock only while copying a
// frame. Routed frames have their own limited share, so that a flood of them delays other frames by
// no more than the time to write that share. All memory is allocated in the constructor.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "base/priority_mutex.hpp"
#include "device/block_device.hpp"
#include "diskhb/node.hpp"
#include "format/frame.hpp"

namespace diskhb::engine {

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
};

class send_queue {
  public:
    // Each packet type except `routed` has two buffers of `capacity_bytes` each.
    send_queue(std::size_t capacity_bytes, std::size_t fill_bytes, const routed_share& routed = {});

    // Copies the frame; wakes the flusher if arm() requested it. Error: full.
    // Callable from any thread.
    boost::system::error_code submit(packet_type type, const format::frame& content) noexcept;

    // Which calls to submit() wake the flusher. Set by the flusher before it sleeps.
    enum class wake_when { never, any_frame, filled };

    // All functions below except memory_bytes() must be called only on the flusher's thread.

    struct level {
        std::size_t bytes = 0;        // encoded size of all frames, of all packet types
        std::uint64_t oldest_ns = 0;  // submission time of the oldest frame; valid if bytes > 0
    };
    level filled() const noexcept;
    // Arms the wake-up and returns the fill level under the same lock, so that no
    // later frame goes unnoticed.
    level arm(wake_when when, std::shared_ptr<waker> target) noexcept;

    // Moves complete frames to `area`, starting at `offset`, until one does not fit or the queue is
    // empty: control first, then cluster, bulk, and routed up to its share; oldest first within a
    // type. Drops frames submitted before `oldest_ns`. Calls on_moved(frame) for each frame moved
    // and on_expired(frame) for each frame dropped.
    template <class Moved, class Expired>
    void drain(std::span<std::byte> area, std::size_t& offset, std::uint64_t oldest_ns,
               Moved&& on_moved, Expired&& on_expired) {
        for (auto& each : lanes_) {
            const bool is_routed = &each == &lanes_[static_cast<std::size_t>(packet_type::routed)];
            const std::size_t room =
                is_routed ? std::min(area.size(), offset + routed_flush_bytes_) : area.size();
            if (!drain_lane(each, area.first(room), offset, oldest_ns, on_moved, on_expired)) {
                return;
            }
        }
    }

    std::size_t memory_bytes() const noexcept;

  private:
    struct lane {
        std::size_t capacity_bytes = 0;
        std::array<std::unique_ptr<std::byte[]>, 2> buffers;
        std::size_t filling = 0;       // index of the buffer that clients append to
        std::size_t filled_bytes = 0;  // bytes used in buffer number `filling`; guarded by lock_
        // The frames left in the buffer that the flusher is draining. Used only on the flusher's
        // thread.
        std::size_t drain_begin = 0;
        std::size_t drain_end = 0;
    };
    bool swap_if_drained(lane& which) noexcept;
    std::span<const std::byte> draining(const lane& which) const noexcept {
        return {which.buffers[1 - which.filling].get() + which.drain_begin,
                which.drain_end - which.drain_begin};
    }
    static std::uint64_t submitted_ns(std::span<const std::byte> encoded) noexcept;
    level level_locked() const noexcept;

    template <class Moved, class Expired>
    bool drain_lane(lane& from, std::span<std::byte> area, std::size_t& offset,
                    std::uint64_t oldest_ns, Moved& on_moved, Expired& on_expired) {
        while (from.drain_begin != from.drain_end || swap_if_drained(from)) {
            const std::span<const std::byte> left = draining(from);
            const format::frame next = *format::frame_reader(left).next();
            const auto encoded = left.first(format::frame_bytes(next.payload.size()));
            if (next.submitted_ns < oldest_ns) {
                on_expired(next);
            } else if (format::append_encoded(area, offset, encoded)) {
                on_moved(next);
            } else {
                return false;
            }
            from.drain_begin += encoded.size();
        }
        return true;
    }

    std::size_t fill_bytes_;
    std::size_t routed_flush_bytes_;
    mutable priority_mutex lock_;  // guards the buffers being filled, and the members below
    std::array<lane, packet_type_count> lanes_;
    wake_when wake_when_ = wake_when::never;
    std::shared_ptr<waker> waker_;
    std::size_t queued_bytes_ = 0;  // bytes in the buffers being filled, of all types
};

}  // namespace diskhb::engine
