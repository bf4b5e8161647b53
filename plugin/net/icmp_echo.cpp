// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/icmp_echo.hpp"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "plugin/net/udp_packet.hpp"

namespace diskhb::net {

namespace {

constexpr std::size_t echo_nonce_offset = 8;

}  // namespace

echo_request make_echo_request(bool is_v4, std::uint64_t nonce) noexcept {
    echo_request request{static_cast<std::byte>(is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST)};
    std::memcpy(request.data() + echo_nonce_offset, &nonce, sizeof nonce);
    if (is_v4) {  // for IPv6, the kernel computes it
        put_word(request, 2, internet_checksum(request));
    }
    return request;
}

bool is_echo_reply(std::span<const std::uint8_t> bytes, bool is_v4, bool is_raw,
                   std::uint64_t nonce) noexcept {
    if (is_raw && is_v4 && !bytes.empty()) {
        const auto ip_bytes = std::size_t{bytes[0]} % 16 * 4;
        bytes = bytes.subspan(std::min(ip_bytes, bytes.size()));
    }
    // Other hosts cannot guess the nonce, so this must be the reply to our request.
    return bytes.size() >= echo_request().size() &&
           bytes[0] == (is_v4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY) &&
           std::memcmp(bytes.data() + echo_nonce_offset, &nonce, sizeof nonce) == 0;
}

bool pass_only_echoes(int fd, bool is_v4) noexcept {
    if (is_v4) {
        constexpr int icmp_filter = 1;  // <linux/icmp.h> clashes with the headers of glibc
        const std::uint32_t blocked = ~(1U << ICMP_ECHO | 1U << ICMP_ECHOREPLY);
        return setsockopt(fd, SOL_RAW, icmp_filter, &blocked, sizeof blocked) == 0;
    }
    icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REQUEST, &filter);
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
    return setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter) == 0;
}

}  // namespace diskhb::net
