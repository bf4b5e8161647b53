// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ringd/path/expiring_set.hpp"

#include <arpa/inet.h>
#include <endian.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <cerrno>

namespace diskhb::ringd {

namespace {

// Upper limits, with the headers of all attributes.
constexpr std::size_t message_bytes = 64 + 2 * NFT_NAME_MAXLEN;
constexpr std::size_t element_bytes = 32;

boost::system::error_code error_of(int number) {
    return {number, boost::system::system_category()};
}

// A sequence of netlink messages in a buffer that is known to be large enough.
class message_batch {
  public:
    explicit message_batch(std::size_t bytes) : buffer_(bytes) {}

    nlmsghdr* add(std::uint16_t type, std::uint16_t flags) {
        used_ += last_ == nullptr ? 0 : last_->nlmsg_len;
        last_ = mnl_nlmsg_put_header(&buffer_[used_]);
        last_->nlmsg_type = type;
        last_->nlmsg_flags = NLM_F_REQUEST | flags;
        auto* const fixed =
            static_cast<nfgenmsg*>(mnl_nlmsg_put_extra_header(last_, sizeof(nfgenmsg)));
        fixed->nfgen_family = NFPROTO_INET;
        fixed->res_id = htons(NFNL_SUBSYS_NFTABLES);
        return last_;
    }
    nlmsghdr* add_for_set(unsigned verb, const std::string& table, const std::string& set) {
        nlmsghdr* const message = add(static_cast<std::uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | verb),
                                      verb == NFT_MSG_NEWSETELEM ? NLM_F_CREATE : 0);
        mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_TABLE, table.c_str());
        mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, set.c_str());
        return message;
    }
    std::span<const char> finish() {
        const std::size_t end_bytes = add(NFNL_MSG_BATCH_END, 0)->nlmsg_len;
        return std::span(buffer_).first(used_ + end_bytes);
    }

  private:
    std::vector<char> buffer_;
    std::size_t used_ = 0;
    nlmsghdr* last_ = nullptr;
};

void put_elements(nlmsghdr* message, const set_content& set, std::chrono::milliseconds timeout) {
    nlattr* const list = mnl_attr_nest_start(message, NFTA_SET_ELEM_LIST_ELEMENTS);
    for (const auto& key : set.keys) {
        nlattr* const element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
        nlattr* const data = mnl_attr_nest_start(message, NFTA_SET_ELEM_KEY);
        mnl_attr_put(message, NFTA_DATA_VALUE, key.size(), key.data());
        mnl_attr_nest_end(message, data);
        mnl_attr_put_u64(message, NFTA_SET_ELEM_TIMEOUT,
                         htobe64(static_cast<std::uint64_t>(timeout.count())));
        mnl_attr_nest_end(message, element);
    }
    mnl_attr_nest_end(message, list);
}

}  // namespace

std::vector<std::uint8_t> key_of(const net::ip_address& address, std::uint16_t port) {
    std::vector<std::uint8_t> key(address.size_bytes() + 4);  // each part is padded to 4 bytes
    std::copy_n(address.bytes.begin(), address.size_bytes(), key.begin());
    key[address.size_bytes()] = static_cast<std::uint8_t>(port >> 8);
    key[address.size_bytes() + 1] = static_cast<std::uint8_t>(port);
    return key;
}

boost::system::error_code expiring_sets::replace(std::span<const set_content> sets,
                                                 std::chrono::milliseconds timeout) {
    std::size_t bytes = 2 * message_bytes;
    for (const set_content& set : sets) {
        bytes += 2 * message_bytes;
        for (const auto& key : set.keys) {
            bytes += element_bytes + key.size();
        }
    }
    message_batch batch(bytes);
    batch.add(NFNL_MSG_BATCH_BEGIN, 0);
    for (const set_content& set : sets) {
        batch.add_for_set(NFT_MSG_DELSETELEM, table_, set.name);  // without elements: all
        // To the kernel, a timeout of zero means for ever.
        if (!set.keys.empty() && timeout.count() > 0) {
            put_elements(batch.add_for_set(NFT_MSG_NEWSETELEM, table_, set.name), set, timeout);
        }
    }
    return transact(batch.finish());
}

// The kernel has queued its errors, if any, when the sending call returns.
boost::system::error_code expiring_sets::transact(std::span<const char> batch) {
    if (!socket_) {
        mnl_socket* const opened =
            mnl_socket_open2(NETLINK_NETFILTER, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (opened == nullptr) {
            return error_of(errno);
        }
        socket_.reset(opened, mnl_socket_close);
    }
    if (mnl_socket_sendto(socket_.get(), batch.data(), batch.size()) < 0) {
        return error_of(errno);
    }
    boost::system::error_code error;
    // An error repeats its request, which is cut off here.
    struct {
        nlmsghdr header;
        nlmsgerr content;
    } reply{};
    while (recv(mnl_socket_get_fd(socket_.get()), &reply, sizeof reply, 0) == sizeof reply) {
        if (!error && reply.header.nlmsg_type == NLMSG_ERROR) {
            error = error_of(-reply.content.error);
        }
    }
    return error;
}

}  // namespace diskhb::ringd
