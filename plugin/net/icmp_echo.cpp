// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/icmp_echo.hpp"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "base/bytes.hpp"
#include "plugin/net/udp_packet.hpp"

namespace diskhb::net {

namespace {

constexpr std::size_t echo_mark_offset = 4;
constexpr std::size_t echo_nonce_offset = 8;

}  // namespace

echo_request make_echo_request(bool is_v4, std::uint64_t nonce, echo_mark mark) noexcept {
    echo_request request{static_cast<std::byte>(is_v4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST)};
    store(request, echo_mark_offset, static_cast<std::uint32_t>(mark));
    std::memcpy(request.data() + echo_nonce_offset, &nonce, sizeof nonce);
    if (is_v4) {  // for IPv6, the kernel computes it
        put_word(request, 2, internet_checksum(request));
    }
    return request;
}

bool has_mark(std::span<const std::byte> bytes, echo_mark mark) noexcept {
    return bytes.size() >= echo_request().size() &&
           load<std::uint32_t>(bytes, echo_mark_offset) == static_cast<std::uint32_t>(mark);
}

std::optional<std::uint64_t> nonce_of_reply(std::span<const std::uint8_t> bytes, bool is_v4,
                                            bool is_raw) noexcept {
    if (is_raw && is_v4 && !bytes.empty()) {
        const auto ip_bytes = std::size_t{bytes[0]} % 16 * 4;
        bytes = bytes.subspan(std::min(ip_bytes, bytes.size()));
    }
    if (bytes.size() < echo_request().size() ||
        bytes[0] != (is_v4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY)) {
        return std::nullopt;
    }
    std::uint64_t nonce = 0;
    std::memcpy(&nonce, bytes.data() + echo_nonce_offset, sizeof nonce);
    return nonce;
}

bool pass_only_echoes(int fd, bool is_v4, echoes which) noexcept {
    const bool passes_requests = which == echoes::both;
    if (is_v4) {
        constexpr int icmp_filter = 1;  // <linux/icmp.h> clashes with the headers of glibc
        const std::uint32_t blocked =
            ~((passes_requests ? 1U << ICMP_ECHO : 0) | 1U << ICMP_ECHOREPLY);
        return setsockopt(fd, SOL_RAW, icmp_filter, &blocked, sizeof blocked) == 0;
    }
    icmp6_filter filter;
    ICMP6_FILTER_SETBLOCKALL(&filter);
    if (passes_requests) {
        ICMP6_FILTER_SETPASS(ICMP6_ECHO_REQUEST, &filter);
    }
    ICMP6_FILTER_SETPASS(ICMP6_ECHO_REPLY, &filter);
    return setsockopt(fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof filter) == 0;
}

}  // namespace diskhb::net
