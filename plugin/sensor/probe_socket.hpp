// SPDX-License-Identifier: BSD-3-Clause
// The UDP socket for the probes of one of this node's addresses. No loop waits for it: the kernel
// stamps what arrives, so that can wait for the next step. Not thread-safe.
#pragma once

#include <boost/asio/ip/udp.hpp>
#include <chrono>
#include <functional>

#include "base/owned_fd.hpp"
#include "plugin/sensor/probe_rounds.hpp"

namespace diskhb::ringd {

class probe_socket {
  public:
    // Called for probes to this address and for replies to its probes, but only if they come from
    // the other address that they name. The listener must verify a firewall test itself.
    using listener =
        std::function<void(const sensor::probe_datagram&, std::chrono::nanoseconds waited)>;

    probe_socket(boost::asio::io_context& loop, const net::ip_address& own, std::uint16_t port)
        : loop_(loop), own_(own), port_(port) {}

    // Does nothing if the socket is open.
    boost::system::error_code open();
    // Never blocks. A probe that cannot be sent is lost.
    sensor::probe_rounds::dispatch send(const sensor::probe_datagram& datagram,
                                        std::size_t least_bytes);
    // Reads what waits.
    void read(const listener& on_probe);
    // The largest datagram that the route to this address takes; 0 if there is no route.
    std::uint32_t datagram_bytes_most(const net::ip_address& to);

  private:
    boost::asio::ip::udp::endpoint other_end(const peer_probe& probe) const;
    bool receive(const listener& on_probe);

    boost::asio::io_context& loop_;
    const net::ip_address own_;
    const std::uint16_t port_;
    owned_fd socket_;
};

}  // namespace diskhb::ringd
