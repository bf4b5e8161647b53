// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/paths/tap/packet_log.hpp"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_log.h>

#include <cerrno>
#include <utility>

namespace diskhb::paths {

namespace {

constexpr int socket_bytes = 8 << 20;

void put_binding(nlmsghdr* message) {
    const nfulnl_msg_config_mode whole{htonl(UINT16_MAX), NFULNL_COPY_PACKET, 0};
    mnl_attr_put_u8(message, NFULA_CFG_CMD, NFULNL_CFG_CMD_BIND);
    mnl_attr_put(message, NFULA_CFG_MODE, sizeof whole, &whole);
    mnl_attr_put_u32(message, NFULA_CFG_TIMEOUT, htonl(1));  // hundredths of a second
}

int take_attribute(const nlattr* attribute, void* target) {
    auto& packet = *static_cast<logged_packet*>(target);
    const unsigned type = attribute->nla_type;
    if (type == NFULA_PAYLOAD) {
        packet.bytes = {static_cast<const std::byte*>(mnl_attr_get_payload(attribute)),
                        mnl_attr_get_payload_len(attribute)};
    } else if (type == NFULA_IFINDEX_OUTDEV && mnl_attr_validate(attribute, MNL_TYPE_U32) == 0) {
        packet.is_outbound = true;
        packet.interface = ntohl(mnl_attr_get_u32(attribute));
    }
    return MNL_CB_OK;
}

}  // namespace

int packet_log::open() {
    int error = 0;
    for (std::uint16_t group = first_group; group < first_group + group_count; ++group) {
        error = socket_.send(
            {NFNL_SUBSYS_ULOG, NFULNL_MSG_CONFIG, NLM_F_ACK, AF_UNSPEC, group, put_binding});
        error = error != 0 ? error : std::max(0, -socket_.count_replies());
        if (error == 0) {
            group_ = group;
            for (const int option : {SO_RCVBUF, SO_RCVBUFFORCE}) {  // a container lacks the second
                (void)setsockopt(fd(), SOL_SOCKET, option, &socket_bytes, sizeof socket_bytes);
            }
        }
        if (error != EPERM) {  // which is the answer for a group that is taken
            break;
        }
    }
    return error;
}

void packet_log::set_prompt(bool is_prompt) {
    if (!group_ || std::exchange(is_prompt_, is_prompt) == is_prompt) {
        return;
    }
    const auto put_limits = [is_prompt](nlmsghdr* message) {
        mnl_attr_put_u32(message, NFULA_CFG_QTHRESH, htonl(is_prompt ? 1 : 1000));
        mnl_attr_put_u32(message, NFULA_CFG_NLBUFSIZ, htonl(is_prompt ? 7872 : 32000));
    };
    (void)socket_.send({NFNL_SUBSYS_ULOG, NFULNL_MSG_CONFIG, 0, AF_UNSPEC, *group_, put_limits});
}

packet_log::outcome packet_log::read(const std::function<void(const logged_packet&)>& on_packet) {
    if (const std::size_t left = kept_bytes - next_place_ % kept_bytes; left < batch_bytes_most) {
        next_place_ += left;
    }
    void* const batch = &kept_[next_place_ % kept_bytes];
    // Without a group, it fails as it should.
    // NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions)
    const ssize_t size = recv(fd(), batch, batch_bytes_most, MSG_DONTWAIT);
    if (size < 0) {
        return errno == ENOBUFS ? outcome::overflow : outcome::empty;
    }
    auto left = static_cast<int>(size);
    for (const auto* message = static_cast<const nlmsghdr*>(batch); mnl_nlmsg_ok(message, left);
         message = mnl_nlmsg_next(message, &left)) {
        if (message->nlmsg_type == (NFNL_SUBSYS_ULOG << 8 | NFULNL_MSG_PACKET)) {
            logged_packet packet;
            mnl_attr_parse(message, sizeof(nfgenmsg), take_attribute, &packet);
            on_packet(packet);
        }
    }
    next_place_ += NLMSG_ALIGN(static_cast<std::uint32_t>(size));
    return outcome::packets;
}

std::uint64_t packet_log::place_of(std::span<const std::byte> part) const noexcept {
    return next_place_ + static_cast<std::size_t>(part.data() - &kept_[next_place_ % kept_bytes]);
}

std::span<const std::byte> packet_log::at(std::uint64_t place, std::size_t bytes) const noexcept {
    return next_place_ > place + kept_bytes ? std::span<const std::byte>()
                                            : std::span(kept_).subspan(place % kept_bytes, bytes);
}

}  // namespace diskhb::paths
