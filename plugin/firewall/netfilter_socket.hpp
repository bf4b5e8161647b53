// SPDX-License-Identifier: BSD-3-Clause
// A netlink socket for requests to netfilter. It never waits for a reply: the kernel has queued
// that when the request is sent. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

struct mnl_socket;
struct nlmsghdr;

namespace diskhb::firewall {

class netfilter_socket {
  public:
    struct request {
        unsigned subsystem = 0;
        unsigned verb = 0;
        std::uint16_t flags = 0;
        std::uint8_t family = 0;
        std::uint16_t resource = 0;
        std::function<void(nlmsghdr*)> put_attributes = [](nlmsghdr*) {};  // at most 200 bytes
    };

    // Opens the socket if necessary. Returns 0 or an errno.
    int send(const request& asked) { return send_all({&asked, 1}); }
    // Makes all these changes to nftables, or none. Waits while another program changes the rules.
    // Returns 0 or an errno. REQUIRES: at least one change.
    int transact(std::vector<request> changes);
    // Reads the reply to a request with NLM_F_ACK or NLM_F_DUMP. Returns the number of its entries,
    // or a negative errno.
    int count_replies(const std::function<void(const nlmsghdr&)>& on_entry = [](const nlmsghdr&) {
    });
    int fd() const noexcept;  // -1 before the first request

  private:
    int send_all(std::span<const request> all);

    std::shared_ptr<mnl_socket> socket_;
};

}  // namespace diskhb::firewall
