// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/trunk_socket.hpp"

#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/in.h>
#include <netpacket/packet.h>

#include <array>
#include <cstring>

#include "base/bytes.hpp"
#include "plugin/net/frame_socket.hpp"
#include "plugin/net/raw_io.hpp"

namespace diskhb::net {
namespace {

// The NIC also carries the frames of frame_socket, for the networks above it.
constexpr std::uint32_t call_magic = 0x76626864;  // "dhbv"
constexpr std::size_t tag_bytes = 4;
constexpr std::size_t call_bytes = 10;
constexpr std::uint16_t vlan_id_most = 4094;

}  // namespace

// Only a socket for all protocols sees a frame before the bridge takes it. A socket that fails
// hears nothing, and so proves nothing.
trunk_socket::trunk_socket(int nic_index)
    : nic_index_(nic_index), fd_(socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    std::array<sock_filter, 4> code{
        {BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                  static_cast<std::uint32_t>(SKF_AD_OFF + SKF_AD_PROTOCOL)),
         BPF_JUMP(BPF_JMP | BPF_JEQ, frame_socket::type, 0, 1), BPF_STMT(BPF_RET, call_bytes),
         BPF_STMT(BPF_RET, 0)}};
    const sockaddr_ll nic{AF_PACKET, htons(ETH_P_ALL), nic_index, 0, 0, 0, {}};
    if (fd_.get() >= 0 && attach_filter(fd_.get(), code) &&
        set_socket_option(fd_.get(), SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)) {
        (void)bind(fd_.get(), reinterpret_cast<const sockaddr*>(&nic), sizeof nic);
    }
}

// A switch may change the tag, so the frame repeats the id.
void trunk_socket::send(vlan_call call) {
    std::array<std::byte, tag_bytes + ETH_ZLEN - ETH_HLEN> bytes{};
    const std::array tag{htons(call.vlan_id), htons(frame_socket::type)};
    std::memcpy(bytes.data(), tag.data(), tag_bytes);
    store(bytes, tag_bytes, call_magic);
    store(bytes, tag_bytes + 4, call.call_sign);
    store(bytes, tag_bytes + 8, call.vlan_id);
    broadcast(fd_.get(), nic_index_, ETH_P_8021Q, bytes);
}

std::vector<vlan_call> trunk_socket::heard() {
    std::vector<vlan_call> found;
    std::array<std::byte, call_bytes> buffer{};
    receive_packets(fd_.get(), buffer, frame_socket::read_most, [&](const received_packet& got) {
        if (got.bytes.size() == call_bytes && load<std::uint32_t>(got.bytes, 0) == call_magic &&
            load<std::uint16_t>(got.bytes, 8) <= vlan_id_most) {
            found.push_back({load<std::uint16_t>(got.bytes, 8), load<std::uint32_t>(got.bytes, 4)});
        }
    });
    return found;
}

}  // namespace diskhb::net
