// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/tap/tapped_flow.hpp"

#include <linux/pkt_sched.h>

#include <boost/asio/ip/udp.hpp>

#include "base/clock.hpp"
#include "plugin/net/endpoint.hpp"

namespace diskhb::paths {

namespace {

// The fragments of a message are read within this time of each other.
constexpr std::chrono::milliseconds fragments_apart{15};
// A node reads all frames in order, so unread copies would delay the ring's own packets.
constexpr std::uint64_t unread_frames_most = 2048;

// Without IP_RECVERR and unconnected, so that no ICMP error fails a later receipt.
owned_fd receipt_socket(const net::ip_address& own) {
    const boost::asio::ip::udp::endpoint here(net::to_asio(own), 0);
    owned_fd made(socket(here.protocol().family(), SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const bool is_bound =
        made && bind(made.get(), here.data(), static_cast<socklen_t>(here.size())) == 0;
    return is_bound ? std::move(made) : owned_fd();
}

}  // namespace

tapped_flow::tapped_flow(const flow_order& order)
    : book_(static_cast<std::uint32_t>(random_incarnation())) {
    set_order(order);
}

void tapped_flow::set_order(const flow_order& order) noexcept {
    order_ = order;
    policy_.set_wait(order.wait);
    policy_.copy_until(order.copy_until);
}

void tapped_flow::take_sent(const net::udp_view& packet, std::uint32_t interface,
                            std::uint64_t place, bool is_fresh, time now) noexcept {
    interface_ = interface;
    const auto kind = net::kind_of(packet.payload, order_.knet, order_.data_mtu,
                                   now - last_at_ < fragments_apart ? last_bytes_ : 0);
    // knet expects to lose such probes.
    if (kind == net::knet_kind::mtu_probe) {
        return;
    }
    last_at_ = now;
    last_bytes_ = packet.payload_bytes;
    const bool is_whole = packet.payload.size() == packet.payload_bytes;
    policy_.take({now, place, notes::mark_of(packet.payload, packet.payload_bytes),
                  packet.payload_bytes, kind == net::knet_kind::data && is_whole && is_fresh});
}

void tapped_flow::take_received(notes::packet_mark mark, std::uint8_t traffic_class, time now) {
    traffic_class_ = traffic_class;
    book_.add(mark);
    if (book_.is_full()) {
        send_receipt(now);
    }
}

void tapped_flow::take_receipt(std::span<const std::byte> bytes, time now) noexcept {
    if (const auto answer = notes::parse_receipt(bytes)) {
        policy_.take(*answer, now);
    }
}

void tapped_flow::note_blindness(time now) {
    if (book_.has_news()) {
        send_receipt(now);
    }
    book_.skip();
}

bool tapped_flow::step(const packet_log& log, copy_budget& budget, time now) {
    // The sender must not take what this node drops for a loss on the network.
    if (order_.drops_token) {
        note_blindness(now);
    }
    if (book_.has_news() && now - receipt_at_ >= receipt_interval) {
        send_receipt(now);
    }
    policy_.step(now);
    const std::uint64_t before = copied_;
    const std::uint32_t to = order_.ends.node_id;
    while (order_.ring != nullptr && budget.allows(now)) {
        // By the clock, since this thread may have been stopped after `now`.
        const auto packet = policy_.next_copy(time(system_clock().now_ns()));
        if (!packet ||
            (copied_ == before && order_.ring->engine().unread_by(to) >= unread_frames_most)) {
            break;
        }
        const auto bytes = log.at(packet->place, packet->bytes);
        if (!bytes.empty() && order_.ring->packets().send_copy(to, bytes)) {
            budget.spend(bytes.size(), order_.batch_interval, now);
            ++copied_;
        }
    }
    return copied_ != before;
}

void tapped_flow::add_to(flow_report& report) noexcept {
    report.tally.add(policy_.take_tally());
    report.tally.copied += std::exchange(copied_, 0);
    report.interface = interface_;
}

// A receipt that cannot be sent is lost.
void tapped_flow::send_receipt(time now) {
    receipt_at_ = now;
    const auto bytes = book_.write();
    if (!socket_) {
        socket_ = receipt_socket(order_.ends.own);
        socket_class_ = -1;
    }
    // With knet's class, receipts pass a congestion that its packets pass.
    if (std::exchange(socket_class_, traffic_class_) != traffic_class_) {
        const bool is_v4 = order_.ends.own.family == net::ip_family::v4;
        const int priority = TC_PRIO_INTERACTIVE;
        (void)setsockopt(socket_.get(), is_v4 ? IPPROTO_IP : IPPROTO_IPV6,
                         is_v4 ? IP_TOS : IPV6_TCLASS, &socket_class_, sizeof socket_class_);
        (void)setsockopt(socket_.get(), SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority);
    }
    const boost::asio::ip::udp::endpoint to(net::to_asio(order_.ends.other),
                                            order_.ends.receipt_port);
    (void)sendto(socket_.get(), bytes.data(), bytes.size(), 0, to.data(),
                 static_cast<socklen_t>(to.size()));
}

}  // namespace diskhb::paths
