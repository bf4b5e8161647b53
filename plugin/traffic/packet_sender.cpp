// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/packet_sender.hpp"

#include "base/clock.hpp"
#include "plugin/net/packet.hpp"
#include "plugin/traffic/merged_datagram.hpp"

namespace diskhb::ringd {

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
    if (!window_.may_send(to, std::chrono::nanoseconds(steady_ns()), ring_.unread,
                          ring_.window_kept)) {
        return outcome::unread;
    }
    if (ring_.submit(to, datagram)) {
        return outcome::refused;
    }
    constexpr std::size_t usual_bytes = 1500;
    window_.on_sent(std::max<std::size_t>(1, datagram.size() / usual_bytes));
    return outcome::sent;
}

}  // namespace diskhb::ringd
