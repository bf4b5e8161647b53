// SPDX-License-Identifier: BSD-3-Clause
// Checks whether an address responds to ICMP echo requests sent through a given interface,
// regardless of the routing table. This allows probing a gateway over the network while traffic to
// its prefixes is routed over the ring. References: icmp(7), SO_BINDTODEVICE in socket(7),
// IP_UNICAST_IF in ip(7), IPV6_UNICAST_IF in ipv6(7), RFC 792, RFC 4443. Use only on the main
// loop's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "plugin/net/ip_address.hpp"

namespace diskhb::net {

class gateway_probe {
  public:
    // `is_beyond`: the target is a host behind the gateway, not the gateway itself. Replies are
    // then accepted on any interface, because they may arrive over the ring: that happens if the
    // gateway is also a carrier of the route, and the route uses the ring. Throws setup_error:
    // exit_permission if this process has neither CAP_NET_RAW nor a group in
    // net.ipv4.ping_group_range.
    gateway_probe(boost::asio::io_context& loop, const ip_address& target, bool is_beyond);

    // Sends the next request through `interface` (empty: not yet known, which counts as no reply).
    // Returns whether the previous request was answered; nullopt on the first call.
    std::optional<bool> ask(const std::string& interface);
    // Why the last request could not be sent; empty if it was sent.
    const std::string& error() const noexcept { return error_; }

  private:
    void wait_for_answer();
    void read_answers();
    bool send(const std::string& interface);
    bool choose(const std::string& interface, unsigned index);

    const ip_address target_;
    const bool is_beyond_;
    const bool is_v4_;
    bool is_raw_ = false;  // a raw socket: IPv4 replies include the IP header
    boost::asio::posix::stream_descriptor socket_;
    unsigned chosen_index_ = 0;  // index of the interface in use; 0: not set yet
    std::uint64_t nonce_ = 0;    // identifies replies to the pending request
    bool asked_ = false;
    bool answered_ = false;
    std::string error_;
};

}  // namespace diskhb::net
