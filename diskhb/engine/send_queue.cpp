// SPDX-License-Identifier: BSD-3-Clause
#include "engine/send_queue.hpp"

#include <algorithm>
#include <utility>

#include "format/datagram_set.hpp"
#include "log/work.hpp"

namespace diskhb::engine {

send_queue::send_queue(std::size_t capacity_bytes, std::size_t fill_bytes,
                       const routed_share& routed, const datagram_classifier* classify)
    : fill_bytes_(fill_bytes), routed_flush_bytes_(routed.flush_bytes), classify_(classify) {
    for (auto& each : lanes_) {
        each.capacity_bytes = is_routed(each) ? routed.queue_bytes : capacity_bytes;
        for (auto& buffer : each.buffers) {
            buffer = std::make_unique<std::byte[]>(each.capacity_bytes);
        }
    }
    // The window of routed traffic counts frames, so each of its packets must remain one. Control
    // frames are few, and readers would take a set of pings for work.
    for (const packet_type type : {packet_type::cluster, packet_type::bulk}) {
        lanes_[static_cast<std::size_t>(type)].may_combine = true;
    }
}

std::size_t send_queue::memory_bytes() const noexcept {
    std::size_t sum = 0;
    for (const auto& each : lanes_) {
        sum += each.capacity_bytes * each.buffers.size();
    }
    return sum;
}

boost::system::error_code send_queue::submit(packet_type type,
                                             const format::frame& content) noexcept {
    const bool is_leading = (log::work_of(content, classify_) & log::work::leading) != 0;
    std::shared_ptr<waker> to_wake;
    {
        const std::lock_guard guard(lock_);
        lane& to = lanes_[static_cast<std::size_t>(type)];
        const std::size_t before = to.filled_bytes;
        if (!format::append_frame({to.buffers[to.filling].get(), to.capacity_bytes},
                                  to.filled_bytes, content)) {
            return errc::full;
        }
        queued_bytes_ += to.filled_bytes - before;
        if (content.destination < format::slots_max) {
            to.filling_destinations.set(content.destination);
        }
        is_leading_ = is_leading;
        const bool wanted = wake_when_ == wake_when::any_frame ||
                            (wake_when_ == wake_when::followed && !is_leading) ||
                            (wake_when_ != wake_when::never && queued_bytes_ >= fill_bytes_);
        if (wanted) {
            wake_when_ = wake_when::never;
            to_wake = std::move(waker_);
        }
    }
    if (to_wake) {
        to_wake->wake();
    }
    return {};
}

send_queue::level send_queue::filled() const noexcept {
    const std::lock_guard guard(lock_);
    return level_locked();
}

send_queue::level send_queue::arm(wake_when when, std::shared_ptr<waker> target) noexcept {
    const std::lock_guard guard(lock_);
    wake_when_ = when;
    waker_ = std::move(target);
    return level_locked();
}

send_queue::level send_queue::level_locked() const noexcept {
    level now{.bytes = 0, .oldest_ns = UINT64_MAX, .is_leading = is_leading_};
    for (const auto& each : lanes_) {
        now.bytes += each.filled_bytes + (each.drain_end - each.drain_begin);
        if (each.drain_begin != each.drain_end) {
            now.oldest_ns = std::min(now.oldest_ns, submitted_ns(draining(each)));
        } else if (each.filled_bytes != 0) {
            now.oldest_ns = std::min(
                now.oldest_ns, submitted_ns({each.buffers[each.filling].get(), each.filled_bytes}));
        }
    }
    return now;
}

bool send_queue::swap_if_drained(lane& which) noexcept {
    const std::lock_guard guard(lock_);
    which.filling = 1 - which.filling;
    which.drain_begin = 0;
    which.drain_end = which.filled_bytes;
    which.draining_destinations = std::exchange(which.filling_destinations, {});
    queued_bytes_ -= which.filled_bytes;
    which.filled_bytes = 0;
    return which.drain_end != 0;
}

std::optional<format::frame> send_queue::front(lane& from) noexcept {
    while (from.drain_begin != from.drain_end || swap_if_drained(from)) {
        const format::frame first = *format::frame_reader(draining(from)).next();
        if (!from.moved_early.test(0)) {
            return first;
        }
        pop(from, first);
    }
    return std::nullopt;
}

void send_queue::pop(lane& from, const format::frame& first) noexcept {
    from.drain_begin += format::frame_bytes(first.payload.size());
    from.moved_early >>= 1;
}

std::span<const format::frame> send_queue::move_front(lane& from, const format::frame& first,
                                                      std::span<std::byte> area,
                                                      std::size_t& offset) noexcept {
    moved_[0] = first;
    const bool may_combine = are_sets_allowed_ && from.may_combine;
    const auto members =
        std::span(moved_).first(may_combine ? gather_set(from, area.size() - offset) : 1);
    if (members.size() > 1) {
        format::append_datagram_set(area, offset, members);
        return members;
    }
    const auto encoded = draining(from).first(format::frame_bytes(first.payload.size()));
    return members.first(format::append_encoded(area, offset, encoded) ? 1 : 0);
}

// Adds to moved_[0] the next frame of each other node, if the two can be combined. Returns the
// number of members.
std::size_t send_queue::gather_set(lane& from, std::size_t room_bytes) noexcept {
    const format::frame& first = moved_[0];
    std::size_t members = 1;
    slot_set undecided = from.draining_destinations;
    format::frame_reader frames(draining(from));
    for (std::size_t index = 0; index < search_frames && undecided.any() && !frames.at_end();
         ++index) {
        const format::frame next = *frames.next();
        if (next.destination >= format::slots_max) {
            break;  // no frame may overtake one for all nodes
        }
        if (from.moved_early.test(index) || !undecided.test(next.destination)) {
            continue;
        }
        undecided.reset(next.destination);
        const std::size_t bytes = format::set_payload_bytes_max(members + 1, first.payload.size());
        if (bytes > format::max_payload_bytes || format::frame_bytes(bytes) > room_bytes) {
            break;
        }
        // The set has the time of its first member, which must not make another one look younger.
        if (index != 0 && next.submitted_ns >= first.submitted_ns &&
            format::are_combinable(first, next)) {
            from.moved_early.set(index);
            moved_[members++] = next;
        }
    }
    return members;
}

std::uint64_t send_queue::submitted_ns(std::span<const std::byte> encoded) noexcept {
    return format::frame_reader(encoded).next()->submitted_ns;
}

}  // namespace diskhb::engine
