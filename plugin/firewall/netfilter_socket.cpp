// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/firewall/netfilter_socket.hpp"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nfnetlink.h>

#include <algorithm>
#include <cerrno>

#include "plugin/net/netlink_reply.hpp"

namespace diskhb::firewall {

int netfilter_socket::send_all(std::span<const request> all) {
    if (!socket_) {
        mnl_socket* const opened =
            mnl_socket_open2(NETLINK_NETFILTER, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (opened == nullptr) {
            return errno;
        }
        socket_.reset(opened, mnl_socket_close);
    }
    constexpr std::size_t request_bytes_most = 256;
    std::vector<char> buffer(all.size() * request_bytes_most);
    std::size_t bytes = 0;
    for (const request& asked : all) {
        nlmsghdr* const message = mnl_nlmsg_put_header(&buffer[bytes]);
        message->nlmsg_type = static_cast<std::uint16_t>(asked.subsystem << 8 | asked.verb);
        message->nlmsg_flags = NLM_F_REQUEST | asked.flags;
        *static_cast<nfgenmsg*>(mnl_nlmsg_put_extra_header(message, sizeof(nfgenmsg))) = {
            asked.family, NFNETLINK_V0, htons(asked.resource)};
        asked.put_attributes(message);
        bytes += message->nlmsg_len;
    }
    return mnl_socket_sendto(socket_.get(), buffer.data(), bytes) < 0 ? errno : 0;
}

// Any error comes before the acknowledgement of the last change.
int netfilter_socket::transact(std::vector<request> changes) {
    changes.back().flags |= NLM_F_ACK;
    changes.insert(changes.begin(),
                   request{.verb = NFNL_MSG_BATCH_BEGIN, .resource = NFNL_SUBSYS_NFTABLES});
    changes.push_back({.verb = NFNL_MSG_BATCH_END, .resource = NFNL_SUBSYS_NFTABLES});
    const int error = send_all(changes);
    return error != 0 ? error : std::max(0, -count_replies());
}

int netfilter_socket::count_replies(const std::function<void(const nlmsghdr&)>& on_entry) {
    int count = 0;
    const int error = net::read_queued_reply(*socket_, [&](const nlmsghdr& entry) {
        ++count;
        on_entry(entry);
    });
    if (error != 0) {
        socket_.reset();  // the rest of this reply must not be taken for the next one
    }
    return error != 0 ? -error : count;
}

int netfilter_socket::fd() const noexcept {
    return socket_ ? mnl_socket_get_fd(socket_.get()) : -1;
}

}  // namespace diskhb::firewall
