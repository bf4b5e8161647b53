// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/bound_sockets.hpp"

#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>
#include <vector>

#include "plugin/net/ip_address.hpp"
#include "plugin/net/netlink_reply.hpp"

namespace diskhb::net {

int dump_sockets(const inet_diag_req_v2& wanted, std::vector<inet_diag_msg>& found,
                 std::span<const std::byte> filter) {
    std::vector<char> buffer(MNL_NLMSG_HDRLEN + sizeof wanted + MNL_ATTR_HDRLEN +
                             MNL_ALIGN(filter.size()));
    nlmsghdr* const request = mnl_nlmsg_put_header(buffer.data());
    request->nlmsg_type = SOCK_DIAG_BY_FAMILY;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    std::memcpy(mnl_nlmsg_put_extra_header(request, sizeof wanted), &wanted, sizeof wanted);
    if (!filter.empty()) {
        mnl_attr_put(request, INET_DIAG_REQ_BYTECODE, filter.size(), filter.data());
    }
    const std::unique_ptr<mnl_socket, decltype(&mnl_socket_close)> kernel(
        mnl_socket_open2(NETLINK_SOCK_DIAG, SOCK_CLOEXEC | SOCK_NONBLOCK), mnl_socket_close);
    if (!kernel || mnl_socket_sendto(kernel.get(), request, request->nlmsg_len) < 0) {
        return errno;
    }
    return read_queued_reply(*kernel, [&](const nlmsghdr& answer) {
        if (mnl_nlmsg_get_payload_len(&answer) >= sizeof(inet_diag_msg)) {
            std::memcpy(&found.emplace_back(), mnl_nlmsg_get_payload(&answer),
                        sizeof(inet_diag_msg));
        }
    });
}

std::set<int> interfaces_with_bound_servers() {
    std::vector<inet_diag_msg> servers;
    for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
        (void)dump_sockets({family, IPPROTO_TCP, 0, 0, 1U << TCP_LISTEN, {}}, servers);
        // A UDP socket without a peer has this state.
        (void)dump_sockets({family, IPPROTO_UDP, 0, 0, 1U << TCP_CLOSE, {}}, servers);
    }
    // DHCP, NTP, DHCPv6, mDNS and LLMNR.
    static const std::set<unsigned> of_the_link{67, 68, 123, 546, 547, 5353, 5355};
    std::set<int> found;
    for (const inet_diag_msg& one : servers) {
        const ip_address own =
            address_at(std::as_bytes(std::span(one.id.idiag_src)), 0,
                       one.idiag_family == AF_INET ? ip_family::v4 : ip_family::v6);
        if (one.id.idiag_if != 0 && !own.is_link_local() && !own.is_multicast() &&
            !of_the_link.contains(ntohs(one.id.idiag_sport))) {
            found.insert(static_cast<int>(one.id.idiag_if));
        }
    }
    return found;
}

}  // namespace diskhb::net
