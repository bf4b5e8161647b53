// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/traffic/relay/lent_port.hpp"

#include <fmt/core.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netpacket/packet.h>

#include <boost/asio/post.hpp>
#include <cstring>
#include <system_error>

#include "base/bytes.hpp"
#include "plugin/net/offload.hpp"
#include "plugin/net/raw_io.hpp"
#include "plugin/ring/tun_device.hpp"

namespace diskhb::traffic {
namespace {

using socket_filter = std::vector<sock_filter>;

constexpr sock_filter take_frame = BPF_STMT(BPF_RET, UINT32_MAX);
constexpr sock_filter leave_frame = BPF_STMT(BPF_RET, 0);

constexpr sock_filter fetch(std::uint16_t size, int offset) {
    return {static_cast<std::uint16_t>(BPF_LD | BPF_ABS | size), 0, 0,
            static_cast<std::uint32_t>(offset)};
}
constexpr sock_filter skip_by(std::uint32_t value, std::uint8_t if_equal, std::uint8_t if_not) {
    return {BPF_JMP | BPF_JEQ, if_equal, if_not, value};
}

// ARP and neighbour discovery, also what this host sends: it may be the new holder.
socket_filter speech_filter() {
    return {fetch(BPF_H, 12),
            skip_by(ETH_P_ARP, 6, 0),
            skip_by(ETH_P_IPV6, 0, 6),
            fetch(BPF_B, ETH_HLEN + 6),
            skip_by(IPPROTO_ICMPV6, 0, 4),
            fetch(BPF_B, ETH_HLEN + 40),
            skip_by(ND_NEIGHBOR_SOLICIT, 1, 0),
            skip_by(ND_NEIGHBOR_ADVERT, 0, 1),
            take_frame,
            leave_frame};
}

// Keeps the host's own traffic in the kernel, by the last four bytes of the destination.
socket_filter data_filter(const std::set<net::ip_address>& addresses) {
    socket_filter code{fetch(BPF_W, SKF_AD_OFF + SKF_AD_PKTTYPE),
                       skip_by(PACKET_HOST, 1, 0),
                       leave_frame,
                       fetch(BPF_H, 12),
                       skip_by(ETH_P_IP, 0, 2),
                       fetch(BPF_W, ETH_HLEN + 16),
                       BPF_STMT(BPF_JMP, 1),
                       fetch(BPF_W, ETH_HLEN + 36)};
    for (const net::ip_address& each : addresses) {
        std::uint32_t end = 0;
        std::memcpy(&end, &each.bytes.at(each.size_bytes() - sizeof end), sizeof end);
        code.insert(code.end(), {skip_by(ntohl(end), 0, 1), take_frame});
    }
    code.push_back(leave_frame);
    return code;
}

// The socket also sees the frames of VLANs on the port, which are other networks. The id 0 only
// gives a frame a priority.
bool set_filter(const owned_fd& socket, socket_filter code) {
    code.insert(code.begin(), {fetch(BPF_W, SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT), skip_by(0, 3, 0),
                               fetch(BPF_W, SKF_AD_OFF + SKF_AD_VLAN_TAG),
                               BPF_JUMP(BPF_JMP | BPF_JSET, 0xfff, 0, 1), leave_frame});
    return net::attach_filter(socket.get(), code);
}

owned_fd open_port(const net::link_info& link, socket_filter code,
                   std::initializer_list<int> options) {
    owned_fd made(socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const auto turn_on = [&, on = 1](int option) {
        return setsockopt(made.get(), SOL_PACKET, option, &on, sizeof on) == 0;
    };
    const sockaddr_ll port{AF_PACKET, htons(ETH_P_ALL), link.index, 0, 0, 0, {}};
    if (!made || !set_filter(made, std::move(code)) || !std::ranges::all_of(options, turn_on) ||
        bind(made.get(), reinterpret_cast<const sockaddr*>(&port), sizeof port) != 0) {
        throw setup_error(
            exit_failed,
            fmt::format("cannot relay on {}: no packet socket: {}; diskhbd needs CAP_NET_RAW",
                        link.name, std::generic_category().message(errno)));
    }
    constexpr int buffer_bytes = 1 << 20;
    for (const int option : {SO_RCVBUFFORCE, SO_SNDBUFFORCE}) {
        (void)setsockopt(made.get(), SOL_SOCKET, option, &buffer_bytes, sizeof buffer_bytes);
    }
    return made;
}

// Otherwise neither the switch nor the NIC passes the questions for an IPv6 address.
owned_fd join_groups(int index, const std::set<net::ip_address>& addresses) {
    owned_fd made(socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    for (const net::ip_address& each : addresses) {
        if (each.family == net::ip_family::v6) {
            ipv6_mreq group{{}, static_cast<unsigned>(index)};
            std::memcpy(&group.ipv6mr_multiaddr, net::solicited_group(each).bytes.data(),
                        sizeof(in6_addr));
            (void)setsockopt(made.get(), IPPROTO_IPV6, IPV6_JOIN_GROUP, &group, sizeof group);
        }
    }
    return made;
}

}  // namespace

lent_port::lent_port(const net::link_info& link, relay_link& ring, boost::asio::thread_pool& slow)
    : index_(link.index),
      ring_(ring),
      slow_(slow),
      speech_(open_port(link, speech_filter(), {})),
      data_(open_port(link, data_filter({}), {PACKET_VNET_HDR, PACKET_IGNORE_OUTGOING})),
      stray_(net::mtu_bytes_max),
      sender_(ring.make_sender()),
      speech_reader_("arp:" + link.name, speech_.get()),
      data_reader_(link.name, data_.get()) {
    speech_reader_.start({[this](auto frame) { on_speech(frame); }, [] {}}, {.niceness = 1});
    data_reader_.start({[this](auto bytes) { on_frame(bytes); }, [] {}}, {.niceness = 10});
}

void lent_port::close() {
    speech_reader_.stop();
    data_reader_.stop();
    // Closing these waits for the kernel too.
    boost::asio::post(
        slow_, [sockets = std::tuple(std::move(groups_), std::move(speech_), std::move(data_))] {});
}

void lent_port::update(port_surroundings surroundings, std::size_t arp_limit) {
    const std::lock_guard guard(lock_);
    port_ = std::move(surroundings);
    budget_.limit_arp(arp_limit);
}

void lent_port::with_claims(const std::function<void(address_claims&)>& action) {
    const std::lock_guard guard(lock_);
    action(claims_);
    claims_.step(relay_now());
    hops_.step(relay_now());
    take_addresses(claims_.taken());
    speak();
}

void lent_port::take_addresses(const std::set<net::ip_address>& addresses) {
    if (taken_ != addresses && set_filter(data_, data_filter(addresses))) {
        taken_ = addresses;
        boost::asio::post(slow_, [groups = groups_, index = index_, addresses] {
            *groups = join_groups(index, addresses);
        });
    }
}

void lent_port::speak() {
    for (const net::neighbour_message& each : budget_.take_messages()) {
        const auto frame = net::frame_of(each, port_.mac);
        (void)::send(speech_.get(), frame.data(), frame.size(), 0);
    }
}

void lent_port::transmit(const net::mac_address& to, std::span<const std::byte> packet,
                         const net::offload_header& offloads) const {
    const auto header =
        net::ethernet_header(to, port_.mac, static_cast<net::ip_family>(packet.front() >> 4));
    (void)ringd::write_offloaded(data_, offloads, {header, packet});
}

void lent_port::on_speech(std::span<const std::byte> frame) {
    const auto message = net::parse_neighbour_frame(frame);
    if (!message || message->speaker.mac[0] % 2 != 0) {
        return;
    }
    const std::lock_guard guard(lock_);
    claims_.hear(*message, relay_now());
    for (const auto& packet : hops_.hear(message->speaker, relay_now())) {
        transmit(message->speaker.mac, packet);
    }
    speak();
}

void lent_port::on_frame(std::span<const std::byte> bytes) {
    net::offload_header offloads;
    const auto frame = bytes.subspan(std::min(sizeof offloads, bytes.size()));
    const auto packet = net::packet_in(frame);
    const auto parsed = net::parse_ip_packet(packet);
    if (!parsed) {
        return;
    }
    std::memcpy(&offloads, bytes.data(), sizeof offloads);
    const net::station sender{parsed->source, net::mac_at(frame, ETH_ALEN)};
    std::unique_lock guard(lock_);
    const auto way = claims_.way_to(parsed->destination, sender.mac, relay_now());
    if (way.stray_to && !port_.filter.nodes.contains(sender.address)) {
        net::undo_offloads(offloads, packet, stray_, [&, to = *way.stray_to](std::size_t size) {
            transmit(to, std::span(stray_).first(size));
        });
    } else if (way.node_id != 0 && port_.filter.pass(relay_kind::inbound, packet)) {
        hops_.guess(sender, relay_now());
        guard.unlock();
        std::array<std::byte, inbound_head_bytes> head{static_cast<std::byte>(relay_kind::inbound)};
        store_bytes(head, 1, std::as_bytes(std::span(sender.mac)));
        ring_.send(sender_, way.node_id, head, {offloads, packet});
    }
}

bool lent_port::send(std::uint32_t from, ring_datagram datagram) {
    const auto bytes = datagram.bytes.subspan(outbound_head_bytes);
    const auto offloads = net::offloads_for(bytes, datagram.segment_bytes, ETH_HLEN);
    const auto now = relay_now();
    const std::lock_guard guard(lock_);
    const auto packet = port_.filter.pass(relay_kind::outbound, bytes);
    if (!packet || !offloads || !claims_.may_send(from, packet->source, now)) {
        return false;
    }
    // The kernel does not hold merged segments against the MTU. They wait for no next hop either:
    // TCP repeats a single one.
    const bool fits = std::uint32_t{offloads->header_bytes} + offloads->segment_bytes <=
                      ETH_HLEN + port_.mtu_bytes;
    const auto to = hops_.find(net::address_at(datagram.bytes, 1, packet->source.family),
                               datagram.segment_bytes == 0 ? bytes : bytes.first(0), now);
    if (to && fits) {
        transmit(*to, bytes, *offloads);
    }
    speak();
    return true;
}

}  // namespace diskhb::traffic
