// SPDX-License-Identifier: BSD-3-Clause
#include "engine/send_queue.hpp"

#include <algorithm>
#include <utility>

#include "format/datagram_set.hpp"

namespace diskhb::engine {
namespace {

// Marks a gap; never written. As a frame for all nodes, it ends the search for a set.
constexpr format::frame gap{format::every_slot, format::frame_kind{}, 0, {}};

}  // namespace

send_queue::send_queue(std::size_t capacity_bytes, std::size_t fill_bytes,
                       const routed_share& routed, const datagram_classifier* classify)
    : routed_queue_bytes_(routed.queue_bytes),
      fill_bytes_(fill_bytes),
      routed_flush_bytes_(routed.flush_bytes),
      classify_(classify) {
    for (auto& each : lanes_) {
        each.capacity_bytes = is_routed(each) ? routed.queue_bytes : capacity_bytes;
        if (&each == &lanes_.back()) {
            each.capacity_bytes *= routed.has_relay_queue ? swift_queue_factor : 0;
        }
        while (each.buffers.size() < 2) {
            each.buffers.emplace_back(format::batch_header_bytes + each.capacity_bytes);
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
    const log::work_set work = log::work_of(content, classify_);
    const bool is_leading = (work & log::work::leading) != 0;
    std::shared_ptr<waker> to_wake;
    {
        const std::lock_guard guard(lock_);
        lane& to = lanes_[static_cast<std::size_t>(type)];
        const std::size_t before = to.filled_bytes;
        if (!append(to, content)) {
            return errc::full;
        }
        queued_bytes_ += to.filled_bytes - before;
        to.filling_work |= work;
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

bool send_queue::append(lane& to, const format::frame& content) noexcept {
    const auto area = to.buffers[to.filling].span().subspan(format::batch_header_bytes);
    if (is_routed(to) && !is_swift_lane(to) &&
        to.filled_bytes + format::frame_bytes(content.payload.size()) > routed_queue_bytes_) {
        return false;
    }
    slot_set destinations = to.filling_destinations;
    if (content.destination < format::slots_max) {
        destinations.set(content.destination);
    }
    // One block of a batch is left for inline frames. Frames for several nodes get no gaps: they
    // are copied anyway, to form sets.
    const std::size_t laid_bytes = to.filled_bytes - to.batch_begin;
    const bool needs_gap =
        batch_bytes_ != 0 && to.may_combine && laid_bytes != 0 &&
        laid_bytes + format::frame_bytes(content.payload.size()) + block_bytes_ > batch_bytes_ &&
        destinations.count() <= 1;
    const std::size_t begin = needs_gap ? after_gap(to.filled_bytes) : to.filled_bytes;
    std::size_t end = begin;
    if (!format::append_frame(area, end, content)) {
        return false;
    }
    if (needs_gap) {
        format::append_frame(area, to.filled_bytes, gap);
        to.batch_begin = begin;
    }
    to.filled_bytes = end;
    to.filling_destinations = destinations;
    return true;
}

std::size_t send_queue::after_gap(std::size_t offset) const noexcept {
    return (offset + format::batch_header_bytes + block_bytes_ - 1) / block_bytes_ * block_bytes_;
}

void send_queue::shape_batches(std::size_t block_bytes, std::size_t batch_bytes) noexcept {
    const std::lock_guard guard(lock_);
    block_bytes_ = block_bytes;
    batch_bytes_ = batch_bytes;
}

std::optional<send_queue::batch> send_queue::take_batch(std::size_t least_bytes,
                                                        std::uint64_t oldest_ns) noexcept {
    const auto has_frames = [this](lane& each) { return front(each).has_value(); };
    const auto from = std::ranges::find_if(lanes_, has_frames);
    if (batch_bytes_ == 0 || from == lanes_.end() || !from->may_combine ||
        from->drain_begin % block_bytes_ != 0 || from->draining_destinations.count() > 1 ||
        std::any_of(std::next(from), lanes_.end(), has_frames)) {
        return std::nullopt;
    }
    std::size_t bytes = 0;
    for (format::frame_reader frames(draining(*from)); !frames.at_end();) {
        const format::frame next = *frames.next();
        if (next.kind == gap.kind) {
            break;
        }
        if (next.submitted_ns < oldest_ns) {
            return std::nullopt;
        }
        bytes += format::frame_bytes(next.payload.size());
    }
    const auto rest = from->buffers[1 - from->filling].span().subspan(from->drain_begin);
    const std::size_t length_bytes = after_gap(bytes);
    if (bytes <= least_bytes || length_bytes > std::min(batch_bytes_, rest.size())) {
        return std::nullopt;
    }
    from->drain_begin = std::min(from->drain_begin + length_bytes, from->drain_end);
    return batch{rest.first(length_bytes), bytes};
}

std::size_t send_queue::queued_bytes() const noexcept {
    const std::lock_guard guard(lock_);
    return queued_bytes_;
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
        now.work |= each.filling_work;
        if (each.drain_begin != each.drain_end) {
            now.work |= each.draining_work;
            now.oldest_ns = std::min(now.oldest_ns, submitted_ns(draining(each)));
        } else if (each.filled_bytes != 0) {
            const auto frames =
                each.buffers[each.filling].span().subspan(format::batch_header_bytes);
            now.oldest_ns = std::min(now.oldest_ns, submitted_ns(frames));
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
    which.draining_work = std::exchange(which.filling_work, 0);
    which.filled_bytes = 0;
    which.batch_begin = 0;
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

bool send_queue::pop(lane& from, const format::frame& first) const noexcept {
    from.drain_begin += format::frame_bytes(first.payload.size());
    from.moved_early >>= 1;
    format::frame_reader rest(draining(from));
    const bool is_gap = !rest.at_end() && rest.next()->kind == gap.kind;
    from.drain_begin = is_gap ? after_gap(from.drain_begin) : from.drain_begin;
    return is_gap;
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
