// SPDX-License-Identifier: BSD-3-Clause
// The UDP socket for the probes of one of this node's addresses. Use only on its loop's thread.
#pragma once

#include <boost/asio/ip/udp.hpp>
#include <chrono>
#include <functional>
#include <memory>

#include "plugin/sensor/probe_rounds.hpp"

namespace diskhb::ringd {

inline constexpr std::size_t probe_datagram_bytes = peer_probe_bytes + 8;

// A pending read keeps the object alive, so close() must be called.
class probe_socket : public std::enable_shared_from_this<probe_socket> {
  public:
    // Called for probes to this address and for replies to its probes, but only if they come from
    // the other address that they name. The listener must verify a firewall test itself.
    using listener = std::function<void(const probe_arrival&)>;

    probe_socket(boost::asio::io_context& loop, const net::ip_address& own, std::uint16_t port,
                 listener on_probe)
        : own_(own), port_(port), on_probe_(std::move(on_probe)), socket_(loop) {}

    // Does nothing if the socket is open.
    boost::system::error_code open();
    void close();
    // Never blocks. A probe that cannot be sent is lost. `bytes`: at least peer_probe_bytes.
    boost::system::error_code send(const peer_probe& probe, const probe_trailer& trailer,
                                   std::size_t bytes);
    // The largest datagram that the route to this address takes; 0 if there is no route.
    std::uint32_t datagram_bytes_most(const net::ip_address& to);

  private:
    boost::asio::ip::udp::endpoint other_end(const peer_probe& probe) const;
    void wait();
    bool receive();

    const net::ip_address own_;
    const std::uint16_t port_;
    const listener on_probe_;
    boost::asio::ip::udp::socket socket_;
};

}  // namespace diskhb::ringd
