// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/arp_listener.hpp"

#include <net/ethernet.h>
#include <netinet/in.h>

#include <array>

#include "plugin/net/raw_io.hpp"

namespace diskhb::net {

arp_listener::arp_listener()
    : fd_(socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, htons(ETH_P_ARP))) {}

std::vector<std::pair<int, station>> arp_listener::askers() {
    constexpr unsigned read_most = 64;
    std::vector<std::pair<int, station>> found;
    std::array<std::byte, ETH_ZLEN> buffer{};
    receive_packets(fd_.get(), buffer, read_most, [&](const received_packet& got) {
        if (const auto message = parse_neighbour_frame(got.bytes); message && message->asks_for) {
            found.emplace_back(got.interface_index, message->speaker);
        }
    });
    return found;
}

}  // namespace diskhb::net
