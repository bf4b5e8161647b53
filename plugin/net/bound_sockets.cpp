// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/net/bound_sockets.hpp"

#include <libmnl/libmnl.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstring>
#include <memory>
#include <vector>

#include "plugin/net/ip_address.hpp"

namespace diskhb::net {
namespace {

int take_bound_server(const nlmsghdr* message, void* found) {
    // DHCP, NTP, DHCPv6, mDNS and LLMNR.
    static const std::set<unsigned> of_the_link{67, 68, 123, 546, 547, 5353, 5355};
    inet_diag_msg one{};
    if (mnl_nlmsg_get_payload_len(message) < sizeof one) {
        return MNL_CB_OK;
    }
    std::memcpy(&one, mnl_nlmsg_get_payload(message), sizeof one);
    const ip_address own = address_at(std::as_bytes(std::span(one.id.idiag_src)), 0,
                                      one.idiag_family == AF_INET ? ip_family::v4 : ip_family::v6);
    if (one.id.idiag_if != 0 && !own.is_link_local() && !own.is_multicast() &&
        !of_the_link.contains(ntohs(one.id.idiag_sport))) {
        static_cast<std::set<int>*>(found)->insert(static_cast<int>(one.id.idiag_if));
    }
    return MNL_CB_OK;
}

void dump_bound_servers(const inet_diag_req_v2& wanted, std::set<int>& found) {
    const std::unique_ptr<mnl_socket, decltype(&mnl_socket_close)> kernel(
        mnl_socket_open2(NETLINK_SOCK_DIAG, SOCK_CLOEXEC | SOCK_NONBLOCK), mnl_socket_close);
    std::vector<char> buffer(32768);
    nlmsghdr* const request = mnl_nlmsg_put_header(buffer.data());
    request->nlmsg_type = SOCK_DIAG_BY_FAMILY;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    std::memcpy(mnl_nlmsg_put_extra_header(request, sizeof wanted), &wanted, sizeof wanted);
    if (!kernel || mnl_socket_sendto(kernel.get(), request, request->nlmsg_len) < 0) {
        return;
    }
    for (int next = MNL_CB_OK; next == MNL_CB_OK;) {
        const auto size = mnl_socket_recvfrom(kernel.get(), buffer.data(), buffer.size());
        next = size <= 0 ? MNL_CB_STOP
                         : mnl_cb_run(buffer.data(), static_cast<std::size_t>(size), 0, 0,
                                      take_bound_server, &found);
    }
}

}  // namespace

std::set<int> interfaces_with_bound_servers() {
    std::set<int> found;
    for (const std::uint8_t family : {std::uint8_t{AF_INET}, std::uint8_t{AF_INET6}}) {
        dump_bound_servers({family, IPPROTO_TCP, 0, 0, 1U << TCP_LISTEN, {}}, found);
        // A UDP socket without a peer has this state.
        dump_bound_servers({family, IPPROTO_UDP, 0, 0, 1U << TCP_CLOSE, {}}, found);
    }
    return found;
}

}  // namespace diskhb::net
