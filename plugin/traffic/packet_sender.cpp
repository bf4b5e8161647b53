// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/packet_sender.hpp"

#include "base/clock.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/traffic/merged_datagram.hpp"

namespace diskhb::traffic {

packet_sender::packet_sender(packet_way ring) : ring_(std::move(ring)) {
    constexpr std::size_t heads_bytes_most = 64;
    buffer_.resize(heads_bytes_most + net::mtu_bytes_max);
}

void packet_sender::send(std::uint32_t to, std::span<const std::byte> head,
                         const net::offloaded_packet& packet, const report& tell) {
    const auto datagram = std::span(buffer_).subspan(merged_head_bytes);
    const auto room = datagram.subspan(head.size());
    std::ranges::copy(head, datagram.begin());
    const std::size_t whole_bytes = head.size() + packet.bytes.size();
    const std::uint16_t segment_bytes = net::segment_bytes_of(packet);
    if (segment_bytes != 0 && merged_head_bytes + whole_bytes <= max_datagram_bytes &&
        ring_.takes_merged(to)) {
        store_bytes(buffer_, 0, merged_head(segment_bytes));
        store_bytes(room, 0, packet.bytes);
        tell(submit(to, std::span(buffer_).first(merged_head_bytes + whole_bytes)), whole_bytes);
        return;
    }
    net::undo_offloads(packet.offloads, packet.bytes, room, [&](std::size_t size) {
        tell(submit(to, datagram.first(head.size() + size)), head.size() + size);
    });
}

packet_sender::outcome packet_sender::submit(std::uint32_t to,
                                             std::span<const std::byte> datagram) {
    constexpr std::size_t usual_bytes = 1500;
    const auto look_at_others = [this](std::uint32_t node_id) {
        const auto found = ring_.backlog_beside(node_id).value_or(node::backlog{0, UINT64_MAX});
        of_others_.limit_to(found.room_bytes / usual_bytes);
        return found.frames;
    };
    const std::chrono::nanoseconds now(steady_ns());
    if (!window_.may_send(to, now, ring_.unread, ring_.window_kept) ||
        !of_others_.may_send(to, now, look_at_others, ring_.window_kept)) {
        return outcome::unread;
    }
    if (ring_.submit(to, datagram)) {
        return outcome::refused;
    }
    const std::size_t packets = std::max<std::size_t>(1, datagram.size() / usual_bytes);
    window_.on_sent(packets);
    of_others_.on_sent(packets);
    return outcome::sent;
}

}  // namespace diskhb::traffic
